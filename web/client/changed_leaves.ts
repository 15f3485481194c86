// Compares local bytes with the leaves of a version in the pool, so that a transfer can skip the
// leaves that both sides have. A leaf is compared with the bytes at its own offset. That works for
// every layout of leaves, and finds nothing after bytes were inserted or removed.

import { joined } from "../../shared/base/bytes.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { blockBytesMax, MiB } from "../../shared/base/limits.ts";
import { RecentMap } from "../../shared/base/recent_map.ts";
import { digestOf, parseCid } from "../../shared/blocks/cid.ts";
import { DagWalk } from "../../shared/blocks/dag_reader.ts";
import { blockOf, checkedDownload, hashPieces } from "./checked_download.ts";
import type { Connection } from "./connection.ts";
import type { Download } from "./download.ts";

/** An earlier copy of a file, such as a Blob or File. */
export interface OldCopy {
  /** Bytes. */
  readonly size: number;
  slice(start: number, end: number): { arrayBuffer(): Promise<ArrayBuffer> };
}

/** The bytes [start, end) of a file. */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

/** Gives the local bytes of a leaf, or undefined if some of them are missing. */
type ReadLocal = (leaf: ByteRange) => Promise<readonly Uint8Array[] | undefined>;

interface Leaf extends ByteRange {
  readonly cid: Cid;
}

/** A leaf that the local side has, with its bytes. */
interface Match extends ByteRange {
  readonly pieces: readonly Uint8Array[];
}

/** A download compares so many bytes at a time, and holds those that match in memory. */
const groupBytes = 16 * MiB;
/** A download looks this far for the end of a changed range before it fetches that range. */
const rangeBytesMax = 256 * MiB;
/** The path from the root to a few leaves. */
const innerBlocksKept = 16;

/** The leaves of one version in the pool. Methods throw as `fetch`. */
export class PoolVersion {
  readonly #cid: string;
  readonly #size: number;
  readonly #fetch: (cid: Cid) => Promise<Uint8Array>;
  readonly #blocks = new RecentMap<Cid, Promise<Uint8Array>>(innerBlocksKept);
  #isDifferent = false;

  /** @param fetch gives an inner block */
  constructor(
    { cid, size }: { readonly cid: string; readonly size: number },
    fetch: (cid: Cid) => Promise<Uint8Array>,
  ) {
    this.#cid = cid;
    this.#size = size;
    this.#fetch = fetch;
  }

  /** An inner block of this version. */
  load(cid: Cid): Promise<Uint8Array> {
    const block = this.#blocks.get(cid) ?? this.#fetch(cid);
    this.#blocks.set(cid, block);
    block.catch(() => this.#blocks.delete(cid));
    return block;
  }

  /** Whether all local bytes match; undefined if inner blocks have content, as in some CARs. */
  async equals(read: ReadLocal): Promise<boolean | undefined> {
    for (let start = 0; start < this.#size;) {
      const leaves = await this.#leavesIn({ start, end: start + groupBytes });
      if (leaves.length === 0) return undefined;
      for (const leaf of leaves) {
        if ((await matchesAmong([leaf], read)).length === 0) return false;
        start = leaf.end;
      }
    }
    return true;
  }

  /** The leaves that overlap a range and equal the local bytes, in order. */
  async matchesIn(range: ByteRange, read: ReadLocal): Promise<Match[]> {
    const leaves = await this.#leavesIn(range);
    // Hashing all of a new content would slow a fast connection down. So after a range without
    // any match, two samples decide whether the next one is worth it.
    const samples = leaves.filter((_, at) => at === 1 || at === leaves.length - 2);
    const isSampled = this.#isDifferent && leaves.length > 4 * samples.length && samples.length > 0;
    if (isSampled && (await matchesAmong(samples, read)).length === 0) return [];
    const matches = await matchesAmong(leaves, read);
    this.#isDifferent = matches.length === 0;
    return matches;
  }

  async #leavesIn({ start, end }: ByteRange): Promise<Leaf[]> {
    const [parsed, size] = [parseCid(this.#cid), this.#size];
    if (!parsed.ok || start >= size) return [];
    const walk = new DagWalk({ root: parsed.cid, size, start, end: Math.min(end, size) });
    const leaves: Leaf[] = [];
    for (let at = start, step = walk.next();; step = walk.next()) {
      if (step.kind === "inner") walk.supply(step.cid, await this.load(step.cid));
      else if (step.kind !== "leaf") return leaves;
      else {
        leaves.push({ cid: step.cid, start: at - step.from, end: at - step.from + step.size });
        at += step.to - step.from;
      }
    }
  }
}

/** As checkedDownload(), but leaves that the old copy has are taken from there. */
export async function* changedDownload(
  connection: Connection,
  { old, part, onProgress, ...download }: Download & { readonly old: OldCopy },
): AsyncGenerator<Uint8Array> {
  const version = new PoolVersion(
    { cid: download.cid, size: part.size },
    (cid) => blockOf(connection, cid, download),
  );
  const load = (cid: Cid) => version.load(cid);
  const read = readerOf(old);
  let [at, kept] = [part.start, 0];
  const pass = (piece: Uint8Array) => {
    at += piece.length;
    onProgress?.({ done: at - part.start, total: part.end - part.start, kept });
    return piece;
  };
  async function* fetchUntil(end: number): AsyncGenerator<Uint8Array> {
    if (at >= end) return;
    const range = { ...download, load, insists: true, part: { ...part, start: at, end } };
    for await (const piece of checkedDownload(connection, undefined, range)) yield pass(piece);
  }
  const last = Math.min(part.end, old.size);
  for (let start = part.start; start < last; start = Math.max(at, start + groupBytes)) {
    const end = Math.min(last, start + groupBytes);
    for (const match of await version.matchesIn({ start, end }, read)) {
      yield* fetchUntil(match.start);
      const piece = joined(match.pieces).subarray(at - match.start, part.end - match.start);
      kept += piece.length;
      yield pass(piece);
    }
    if (end - at >= rangeBytesMax) yield* fetchUntil(end);
  }
  yield* fetchUntil(part.end);
}

/** Reads leaves from a copy. A leaf that cannot be read counts as changed. */
export function readerOf(old: OldCopy): ReadLocal {
  return async ({ start, end }) => {
    if (end > Math.min(old.size, start + blockBytesMax)) return undefined;
    const bytes = await old.slice(start, end).arrayBuffer().catch(() => undefined);
    return bytes?.byteLength === end - start ? [new Uint8Array(bytes)] : undefined;
  };
}

async function matchesAmong(leaves: readonly Leaf[], read: ReadLocal): Promise<Match[]> {
  const matches: Match[] = [];
  for (const { cid, start, end } of leaves) {
    const [pieces, digest] = [await read({ start, end }), digestOf(cid)];
    if (pieces && (await hashPieces(pieces)).every((byte, at) => byte === digest[at])) {
      matches.push({ start, end, pieces });
    }
  }
  return matches;
}
