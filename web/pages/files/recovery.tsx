// The page that shows the changes made by one key or session. After an attack, it guides the user
// through recovery. For an ordinary mass change, its first option is to accept the change.

import type { Child } from "hono/jsx";
import type { JobSnapshot } from "../../../shared/upkeep/admin/job.ts";
import type { UndoPlan } from "../../../shared/api/undo_answers.ts";
import { topLevel } from "../../../shared/base/paths.ts";
import { listed } from "../../../shared/base/words.ts";
import { authorName, sessionIdOf } from "../../../shared/jobs/undo/authors.ts";
import { type Hold, isAlarm, isUrgent, verdictWords } from "../../../shared/jobs/undo/hold.ts";
import {
  type Period,
  type RecoveryPlan,
  restoredFiles,
} from "../../../shared/api/recovery_plan.ts";
import { type DeviceNames, deviceWords } from "../../../shared/words/restore_words.ts";
import { Checkbox } from "../base/fields.tsx";
import { type FrameView, Head, Page, type PageProps } from "../base/frame.tsx";
import { Details, Notice, Section } from "../base/picture.tsx";
import { capital, changesHref, counted, exactTime, whole } from "../base/words.ts";
import { holdText, pastHref, recoveryHref, type ShownHold, TimeField } from "./times.tsx";
import { AuthorGroups, JobProgress, PlanGroups } from "./undo.tsx";
import { ActionButton, bindForm, Form } from "../base/form.tsx";
import { recoverForm, releaseHoldsForm, revokeCauseForm } from "./past_forms.ts";

/** What the visitor can do about the author of a change. */
export interface Cause {
  /**
   * The keys and sessions that made the mass change, limited to those that are still valid and that
   * the visitor may revoke.
   */
  readonly keys: readonly { readonly id: string; readonly label?: string | undefined }[];
  /** The display name of the first key or session under review. Also set for a revoked user key. */
  readonly label?: string | undefined;
  /** True if keys made it, and none of them works any more. */
  readonly isRevoked: boolean;
  /** A page on which the visitor can stop that author in other ways. */
  readonly more?: { readonly href: string; readonly text: string } | undefined;
}

/** What the page shows. */
export interface RecoveryView {
  readonly plan: RecoveryPlan;
  readonly holds: readonly ShownHold[];
  readonly cause: Cause;
  readonly devices: DeviceNames;
  /** The finished restore that was started from this page. */
  readonly job: JobSnapshot | undefined;
  readonly isAdmin: boolean;
  /** Whether the visitor can read every folder that the key or session under review can change. */
  readonly seesAll: boolean;
  /**
   * Other mass changes that have not been undone, and that have the same folder or user as the
   * changes under review.
   */
  readonly others: readonly Hold[];
}

interface StepProps {
  readonly view: RecoveryView;
  readonly frame: FrameView;
  /** Such as "1. "; empty if the sections are no sequence. */
  readonly step: string;
}

const [periodsShownMax, namesShownMax] = [12, 1_000];

/** The whole page. */
export function RecoveryPage({ view, frame }: PageProps<RecoveryView>) {
  const { plan, holds, others, job, cause: { label } } = view;
  const author = plan.by ? authorName(plan.by) : deviceWords(plan.author, view.devices);
  const who = author + (label ? ` (${label})` : "");
  const title = holds.some(isAlarm) ? `Recover from the changes by ${who}.` : `Changes by ${who}.`;
  const steps = job !== undefined
    ? [Result, Release, StopCause, Start, Restore]
    : isCalm(view)
    ? [Release, Start, Restore, StopCause]
    : [StopCause, Start, Restore, Release];
  return (
    <Page view={frame} title="Recovery" page="files" look="undo">
      <Head title={title} />
      <ul class="marks">{holds.map((hold) => <li>{holdText(hold)}.{verdictWords(hold)}</li>)}</ul>
      {steps.map((Step, index) => (
        <Step view={view} frame={frame} step={job || isCalm(view) ? "" : `${index + 1}. `} />
      ))}
      {others.length > 0 && (
        <Section id="others" title="Related changes">
          {others.map((other) => (
            <p>
              <a href={recoveryHref(other)}>{holdText(other)}.</a>
              {verdictWords(other)}
            </p>
          ))}
        </Section>
      )}
    </Page>
  );
}

/** The page while the restore is running. */
export function RecoveryProgressPage({ view: job, frame }: PageProps<JobSnapshot>) {
  return (
    <Page view={frame} title="Recovery" page="files" look="undo">
      <Head title="The restore is running." says="It continues even if you close this page." />
      <JobProgress job={job} />
    </Page>
  );
}

function isCalm({ holds }: RecoveryView): boolean {
  return holds.length > 0 && !holds.some(isAlarm);
}

