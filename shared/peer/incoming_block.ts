// Receives one block in pieces. The bytes are copied once into one array, hashed as they arrive,
// and compared with the CID at the end. The array is not shared, so the caller may keep or transfer
// it.

import { equals } from "uint8arrays/equals";
import type { Cid } from "../base/ids.ts";
import { digestOf } from "../blocks/cid.ts";
import { isShardId } from "../blocks/shard_id.ts";
import type { CheckShard, StartHash } from "./block_hash.ts";

/** A block being received. */
export interface IncomingBlock {
  /** Takes the next bytes. The caller has checked that they fit. */
  add(piece: Uint8Array): void;
  /** The bytes if they match the CID, else undefined. Call it once, after the last piece. */
  finish(): Uint8Array | undefined | Promise<Uint8Array | undefined>;
}

/** Returns an array of `bytes` bytes for one block. */
export type MakeRoom = (bytes: number) => Uint8Array;

/** Memory for blocks that are stored or sent, and then no longer needed. */
export interface BlockRooms {
  readonly take: MakeRoom;
  /** Nothing reads this array any more. */
  readonly free: (room: Uint8Array) => void;
  /** The same in two steps: its next reader is the last one, and that reader has finished. */
  readonly handOver: (room: Uint8Array) => void;
  readonly giveBack: (room: Uint8Array) => void;
}

/**
 * Receives `bytes` bytes that must match `cid`: by their SHA-256, or a shard by its CRC. Of a part
 * of a block, only the length can be checked here.
 */
export function createIncomingBlock(
  expected: {
    readonly bytes: number;
    readonly cid: Cid;
    readonly partBytes?: number | undefined;
    readonly startHash: StartHash;
    readonly checkShard?: CheckShard | undefined;
    /** Returns memory for the bytes; new memory if undefined. */
    readonly makeRoom?: MakeRoom | undefined;
  },
): IncomingBlock {
  const block = expected.makeRoom?.(expected.bytes) ?? new Uint8Array(expected.bytes);
  const { cid, partBytes, checkShard } = expected;
  const hash = isShardId(cid) || partBytes !== undefined ? undefined : expected.startHash();
  let held = 0;
  return {
    add(piece) {
      block.set(piece, held);
      held += piece.length;
      hash?.update(piece);
    },
    finish() {
      if (held !== expected.bytes) return undefined;
      if (partBytes !== undefined) return held === partBytes ? block : undefined;
      if (hash === undefined) return checkShard?.(cid, block) ? block : undefined;
      const judge = (digest: Uint8Array) => equals(digest, digestOf(cid)) ? block : undefined;
      const digest = hash.digest(block);
      return digest instanceof Promise ? digest.then(judge) : judge(digest);
    },
  };
}
