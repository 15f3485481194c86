// The plan to restore a folder as it was, with the steps around it: stop the cause, restore, and
// end the hold. And the page that follows the job.

import { jobEnded, type JobSnapshot } from "../../../shared/admin/job.ts";
import type { UndoPlan } from "../../../shared/api/undo_answers.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { type Hold, holdWords } from "../../../shared/undo/hold.ts";
import { authorWords, changedLaterWords } from "../../../shared/words/restore_words.ts";
import { Head, Live, Page, pageOfName, type PageProps } from "../base/frame.tsx";
import { Notice, Section } from "../base/picture.tsx";
import { capital, counted, exactTime, whole } from "../base/words.ts";
import { filesHref, Folders } from "./file_list.tsx";
import { pastHref, undoHref } from "./times.tsx";

/** Who made a mass change, as far as the visitor can stop them. */
export type Cause =
  | { readonly kind: "key"; readonly id: string; readonly isRevoked: boolean }
  /** The page that has the user's keys. */
  | { readonly kind: "user"; readonly name: string; readonly href: string }
  | { readonly kind: "other" };

/** What the page of a plan shows. */
export interface UndoView {
  readonly plan: UndoPlan;
  /** The hold on the folder's top folder. */
  readonly hold: Hold | null;
  readonly cause: Cause;
  readonly mayRestore: boolean;
  readonly mayAccept: boolean;
}

/** What the page of a job shows. */
export interface UndoJobView {
  readonly folder: string;
  readonly job: JobSnapshot;
}

/** The page of a plan. */
export function UndoPage({ view, frame }: PageProps<UndoView>) {
  const { plan, hold } = view;
  const { folder, at } = plan;
  return (
    <Page view={frame} title="Restore a folder" page={pageOfName(folder, frame)} look="undo">
      <Head
        above={<Folders prefix={folder} home={frame.user?.home} />}
        title={plan.by === undefined
          ? `Restore ${folder} as of ${exactTime(at)}.`
          : `Undo the changes of ${plan.by} in ${folder} since ${exactTime(at)}.`}
        says={hold === null
          ? undefined
          : `${holdWords(hold)}.${hold.undoneAt === null ? "" : " That was undone."}`}
      >
        <a class="btn" href={pastHref(folder, at)}>Browse the files at that time</a>
      </Head>
      {hold?.undoneAt === null && <StopCause view={view} />}
      <Authors plan={plan} />
      <Restore view={view} />
      {hold !== null && <Accept hold={hold} mayAccept={view.mayAccept} />}
    </Page>
  );
}

function StopCause({ view: { cause, plan } }: { readonly view: UndoView }) {
  return (
    <Section id="cause" title="First stop the cause">
      <p>
        If the program is still running, here or on a synced computer, it will change the files
        again.{" "}
        {cause.kind === "other" && "Stop it, and ask an admin to change the key or token it uses."}
        {cause.kind === "key" && cause.isRevoked && <b>That key no longer works.</b>}
      </p>
      {cause.kind === "user" && (
        <div class="acts">
          <a class="btn" href={cause.href}>Revoke a key of {cause.name}…</a>
        </div>
      )}
      {cause.kind === "key" && !cause.isRevoked && (
        <form class="acts" method="post" action="/ui/undo/revoke">
          <input type="hidden" name="id" value={cause.id} />
          <Place plan={plan} />
          <button type="submit" class="btn btn-risk">Revoke this key</button>
        </form>
      )}
    </Section>
  );
}

function Place({ plan: { folder, at } }: { readonly plan: UndoPlan }) {
  return (
    <>
      <input type="hidden" name="folder" value={folder} />
      <input type="hidden" name="at" value={String(at)} />
    </>
  );
}

function Authors({ plan }: { readonly plan: UndoPlan }) {
  const { folder, at, by, authors = [], changedLater } = plan;
  if (authors.length === 0 && by === undefined) return null;
  const href = (author: string) => `${undoHref(folder, at)}&by=${encodeURIComponent(author)}`;
  const choices = authors.flatMap((one) => one.keyIds.length > 1 ? [one.by, ...one.keyIds] : one.by)
    .filter((one, _, all) => one !== by && (all.length > 1 || by !== undefined));
  return (
    <Section id="authors" title="Who changed what">
      {plan.isAuthorFound === false && <p>{by} has changed nothing here since that time.</p>}
      {authors.map((author) => (
        <>
          <Group files={author.undone} says={`changed by ${authorWords(author)}; will be undone`} />
          <Group files={author.kept} says={`changed by ${authorWords(author)}; will be kept`} />
        </>
      ))}
      {changedLater && (
        <Group files={changedLater} says={changedLaterWords(plan, changedLater.after)} />
      )}
      <div class="acts">
        {choices.map((one) => <a class="btn" href={href(one)}>Undo only {one}</a>)}
        {by !== undefined && <a class="btn" href={undoHref(folder, at)}>Undo everyone</a>}
      </div>
    </Section>
  );
}

