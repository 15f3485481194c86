// The plan to restore a folder as it was, and the page that follows the job.

import { jobEnded, type JobSnapshot } from "../../../shared/upkeep/admin/job.ts";
import type { UndoPlan } from "../../../shared/api/undo_answers.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { operationAuthor } from "../../../shared/jobs/undo/authors.ts";
import {
  authorWords,
  changedEarlierWords,
  changedLaterWords,
  type DeviceNames,
  deviceWords,
  keptAuthorWords,
  keptFolderWords,
} from "../../../shared/words/restore_words.ts";
import { urlComponent } from "../../../shared/base/well_formed.ts";
import { Checkbox } from "../base/fields.tsx";
import { type FrameView, Head, Live, Page, pageOfName, type PageProps } from "../base/frame.tsx";
import { Section, TextNotice } from "../base/picture.tsx";
import { capital, counted, exactTime, whole } from "../base/words.ts";
import { filesHref, Folders } from "./file_list.tsx";
import { pastHref, undoHref } from "./times.tsx";
import { bindForm, Form } from "../base/form.tsx";
import { restoreFolderForm } from "./past_forms.ts";

/** What the page of a plan shows. */
export interface UndoView {
  readonly plan: UndoPlan;
  readonly devices: DeviceNames;
  readonly mayRestore: boolean;
}

/** What the page of a job shows. */
export interface UndoJobView {
  readonly folder: string;
  readonly job: JobSnapshot;
}

/** The page of a plan. */
export function UndoPage({ view, frame }: PageProps<UndoView>) {
  const { plan, devices, mayRestore } = view;
  const { folder, at } = plan;
  return (
    <Page view={frame} title="Restore a folder" page={pageOfName(folder, frame)} look="undo">
      <Head
        above={<Folders prefix={folder} home={frame.user?.home} />}
        title={plan.by === undefined
          ? `Restore ${folder} as of ${exactTime(at)}.`
          : `Undo the changes made by ${deviceWords(plan.by, devices)} in ${folder} since ${
            exactTime(at)
          }.`}
      >
        <a class="btn" href={pastHref(folder, at)}>Browse the files at that time</a>
      </Head>
      <Authors plan={plan} devices={devices} />
      <Section id="plan" title="What a restore does">
        <PlanGroups plan={plan} />
        <RestoreForm plan={plan} mayRestore={mayRestore} frame={frame} />
      </Section>
    </Page>
  );
}

function Authors({ plan, devices }: Pick<UndoView, "plan" | "devices">) {
  const { folder, at, by, authors = [] } = plan;
  if (authors.length === 0 && by === undefined) return null;
  const href = (author: string) => `${undoHref(folder, at)}&by=${urlComponent(author)}`;
  const choices = authors.flatMap((one) => one.keyIds.length > 1 ? [one.by, ...one.keyIds] : one.by)
    .filter((one, _, all) => one !== by && (all.length > 1 || by !== undefined));
  return (
    <Section id="authors" title="Who changed what">
      <AuthorGroups plan={plan} devices={devices} />
      <div class="acts">
        {choices.map((one) => (
          <a class="btn" href={href(one)}>Undo only {deviceWords(one, devices)}</a>
        ))}
        {by !== undefined && <a class="btn" href={undoHref(folder, at)}>Undo all changes</a>}
      </div>
    </Section>
  );
}

/** Whose changes a plan undoes, and whose it keeps. PlanGroups also lists the undone ones. */
export function AuthorGroups(
  { plan, devices, isKeptOnly = false }: Pick<UndoView, "plan" | "devices"> & {
    readonly isKeptOnly?: boolean;
  },
) {
  const { authors = [], changedLater, changedEarlier } = plan;
  const by = plan.by && deviceWords(plan.by, devices);
  return (
    <>
      {plan.isAuthorFound === false && <p>{by} has changed nothing here since that time.</p>}
      {authors.map((author) => (
        <>
          {!isKeptOnly && (
            <Group
              files={author.undone}
              says={`changed by ${authorWords(author, devices)}; will be undone`}
            />
          )}
          <Group
            files={author.untouched}
            says={`changed by ${keptAuthorWords(author, plan, devices)}; will be kept`}
          />
        </>
      ))}
      {(changedLater || changedEarlier) && (
        <p class="caption">Of these files, check the following afterwards:</p>
      )}
      {changedLater && (
        <Group
          files={changedLater}
          says={changedLaterWords(plan, deviceWords(changedLater.after, devices))}
        />
      )}
      {changedEarlier && <Group files={changedEarlier} says={changedEarlierWords({ by })} />}
    </>
  );
}

