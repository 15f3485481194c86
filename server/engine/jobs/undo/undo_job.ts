// The job that carries out the plan of a restore (undo_plan.ts). It reads the catalog page by page,
// so its memory does not grow with the folder. First it gives renamed folders their old names, by
// ordinary renames, so that their attachments follow. Then it goes through the folder up to three
// times:
//
//   1. on request, newer files go to the trash, which makes room in a quota
//   2. replaced, deleted and renamed files come back
//   3. the new names of renamed files go to the trash, each once its old name has the file again
//
// Invariants: a name that somebody wrote, deleted or renamed after the job started is skipped and
// reported. A name changes only if it is still as the catalog had it. A name that is restored needs
// no further step, so after a crash the job may repeat a page.

import * as v from "valibot";
import { nothing } from "../../../../shared/base/bytes.ts";
import { isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import { counted, countedOf, whole } from "../../../../shared/base/words.ts";
import { isImplied } from "../../../../shared/files/file_labels.ts";
import type { FileRecord } from "../../../../shared/files/file_record.ts";
import { markerLabelOf } from "../../../../shared/files/frozen.ts";
import { isChangedAfter } from "../../../../shared/files/later_changes.ts";
import type { UndoPlan } from "../../../../shared/api/undo_answers.ts";
import { operationAuthor, tokenAuthor } from "../../../../shared/jobs/undo/authors.ts";
import type { Named, UndoStep } from "../../../../shared/jobs/undo/past_state.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import type { BulkRun } from "../bulk/bulk_run.ts";
import { type Pass, runPasses } from "../bulk/runner.ts";
import type { KnownFile } from "../../files/read_results.ts";
import type { Operations } from "../folders/operations.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { assertMay } from "../../access/people/guarded_pool.ts";
import type { Holds } from "./holds.ts";
import { isChangedBesideRenames, renameFolders } from "./job_renames.ts";
import { PastFolder, type PastPorts } from "./past_folder.ts";
import { bytesOf, planUndo } from "./undo_plan.ts";
import { type RestoreRecorder, restoreRecorder } from "./restore_records.ts";

export interface UndoPorts extends PastPorts {
  readonly holds: Holds;
  readonly own: OwnRecords;
  readonly operations: Pick<Operations, "run" | "follow" | "withResumedAccess">;
}

const orderShape = v.object({
  folder: v.string(),
  at: v.number(),
  readable: v.array(v.string()),
  permissions: v.optional(
    v.array(v.object({
      folder: v.string(),
      holder: v.string(),
      givenAt: v.number(),
      isReadOnly: v.optional(v.boolean()),
    })),
  ),
  owned: v.optional(v.array(v.string())),
  trashesNewer: v.boolean(),
  /** The renames of the plan, and whether its obstacles were confirmed. */
  renames: v.optional(v.array(v.object({ from: v.string(), to: v.string() }))),
  isConfirmed: v.optional(v.boolean()),
  /** The only author whose changes are undone. */
  author: v.optional(v.string()),
  /** Who restores, and with which of their keys. */
  by: v.optional(v.string()),
  keyId: v.optional(v.string()),
  /** Whether the newer files count like any deleted ones, so that a hold can keep them. */
  countsNewer: v.boolean(),
  /** Later changes are in no plan that anybody has seen, so the job keeps them. */
  begunAt: v.number(),
});

/** What to undo, and for whom. */
export type UndoOrder = v.InferOutput<typeof orderShape>;

const progressShape = v.object({
  walk: v.number(),
  after: v.optional(v.string()),
  total: v.object({ files: v.number(), bytes: v.number() }),
  done: v.object({ files: v.number(), bytes: v.number() }),
  /** Names with a hole: in the plan, and when their turn came. */
  unknown: v.object({ planned: v.number(), met: v.number() }),
  newer: v.number(),
  /** The name that records have for the order's `author`. */
  authorName: v.optional(v.string()),
  /** As RestoreRecorder.missing. */
  unrecorded: v.optional(v.array(v.string())),
  /** When all folders had their old names. */
  renamedAt: v.optional(v.number()),
  /** Whether a file may have been renamed. If not, the pass that removes new names is skipped. */
  hasRenames: v.optional(v.boolean()),
  failed: v.number(),
  firstFailure: v.optional(v.string()),
});
type Progress = v.InferOutput<typeof progressShape>;

interface Work {
  readonly ports: UndoPorts;
  readonly order: UndoOrder;
  readonly past: PastFolder;
  readonly run: BulkRun;
  readonly signal: AbortSignal;
  readonly recorder: RestoreRecorder;
  readonly renamedAt: number;
}

const walks: readonly (readonly UndoStep["kind"][])[] = [
  ["newer"],
  ["replaced", "deleted", "renamed"],
  ["new name"],
];
/** Changes that wait at the same time share their messages and their writes to disk. */
const namesAtOnce = 64;

/** Runs the job of an undo. @throws {SkyringError} conflict if files could not be changed */
export async function runUndo(ports: UndoPorts, run: BulkRun): Promise<void> {
  const order = v.parse(orderShape, JSON.parse(String(run.params["order"])));
  await restoreFolder(ports, { run, order, mark: run.mark, saveMark: (mark) => run.save(mark) });
}

/**
 * Restores one folder of an undo job, resuming at the job's last checkpoint.
 * @returns a summary of the changes
 * @throws the same errors as runUndo()
 */
export async function restoreFolder(
  ports: UndoPorts,
  { run, order, mark, saveMark }: Pick<Work, "run" | "order"> & {
    readonly mark: string;
    readonly saveMark: (mark: string) => Promise<void>;
  },
): Promise<string> {
  const { folder, at, begunAt } = order;
  const { signal } = run;
  const recorder = restoreRecorder(ports, { folder, at, startedAt: begunAt });
  await run.retry(() => requireFreshCatalog(ports, folder));
  const progress = mark === ""
    ? await begin(ports, { order, signal, recorder })
    : v.parse(progressShape, JSON.parse(mark));
  const report = () => {
    const { done, total } = progress;
    const files = { done: Math.min(done.files, total.files), total: total.files };
    const bytes = { done: Math.min(done.bytes, total.bytes), total: total.bytes };
    run.report({
      note: countedOf({ done: files.done, total: total.files }, "file"),
      blocks: files,
      bytes,
    });
  };
  for (const author of progress.unrecorded ?? []) recorder.missing.add(author);
  const save = () => saveMark(JSON.stringify({ ...progress, unrecorded: [...recorder.missing] }));
  await save();
  if (order.renames?.length && progress.renamedAt === undefined) {
    await renameFolders(ports, { order, run });
    progress.renamedAt = ports.own.clock.cutoff();
    await save();
  }
  const [past, { renamedAt = 0 }] = [await PastFolder.open(ports, order), progress];
  const work = { ports, order, run, signal, recorder, past, renamedAt };
  const passes = walks.map((kinds): Pass => ({
    async page(after) {
      if (kinds.includes("new name") && progress.hasRenames === false) return null;
      for await (const page of past.pages(folder, { after, isChanged: true, signal })) {
        await forEachConcurrent(page, namesAtOnce, async (name) => {
          await undoName(work, { name, kinds, progress });
          report();
        });
        return page.at(-1) ?? null;
      }
      return null;
    },
  }));
  const restore = (): Promise<void> =>
    runPasses(passes, {
      from: { pass: progress.walk, after: progress.after },
      assertActive: async () => assertMay(await run.activeCaller(), "write", folder),
      save({ pass, after }) {
        [progress.walk, progress.after] = [pass, after];
        return save();
      },
    });
  const caller = await run.activeCaller();
  const scope = { prefix: folder, at, author: order.author };
  await run.retry(() => ports.operations.withResumedAccess(caller, scope, restore));
  await finish(work, progress);
  progress.done = progress.total;
  report();
  const note = lastNote(progress, order);
  run.report({ note });
  return note;
}

async function requireFreshCatalog(ports: UndoPorts, folder: string): Promise<void> {
  await ports.assertReadable();
  if (await ports.freshCatalog()) return;
  const text =
    `Cannot restore ${folder}: its files cannot be listed, because too few nodes responded`;
  throw new SkyringError("no_quorum", text, { retriable: true });
}

/** Records the result. @throws {SkyringError} conflict for failed files or a missing record */
async function finish(work: Work, progress: Progress): Promise<void> {
  const { order, order: { folder }, run, recorder } = work;
  const { total, failed, firstFailure } = progress;
  await run.retry(recorder.recordMissing);
  if (failed > 0) {
    const text =
      `Cannot restore ${whole(failed)} of ${counted(total.files, "file")} in ${folder}. First ` +
      `error: ${firstFailure}`;
    throw new SkyringError("conflict", text);
  }
  if (progress.unknown.met === 0) {
    await run.retry(() => noteUndo(work, progress.authorName ?? order.author));
  }
  if (recorder.missing.size === 0) return;
  const text = `Cannot record the restore of ${folder}: the pool has no space. The job ` +
    `${lastNote(progress, order)}, but sync may upload damaged local files again. On the ` +
    "affected computers, sync into a new, empty folder";
  throw new SkyringError("conflict", text);
}

/** Marks the mass changes of `by` as undone, unless another of their keys has left damage. */
async function noteUndo({ ports, order, signal }: Work, by: string | undefined): Promise<void> {
  const { folder, at, begunAt, author } = order;
  if (author?.startsWith(operationAuthor(""))) {
    // This job undid one operation, such as an earlier restore, rather than a user's changes.
    // Record it with an empty time range, so that no mass change is marked as resolved.
    return await ports.holds.noteUndo(folder, { at, begunAt: at });
  }
  let keyId: string | undefined;
  if (by !== author) {
    const { plan } = await planUndo(ports, { ...order, author: by, signal });
    if (plan.replaced.files + plan.deleted.files + plan.renamed.files > 0) keyId = author;
  }
  await ports.holds.noteUndo(folder, { at, begunAt, by, keyId });
}

/** Counts the files. No step will note who renamed a folder, so that is done now. */
async function begin(
  ports: UndoPorts,
  { order, signal, recorder }: Pick<Work, "order" | "signal" | "recorder">,
): Promise<Progress> {
  const { plan } = await planUndo(ports, { ...order, signal });
  for (const { by, undone } of order.renames?.length ? plan.authors ?? [] : []) {
    if (undone.files > 0) await recorder.record(by === tokenAuthor ? undefined : by);
  }
  return firstProgress(plan, order);
}

function firstProgress(plan: UndoPlan, { trashesNewer }: UndoOrder): Progress {
  const groups = [plan.replaced, plan.deleted, plan.renamed, ...trashesNewer ? [plan.newer] : []];
  const sum = (of: "files" | "bytes") => groups.reduce((all, group) => all + group[of], 0);
  return {
    walk: trashesNewer ? 0 : 1,
    total: { files: sum("files"), bytes: sum("bytes") },
    done: { files: 0, bytes: 0 },
    unknown: { planned: plan.unknown.files, met: 0 },
    newer: plan.newer.files,
    authorName: plan.by && plan.authors?.find(({ undone }) => undone.files > 0)?.by,
    hasRenames: false,
    failed: 0,
  };
}

function lastNote(progress: Progress, { trashesNewer }: UndoOrder): string {
  const { total, newer, unknown: { planned, met: unknown } } = progress;
  const restored = total.files - (trashesNewer ? newer : 0) - Math.max(0, unknown - planned);
  const newerFiles = counted(newer, "newer file");
  return [
    `restored ${counted(restored, "file")}`,
    ...newer === 0
      ? []
      : [trashesNewer ? `moved ${newerFiles} to the trash` : `kept ${newerFiles}`],
    ...unknown === 0 ? [] : [`skipped ${counted(unknown, "file")} whose history has a gap`],
  ].join(", ");
}

/** Takes the step of one name, if it belongs to the present walk. */
async function undoName(
  work: Work,
  { name, kinds, progress }: {
    readonly name: string;
    readonly kinds: readonly UndoStep["kind"][];
    readonly progress: Progress;
  },
): Promise<void> {
  const { past } = work;
  try {
    await work.run.retry(async () => {
      const named = past.named(name);
      const step = await past.stepOf(named);
      if (step.kind === "unknown" && progress.walk === 1) progress.unknown.met++;
      if (!["same", "replaced", "deleted"].includes(step.kind)) progress.hasRenames = true;
      if (!kinds.includes(step.kind)) return;
      await work.recorder.record(past.changesOf(named)[0]?.by);
      await take(work, named, step);
      if (step.kind === "new name") return;
      progress.done.files++;
      progress.done.bytes += bytesOf(named, step);
    });
  } catch (error) {
    work.signal.throwIfAborted();
    if (!isRefusal(error) || error.code === "read_only") throw error;
    progress.failed++;
    progress.firstFailure ??= `${name}: ${error.message}`;
  }
}

async function take(work: Work, { name, entry }: Named, step: UndoStep): Promise<void> {
  const { ports, order, past, signal, renamedAt } = work;
  const [{ pool }, { by, keyId, begunAt }] = [ports, order];
  const cidOf = (file: Pick<FileRecord, "cid" | "headers"> | undefined) =>
    isImplied(file) ? undefined : file?.cid;
  const allows = (file: KnownFile | undefined) => cidOf(file) === cidOf(entry.current);
  const condition = { kind: "judged", allows } as const;
  const options = { by, keyId, operation: work.run.id, signal, isRoutine: true, condition };
  // A new name stays as long as the old one lacks the file.
  const origin = step.kind === "new name" ? past.named(step.origin.name) : undefined;
  if (origin !== undefined && (await past.stepOf(origin)).kind !== "same") return;
  const isLater = isChangedBesideRenames(ports, { ...order, name, renamedAt }) ??
    isChangedAfter(entry, { at: begunAt, now: ports.now() });
  if (isLater && step.kind !== "newer") {
    // A folder's marker has no content, and drives rewrite it on their own.
    if (name.endsWith("/")) return;
    throw new SkyringError("conflict", "it was changed after the restore started, and is kept");
  }
  if ("past" in step) {
    const { file } = step.past;
    const { etag, headers, mtime, mode } = file;
    const isThawed = await past.thaws(name, file);
    // Without its label, the marker would be a file that consists of directory blocks.
    if (isThawed && markerLabelOf(file) !== undefined) return;
    const restoring = { ...options, wholeFolder: isThawed ? undefined : order.folder };
    // No record may have kept the block of an empty file.
    if (file.size === 0) {
      const labels = () => ({ etag, headers });
      await pool.push(nothing(), { ...restoring, name, contentLength: 0, mtime, mode, labels });
      return;
    }
    const brought = past.versionsOf(name, step.past);
    const last = step.kind === "renamed" && step.to !== undefined ? past.named(step.to) : undefined;
    const endsNewName = last !== undefined && (await past.stepOf(last)).kind === "new name";
    // If an unrelated file has taken the new name, a later restore must not treat the two as one.
    const { fileId, cid } = last?.entry.current ?? {};
    const isSameFile = endsNewName || fileId === file.fileId || cid === file.cid;
    const movedFrom = isSameFile ? last?.name : undefined;
    await pool.restore(name, { file, brought, movedFrom, endsNewName }, restoring);
  } else if (step.kind === "new name") {
    await pool.remove(name, { ...options, otherName: step.origin.name });
  } else if (!isLater) {
    await pool.remove(name, { ...options, isRoutine: !order.countsNewer });
  }
}
