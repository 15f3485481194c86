// Plans which blocks cover a byte range of a file, in order. The caller fetches them: the walk
// names the next inner block, and the caller supplies its bytes. The walk goes depth first with one
// list of children per level, so memory is width x depth. It skips subtrees outside the range.
//
// The walk trusts no declared size: each inner block must have the size that its parent gives.
// Depth and number of inner blocks are bounded, so a malicious DAG ends in an error. Invariant:
// leaf parts and inline bytes cover [start, end) once, without gaps. `leafPart` checks the size of
// leaves.

import { assert } from "../base/assert.ts";
import type { Cid } from "../base/ids.ts";
import { dagDepthMax } from "../base/limits.ts";
import { codecOf } from "./cid.ts";
import {
  decodeFileNode,
  type FileLink,
  type FileNodeOutcome,
  type FileNodeRefusal,
} from "./unixfs.ts";

/** What the walk needs or gives next. */
export type DagStep =
  /** Supply this inner block, then ask again. */
  | { readonly kind: "inner"; readonly cid: Cid }
  /** Bytes [from, to) of this leaf come next. The leaf must have `size` bytes. */
  | {
    readonly kind: "leaf";
    readonly cid: Cid;
    readonly size: number;
    readonly from: number;
    readonly to: number;
  }
  /** Bytes from inside an inner block come next. */
  | { readonly kind: "data"; readonly bytes: Uint8Array }
  | { readonly kind: "end" }
  | { readonly kind: "refused"; readonly code: DagRefusal; readonly cid: Cid };

export type DagRefusal =
  | FileNodeRefusal
  | "too_deep"
  | "too_many_inner_blocks"
  | "size_mismatch"; // a block is not as large as its parent says

export interface DagWalkOptions {
  readonly root: Cid;
  /** File bytes under the root, from `fileSizeOf`. */
  readonly size: number;
  /** The range, 0 <= start <= end <= size. */
  readonly start: number;
  readonly end: number;
  /**
   * For callers that want blocks and not bytes: the walk gives each inner block once, and each leaf
   * once per inner block.
   */
  readonly once?: boolean;
  /** Maximum number of inner blocks that this walk reads. */
  readonly innerBlocksMax?: number;
}

/** File bytes under a root, from the root's block, or why it is not a file. @throws never */
export function fileSizeOf(
  root: Cid,
  bytes: Uint8Array,
): { readonly ok: true; readonly size: number } | {
  readonly ok: false;
  readonly code: FileNodeRefusal;
} {
  if (codecOf(root) === "raw") return { ok: true, size: bytes.length };
  const outcome = decodeFileNode(bytes);
  return outcome.ok ? { ok: true, size: outcome.node.size } : outcome;
}

/** The part of a leaf that a step asks for, or undefined when the leaf has another size. */
export function leafPart(
  step: { readonly size: number; readonly from: number; readonly to: number },
  bytes: Uint8Array,
): Uint8Array | undefined {
  if (bytes.length !== step.size) return undefined;
  return step.from === 0 && step.to === step.size ? bytes : bytes.subarray(step.from, step.to);
}

/** The children of one inner block that the walk has not visited yet. */
interface Level {
  readonly links: readonly FileLink[];
  index: number;
  /** Place in the file of the next child. */
  at: number;
}

/** A child with its place in the file. */
interface Child {
  readonly link: FileLink;
  readonly at: number;
}

/** A walk over one range. @throws {AssertionError} when the range does not fit the size */
export class DagWalk {
  readonly #start: number;
  readonly #end: number;
  readonly #innerMax: number;
  readonly #levels: Level[];
  /** Sizes of the inner blocks already visited. undefined when repetitions count. */
  readonly #visited: Map<Cid, number> | undefined;
  #leaves = new Set<Cid>();
  /** The inner block asked for, and its place in the file. */
  #wanted: Child | undefined;
  #inline: Uint8Array | undefined;
  #refused: DagStep | undefined;
  #innerBlocks = 0;

