// Frees the buffers of a long HTTP body as soon as their bytes are used. The parser allocates one
// for every 64 KiB. Without this, only full garbage collections free them, and the kernel clears
// new pages meanwhile. That took three quarters of the time for reading a body.
//
// Invariant: a buffer is freed only if it was adopted here, and only by its last bytes. All views
// of it are empty afterwards.

import { KiB } from "../../../../shared/base/limits.ts";

/** Smaller buffers are left to the garbage collector. */
const adoptedBytesMin = 16 * KiB;
const adopted = new WeakSet<ArrayBufferLike>();

/** Lets freeBehind() free the buffer of a new piece that has one reader. @throws never */
export function adoptPiece({ buffer, length }: Uint8Array): void {
  if (length >= adoptedBytesMin && length === buffer.byteLength) adopted.add(buffer);
}

/**
 * Says that nobody needs these bytes of a body any more, nor any before them. It ignores bytes that
 * were not adopted. @throws never
 */
export function freeBehind({ buffer, byteOffset, length }: Uint8Array): void {
  if (byteOffset + length < buffer.byteLength || !adopted.delete(buffer)) return;
  (buffer as ArrayBuffer).transfer(0);
}

/** Frees a piece that nobody will read, if it is large and fills its buffer. @throws never */
export function discardPiece(piece: Uint8Array): void {
  adoptPiece(piece);
  freeBehind(piece);
}
