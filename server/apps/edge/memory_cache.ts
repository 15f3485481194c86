// Connects the edge handler to `skyring edge`, whose cache is in memory.

import { createHash } from "node:crypto";
import type { EdgeCache } from "../../../web/edge/edge_cache.ts";
import type { Runtime } from "../../../web/edge/handler.ts";
import type { FrequentBlocks } from "./frequent_blocks.ts";

/** SHA-256 without crypto.subtle, which copies each block twice, in threads that keep memory. */
export function digestOf(bytes: Uint8Array): Uint8Array {
  return createHash("sha256").update(bytes).digest();
}

/** The runtime for all requests of a process, which has no limit on calls or background work. */
export function memoryRuntime(store: FrequentBlocks): Runtime {
  const cache: EdgeCache = {
    // Each block is its own entry, so that nodes can fetch it from the store by its CID.
    sliceBytes: 1,
    read: (key, { start }) => store.read(key, start),
    has: (key) => Promise.resolve(store.has(key)),
    put: (key, entry) => Promise.resolve(void store.add(key, entry)),
    delete: (key) => Promise.resolve(store.delete(key)),
  };
  return {
    cache,
    digest: digestOf,
    calls: { left: Infinity },
    // node:http may still be writing a chunk when it reads the next.
    freesSentChunks: false,
    waitUntil: () => undefined,
  };
}
