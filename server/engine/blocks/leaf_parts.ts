// Parts of leaves, for programs that read small ranges of large files. To check a part, its whole
// leaf must be hashed once. SHA-256 takes its input in order, so that pass can keep the hash's
// state after every piece:
//
//   state 0 --piece 0--> state 1 --piece 1--> ... state n, whose digest is the one in the CID
//
// A later read takes only the pieces that it needs. They must lead from their first state to their
// last one, which other bytes do only by a collision of SHA-256.
//
// A leaf that is not on this node's disk is kept whole for a while, since the next range is often
// in it too.
//
// Invariant: every byte given out belongs to bytes that hash to their leaf's CID.

import { createHash, type Hash } from "node:crypto";
import { BusyMap } from "../../../shared/base/busy_map.ts";
import { undefinedIf } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { KiB, MiB } from "../../../shared/base/limits.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";
import { digestOf } from "../../../shared/blocks/cid.ts";
import { leafPart } from "../../../shared/blocks/dag_reader.ts";

const pieceBytes = 32 * KiB;
/** Those of 1.5 GiB of leaves. They take some 22 MB. */
const statesMax = 1_536 * 33;
const fetchedBytesMax = 16 * MiB;

/** Bytes [from, to) of a leaf that has `size` bytes. */
export interface LeafRange {
  readonly cid: Cid;
  readonly size: number;
  readonly from: number;
  readonly to: number;
}

/** This node's blocks as the disk gives them, unchecked. */
export interface PartStore {
  get(cid: Cid): Promise<Uint8Array | undefined>;
  /** Bytes [from, to) of a block; undefined when they cannot be read. */
  getPart(cid: Cid, range: Pick<LeafRange, "from" | "to">): Promise<Uint8Array | undefined>;
}

/** Whether a range is so small that it is better read by LeafParts. */
export function isSmallPart({ size, from, to }: LeafRange): boolean {
  return size > 2 * pieceBytes && to - from <= size / 2;
}

/** Reads checked parts of leaves. */
export class LeafParts {
  readonly #store: PartStore;
  readonly #states = new RecentMap<Cid, { size: number; states: readonly Hash[] }>(statesMax);
  readonly #fetched = new RecentMap<Cid, Uint8Array>(fetchedBytesMax);
  /** Leaves that are being read whole. It resolves also if that fails. */
  readonly #opening = new BusyMap<Cid, Promise<unknown>>();

  constructor(store: PartStore) {
    this.#store = store;
  }

  /**
   * The bytes of a range; undefined when the leaf has another size. `fetch` gives the checked leaf
   * from anywhere, and deals with a damaged one on this disk.
   * @throws as `fetch`; {SkyringError} disk_failed
   */
  async read(range: LeafRange, fetch: () => Promise<Uint8Array>): Promise<Uint8Array | undefined> {
    const { cid } = range;
    // Programs ask for neighbouring ranges at once, and each would read the whole leaf.
    const opening = this.#opening.get(cid);
    if (opening !== undefined) await opening;
    const kept = this.#fetched.get(cid);
    if (kept !== undefined) return leafPart(range, kept);
    const part = this.#states.get(cid) && await this.#fromPieces(range);
    if (part !== undefined) return part;
    const opened = this.#open(range, fetch);
    const end = () => void this.#opening.take(cid);
    this.#opening.set(cid, opened.then(end, end));
    return await opened;
  }

  async #open(range: LeafRange, fetch: () => Promise<Uint8Array>): Promise<Uint8Array | undefined> {
    const part = await this.#fromWhole(range);
    if (part !== undefined) return part;
    // A copy, since the fetched buffer is used again once its reader has finished.
    const leaf = new Uint8Array(await fetch());
    this.#fetched.set(range.cid, leaf, leaf.length);
    return leafPart(range, leaf);
  }

  async #fromPieces({ cid, size, from, to }: LeafRange): Promise<Uint8Array | undefined> {
    const known = this.#states.get(cid);
    const [first, last] = [Math.floor(from / pieceBytes), Math.ceil(to / pieceBytes)];
    const [before, after] = [known?.states[first], known?.states[last]];
    if (known?.size !== size || before === undefined || after === undefined) return undefined;
    const start = first * pieceBytes;
    const around = { from: start, to: Math.min(size, last * pieceBytes) };
    const pieces = await undefinedIf("corrupt", this.#store.getPart(cid, around));
    const reached = pieces && before.copy().update(pieces).digest();
    if (reached?.equals(after.copy().digest())) return pieces?.subarray(from - start, to - start);
    this.#states.delete(cid);
    return undefined;
  }

  async #fromWhole({ cid, size, from, to }: LeafRange): Promise<Uint8Array | undefined> {
    const leaf = await undefinedIf("corrupt", this.#store.get(cid));
    if (leaf?.length !== size) return undefined;
    const hash = createHash("sha256");
    const states = [hash.copy()];
    for (let at = 0; at < size; at += pieceBytes) {
      states.push(hash.update(leaf.subarray(at, at + pieceBytes)).copy());
    }
    if (!hash.digest().equals(digestOf(cid))) return undefined;
    this.#states.set(cid, { size, states }, states.length);
    return leaf.subarray(from, to);
  }
}
