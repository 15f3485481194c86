// Remembers how many copies files have, so that a list does not ask all members about every block
// again. All counts end when another set of members answers. A list that is asked for often gets
// its counts renewed behind it; a file with too few copies is soon counted again.

import { isSkyringError, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { countedFilesMax, haveCidsMax } from "../../../shared/base/limits.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";
import type { FileRecord } from "../../../shared/files/file_record.ts";
import type { FetchPorts } from "../blocks/block_fetcher.ts";
import { type CopyCount, holdersOf, type HoldersPorts, weakest } from "../blocks/holders.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { needOf, storedIdOf } from "../../../shared/blocks/shard_id.ts";
import { copiesOf } from "../../../shared/upkeep/replication/shard_rule.ts";
import { piecesOf } from "../blocks/dag_blocks.ts";
import { fetchBlock } from "../blocks/pull.ts";
import type { PiecesInShort } from "./pool.ts";

/** Counts older than this are renewed after the answer, and before it when they are too old. */
const renewMs = 10_000;
const tooOldMs = 30_000;
/** The same for a file with too few copies, because people watch its repair. */
const thinTooOldMs = 1_000;
/** Files that are counted again behind one list. */
const renewedAtOnce = 128;

/** The limit of blocks on a page, and of one file alone; counting more takes too long. */
const countBlocksMax = 20_000;
const fileBlocksMax = 100_000;
/** The limit of sections into which a file is divided for the count. */
const stretchesMax = 48;
/**
 * The timeout for counting copies. On a slow connection, a listing undercounts rather than wait.
 */
const countMsMax = 5_000;

type FileCopies = CopyCount & { readonly pieces: PiecesInShort };

interface Span {
  readonly from: number;
  readonly to: number;
  /** The positions of the leaves among all blocks of the question. */
  readonly leaves: readonly number[];
}

/** The copies of each file, in order; undefined for files with too many blocks to count. */
export type CopyCounts = (
  files: readonly FileRecord[],
) => Promise<readonly (FileCopies | undefined)[]>;

interface Counted {
  readonly copies: FileCopies;
  readonly at: number;
}

/** Counts that are at most 30 seconds old. @throws {SkyringError} when this node stops meanwhile */
export function createCopyCounts(ports: HoldersPorts & FetchPorts): CopyCounts {
  const { ring, clock } = ports;
  const known = new RecentMap<string, Counted>(countedFilesMax);
  let answering = "";
  let renewing = false;

  const usable = () =>
    ring.placement().members.flatMap(({ id }) => ring.isUsable(id) ? [id] : []).join();

  const count = async (files: readonly FileRecord[]) => {
    const found = new Map<string, FileCopies>();
    const [at, asked] = [clock.now(), answering];
    const counted = files.length === 0 ? [] : await countFiles(ports, files);
    for (const [index, copies] of (counted ?? []).entries()) {
      const key = keyOf(files[index] as FileRecord);
      found.set(key, copies);
      if (asked !== answering) continue; // other members answer now
      known.set(key, { copies, at });
    }
    return found;
  };

  const renew = (files: readonly FileRecord[]) => {
    if (renewing || files.length === 0) return;
    renewing = true;
    // If this fails, the next listing counts again.
    undefinedIf(isSkyringError, count(files.slice(0, renewedAtOnce))).finally(() =>
      renewing = false
    );
  };

  return async (files) => {
    const present = usable();
    if (present !== answering) known.clear();
    answering = present;
    const members = ring.placement().members.length;
    const now = clock.now();
    const remembered = files.map((file) => {
      const count = known.get(keyOf(file));
      const thin =
        (count?.copies.least ?? 0) < Math.min(file.replicas, members + 1 - (file.need ?? 1));
      const tooOld = now - (count?.at ?? -Infinity) >= (thin ? thinTooOldMs : tooOldMs);
      return tooOld ? undefined : count;
    });
    const found = await count(files.filter((_, index) => remembered[index] === undefined));
    renew(files.filter((_, index) => now - (remembered[index]?.at ?? now) >= renewMs));
    return files.map((file, index) => remembered[index]?.copies ?? found.get(keyOf(file)));
  };
}

/** The same content may be stored in two forms. */
function keyOf({ cid, need }: FileRecord): string {
  return need === undefined ? cid : `${cid} ${need}`;
}

/**
 * The copies of each file, in order; undefined when there are too many blocks to count.
 * It walks the DAGs locally, because every node has the inner blocks, and asks each member once.
 * @throws {SkyringError} when this node stops meanwhile
 */
async function countFiles(
  ports: HoldersPorts & FetchPorts,
  files: readonly FileRecord[],
): Promise<FileCopies[] | undefined> {
  const blocksMax = files.length === 1 ? fileBlocksMax : countBlocksMax;
  if (files.reduce((sum, { blocks }) => sum + blocks, 0) > blocksMax) return undefined;
  const loadInner = (cid: Cid) => fetchBlock(ports, cid);
  const cids: Cid[] = [];
  const spans: Span[] = [];
  for (const { cid: root, size, need = 1 } of files) {
    const from = cids.length;
    const leaves: number[] = [];
    try {
      for await (const { cid, kind } of piecesOf({ root, size }, loadInner)) {
        // The block count in a record may be wrong, so the limit is checked again here.
        if (cids.length >= blocksMax) return undefined;
        if (kind === "leaf") leaves.push(cids.length);
        cids.push(storedIdOf(cid, need));
      }
    } catch (error) {
      // If nobody has an inner block, the file has no complete copy. The count shows that.
      if (!(error instanceof SkyringError)) throw error;
      cids.length = from;
      leaves.length = 0;
    }
    spans.push({ from, to: cids.length, leaves });
  }
  const signal = AbortSignal.timeout(countMsMax * Math.ceil(cids.length / haveCidsMax));
  const holders = await holdersOf(ports, cids, { lease: false, signal });
  const copiesAt = (place: number) =>
    copiesOf({ need: needOf(cids[place] as Cid) }, holders[place]?.length ?? 0);
  return spans.map(({ from, to, leaves }) => ({
    ...weakest(ports, holders.slice(from, to), cids.slice(from, to).map(needOf)),
    pieces: inShort(leaves.map(copiesAt)),
  }));
}

function inShort(leaves: readonly number[]): PiecesInShort {
  const stretches = Math.min(stretchesMax, leaves.length);
  return Array.from({ length: stretches }, (_, index) => {
    const from = Math.floor(index * leaves.length / stretches);
    const to = Math.floor((index + 1) * leaves.length / stretches);
    return Math.min(...leaves.slice(from, to));
  });
}
