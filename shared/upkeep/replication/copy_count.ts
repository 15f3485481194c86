// How many copies the blocks of a pool have, as its members count them. For each slot, the first
// owner that answers counts the blocks and asks who holds them. Its profile tells the result, so
// every node can add up the pool. Shards count as in shard_rule.ts. Counts are added only if they
// have the same basis: the same roster, and the same members that do not answer.
//
//   ticks   "" while no block lacks a copy, else two bits for each of the ring's ticks, as hex:
//           3 for enough copies, 2 for too few, 1 for the last one, 0 for none

import { toHex } from "../../base/hash.ts";
import { sha256Text } from "../../base/hash.ts";
import { ringTicks } from "../../cluster/ring/ring_ticks.ts";
import { copiesOf, copiesWanted, type Form, widthOf } from "./shard_rule.ts";

/** Blocks with no copy, with one, with two, and with three or more. */
export type BlocksByCopies = readonly [number, number, number, number];

/** Leaves whose code has more shards than the pool has members. No repair makes those. */
export interface NarrowCount {
  readonly blocks: number;
  /** The members that the widest of these codes needs. */
  readonly nodes: number;
}

/**
 * Blocks that have every copy in one zone, because their owners in other zones are full. The blocks
 * of a large file are counted by several members, so there are two lower bounds for the files.
 */
export interface ConfinedCount {
  readonly blocks: number;
  /** Leaves that end a file. No two members count the same one. */
  readonly lastLeaves: number;
  /** The different files of these blocks. Of several members' counts, only the largest is sure. */
  readonly files: number;
}

/** The count of one member. */
export interface CopyCount {
  readonly basis: string;
  readonly blocks: BlocksByCopies;
  /** Blocks with fewer copies than they should have. */
  readonly short: number;
  readonly ticks: string;
  readonly narrow?: NarrowCount;
  /** Leaves among those without a copy that have k shards with the ones at foreign points. */
  readonly foreign?: number;
  readonly confined?: ConfinedCount;
  /**
   * The fullMark() of the other members that were full when the count began. It is omitted if no
   * member was full, or if one has been offline since: the count then misses later uploads.
   */
  readonly full?: string;
  /**
   * Bytes that would not yet survive the loss of a zone. The field is omitted if all blocks have
   * enough copies and it is 0, or if a node is offline.
   */
  readonly zoneBacklog?: number;
}

/** The counts of all members together. */
export interface PoolCopies
  extends Pick<CopyCount, "blocks" | "short" | "narrow" | "foreign" | "confined"> {
  /** The state of each tick of the ring, 0 to 3 as above. */
  readonly ticks: Uint8Array;
  /**
   * The pool's total bytes that would not yet survive the loss of a zone. Undefined unless every
   * node with under-replicated blocks has reported its figure.
   */
  readonly zoneBacklog?: number;
}

/** One counted block. `wanted` copies are as many as its files ask for and the members can hold. */
export interface CountedBlock {
  readonly tick: number;
  readonly copies: number;
  readonly wanted: number;
}

export const enoughCopies = 3;
const ticksPerByte = 4;

/** Names the facts on which a count rests. `gone` are the members that do not answer. */
export function copyBasis(
  { lineage, epoch, gone }: {
    readonly lineage: string;
    readonly epoch: number;
    readonly gone: readonly string[];
  },
): string {
  return toHex(sha256Text([lineage, epoch, ...gone.toSorted()].join(" "))).slice(0, 12);
}

/** A short name for a set of full members. */
export function fullMark(ids: Iterable<string>): string {
  return toHex(sha256Text([...ids].sort().join(" "))).slice(0, 12);
}

/** Adds up blocks one by one. No method throws. */
export class CopyTally {
  readonly #blocks: [number, number, number, number] = [0, 0, 0, 0];
  readonly #ticks = new Uint8Array(ringTicks).fill(enoughCopies);
  #short = 0;
  #narrow: NarrowCount | undefined;
  #foreign = 0;

  /** Adds one block, or several, that so many of the pool's `members` hold. */
  addHeld(
    form: Form,
    { tick, holders, members, blocks = 1 }:
      & Readonly<Record<"tick" | "holders" | "members", number>>
      & { readonly blocks?: number },
  ): void {
    this.add(
      { tick, copies: copiesOf(form, holders), wanted: copiesWanted(form, members) },
      blocks,
    );
    if (form.need === 1 || widthOf(form) <= members) return;
    this.#narrow = narrowSum(this.#narrow, { blocks, nodes: widthOf(form) });
  }

  add({ tick, copies, wanted }: CountedBlock, blocks = 1): void {
    const row = Math.min(enoughCopies, copies) as 0 | 1 | 2 | 3;
    this.#blocks[row] += blocks;
    if (copies >= wanted) return;
    this.#short += blocks;
    this.#ticks[tick] = Math.min(this.#ticks[tick] ?? 0, copies, enoughCopies - 1);
  }

  /** Notes that so many of the added leaves have k shards only with those at foreign points. */
  noteForeign(leaves: number): void {
    this.#foreign += leaves;
  }

