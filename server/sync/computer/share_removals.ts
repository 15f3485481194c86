// Undoes the deletions that sync sent while the user was removing a share's whole local folder.
//
// A removal that pauses looks exactly like the deletion of some files, so no delay can tell the two
// apart. Instead, recent deletions in a share carry an operation ID, which is saved outside the
// share's folder before the first one is sent. If the folder then disappears, the files with that
// ID are restored from the pool's trash. If the folder stays, the ID is discarded.

import { hasCode } from "../../../shared/base/errors.ts";
import { counted } from "../../../shared/base/words.ts";
import { failureOf } from "../../command/cli_failure.ts";
import { someOf } from "../../command/question.ts";
import type { SyncStatus } from "../sync_host.ts";
import { editShare, type LocalShare, type ShareDeletions } from "./share_folders.ts";
import { randomBytes } from "../../platform/work/random.ts";
import type { SyncContext } from "../sync_context.ts";

/**
 * The longest pause within one removal. A longer limit would more often restore files that the user
 * deleted on purpose, shortly before removing the folder.
 */
const pauseMsMax = 120_000;
/** A series of deletions is final this long after its last one, even if sync has not run since. */
const ageMsMax = 86_400_000;
/** How often the time of the latest deletion is saved. Each save costs an fsync. */
const saveEveryMs = 10_000;
/** A deletion that was in transit can arrive after the restore, which is repeated for this long. */
const transitMsMax = 60_000;

/** Tracks the recent deletions in the shares of one `sync --all`. Shares are specified by ID. */
export class ShareRemovals {
  readonly #context: SyncContext;
  readonly #root: string;
  /** The shares whose last pass has finished and left no question open. */
  readonly #idle = new Set<string>();
  /** The shares whose current pass sends deletions that the user has confirmed. */
  readonly #confirmed = new Set<string>();
  /** The number of restored files, by operation ID. */
  readonly #restored = new Map<string, number>();
  readonly #notes = new Map<string, string>();

  constructor(context: SyncContext, root: string) {
    [this.#context, this.#root] = [context, root];
  }

  /** Records that a deletion is about to be sent. @returns its operation ID, unless it is final */
  recordDeletion(id: string): string | undefined {
    // A single pass exits too soon to see whether the folder stays, so its deletions are final.
    if (this.#context.options.isOnce || this.#confirmed.has(id)) return undefined;
    return editShare(this.#root, id, ({ recentDeletions: recent }) => {
      if (recent !== undefined && ageOf(recent) < saveEveryMs) return {};
      const at = Date.now();
      const series = recent !== undefined && mayExtend(recent)
        ? recent
        : { operation: randomBytes(8).toString("hex"), firstAt: at };
      return { recentDeletions: { ...series, at } };
    })?.recentDeletions?.operation;
  }

  /** Makes earlier deletions final: a user who saves a file in a folder is not removing it. */
  recordEdit(id: string, savedAt: number): void {
    const elapsedMs = Date.now() - savedAt;
    if (elapsedMs < 0 || elapsedMs > ageMsMax) return;
    editShare(this.#root, id, ({ recentDeletions: recent }) => {
      return recent !== undefined && savedAt > recent.at ? { recentDeletions: undefined } : {};
    });
  }

  /** Makes a share's deletions final, including those of its current pass. */
  confirmDeletions(id: string): void {
    this.#confirmed.add(id);
    editShare(this.#root, id, () => ({ recentDeletions: undefined }));
  }

  /** Records whether a share's sync is busy, in which case a removal may still be in progress. */
  recordStatus(id: string, { phase, questions }: SyncStatus): void {
    if (phase === "idle") this.#confirmed.delete(id);
    if (phase === "idle" && questions.length === 0) this.#idle.add(id);
    else this.#idle.delete(id);
  }

  /** Makes the deletions final in each share whose folder has outlasted the longest pause. */
  expire(shares: readonly LocalShare[]): void {
    for (const { id, recentDeletions: recent } of shares) {
      if (recent === undefined || !this.#idle.has(id)) continue;
      if (ageOf(recent) < pauseMsMax + saveEveryMs) continue;
      editShare(this.#root, id, () => ({ recentDeletions: undefined }));
    }
  }

  /** Restores the files of removed shares. After a failure, the next call retries. */
  async undo(shares: readonly LocalShare[]): Promise<Record<"errors" | "notes", string[]>> {
    const errors: string[] = [];
    for (const { id, folder, isSelected, removals = [] } of shares) {
      if (isSelected) this.#notes.delete(id);
      for (const removal of removals) {
        const age = ageOf(removal);
        try {
          await this.#restore({ id, folder }, removal);
          if (age < transitMsMax) continue;
        } catch (error) {
          this.#context.signal.throwIfAborted();
          errors.push(
            `Cannot restore the files that were deleted from ${folder} during the removal of its ` +
              `local folder: ${failureOf(error).message}`,
          );
          if (!hasCode(error, "forbidden")) continue;
        }
        editShare(this.#root, id, (share) => ({
          removals: share.removals?.filter(({ operation }) => operation !== removal.operation),
        }));
      }
    }
    return { errors, notes: [...this.#notes.values()] };
  }

  async #restore(
    { id, folder }: Pick<LocalShare, "id" | "folder">,
    removal: ShareDeletions,
  ): Promise<void> {
    const [{ client, signal }, { operation }] = [this.#context, removal];
    const { files, taken } = ageOf(removal) < ageMsMax
      ? await client.files.trash.restore(folder, { operation, signal })
      : { files: 0, taken: [] };
    const total = (this.#restored.get(operation) ?? 0) + files;
    this.#restored.set(operation, total);
    const when = `deleted from ${folder} before its local folder was removed`;
    const note = total === 0
      ? `files were ${when}; check the pool's trash for any that you did not mean to delete`
      : `restored ${counted(total, "file")} that this computer had just ${when}`;
    this.#notes.set(id, note + (taken.length > 0 ? `; not restored: ${someOf(taken)}` : ""));
  }
}

/**
 * Whether a new deletion may reuse a series' operation ID. The ID does not expire while sync is
 * stopped or waits for an answer, so without a limit, one removal could undo weeks of deletions.
 */
function mayExtend(series: ShareDeletions): boolean {
  return ageOf(series) < pauseMsMax + saveEveryMs || Date.now() - series.firstAt < ageMsMax;
}

function ageOf({ at }: ShareDeletions): number {
  return Math.abs(Date.now() - at);
}
