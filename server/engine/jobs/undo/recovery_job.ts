// Undoes the changes of one key or session in several folders, as one job. A failure in one folder
// does not stop the others. A ransomware alarm is marked as resolved only if a check after the
// restore finds nothing left to restore.

import { isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import { topLevel } from "../../../../shared/base/paths.ts";
import { tokenHolder } from "../../../../shared/access/people/rights.ts";
import { culpritOf, involves } from "../../../../shared/jobs/undo/hold.ts";
import { restoredFiles } from "../../../../shared/api/recovery_plan.ts";
import type { BulkRun } from "../bulk/bulk_run.ts";
import { viewpointOf } from "./past_pool.ts";
import { skipsOnlyOrdinaryWork } from "./recovery_plan.ts";
import { restoreRecorder } from "./restore_records.ts";
import { restoreFolder, type UndoOrder, type UndoPorts } from "./undo_job.ts";
import { planUndo } from "./undo_plan.ts";

interface Progress {
  /**
   * The index of the folder that is being restored. `mark` is the checkpoint within that folder.
   */
  index: number;
  mark: string;
  summary: string;
  errors: string;
}

/** The maximum length of the summary and of the error text, so that they fit in a job's status. */
const textLengthMax = 500;

/** Runs the job of a recovery. @throws {SkyringError} conflict if any folder has failed */
export async function runRecovery(ports: UndoPorts, run: BulkRun): Promise<void> {
  const orders = JSON.parse(run.params["orders"] ?? "") as UndoOrder[];
  const progress: Progress = run.mark === ""
    ? { index: 0, mark: "", summary: "", errors: "" }
    : JSON.parse(run.mark);
  const saveMark = (mark: string) => run.save(JSON.stringify(Object.assign(progress, { mark })));
  for (const order of orders.slice(progress.index)) {
    try {
      const note = await restoreFolder(ports, { run, order, mark: progress.mark, saveMark });
      await run.retry(() => resolveHolds(ports, { ...order, signal: run.signal }));
      const place = order.folder === topLevel ? "outside any folder" : `in ${order.folder}`;
      progress.summary = appended(progress.summary, `${note} ${place}`);
    } catch (error) {
      if (run.signal.aborted || !isRefusal(error)) throw error;
      progress.errors = appended(progress.errors, error.message);
    }
    progress.index++;
    await saveMark("");
  }
  if (progress.errors !== "") throw new SkyringError("conflict", progress.errors);
  run.report({ note: progress.summary });
}

function appended(text: string, more: string): string {
  const all = text === "" ? more : `${text}; ${more}`;
  return all.length > textLengthMax ? `${all.slice(0, textLengthMax)}…` : all;
}

async function resolveHolds(
  ports: UndoPorts,
  { folder, author = "", begunAt, signal, ...order }: UndoOrder & { readonly signal: AbortSignal },
): Promise<void> {
  for (const hold of ports.holds.all()) {
    if (!folder.startsWith(hold.folder) || !involves(hold, author)) continue;
    // If `sync` refused to upload the damaged files, the pool may have had nothing to restore.
    // Record a restore anyway, so that `sync` offers to repair the files on the computer.
    if (hold.withheld) {
      await restoreRecorder(ports, { folder, at: order.at, startedAt: begunAt }).record(
        hold.by ?? undefined,
      );
    }
    if (hold.undoneAt !== null) continue;
    const mayStartLater = hold.isRelated ||
      await skipsOnlyOrdinaryWork(ports, { hold, at: order.at, signal });
    const at = Math.max(hold.since - 1, mayStartLater ? order.at : 0);
    const view = viewpointOf({ caller: tokenHolder, at }, hold.folder);
    const { plan } = await planUndo(ports, {
      ...view,
      author: culpritOf(hold),
      trashesNewer: false,
      signal,
    });
    if (restoredFiles(plan) + plan.unknown.files === 0 && !plan.mayLackNames) {
      await ports.holds.update(hold, () => ({ undoneAt: begunAt }));
    }
  }
}
