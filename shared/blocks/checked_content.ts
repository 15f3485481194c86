// Content that a CID names, checked on its way through: what a node sends is held until a whole
// leaf is there, and goes on only when it matches the leaf's own CID. Which leaves there are is in
// the inner blocks, which are few, and are fetched and checked by themselves. Of a leaf that a
// range cuts, the whole one is fetched, too.

import { equals } from "uint8arrays/equals";
import { SkyringError } from "../base/errors.ts";
import type { Cid } from "../base/ids.ts";
import { blockBytesMax } from "../base/limits.ts";
import { codecOf, digestOf } from "./cid.ts";
import { type DagStep, DagWalk, fileSizeOf } from "./dag_reader.ts";
import { linkTargetOf } from "./unixfs.ts";

/** The part of the content that a node sends: bytes [start, end) of `total`. */
export interface CheckedPart {
  readonly cid: Cid;
  /** The meaning of the bytes: the file below the block, or the block itself. */
  readonly shows: "file" | "block";
  readonly start: number;
  readonly end: number;
  readonly total: number;
}

/** What a check needs. */
export interface ContentCheck {
  /** A whole block that matches its CID. @throws {SkyringError} unavailable */
  readonly load: (cid: Cid) => Promise<Uint8Array>;
  /** SHA-256 of these pieces one after the other, 32 bytes. */
  readonly hash: (pieces: readonly Uint8Array[]) => Uint8Array | Promise<Uint8Array>;
}

/** The same bytes while they are right. @throws {SkyringError} bad_block, or as its sources */
export async function* checkedBytes(
  bytes: AsyncIterable<Uint8Array>,
  part: CheckedPart,
  checking: ContentCheck,
): AsyncGenerator<Uint8Array> {
  const source = new ByteSource(bytes);
  try {
    for await (const { check, length } of piecesOf(part, checking)) {
      const taken = await source.take(length);
      if (!await check(taken)) throw wrong(part.cid, "the node sent the wrong content");
      yield* taken;
    }
  } finally {
    await source.stop();
  }
}

/** Bytes that one CID checks. */
interface Piece {
  readonly length: number;
  readonly check: (taken: readonly Uint8Array[]) => boolean | Promise<boolean>;
}

async function* piecesOf(part: CheckedPart, checking: ContentCheck): AsyncGenerator<Piece> {
  const { load } = checking;
  const { cid: root, start, end, total: size } = part;
  if (part.shows === "block" || codecOf(root) === "raw") {
    yield pieceOf({ cid: root, size, from: start, to: end }, checking);
    return;
  }
  const top = await load(root);
  const link = linkTargetOf(top);
  const known = link === undefined ? fileSizeOf(root, top) : { ok: true, size: link.length };
  if (!known.ok || known.size !== size) throw wrong(root, "its size is wrong");
  if (link !== undefined) {
    yield equalTo(link.subarray(start, end));
    return;
  }
  const walk = new DagWalk({ root, size, start, end });
  for (let step = walk.next(); step.kind !== "end"; step = walk.next()) {
    if (step.kind === "inner") {
      walk.supply(step.cid, step.cid === root ? top : await load(step.cid));
    } else if (step.kind === "leaf") yield pieceOf(step, checking);
    else if (step.kind === "data") yield equalTo(step.bytes);
    else throw wrong(root, `its DAG is ${step.code}`);
  }
}

function pieceOf(
  leaf: Pick<Extract<DagStep, { kind: "leaf" }>, "cid" | "size" | "from" | "to">,
  { load, hash }: ContentCheck,
): Piece {
  const { cid, size, from, to } = leaf;
  // The block is held until it is whole, and its size is not known yet.
  if (size > blockBytesMax) throw wrong(cid, "a block is too long");
  const isWhole = from === 0 && to === size;
  const check = isWhole
    ? async (taken: readonly Uint8Array[]) => equals(await hash(taken), digestOf(cid))
    : async (taken: readonly Uint8Array[]) => {
      const whole = await load(cid);
      return whole.length === size && equalTo(whole.subarray(from, to)).check(taken);
    };
  return { length: to - from, check };
}

function equalTo(wanted: Uint8Array): Piece {
  const check = (taken: readonly Uint8Array[]) => {
    let at = 0;
    return taken.every((bytes) => {
      const same = equals(bytes, wanted.subarray(at, at + bytes.length));
      at += bytes.length;
      return same;
    });
  };
  return { length: wanted.length, check };
}

/** Returns as many bytes as the caller wants, without copies. */
export class ByteSource {
  readonly #iterator: AsyncIterator<Uint8Array>;
  #rest: Uint8Array = new Uint8Array();

  constructor(bytes: AsyncIterable<Uint8Array>) {
    this.#iterator = bytes[Symbol.asyncIterator]();
  }

  async take(length: number): Promise<Uint8Array[]> {
    const taken: Uint8Array[] = [];
    for await (const bytes of this.pieces(length)) taken.push(bytes);
    return taken;
  }

  /** The next bytes as they arrive. @throws {SkyringError} short_body */
  async *pieces(length: number): AsyncGenerator<Uint8Array> {
    for (let left = length; left > 0;) {
      if (this.#rest.length === 0) {
        const { done, value } = await this.#iterator.next();
        if (done) throw new SkyringError("short_body", "Cannot read content: it ended early");
        this.#rest = value;
      }
      const bytes = this.#rest.subarray(0, left);
      this.#rest = this.#rest.subarray(bytes.length);
      left -= bytes.length;
      yield bytes;
    }
  }

  async stop(): Promise<void> {
    await this.#iterator.return?.();
  }
}

function wrong(cid: Cid, why: string): SkyringError {
  return new SkyringError("bad_block", `Cannot serve ${cid}: ${why}`, { data: { cid } });
}
