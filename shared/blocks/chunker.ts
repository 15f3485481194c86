// Cuts pieces of any size into chunks of one fixed size. Each chunk has a buffer of its own, since
// store and wire take one array. So the caller may free or reuse a piece after push().
//
// Invariants: the chunks together are the input. All but the last have exactly `chunkBytes`. An
// empty input gives one empty chunk, as with `ipfs add`.

import { assert } from "../base/assert.ts";

export interface ChunkerOptions {
  /** Bytes of every chunk but the last, at least 1. */
  readonly chunkBytes: number;
  /** Allocates buffers. A platform may give memory that is not zeroed. */
  readonly allocate?: (bytes: number) => Uint8Array;
}

/** A chunker for one input. @throws {AssertionError} a chunk size below 1 */
export function createChunker(options: ChunkerOptions) {
  const { chunkBytes, allocate = (bytes: number) => new Uint8Array(bytes) } = options;
  assert(Number.isSafeInteger(chunkBytes) && chunkBytes > 0, "a chunk has at least one byte");
  let chunk: Uint8Array | undefined;
  let filled = 0;
  let isEmpty = true;
  return {
    /** Copies a piece. @returns the chunks that it completed, in order, often none */
    push(piece: Uint8Array): Uint8Array[] {
      const done: Uint8Array[] = [];
      for (let at = 0; at < piece.length; isEmpty = false) {
        const part = piece.subarray(at, at + chunkBytes - filled);
        (chunk ??= allocate(chunkBytes)).set(part, filled);
        at += part.length;
        filled += part.length;
        if (filled < chunkBytes) continue;
        done.push(chunk);
        [chunk, filled] = [undefined, 0];
      }
      return done;
    },
    /**
     * Ends the input. @returns the last chunk, as a view of a buffer of `chunkBytes`; undefined
     * when the input ended on a boundary
     */
    end: (): Uint8Array | undefined => isEmpty ? new Uint8Array(0) : chunk?.subarray(0, filled),
  };
}
