// Buffers for blocks, used again and again. A block outlives V8's young generation, so only a full
// collection would free a fresh buffer. Those collections took a quarter of a reader's CPU, and the
// kernel has to clear each page of fresh memory.
//
// Invariant: one block at a time uses a buffer. The buffer comes back after two calls: handOver()
// says that the next reader is the last one, and giveBack() says that this reader has finished.
// A buffer that never comes back is ordinary garbage.

import { pooledBytesMax } from "../../../shared/base/limits.ts";

/** Buffers of some sizes. No method throws. */
export interface BufferPool {
  /** An array of this length; its content is arbitrary. */
  take(bytes: number): Uint8Array<ArrayBuffer>;
  /** The next reader of this array, or of a view of it, is the last one. */
  handOver(bytes: Uint8Array): void;
  /**
   * The last reader has finished with these bytes and all before them. The buffer comes back with
   * the last bytes that were handed over. Idempotent; ignores arrays from elsewhere.
   */
  giveBack(bytes: Uint8Array): void;
  /** Both at once: nobody reads this array any more. */
  free(bytes: Uint8Array): void;
  /** Drops the unused buffers. */
  clear(): void;
}

/** A pool of buffers of these sizes; it does not keep others. */
export function createBufferPool(sizes: readonly number[]): BufferPool {
  const free = new Map(sizes.map((size) => [size, [] as Uint8Array<ArrayBuffer>[]]));
  // A WeakMap to the arrays would keep each lost buffer until a full collection.
  const taken = new WeakSet<ArrayBufferLike>();
  /** For each buffer, the end offset of the bytes that were handed over. */
  const handedOver = new WeakMap<ArrayBufferLike, number>();
  let freeBytes = 0;
  const pool: BufferPool = {
    take(bytes) {
      const known = free.get(bytes);
      if (known === undefined) return new Uint8Array(bytes);
      const again = known.pop();
      if (again !== undefined) freeBytes -= bytes;
      const pooled = again ?? new Uint8Array(bytes);
      taken.add(pooled.buffer);
      return pooled;
    },
    handOver({ buffer, byteOffset, length }) {
      if (taken.has(buffer)) handedOver.set(buffer, byteOffset + length);
    },
    giveBack({ buffer, byteOffset, length }) {
      if (byteOffset + length < (handedOver.get(buffer) ?? Infinity)) return;
      handedOver.delete(buffer);
      taken.delete(buffer);
      const pooled = new Uint8Array(buffer as ArrayBuffer);
      const same = free.get(pooled.length) ?? [];
      // Otherwise the buffers of an earlier transfer would keep out those of another size for good.
      for (const other of free.values()) {
        while (other.length > same.length + 1 && freeBytes + pooled.length > pooledBytesMax) {
          freeBytes -= other.pop()?.length ?? 0;
        }
      }
      if (freeBytes + pooled.length > pooledBytesMax) return;
      freeBytes += pooled.length;
      same.push(pooled);
    },
    clear() {
      for (const same of free.values()) same.length = 0;
      freeBytes = 0;
    },
    free(bytes) {
      pool.handOver(bytes);
      pool.giveBack(bytes);
    },
  };
  return pool;
}