/** What a plan does with the files. */
export function PlanGroups({ plan }: { readonly plan: UndoPlan }) {
  const { replaced, deleted, renamed, newer, unknown } = plan;
  const back = replaced.files + deleted.files + renamed.files;
  return (
    <>
      {back === 0 && <p>No files need to be restored.</p>}
      <Group files={replaced} says="overwritten since then; will be restored" />
      <Group files={deleted} says="deleted since then; will be restored" />
      <Group files={renamed} says="renamed since then; will be restored under the old name" />
      <Group files={newer} says="added since then; you can keep them or move them to the trash" />
      <Group files={unknown} says="version at that time is unknown; will be left unchanged" />
      {plan.folders?.map(({ from, to }) => (
        <p>{from} will be renamed back to {to}, with its permissions, links and trash.</p>
      ))}
      {plan.keptFolders?.map((folder) => <p>{keptFolderWords(folder)}.</p>)}
      <Warnings plan={plan} />
      {plan.mayLackNames && (
        <TextNotice sign="looking" tone="wanted">
          Some files deleted since then may have expired, and cannot be restored.
        </TextNotice>
      )}
    </>
  );
}

/** The form that starts a restore. */
function RestoreForm(
  { plan, mayRestore, frame }: {
    readonly plan: UndoPlan;
    readonly mayRestore: boolean;
    readonly frame: FrameView;
  },
) {
  const { folder, at, replaced, deleted, renamed, newer } = plan;
  const back = replaced.files + deleted.files + renamed.files;
  const hasWork = back + plan.newNames + newer.files > 0;
  const form = bindForm(frame, restoreFolderForm, {
    subject: { folder },
    given: { at: String(at), ...plan.by !== undefined && { by: plan.by } },
    shown: { "trash-newer": plan.by !== undefined },
  });
  return (
    <>
      {hasWork && !mayRestore && (
        <p>You have read-only access to this folder, so you cannot restore it.</p>
      )}
      {hasWork && mayRestore && (
        <Form {...form.props} look="">
          {newer.files > 0 && (
            <Checkbox
              {...form.box("trash-newer")}
              required={back + plan.newNames === 0}
            >
              Move the {counted(newer.files, "newer file")} to the trash
            </Checkbox>
          )}
          {[...plan.obstacles ?? [], ...plan.warnings ?? []].length > 0 && (
            <Checkbox {...form.box("confirm")} required>
              Restore despite the warnings
            </Checkbox>
          )}
          <div class="tools">
            <button type="submit" class="btn btn-main">
              {back === 0 ? "Restore" : `Restore ${counted(back, "file")}`}
            </button>
            <span class="soft">Replaced versions are kept, so you can undo the restore.</span>
          </div>
        </Form>
      )}
    </>
  );
}

function Warnings(
  { plan: { obstacles = [], warnings = [], refusal } }: { readonly plan: UndoPlan },
) {
  return (
    <>
      {[...refusal === undefined ? [] : [refusal], ...obstacles, ...warnings].map((text) => (
        <TextNotice sign="looking" tone="wanted">{capital(text)}.</TextNotice>
      ))}
    </>
  );
}

function Group(
  { files: { files, bytes, names }, says }: {
    readonly files: UndoPlan["replaced"];
    readonly says: string;
  },
) {
  if (files === 0) return null;
  return (
    <details>
      <summary>
        <b>{counted(files, "file")}</b>, {formatSize(bytes)}: {says}
      </summary>
      <ul class="lines">
        {names.map((name) => <li>{name}</li>)}
        {files > names.length && <li>and {whole(files - names.length)} more</li>}
      </ul>
    </details>
  );
}

/** The page of a job. */
export function UndoJobPage({ view, frame }: PageProps<UndoJobView>) {
  const query = new URLSearchParams({ folder: view.folder, id: view.job.id });
  return (
    <Page view={frame} title="Restore a folder" page="files" look="undo">
      <Live part={`/ui/part/undo-job?${query}`} seconds={1}>
        <UndoJobPart view={view} />
      </Live>
    </Page>
  );
}

/** The part that a poll replaces. */
export function UndoJobPart({ view: { folder, job } }: { readonly view: UndoJobView }) {
  const { state, error, note, startedAt } = job;
  const title = state === "done"
    ? `${capital(note)}.`
    : jobEnded(job)
    ? `The restore ${state === "failed" ? "has failed" : "was cancelled"}.`
    : "The restore is running.";
  const says = jobEnded(job)
    ? error?.detail ?? (state === "done" ? capital(job.what) : `Last status: ${note}`)
    : "The restore continues even if you close this page";
  return (
    <>
      <Head above={<Folders prefix={folder} />} title={title} says={`${says}.`} />
      {jobEnded(job)
        ? (
          <div class="acts" data-state={state}>
            <a class="btn btn-main" href={filesHref({ prefix: folder })}>Open the folder</a>
            <a
              class="btn"
              href={`${undoHref(folder, startedAt - 1)}&by=${operationAuthor(job.id)}`}
            >
              Undo this restore…
            </a>
          </div>
        )
        : <JobProgress job={job} />}
    </>
  );
}

/** The progress bar of a running restore. */
export function JobProgress(
  { job: { blocks: { done, total }, note } }: { readonly job: JobSnapshot },
) {
  return (
    <p>
      <progress
        {...total > 0 && { max: String(total), value: String(done) }}
        aria-label="Files"
      ></progress>{" "}
      {note}
    </p>
  );
}