  result(basis: string): CopyCount {
    const ticks = this.#short === 0 ? "" : toHex(packed(this.#ticks));
    const narrow = this.#narrow && { narrow: this.#narrow };
    const foreign = this.#foreign > 0 && { foreign: this.#foreign };
    return { basis, blocks: [...this.#blocks], short: this.#short, ticks, ...narrow, ...foreign };
  }
}

/**
 * A member's count with `values` small values of keys that only one member has yet. They lie in
 * registers, not in blocks, but people count them alike. @throws never
 */
export function withSingles(count: CopyCount, values: number): CopyCount {
  const [none, one, two, more] = count.blocks;
  return { ...count, blocks: [none, one + values, two, more], short: count.short + values };
}

/** A member's count in which `leaves` have no copy, although all their shards were counted. */
export function withUnreadable(count: CopyCount, leaves: number): CopyCount {
  const blocks: [number, number, number, number] = [...count.blocks];
  let left = leaves;
  for (const row of [3, 2, 1] as const) {
    const moved = Math.min(left, blocks[row]);
    blocks[row] -= moved;
    left -= moved;
  }
  blocks[0] += leaves;
  return { ...count, blocks, short: count.short + leaves };
}

/**
 * The pool's copies; undefined while some member that answers has not counted on this basis.
 * @throws never
 */
export function poolCopies(
  counts: readonly (CopyCount | undefined)[],
  basis: string,
): PoolCopies | undefined {
  const blocks: [number, number, number, number] = [0, 0, 0, 0];
  const ticks = new Uint8Array(ringTicks).fill(enoughCopies);
  let [short, foreign] = [0, 0];
  let narrow: NarrowCount | undefined;
  let confined: ConfinedCount | undefined;
  for (const count of counts) {
    if (count?.basis !== basis) return undefined;
    for (const row of [0, 1, 2, 3] as const) blocks[row] += count.blocks[row];
    short += count.short;
    foreign += count.foreign ?? 0;
    if (count.narrow !== undefined) narrow = narrowSum(narrow, count.narrow);
    if (count.confined !== undefined) confined = confinedSum(confined, count.confined);
    for (let tick = 0; tick < ringTicks && count.ticks !== ""; tick++) {
      ticks[tick] = Math.min(ticks[tick] ?? 0, tickIn(count.ticks, tick));
    }
  }
  const pool = {
    blocks,
    short,
    ticks,
    ...narrow && { narrow },
    ...foreign > 0 && { foreign },
    ...confined && { confined },
  };
  if (counts.some((count) => count?.short && count.zoneBacklog === undefined)) return pool;
  return {
    ...pool,
    zoneBacklog: counts.reduce((sum, count) => sum + (count?.zoneBacklog ?? 0), 0),
  };
}

/**
 * Counts the ticks of one arc by their state. A tick without blocks lacks no copy, so a small pool
 * would look healthy whatever happens. To prevent that, the share of ticks with enough copies is
 * limited to the share of such blocks. @throws never
 */
export function tickStates(
  { ticks, blocks, short }: PoolCopies,
  { from, to }: { readonly from: number; readonly to: number },
): Map<number, number> {
  const total = Math.max(1, blocks.reduce((sum, count) => sum + count));
  let wholeLeft = Math.ceil((to - from) * (total - short) / total);
  const lacking = ticks.filter((state) => state < enoughCopies);
  const mildest = lacking.length === 0 ? enoughCopies - 1 : Math.max(...lacking);
  const states = new Map<number, number>();
  for (const counted of ticks.subarray(from, to)) {
    const state = counted === enoughCopies && wholeLeft-- <= 0 ? mildest : counted;
    states.set(state, (states.get(state) ?? 0) + 1);
  }
  return states;
}

function narrowSum(sum: NarrowCount | undefined, { blocks, nodes }: NarrowCount): NarrowCount {
  return { blocks: (sum?.blocks ?? 0) + blocks, nodes: Math.max(sum?.nodes ?? 0, nodes) };
}

function confinedSum(sum: ConfinedCount | undefined, count: ConfinedCount): ConfinedCount {
  const lastLeaves = (sum?.lastLeaves ?? 0) + count.lastLeaves;
  const files = Math.max(sum?.files ?? 0, count.files, lastLeaves);
  return { blocks: (sum?.blocks ?? 0) + count.blocks, lastLeaves, files };
}

function packed(ticks: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(ringTicks / ticksPerByte);
  ticks.forEach((state, tick) => {
    const at = Math.floor(tick / ticksPerByte);
    bytes[at] = (bytes[at] ?? 0) | (state << (2 * (tick % ticksPerByte)));
  });
  return bytes;
}

function tickIn(hex: string, tick: number): number {
  const at = Math.floor(tick / ticksPerByte);
  const byte = Number.parseInt(hex.slice(2 * at, 2 * at + 2), 16);
  return (byte >> (2 * (tick % ticksPerByte))) & enoughCopies;
}
