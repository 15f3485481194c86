// Gives back the space of runs that are no longer kept. It deletes those runs, marks what the
// others need, deletes the packs without any of that, and rewrites those that are under half used
// or have lost their own index.
//
// Invariant: after a break at any step, every run that is left is whole. A copy is given up only
// for one that was read back or has just been written.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { StoreLock } from "./object_store.ts";
import type { PackBackup } from "./pack_backup.ts";
import type { Pack } from "./pack_index.ts";
import { packBytes, PackWriter } from "./pack_writer.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { confirmIndex } from "./index_loader.ts";
import { NeededBlocks } from "./needed_blocks.ts";

/** What a prune has done. */
export interface Pruned {
  runs: number;
  freedBytes: number;
  /** Runs that the rule drops, and object lock still protects. */
  lockedRuns: number;
  /** Packs without a readable index that were kept because a run is damaged. */
  unindexedPacks?: number;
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
  readonly needed: NeededBlocks;
  readonly done: Pruned;
}

const duplicatesAtOnce = 32;
const confirmedPacksMax = 1_024;

/** Prunes a backup that is locked. @throws {SkyringError} corrupt, and as the store */
export async function prunePacks(backup: PackBackup, order: PruneOrder): Promise<Pruned> {
  const done: Pruned = { runs: 0, freedBytes: 0, lockedRuns: 0 };
  await backup.loadIndex();
  const needed = new NeededBlocks(backup);
  const prune = { ...order, backup, needed, done };
  const staying = backup.runs.filter((at) => !order.dropped.includes(at));
  // What a damaged run needs is not known, and a run that is to go may have what it lacks.
  let hasDamage = false;
  const markNeeded = async (runs: readonly number[]): Promise<void> => {
    const damaged = await needed.mark(runs);
    hasDamage ||= damaged.length > 0;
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
  await backup.removeCheckpoints();
  await chooseCopies(prune);
  needed.forgetOtherContent();
  for await (const pack of needed.packs()) {
    order.signal.throwIfAborted();
    // Without an index, nothing shows that a pack lacks the blocks which a damaged run is missing.
    if (hasDamage && pack.at === null && backup.index.object(`packs/${pack.id}`)) {
      done.unindexedPacks = (done.unindexedPacks ?? 0) + 1;
    } else if (pack.usedBytes === 0 && !await isLocked(backup, pack)) {
      await removePack(prune, pack);
    }
  }
  await rewriteSparsePacks(prune);
  return done;
}

/** A cached lock date that has passed proves nothing: another computer may have extended it. */
async function isLocked(backup: PackBackup, pack: Pack): Promise<boolean> {
  return backup.index.lockedUntil(pack) > Date.now() ||
    ((await confirmIndex(backup, pack))?.lockedUntil ?? 0) > Date.now();
}

/** Of several copies, only the newest sound one counts as used. */
async function chooseCopies({ backup, needed }: Prune): Promise<void> {
  const confirmed = new Map<number, Promise<unknown>>();
  await forEachConcurrent(needed.duplicates(), duplicatesAtOnce, async ({ cid }) => {
    const kept = await backup.reader.soundCopy(cid);
    if (kept === undefined) return;
    // A computer without the cache finds that copy only if its index is sound too.
    const { number } = kept.pack;
    if (confirmed.size > confirmedPacksMax) confirmed.clear();
    if (!confirmed.has(number)) confirmed.set(number, confirmIndex(backup, kept.pack));
    if (await confirmed.get(number) === undefined) return;
    for (const copy of backup.index.copiesOf(cid)) {
      if (copy.pack.number !== number || copy.offset !== kept.offset) needed.unmark(copy);
    }
  });
}

async function removePack({ backup, lock, done, signal }: Prune, pack: Pack): Promise<void> {
  for (const name of [`index/${pack.id}`, `packs/${pack.id}`]) {
    const object = backup.index.object(name);
    if (object === undefined) continue;
    signal.throwIfAborted();
    await lock.confirm();
    if (!await backup.store.remove(object)) return;
    backup.index.remove(pack);
    done.freedBytes += object.bytes;
  }
}

/** It goes a pack at a time, so that a store which is nearly full gains room for the next one. */
async function rewriteSparsePacks(prune: Prune): Promise<void> {
  const { backup, backup: { index, reader }, needed, done } = prune;
  const writer = new PackWriter(backup);
  let moved: Pack[] = [];
  let bytes = 0;
  const finish = async () => {
    await writer.flush();
    for (const pack of moved) await removePack(prune, pack);
    moved = [];
    bytes = 0;
  };
  for await (const pack of needed.packs()) {
    prune.signal.throwIfAborted();
    // The packs that this loop writes have no marks, so it skips them.
    const { usedBytes } = pack;
    const isSparse = 2 * usedBytes < (index.object(`packs/${pack.id}`)?.bytes ?? 0);
    if (usedBytes === 0 || !isSparse && !index.isSuspect(pack)) continue;
    if (await isLocked(backup, pack)) continue;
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
  done.freedBytes -= writer.writtenBytes;
}
