// The ways to find out how many copies a file has, from an exact count to an estimate. Each block
// that is looked up costs a seek on every node whose index has outgrown its memory.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import { needOf, storedIdOf } from "../../../shared/blocks/shard_id.ts";
import { slotOfCid } from "../../../shared/cluster/ring/slot.ts";
import type { FileRecord } from "../../../shared/files/file_record.ts";
import { nodesOfForm } from "../../../shared/upkeep/policies/form.ts";
import { copiesOf } from "../../../shared/upkeep/replication/shard_rule.ts";
import type { FetchPorts } from "../blocks/block_fetcher.ts";
import { batchesOf, piecesOf } from "../blocks/dag_blocks.ts";
import { idsInHashOrder } from "../blocks/hash_order.ts";
import {
  type CopyCount,
  type Holders,
  holdersOf,
  type HoldersPorts,
  weakest,
} from "../blocks/holders.ts";
import { incompleteMembers } from "../blocks/place.ts";
import { fetchBlock } from "../blocks/pull.ts";
import { ownersUsable } from "./file_info.ts";
import type { PiecesInShort } from "./read_results.ts";

export type CountPorts = HoldersPorts & FetchPorts;

/** The copies of a file's weakest block, and of each of its sections. */
export type FileCopies = CopyCount & { readonly pieces: PiecesInShort };

/** A block of one of the files that are counted together. */
interface FileBlock {
  readonly id: Cid;
  readonly replicas: number;
  readonly isLeaf: boolean;
  readonly tally: FileTally;
}

interface FileTally {
  readonly file: FileRecord;
  copies: CopyCount;
  /** The copies of each leaf so far. */
  readonly leaves: number[];
  /** Whether an inner block is unavailable, so that the file has no complete copy. */
  isBroken: boolean;
}

/** About a second of a hard disk. */
export const quickSeeksMax = 128;
/** Reading an inner block takes its row, its segment and its bytes. */
const innerSeeks = 3;
/** The limit of blocks on a page, and of one file alone; counting more takes too long. */
const countBlocksMax = 20_000;
const fileBlocksMax = 100_000;
/** The limit of sections into which a file is divided for the count. */
const stretchesMax = 48;
const unlimited: CopyCount = { least: Infinity, zones: Infinity };

/** Whether these files have so few blocks that a page can look them all up. */
export function isQuickToCount(files: readonly FileRecord[]): boolean {
  const seeks = files.reduce((sum, { blocks }) => sum + blocks + (blocks > 1 ? innerSeeks : 0), 0);
  return seeks <= quickSeeksMax;
}

/** Asks every member about every block. @throws as fetchBlock(); the signal's reason */
export async function countExactly(
  ports: CountPorts,
  { cid, size, need = 1 }: FileRecord,
  { signal }: { readonly signal?: AbortSignal | undefined },
): Promise<CopyCount> {
  let copies: CopyCount | undefined;
  for await (const ids of idsInHashOrder(ports, { cid, size, need, signal })) {
    const holders = await holdersOf(ports, ids, { lease: false, signal });
    copies = weakerOf(copies ?? unlimited, weakest(ports, holders, ids.map(needOf)));
  }
  return copies ?? { least: 0, zones: 0 };
}

/**
 * Estimates without any lookup. It assumes that every incomplete member lacks a block of the file,
 * but reports a file as unreadable only if too few owners of its root are online.
 */
export function estimateCopies(ports: Pick<CountPorts, "ring">, file: FileRecord): FileCopies {
  const incomplete = incompleteMembers(ports.ring);
  const owners = ports.ring.placement().ownersOf(slotOfCid(file.cid), nodesOfForm(file));
  const lacking = file.blocks > 1 ? incomplete : owners.filter((id) => incomplete.includes(id));
  const certain = copiesOf({ need: file.need ?? 1 }, owners.length - lacking.length);
  const online = ownersUsable(ports, file);
  const least = Math.min(online.least, Math.max(1, certain));
  const sections = lacking.length === 0 ? Math.min(stretchesMax, file.blocks) : 0;
  const pieces = new Array<number>(sections).fill(least);
  return {
    least,
    zones: Math.min(least, online.zones),
    pieces,
    estimated: true,
    ...lacking.length > 0 && { uncertain: true },
  };
}

/**
 * Counts several files with shared questions, each of which `findHolders` answers.
 * @returns undefined if there are too many blocks, or `findHolders` gives up
 * @throws {SkyringError} when this node stops meanwhile
 */
export async function countFiles(
  ports: CountPorts,
  { files, findHolders }: {
    readonly files: readonly FileRecord[];
    readonly findHolders: (blocks: readonly FileBlock[]) => Promise<Holders> | undefined;
  },
): Promise<FileCopies[] | undefined> {
  let budget = files.length === 1 ? fileBlocksMax : countBlocksMax;
  if (files.reduce((sum, { blocks }) => sum + blocks, 0) > budget) return undefined;
  const tallies = files.map((file): FileTally => ({
    file,
    copies: unlimited,
    leaves: [],
    isBroken: false,
  }));
  for await (const batch of batchesOf(blocksOfAll(ports, tallies))) {
    // The block count in a record may be wrong, so the limit is checked again here.
    budget -= batch.length;
    const holders = budget < 0 ? undefined : await findHolders(batch);
    if (holders === undefined) return undefined;
    batch.forEach(({ id, isLeaf, tally }, index) => {
      const ids: readonly NodeId[] = holders[index] ?? [];
      const copies = weakest(ports, [ids], [needOf(id)]);
      tally.copies = weakerOf(tally.copies, copies);
      if (isLeaf) tally.leaves.push(copies.least);
    });
  }
  return tallies.map(({ copies, leaves, isBroken }) =>
    isBroken || copies === unlimited
      ? { least: 0, zones: 0, pieces: [] }
      : { ...copies, pieces: inShort(leaves) }
  );
}

async function* blocksOfAll(
  ports: CountPorts,
  tallies: readonly FileTally[],
): AsyncGenerator<FileBlock> {
  for (const tally of tallies) {
    const { cid: root, size, replicas, need = 1 } = tally.file;
    try {
      for await (const { cid, kind } of piecesOf({ root, size }, (id) => fetchBlock(ports, id))) {
        yield { id: storedIdOf(cid, need), replicas, isLeaf: kind === "leaf", tally };
      }
    } catch (error) {
      if (!(error instanceof SkyringError)) throw error;
      tally.isBroken = true;
    }
  }
}

function weakerOf(one: CopyCount, other: CopyCount): CopyCount {
  return { least: Math.min(one.least, other.least), zones: Math.min(one.zones, other.zones) };
}

function inShort(leaves: readonly number[]): PiecesInShort {
  const stretches = Math.min(stretchesMax, leaves.length);
  return Array.from({ length: stretches }, (_, index) => {
    const from = Math.floor(index * leaves.length / stretches);
    const to = Math.floor((index + 1) * leaves.length / stretches);
    return Math.min(...leaves.slice(from, to));
  });
}
