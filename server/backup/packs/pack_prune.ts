// Gives back the space of runs that are no longer kept. It deletes those runs, marks what the
// others need, deletes the packs without any of that, and rewrites those that are under half used.
//
// Invariant: after a break at any step, every run that is left is whole. A copy is given up only
// for one that was read back or has just been written.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { StoreLock } from "./object_store.ts";
import type { PackBackup } from "./pack_backup.ts";
import type { Pack } from "./pack_index.ts";
import { packBytes, PackWriter } from "./pack_writer.ts";

/** What a prune has done. */
export interface Pruned {
  runs: number;
  freedBytes: number;
  /** Runs that the rule drops, and object lock still protects. */
  lockedRuns: number;
}

export interface PruneOrder {
  /** The runs to delete. */
  readonly dropped: readonly number[];
  readonly lock: StoreLock;
  /** Whether to go on although a run that stays is damaged. */
  readonly isForced: boolean;
  readonly signal: AbortSignal;
}

interface Prune extends PruneOrder {
  readonly backup: PackBackup;
  readonly done: Pruned;
}

/** Prunes a backup that is locked. @throws {SkyringError} corrupt, and as the store */
export async function prunePacks(backup: PackBackup, order: PruneOrder): Promise<Pruned> {
  const done = { runs: 0, freedBytes: 0, lockedRuns: 0 };
  const prune = { ...order, backup, done };
  const staying = backup.runs.filter((at) => !order.dropped.includes(at));
  // What a damaged run needs is not known, and a run that is to go may have what it lacks.
  const markNeeded = async (runs: readonly number[]): Promise<void> => {
    const damaged = await backup.markNeeded(runs);
    if (order.isForced || !damaged.some((at) => staying.includes(at))) return;
    const text =
      "a run that would be kept is damaged. Use --check to identify it, or --prune --force to " +
      "prune anyway";
    throw new SkyringError("corrupt", text);
  };
  await markNeeded(staying);
  for (const at of order.dropped) {
    await order.lock.confirm();
    done[await backup.removeRun(at) ? "runs" : "lockedRuns"]++;
  }
  if (done.lockedRuns > 0) await markNeeded(backup.runs);
  await chooseCopies(backup);
  const { index } = backup;
  const sparse: Pack[] = [];
  for (const pack of [...index.packs]) {
    const copies = index.copiesIn(pack, { isNeeded: true });
    const usedBytes = copies.reduce((sum, { length }) => sum + length, 0);
    if (copies.length === 0) await removePack(prune, pack);
    else if (2 * usedBytes < (pack.data?.bytes ?? 0)) sparse.push(pack);
  }
  await rewrite(prune, sparse.filter((pack) => !isLocked(pack)));
  return done;
}

/** This process may have written a pack, and then does not know its lock. */
function isLocked({ lockedUntil }: Pack): boolean {
  return lockedUntil > Date.now() && lockedUntil !== Infinity;
}

/** Of several copies, only the newest sound one counts as used. */
async function chooseCopies({ index, reader }: PackBackup): Promise<void> {
  const cids = index.neededTwice();
  for (let at = 0; at < cids.length; at += 32) {
    await Promise.all(
      cids.slice(at, at + 32).map(async (cid) => {
        const kept = await reader.soundCopy(cid);
        if (kept === undefined) return;
        for (const copy of index.copiesOf(cid)) {
          if (copy.pack !== kept.pack || copy.offset !== kept.offset) index.drop(copy);
        }
      }),
    );
  }
}

async function removePack({ backup, lock, done, signal }: Prune, pack: Pack): Promise<void> {
  if (isLocked(pack)) return;
  for (const object of [pack.index, pack.data]) {
    if (object === undefined) continue;
    signal.throwIfAborted();
    await lock.confirm();
    if (!await backup.store.remove(object)) return;
    done.freedBytes += object.bytes;
  }
}

/** It goes a pack at a time, so that a store which is nearly full gains room for the next one. */
async function rewrite(prune: Prune, packs: readonly Pack[]): Promise<void> {
  const { backup, backup: { index, reader }, done } = prune;
  const writer = new PackWriter(backup);
  const firstNew = index.packs.length;
  let [moved, bytes] = [[] as Pack[], 0];
  const finish = async () => {
    await writer.flush();
    for (const pack of moved) await removePack(prune, pack);
    [moved, bytes] = [[], 0];
  };
  for (const pack of packs) {
    const copies = index.copiesIn(pack, { isNeeded: true });
    const read = await Promise.all(copies.map((copy) => copy.inner ?? reader.readCopy(copy)));
    // A pack with a damaged block stays, so that --check finds that block.
    if (read.includes(undefined)) continue;
    for (const [at, { cid, length }] of copies.entries()) {
      await writer.add(cid, read[at] as Uint8Array);
      bytes += length;
    }
    moved.push(pack);
    if (bytes >= packBytes / 2) await finish();
  }
  await finish();
  for (const pack of index.packs.slice(firstNew)) {
    done.freedBytes -= (pack.data?.bytes ?? 0) + (pack.index?.bytes ?? 0);
  }
}
