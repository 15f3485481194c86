// Receives one block in pieces. The bytes are copied once into one array, hashed as they arrive,
// and compared with the CID at the end. The array is not shared, so the caller may keep or transfer
// it.

import { sameDigest, type StartHash } from "./block_hash.ts";

/** A block being received. */
export interface IncomingBlock {
  /** Takes the next bytes. The caller has checked that they fit. */
  add(piece: Uint8Array): void;
  /** The bytes if they match the digest, else undefined. Call it once, after the last piece. */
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

/** Receives `bytes` bytes that must have the SHA-256 `digest`. */
export function createIncomingBlock(
  expected: {
    readonly bytes: number;
    readonly digest: Uint8Array;
    readonly startHash: StartHash;
    /** Returns memory for the bytes; new memory if undefined. */
    readonly makeRoom?: MakeRoom | undefined;
  },
): IncomingBlock {
  const block = expected.makeRoom?.(expected.bytes) ?? new Uint8Array(expected.bytes);
  const hash = expected.startHash();
  let held = 0;
  return {
    add(piece) {
      block.set(piece, held);
      held += piece.length;
      hash.update(piece);
    },
    finish() {
      if (held !== expected.bytes) return undefined;
      const judge = (digest: Uint8Array) => sameDigest(digest, expected.digest) ? block : undefined;
      const digest = hash.digest(block);
      return digest instanceof Promise ? digest.then(judge) : judge(digest);
    },
  };
}
