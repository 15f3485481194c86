// Hashes whole blocks. crypto.subtle uses another thread, but it copies the bytes first. With a
// processor that has instructions for SHA-256, that copy takes as long as the hash. Without them,
// the hash takes five to ten times as long, and one thread would limit the whole node.

import { createHash } from "node:crypto";
import { KiB, MiB } from "../../../shared/base/limits.ts";
import type { BlockHash } from "../../../shared/peer/block_hash.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";

/** Smaller blocks are hashed sooner than another thread wakes up. */
const asideBytesMin = 256 * KiB;
/** Milliseconds for a MiB. With instructions for SHA-256 it takes 0.5 to 1, without them 2 to 8. */
const slowMsMin = 1.8;
/** The fastest of so many blocks counts, since other processes may interrupt some. */
const timedMax = 16;
/** Each holds a copy of its block. */
const asideMax = 4;

/** As hashBlock(), but on another thread where that is worth it. */
export type BlockHasher = (bytes: Uint8Array) => Uint8Array | Promise<Uint8Array>;

/** A hasher that measures this processor with its first large blocks. `now` in milliseconds. */
export function createBlockHasher(now: () => number): BlockHasher {
  let [timed, fastestMs] = [0, Infinity];
  const places = new Semaphore(() => asideMax);
  const hashAside = async (bytes: Uint8Array) => {
    const release = await places.take();
    try {
      return new Uint8Array(
        await crypto.subtle.digest("SHA-256", bytes as Uint8Array<ArrayBuffer>),
      );
    } finally {
      release();
    }
  };
  return (bytes) => {
    if (bytes.length < asideBytesMin || fastestMs < slowMsMin) return hashBlock(bytes);
    if (timed >= timedMax) return hashAside(bytes);
    const startedAt = now();
    const digest = hashBlock(bytes);
    timed++;
    fastestMs = Math.min(fastestMs, (now() - startedAt) * MiB / bytes.length);
    return digest;
  };
}

/** The sha2-256 digest of a block, 32 bytes. @throws never */
export function hashBlock(bytes: Uint8Array): Uint8Array {
  return hashPieces([bytes]);
}

/** The digest of a block that came in pieces. @throws never */
export function hashPieces(pieces: readonly Uint8Array[]): Uint8Array {
  const hash = createHash("sha256");
  for (const piece of pieces) hash.update(piece);
  return new Uint8Array(hash.digest());
}

/** Begins a SHA-256 by the platform's own code. */
export function startNodeHash(): BlockHash {
  const hash = createHash("sha256");
  return { update: (bytes) => void hash.update(bytes), digest: () => hash.digest() };
}