function StopCause({ view: { cause: { keys, isRevoked, more }, plan }, step }: StepProps) {
  const used = keys.map(({ id, label }) =>
    sessionIdOf(id) ? `a session of ${label}` : `the key ${label ? `"${label}"` : id}`
  );
  return (
    <Section id="cause" title={`${step}Stop the cause`}>
      {isRevoked
        ? (
          <p>
            <b>The key or session that made these changes no longer works.</b>{" "}
            Clean that computer before you connect it again.
          </p>
        )
        : (
          <p>
            A program that is still running will change the files again. {keys.length === 0
              ? "Disconnect the affected computer. Its key, login or token must be revoked."
              : `It used ${listed(used, "and")}.`}
          </p>
        )}
      <div class="acts">
        {keys.map(({ id, label }) => (
          <ActionButton
            spec={revokeCauseForm}
            given={{ by: plan.author, at: String(plan.at), user: plan.by ?? "", key: id }}
            look="btn btn-risk"
          >
            Revoke {keys.length > 1 ? label || id : sessionIdOf(id) ? "this session" : "this key"}
          </ActionButton>
        ))}
        {more && <a class="btn" href={more.href}>{more.text}</a>}
      </div>
      <Details>
        Recorded as <code class="said">{plan.author}</code>
      </Details>
    </Section>
  );
}

function Start({ view: { plan: { author, at, periods, earlier } }, step }: StepProps) {
  const first = Math.max(0, periods.filter(({ since }) => since > at).length - periodsShownMax / 2);
  const shown = periods.slice(first, first + periodsShownMax);
  return (
    <Section id="start" title={`${step}Choose the start`}>
      <p>
        Changes after <b>{exactTime(at)}</b>{" "}
        are undone, whether or not they look harmful. Select a time to start there instead.
      </p>
      <ul class="marks">
        {first > 0 && <li class="soft">{counted(first, "later period")}: included</li>}
        {shown.map((period) => (
          <li>
            <a href={changesHref(author, period.since - 1)}>{exactTime(period.since)}</a>{" "}
            {periodWords(period)}: {period.lastAt <= at ? "kept" : <b>included</b>}
          </li>
        ))}
        {periods.length === 0 && <li>There are no changes since a week before that time.</li>}
      </ul>
      <Names
        groups={[{ files: earlier.length, names: earlier }]}
        says="changed in the hour before the start; those changes are kept"
      />
      <form class="tools" action="/ui/undo">
        <input type="hidden" name="by" value={author} />
        <TimeField label="Another start" at={at} />
        <button type="submit" class="btn">Update the preview</button>
      </form>
    </Section>
  );
}

function periodWords(period: Period): string {
  if (period.isAddition) return `added ${counted(period.files, "file")}`;
  const kinds = (["replaced", "renamed", "deleted"] as const).filter((kind) => period[kind] > 0);
  return listed(kinds.map((kind) => `${kind} ${counted(period[kind], "file")}`));
}

function Restore({ view, frame, step }: StepProps) {
  const { plan, plan: { folders }, job, holds } = view;
  const sum = (count: (one: UndoPlan) => number) =>
    folders.reduce((all, one) => all + count(one), 0);
  const [files, newer] = [sum(restoredFiles), sum((one) => one.newer.files)];
  const hasWork = files + newer + sum(({ newNames }) => newNames) > 0 ||
    folders.length > 0 && holds.some(isUrgent);
  if (job !== undefined && !hasWork) return null;
  const restorable = folders.flatMap(({ folder, refusal }) => refusal ? [] : folder);
  const form = bindForm(frame, recoverForm, {
    subject: { by: plan.author },
    given: { at: String(plan.at) },
    shown: { in: restorable, "trash-newer": !isCalm(view) },
  });
  return (
    <Section id="restore" title={`${step}Preview and restore`}>
      {job === undefined && <Remains view={view} />}
      {!hasWork ? <p>No files need to be restored.</p> : (
        <Form {...form.props} look="">
          {folders.map((one) => (
            <>
              <label class="check block-s">
                <input type="checkbox" {...form.box("in", one.folder)} />
                <b>{one.folder === topLevel ? "Files outside any folder" : one.folder}</b>
                <a href={pastHref(one.folder === topLevel ? "" : one.folder, plan.at)}>as it was</a>
              </label>
              <PlanGroups plan={one} />
              <AuthorGroups plan={one} devices={view.devices} isKeptOnly />
            </>
          ))}
          {newer > 0 && (
            <label class="check block-s">
              <input type="checkbox" {...form.box("trash-newer")} />
              Move the {counted(newer, "added file")} to the trash
            </label>
          )}
          {folders.some(({ obstacles }) => obstacles?.length) && (
            <Checkbox {...form.box("confirm")} required>
              Restore despite the warnings
            </Checkbox>
          )}
          <div class="tools">
            <button type="submit" class="btn btn-main">
              {files === 0 ? "Restore" : `Restore ${counted(files, "file")}`}
            </button>
            <span class="soft">
              Changes by other {plan.author === plan.by ? "users" : "users and devices"} are kept.
            </span>
          </div>
        </Form>
      )}
    </Section>
  );
}

