// Tells lists and pages how many copies files have, at a bounded cost.
//
//   few blocks                        counted, and remembered
//   many blocks, no copy is missing   estimated, without any lookup
//   many blocks, copies are missing   estimated; unless the nodes are large, the blocks in question
//                                     are looked up in the background for a better estimate
//
// All counts expire when another set of members answers. A list that is requested often gets its
// counts renewed after the response; a file with too few copies is soon counted again.

import { isSkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { countedFilesMax } from "../../../shared/base/limits.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";
import type { FileRecord } from "../../../shared/files/file_record.ts";
import { areLookupsCostly, holdersOf, presumedHolders } from "../blocks/holders.ts";
import { incompleteMembers } from "../blocks/place.ts";
import {
  countFiles,
  type CountPorts,
  estimateCopies,
  type FileCopies,
  isQuickToCount,
} from "./file_copies.ts";

/** Counts older than this are renewed after the answer, and before it when they are too old. */
const renewMs = 10_000;
const tooOldMs = 30_000;
/** The same for a file with too few copies, because people watch its repair. */
const thinTooOldMs = 1_000;
/**
 * The timeout for counting copies. On a slow connection, a listing undercounts rather than wait.
 */
const countMsMax = 5_000;
/** How long a request waits for a background count. */
const waitMsMax = 3_000;
/** A background count stops if no request has wanted one for this long. Open pages poll sooner. */
const abandonedMs = 15_000;
/** After a slow count, the disks are left to repair for this many times its duration. */
const restFactor = 4;

/** The copies of each file, in order. Nothing may be deleted on the basis of these numbers. */
export type CopyCounts = (files: readonly FileRecord[]) => Promise<readonly FileCopies[]>;

interface Counted {
  readonly copies: FileCopies;
  /** When the count began, or when the rest after a slow count ends. */
  readonly at: number;
}

/** Creates the counts of one pool. They throw a SkyringError when this node stops meanwhile. */
export function createCopyCounts(ports: CountPorts): CopyCounts {
  const { ring, clock } = ports;
  let known = new RecentMap<string, Counted>(countedFilesMax);
  let answering = "";
  let isRenewing = false;
  let isCounting = false;
  let wantedAt = 0;
  let restsUntil = 0;

  function remembered(file: FileRecord): Counted | undefined {
    const count = known.get(keyOf(file));
    if (count === undefined) return undefined;
    const possible = ring.placement().members.length + 1 - (file.need ?? 1);
    const isThin = count.copies.least < Math.min(file.replicas, possible);
    return clock.now() - count.at < (isThin ? thinTooOldMs : tooOldMs) ? count : undefined;
  }

  async function countFew(files: readonly FileRecord[]): Promise<FileCopies[] | undefined> {
    if (files.length === 0) return [];
    const remember = rememberer(known, files);
    const at = clock.now();
    const query = { lease: false, signal: AbortSignal.timeout(countMsMax) };
    const counts = await countFiles(ports, {
      files,
      findHolders: (blocks) => holdersOf(ports, blocks.map(({ id }) => id), query),
    });
    remember(counts, at);
    return counts;
  }

  async function countMany(files: readonly FileRecord[]): Promise<FileCopies[] | undefined> {
    const remember = rememberer(known, files);
    const startedAt = clock.now();
    const presumed = await countFiles(ports, {
      files,
      findHolders: (blocks) =>
        clock.now() - wantedAt < abandonedMs ? presumedHolders(ports, blocks) : undefined,
    });
    const counts = presumed?.map((copies): FileCopies => ({ ...copies, estimated: true }));
    const tookMs = clock.now() - startedAt;
    restsUntil = tookMs > waitMsMax ? clock.now() + restFactor * tookMs : 0;
    remember(counts, Math.max(startedAt, restsUntil));
    return counts;
  }

  /** Runs one such count at a time. @returns undefined if there is no result in time */
  async function countInBackground(
    files: readonly FileRecord[],
  ): Promise<FileCopies[] | undefined> {
    wantedAt = clock.now();
    if (isCounting || wantedAt < restsUntil) return undefined;
    isCounting = true;
    const ended = new AbortController();
    const counting = countMany(files).finally(() => isCounting = false);
    const late = clock.sleep(waitMsMax, ended.signal).then(() => undefined);
    return await Promise.race([counting, late]).finally(() => ended.abort());
  }

  function renew(files: readonly FileRecord[]): void {
    if (isRenewing || files.length === 0) return;
    isRenewing = true;
    // If this fails, the next listing counts again.
    undefinedIf(isSkyringError, countFew(files)).finally(() => isRenewing = false);
  }

  return async (files) => {
    const isQuick = isQuickToCount(files);
    if (!isQuick && (incompleteMembers(ring).length === 0 || areLookupsCostly(ports))) {
      return files.map((file) => estimateCopies(ports, file));
    }
    const usable = ring.placement().members.flatMap(({ id }) => ring.isUsable(id) ? id : []).join();
    // Counts that are still running write to the old map.
    if (usable !== answering) known = new RecentMap(countedFilesMax);
    answering = usable;
    const now = clock.now();
    // A short listing is exact, even if a longer one has just estimated some of its files.
    const counts = files.map(remembered)
      .map((count) => isQuick && count?.copies.estimated ? undefined : count);
    const open = files.filter((_, index) => counts[index] === undefined);
    const found = await (isQuickToCount(open) ? countFew(open) : countInBackground(open));
    if (isQuick) renew(files.filter((_, index) => now - (counts[index]?.at ?? now) >= renewMs));
    const fresh = found?.values();
    return files.map((file, index) =>
      counts[index]?.copies ?? fresh?.next().value ?? estimateCopies(ports, file)
    );
  };
}

function rememberer(
  known: RecentMap<string, Counted>,
  files: readonly FileRecord[],
): (counts: readonly FileCopies[] | undefined, at: number) => void {
  return (counts, at) =>
    counts?.forEach((copies, index) =>
      known.set(keyOf(files[index] as FileRecord), { copies, at })
    );
}

/** The same content may be stored in two forms. */
function keyOf({ cid, need }: FileRecord): string {
  return need === undefined ? cid : `${cid} ${need}`;
}