function Restore({ view: { plan, mayRestore } }: { readonly view: UndoView }) {
  const { replaced, deleted, renamed, newer, unknown } = plan;
  const back = replaced.files + deleted.files + renamed.files;
  const hasWork = back + plan.newNames + newer.files > 0;
  return (
    <Section id="plan" title="What a restore does">
      {back === 0 && <p>No file has to be restored.</p>}
      <Group files={replaced} says="overwritten since then; will be restored" />
      <Group files={deleted} says="deleted since then; will be restored" />
      <Group files={renamed} says="renamed since then; will be restored under the old name" />
      <Group files={newer} says="newer; will be kept unless you choose otherwise" />
      <Group files={unknown} says="with a gap in the history at that time; will be kept" />
      {plan.folders?.map(({ from, to }) => (
        <p>{from} will be renamed back to {to}, with its permissions, links and trash.</p>
      ))}
      <Warnings plan={plan} />
      {plan.mayLackNames && (
        <Notice sign="looking" tone="wanted">
          <p>Files deleted since then may no longer be recorded, and will not be restored.</p>
        </Notice>
      )}
      {hasWork && !mayRestore && (
        <p>You have read-only access to this folder, so you cannot restore it.</p>
      )}
      {hasWork && mayRestore && (
        <form method="post" action="/ui/undo">
          <Place plan={plan} />
          {plan.by !== undefined && <input type="hidden" name="by" value={plan.by} />}
          {newer.files > 0 && (
            <label class="check">
              <input
                type="checkbox"
                name="trash-newer"
                value="1"
                checked={plan.by !== undefined}
                required={back + plan.newNames === 0}
              />
              Move the {counted(newer.files, "newer file")} to the trash
            </label>
          )}
          {(plan.obstacles ?? []).length > 0 && (
            <label class="check">
              <input type="checkbox" name="confirm" value="1" required />Restore despite the
              warnings
            </label>
          )}
          <div class="tools">
            <button type="submit" class="btn btn-main">
              {back === 0 ? "Restore" : `Restore ${counted(back, "file")}`}
            </button>
            <span class="soft">Replaced versions are kept, so you can undo the restore.</span>
          </div>
        </form>
      )}
    </Section>
  );
}

function Warnings({ plan: { obstacles = [], refusal } }: { readonly plan: UndoPlan }) {
  if (obstacles.length === 0 && refusal === undefined) return null;
  return (
    <Notice sign="looking" tone="wanted">
      {refusal !== undefined && (
        <p>
          <b>{refusal}.</b>
        </p>
      )}
      {obstacles.map((obstacle) => <p>{capital(obstacle)}.</p>)}
    </Notice>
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

function Accept({ hold, mayAccept }: { readonly hold: Hold; readonly mayAccept: boolean }) {
  const isUndone = hold.undoneAt !== null;
  return (
    <Section id="accept" title={isUndone ? "Release the hold" : "Or accept the change"}>
      <p>
        Until {exactTime(hold.until)}, nobody can permanently delete the earlier versions of{" "}
        {hold.folder}, even if the pool gets full.{" "}
        {!mayAccept && "An admin can release the hold earlier."}
      </p>
      {mayAccept && (
        <form method="post" action="/ui/undo/accept">
          <input type="hidden" name="folder" value={hold.folder} />
          {!isUndone && (
            <label class="check">
              <input type="checkbox" name="always" value="1" />Always accept mass changes in this
              folder
            </label>
          )}
          <div class="acts">
            <button type="submit" class="btn">
              {isUndone ? "Release the hold" : "Accept the change"}
            </button>
          </div>
        </form>
      )}
    </Section>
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
  const { state, blocks: { done, total }, error, note, startedAt } = job;
  const title = state === "done"
    ? `${capital(note)}.`
    : jobEnded(job)
    ? `The restore ${state === "failed" ? "has failed" : "was cancelled"}.`
    : "The restore is running.";
  const says = jobEnded(job)
    ? error?.detail ?? capital(job.what)
    : "It continues if you close this page";
  return (
    <>
      <Head above={<Folders prefix={folder} />} title={title} says={`${says}.`} />
      {jobEnded(job)
        ? (
          <div class="acts" data-state={state}>
            <a class="btn btn-main" href={filesHref({ prefix: folder })}>Open the folder</a>
            <a class="btn" href={undoHref(folder, startedAt - 1)}>Undo this restore…</a>
          </div>
        )
        : (
          <p>
            <progress
              {...total > 0 && { max: String(total), value: String(done) }}
              aria-label="Files"
            >
            </progress>{" "}
            {note}
          </p>
        )}
    </>
  );
}