function Result({ view, view: { job, plan } }: StepProps) {
  const groups = plan.folders.flatMap((
    one,
  ) => [one.replaced, one.deleted, one.renamed, one.newer, one.unknown]);
  const later = plan.folders.flatMap(({ changedLater }) => changedLater ?? []);
  const isClean = !plan.isStale && [...groups, ...later].every(({ files }) => files === 0) &&
    plan.damaged.length + plan.unreachable.length === 0 &&
    plan.folders.every(({ newNames, mayLackNames }) => newNames === 0 && !mayLackNames);
  const note = job?.state === "cancelled" ? `The restore was cancelled: ${job.note}` : job?.note;
  return (
    <Section id="result" title="Result">
      <p data-state={job?.state}>{capital(job?.error?.detail ?? note ?? "")}.</p>
      <p>
        <b>
          {isClean
            ? "The check found no damaged files and nothing left behind."
            : "Some files need your attention."}
        </b>
      </p>
      <Names groups={groups} says="left behind" />
      <Names groups={later} says="also changed by someone else; check the current version" />
      <Remains view={view} />
    </Section>
  );
}

/** Lists the damaged or unreachable files that a restore from the chosen time would miss. */
function Remains({ view: { plan, seesAll } }: Pick<StepProps, "view">) {
  const { author, at, damaged, unreachable, unchecked } = plan;
  const names = [...new Set(damaged.map(({ name }) => name))];
  const first = Math.min(...damaged.map((file) => file.at));
  return (
    <>
      <Names
        groups={[{ files: names.length, names }]}
        says="apparently damaged, and not covered by this restore"
      >
        {first <= at && <a href={changesHref(author, first - 1)}>Start before the first of them</a>}
      </Names>
      <Names
        groups={[{ files: unreachable.length, names: unreachable }]}
        noun="item"
        says="changed where you cannot restore a folder; use the file's page, or ask an admin"
      />
      {plan.isStale && <p>Too few nodes responded, so changes may be missing. Reload this page.</p>}
      {unchecked > 0 && (
        <p class="caption">
          Changes that are kept were only sampled: {counted(unchecked, "change", "was")}{" "}
          not checked for damage.
        </p>
      )}
      {!seesAll && (
        <p class="caption">
          This covers only the folders that you can read. Ask an admin to check the others.
        </p>
      )}
    </>
  );
}

function Names({ groups, says, noun = "file", children }: {
  readonly groups: readonly { readonly files: number; readonly names: readonly string[] }[];
  readonly says: string;
  readonly noun?: string;
  readonly children?: Child;
}) {
  const count = groups.reduce((all, { files }) => all + files, 0);
  const names = groups.flatMap((group) => group.names).slice(0, namesShownMax);
  return count === 0 ? null : (
    <Notice sign="looking" tone="wanted">
      <div>
        <details open={count <= 5}>
          <summary>
            <b>{counted(count, noun)}</b>: {says}
          </summary>
          <ul class="lines">
            {names.map((name) => <li>{name}</li>)}
            {count > names.length && <li>and {whole(count - names.length)} more</li>}
          </ul>
        </details>
        {children}
      </div>
    </Notice>
  );
}

function Release({ view, view: { holds, isAdmin, others }, frame, step }: StepProps) {
  if (holds.length === 0) return null;
  const allowed = holds.filter(({ mayAccept }) => mayAccept);
  const adminOnly = new Set(holds.flatMap(({ mayAccept, folder }) => mayAccept ? [] : [folder]));
  const isPending = holds.some(({ undoneAt }) => undoneAt === null);
  const staysHeld = others.some(({ folder }) => holds.some((hold) => hold.folder === folder));
  const [advice, button] = !isPending
    ? ["Release them once you have checked the files.", "Release the hold"]
    : isCalm(view)
    ? [
      "If the change was intended, you can release them now.",
      holds[0]?.isOwn ? "That was me" : "Accept the change",
    ]
    : [
      "Release them without restoring only if the change was intended.",
      "Release the hold without restoring",
    ];
  const given = {
    folder: allowed.map(({ folder }) => folder),
    change: allowed.map(({ id }) => id),
  };
  const form = bindForm(frame, releaseHoldsForm, { given });
  return (
    <Section id="accept" title={`${step}Release the hold`}>
      <p>
        The earlier versions are kept until{" "}
        {exactTime(Math.min(...holds.map(({ until }) => until)))}, even if the pool or a quota gets
        full.
        {allowed.length > 0 && ` ${advice}`}
        {adminOnly.size > 0 && ` Only an admin can release ${listed([...adminOnly])} early.`}
        {staysHeld && " Other changes in the same folders stay on hold."}
      </p>
      {allowed.length > 0 && (
        <Form {...form.props} look="acts">
          <button type="submit" class="btn">{button}</button>
          {isAdmin && isCalm(view) && holds.length === 1 && !staysHeld && (
            <Checkbox {...form.box("always")}>
              Always accept mass changes in this folder
            </Checkbox>
          )}
        </Form>
      )}
    </Section>
  );
}
