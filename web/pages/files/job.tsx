// The progress of a job that moves, copies, deletes or restores many files.

import { jobEnded, type JobSnapshot } from "../../../shared/upkeep/admin/job.ts";
import { Hidden } from "../base/fields.tsx";
import { LivePage, type PageProps } from "../base/frame.tsx";
import { Glyph } from "../base/picture.tsx";
import { capital } from "../base/words.ts";
import { filesHref } from "./file_list.tsx";

/** A job, and the folder to open afterwards. */
export interface FileJobView {
  readonly folder: string;
  readonly job: JobSnapshot;
  /** As for UndoButton. */
  readonly undo?: string | undefined;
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
export function FileJobPart({ view: { folder, job, undo } }: { readonly view: FileJobView }) {
  const { id, what, state, error, note } = job;
  const isRunning = !jobEnded(job);
  return (
    <div class="order stack" data-state={state}>
      <h1>{titles[state]}: {what}.</h1>
      {isRunning && <Progress job={job} />}
      <p role="status">{capital(error?.detail ?? note)}.</p>
      {isRunning && (
        <p class="caption">You can close this page. The job continues in the background.</p>
      )}
      {state === "cancelled" && (
        <p class="caption">The changes that it had already made were not reverted.</p>
      )}
      <form class="acts" method="post" action="/ui/job/cancel">
        <Hidden id={id} folder={folder} />
        {isRunning && <button type="submit" class="btn">Cancel the job</button>}
        <a class="btn btn-main" href={filesHref({ prefix: folder })}>Open the folder</a>
      </form>
      {undo !== undefined && (
        <UndoButton undo={undo} label={isRunning ? "Cancel and undo" : "Undo"} />
      )}
    </div>
  );
}

/** Reverses a deletion or a move. `undo` has the fields of the form, encoded as a query. */
export function UndoButton(
  { undo, label = "Undo" }: { readonly undo: string; readonly label?: string },
) {
  return (
    <form method="post" action="/ui/files/undo">
      {[...new URLSearchParams(undo)].map(([name, value]) => (
        <input type="hidden" name={name} value={value} />
      ))}
      <button type="submit" class="btn">{label}</button>
    </form>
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
