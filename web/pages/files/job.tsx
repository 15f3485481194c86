// The progress of a job that moves, copies, deletes or restores many files.

import { jobEnded, type JobSnapshot } from "../../../shared/upkeep/admin/job.ts";
import { LivePage, type PageProps } from "../base/frame.tsx";
import { Glyph } from "../base/picture.tsx";
import { baseOf, parentOf } from "../../../shared/base/paths.ts";
import { capital } from "../base/words.ts";
import { filesHref } from "./file_list.tsx";
import { ActionButton } from "../base/form.tsx";
import { cancelFileJobForm, moveForm, type UndoFields, undoForm } from "./list_forms.ts";

/** A job, and the folder to open afterwards. */
export interface FileJobView {
  readonly folder: string;
  readonly job: JobSnapshot;
  readonly undo?: UndoFields | undefined;
  /** The folder rename that the job has left unfinished. */
  readonly split?: Readonly<Record<"from" | "to", string>> | undefined;
  /** Whether a cancelled rename is no longer pending, so that the job's note is outdated. */
  readonly isSuperseded?: boolean;
}

const titles: Readonly<Record<JobSnapshot["state"], string>> = {
  running: "In progress",
  waiting: "Waiting for the pool",
  done: "Finished",
  failed: "Incomplete",
  cancelled: "Cancelled",
};

/** The address of a job's page. */
export function fileJobHref(
  folder: string,
  id: string,
  { path = "/ui/job" } = {},
): string {
  return `${path}?${new URLSearchParams({ folder, id })}`;
}

/** The whole page. */
export function FileJobPage({ view, frame }: PageProps<FileJobView>) {
  const part = fileJobHref(view.folder, view.job.id, { path: "/ui/part/job" });
  return (
    <LivePage view={frame} title={capital(view.job.kind)} page="files" part={part} seconds={1}>
      <FileJobPart view={view} />
    </LivePage>
  );
}

/** The part that a poll replaces. */
export function FileJobPart({ view }: { readonly view: FileJobView }) {
  const { folder, job, undo, split, isSuperseded } = view;
  const { id, what, state, error, note } = job;
  const isRunning = !jobEnded(job);
  const status = isSuperseded
    ? "The rename has since been finished, undone or abandoned"
    : capital(error?.detail ?? note);
  return (
    <div class="order stack" data-state={state}>
      <h1>{titles[state]}: {what}.</h1>
      {isRunning && <Progress job={job} />}
      <p role="status">{status}.</p>
      {isRunning && (
        <p class="caption">You can close this page. The job continues in the background.</p>
      )}
      {state === "cancelled" && !isSuperseded && (
        <p class="caption">The changes that it had already made were not reverted.</p>
      )}
      <div class="acts">
        {split && <FinishButton {...split} />}
        {isRunning && (
          <ActionButton spec={cancelFileJobForm} given={{ id }}>Cancel the job</ActionButton>
        )}
        {undo !== undefined && (
          <ActionButton spec={undoForm} given={undo}>
            {isRunning ? "Cancel and undo" : "Undo"}
          </ActionButton>
        )}
        <a class={split ? "btn" : "btn btn-main"} href={filesHref({ prefix: folder })}>
          Open the folder
        </a>
      </div>
    </div>
  );
}

function FinishButton({ from, to }: NonNullable<FileJobView["split"]>) {
  const given = { pick: [from], folder: parentOf(from), into: parentOf(to), as: baseOf(to) };
  return (
    <ActionButton spec={moveForm} given={given} look="btn btn-main">Finish the rename</ActionButton>
  );
}

/** A line above a list of files, for a job that the visitor has started. */
export function FileJobNotice({ folder, job }: FileJobView) {
  return (
    <div class="notice notice-first">
      <Glyph sign="fetching" tone="wanted" />
      <p>
        <b>{capital(job.what)}:</b> {job.note}.
      </p>
      <div class="acts">
        <a class="btn" href={fileJobHref(folder, job.id)}>Show progress</a>
      </div>
    </div>
  );
}

function Progress({ job: { blocks: { done, total } } }: Pick<FileJobView, "job">) {
  const amount = total > 0 ? { max: String(total), value: String(done) } : {};
  return <progress {...amount} aria-label="Progress"></progress>;
}
