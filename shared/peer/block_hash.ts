// The hash of block bytes as a port. An implementation hashes pieces as they arrive (node:crypto on
// nodes, wasm in tabs), or everything at the end in another thread (crypto.subtle on secure
// origins).

import type { Cid } from "../base/ids.ts";

/** One running SHA-256. */
export interface BlockHash {
  update(bytes: Uint8Array): void;
  /** The 32 bytes; `whole` holds all bytes. It can be called once. */
  digest(whole: Uint8Array): Uint8Array | Promise<Uint8Array>;
}

/** Whether bytes are a shard of this id with the right CRC. Only nodes have such a check. */
export type CheckShard = (id: Cid, bytes: Uint8Array) => boolean;

/** Begins a SHA-256. */
export type StartHash = () => BlockHash;