  constructor(options: DagWalkOptions) {
    const { root, size, start, end } = options;
    assert(0 <= start && start <= end && end <= size, "a range lies within its file");
    this.#start = start;
    this.#end = end;
    this.#innerMax = options.innerBlocksMax ?? innerBlocksMaxFor(end - start);
    this.#visited = options.once === true ? new Map() : undefined;
    const links = start === end ? [] : [{ cid: root, codec: codecOf(root), size }];
    this.#levels = [{ links, index: 0, at: 0 }];
  }

  /** The next step: the same "inner" step until that block is supplied. @throws never */
  next(): DagStep {
    if (this.#refused !== undefined) return this.#refused;
    if (this.#inline !== undefined) {
      const bytes = this.#inline;
      this.#inline = undefined;
      return { kind: "data", bytes };
    }
    if (this.#wanted !== undefined) return { kind: "inner", cid: this.#wanted.link.cid };
    const child = this.#nextNewChild();
    if (child === undefined) return { kind: "end" };
    const { link, at } = child;
    const visited = this.#visited?.get(link.cid);
    if (visited !== undefined) return this.#refuse("size_mismatch", link.cid);
    if (link.codec === "raw") {
      const from = Math.max(0, this.#start - at);
      const to = Math.min(link.size, this.#end - at);
      return { kind: "leaf", cid: link.cid, size: link.size, from, to };
    }
    if (this.#levels.length > dagDepthMax) return this.#refuse("too_deep", link.cid);
    if (this.#innerBlocks >= this.#innerMax) {
      return this.#refuse("too_many_inner_blocks", link.cid);
    }
    this.#innerBlocks++;
    this.#visited?.set(link.cid, link.size);
    this.#wanted = child;
    return { kind: "inner", cid: link.cid };
  }

  /** Gives the bytes of the requested inner block. The caller has checked them against the CID. */
  supply(cid: Cid, bytes: Uint8Array): void {
    this.supplyDecoded(cid, decodeFileNode(bytes));
  }

  /** The same for a caller that keeps decoded blocks. */
  supplyDecoded(cid: Cid, outcome: FileNodeOutcome): void {
    const wanted = this.#wanted;
    assert(wanted !== undefined && wanted.link.cid === cid, "only the wanted block is supplied");
    this.#wanted = undefined;
    if (!outcome.ok) {
      this.#refuse(outcome.code, cid);
      return;
    }
    const { size, data, links } = outcome.node;
    if (size !== wanted.link.size) {
      this.#refuse("size_mismatch", cid);
      return;
    }
    const from = Math.max(0, this.#start - wanted.at);
    const to = Math.min(data.length, this.#end - wanted.at);
    if (from < to) this.#inline = data.subarray(from, to);
    this.#levels.push({ links, index: 0, at: wanted.at + data.length });
    this.#leaves = new Set();
  }

  /** The next child. With `once` it skips children that were given before. */
  #nextNewChild(): Child | undefined {
    for (;;) {
      const child = this.#nextChild();
      if (child === undefined || this.#visited === undefined) return child;
      const { cid, codec, size } = child.link;
      if (codec === "raw" ? this.#leaves.has(cid) : this.#visited.get(cid) === size) continue;
      if (codec === "raw") this.#leaves.add(cid);
      return child;
    }
  }

  /** The next child that overlaps the range, with its place; undefined at the end. */
  #nextChild(): Child | undefined {
    const levels = this.#levels;
    for (let level = levels.at(-1); level !== undefined; level = levels.at(-1)) {
      const link = level.links[level.index];
      if (link === undefined || level.at >= this.#end) {
        levels.pop();
        continue;
      }
      const at = level.at;
      level.index++;
      level.at += link.size;
      if (at + link.size > this.#start && link.size > 0) return { link, at };
    }
    return undefined;
  }

  #refuse(code: DagRefusal, cid: Cid): DagStep {
    return this.#refused = { kind: "refused", code, cid };
  }
}

/**
 * Maximum number of inner blocks for a range. Honest files need one per 44 MiB; foreign DAGs may
 * have one per 64 file bytes.
 */
function innerBlocksMaxFor(rangeBytes: number): number {
  return 64 + Math.ceil(rangeBytes / 64);
}
