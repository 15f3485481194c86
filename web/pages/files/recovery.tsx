// The page of one mass change. After an attack it leads through the recovery: revoke the key,
// preview, restore, release the hold. For an ordinary change it first offers to accept it.

import { jobEnded, type JobSnapshot } from "../../../shared/admin/job.ts";
import type { UndoPlan } from "../../../shared/api/undo_answers.ts";
import { listed } from "../../../shared/base/words.ts";
import { type Hold, holdWords, isAlarm, verdictWords } from "../../../shared/undo/hold.ts";
import { Head, Page, pageOfName, type PageProps } from "../base/frame.tsx";
import { Section } from "../base/picture.tsx";
import { capital, exactTime } from "../base/words.ts";
import { Folders } from "./file_list.tsx";
import {
  AcceptForm,
  ChangeFields,
  pastHref,
  recoveryHref,
  type ShownHold,
  undoHref,
} from "./times.tsx";
import { AuthorGroups, JobProgress, PlanGroups, RestoreForm } from "./undo.tsx";

/** What the visitor can do about the author of a change. */
export interface Cause {
  /** The keys that made it and still work, if the visitor may revoke them. */
  readonly keys: readonly { readonly id: string; readonly label?: string | undefined }[];
  /** True if keys made it, and none of them works any more. */
  readonly isRevoked: boolean;
  /** A page on which the visitor can stop that author in other ways. */
  readonly more?: { readonly href: string; readonly text: string } | undefined;
}

/** What the page shows. */
export interface RecoveryView {
  readonly hold: ShownHold;
  readonly cause: Cause;
  /** null while a restore is running, and after the change was undone. */
  readonly plan: UndoPlan | null;
  /** The restore that was started from this page. */
  readonly job: JobSnapshot | null;
  readonly mayRestore: boolean;
  readonly isAdmin: boolean;
  /** The changes that are not undone yet, in this folder or by this author. */
  readonly others: readonly Hold[];
}

interface StepProps {
  readonly view: RecoveryView;
  /** Such as "1. "; empty if the sections are no sequence. */
  readonly step: string;
}

/** The whole page. */
export function RecoveryPage({ view, frame }: PageProps<RecoveryView>) {
  const { hold, others } = view;
  const { folder } = hold;
  const title = isAlarm(hold) ? `Recover ${folder}` : `A large change in ${folder}`;
  return (
    <Page view={frame} title={title} page={pageOfName(folder, frame)} look="undo">
      <Head
        above={<Folders prefix={folder} home={frame.user?.home} />}
        title={title}
        says={`${holdWords(hold)}.${verdictWords(hold)}`}
      />
      {isAlarm(hold)
        ? (
          <>
            <StopCause view={view} step="1. " />
            <Preview view={view} step="2. " />
            <Restore view={view} step="3. " />
            <Release view={view} step="4. " />
          </>
        )
        : (
          <>
            <Release view={view} step="" />
            <Preview view={view} step="" />
            <Restore view={view} step="" />
            {view.cause.keys.length > 0 && <StopCause view={view} step="" />}
          </>
        )}
      {others.length > 0 && (
        <Section id="others" title="Related changes">
          {others.map((other) => (
            <p>
              <a href={recoveryHref(other)}>{holdWords(other)}.</a>
              {verdictWords(other)}
            </p>
          ))}
        </Section>
      )}
    </Page>
  );
}

function StopCause({ view: { cause: { keys, isRevoked, more }, hold }, step }: StepProps) {
  const used = keys.map(({ id, label }) => `the key ${label ? `"${label}" (${id})` : id}`);
  return (
    <Section id="cause" title={`${step}Stop the cause`}>
      {isRevoked
        ? (
          <p>
            <b>The key that made this change no longer works.</b>{" "}
            Clean that computer before you give it a new one.
          </p>
        )
        : (
          <p>
            A program that is still running will change the files again. {keys.length === 0
              ? "Disconnect the affected computer. Its key, login or token must be revoked."
              : `It used ${listed(used, "and")}.`}
          </p>
        )}
      <form class="acts" method="post" action="/ui/undo/revoke">
        <ChangeFields hold={hold} />
        {keys.map(({ id, label }) => (
          <button type="submit" name="key" value={id} class="btn btn-risk">
            {keys.length === 1 ? "Revoke this key" : `Revoke ${label || id}`}
          </button>
        ))}
        {more && <a class="btn" href={more.href}>{more.text}</a>}
      </form>
    </Section>
  );
}

function Preview({ view: { plan, hold: { folder, since } }, step }: StepProps) {
  return (
    <Section id="plan" title={step === "" ? "If it was a mistake" : `${step}Preview`}>
      {plan && <PlanGroups plan={plan} />}
      {plan && <AuthorGroups plan={plan} isKeptOnly />}
      <div class="acts">
        <a class="btn" href={pastHref(folder, since - 1)}>Browse the files before the change</a>
        <a class="btn" href={undoHref(folder, since - 1)}>Other ways to restore…</a>
      </div>
    </Section>
  );
}

function Restore({ view: { plan, job, hold, mayRestore }, step }: StepProps) {
  const result = job && jobEnded(job) &&
    (job.state === "done"
      ? capital(job.note)
      : job.error?.detail ?? `The restore was cancelled. Last status: ${job.note}`);
  return (
    <Section id="restore" title={`${step}Restore`}>
      {job && !jobEnded(job) && <JobProgress job={job} />}
      {result && (
        <p data-state={job.state}>
          <b>{result}.</b>
        </p>
      )}
      {hold.undoneAt !== null && (
        <p>
          The change was undone on{" "}
          {exactTime(hold.undoneAt)}. Computers that sync this folder download the restored files.
        </p>
      )}
      {plan && <p>This undoes only the changes of {plan.by}. Everyone else's work is kept.</p>}
      {plan && (
        <RestoreForm plan={plan} mayRestore={mayRestore} trashesNewer={isAlarm(hold)}>
          <input type="hidden" name="change" value={hold.id} />
        </RestoreForm>
      )}
    </Section>
  );
}

function Release(
  { view: { hold, isAdmin, others }, step }: StepProps,
) {
  const { mayAccept } = hold;
  const isPending = hold.undoneAt === null;
  const staysHeld = others.some(({ folder }) => folder === hold.folder);
  const title = step === "" && isPending ? "If it was intended" : `${step}Release the hold`;
  return (
    <Section id="accept" title={title}>
      <p>
        The earlier versions are kept until{" "}
        {exactTime(hold.until)}, even if the pool or the folder's quota gets full. {!mayAccept
          ? "An admin can release them earlier."
          : !isAlarm(hold)
          ? "You do not have to do anything, but you can release them now."
          : isPending
          ? "Release them without restoring only if the change was intended."
          : "Release them once you have checked the files."}
        {staysHeld && " The other changes in this folder stay on hold."}
      </p>
      {mayAccept && (
        <AcceptForm hold={hold}>
          {isAdmin && !isAlarm(hold) && !staysHeld && (
            <label class="check">
              <input type="checkbox" name="always" value="1" />Always accept mass changes in this
              folder
            </label>
          )}
        </AcceptForm>
      )}
    </Section>
  );
}
