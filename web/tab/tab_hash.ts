// SHA-256 in a tab. On a secure origin the browser hashes whole blocks, several times faster and in
// another thread. Elsewhere wasm hashes the bytes as they arrive.
//
// All running hashes share one wasm instance. It loads and saves the state for each piece, which is
// only about a hundred bytes.

import { createSHA256, type IHasher } from "hash-wasm";
import { sha256 } from "../../shared/base/hash.ts";
import type { StartHash } from "../../shared/peer/block_hash.ts";

/** The hashes of one tab. */
export interface TabHash {
  readonly start: StartHash;
  /** SHA-256 of a whole block, 32 bytes. */
  whole(bytes: Uint8Array): Promise<Uint8Array>;
  /** The same without waiting, for small blocks. */
  now(bytes: Uint8Array): Uint8Array;
}

/** Makes the hashes of a tab; `subtle` is undefined on an insecure origin. */
export async function createTabHash(subtle: SubtleCrypto | undefined): Promise<TabHash> {
  // Without wasm, as in lockdown modes, slower JavaScript computes the hash.
  const hasher = await createSHA256().catch(() => undefined);
  const now = hasher === undefined
    ? sha256
    : (bytes: Uint8Array) => hasher.init().update(bytes).digest("binary");
  const whole = async (bytes: Uint8Array): Promise<Uint8Array> =>
    subtle === undefined
      ? now(bytes)
      : new Uint8Array(await subtle.digest("SHA-256", bytes as Uint8Array<ArrayBuffer>));
  const start: StartHash = () =>
    subtle === undefined && hasher !== undefined
      ? startShared(hasher)
      : { update: () => undefined, digest: whole };
  return { start, whole, now };
}

function startShared(hasher: IHasher): ReturnType<StartHash> {
  let state = hasher.init().save();
  return {
    update(bytes) {
      hasher.load(state);
      state = hasher.update(bytes).save();
    },
    digest: () => hasher.load(state).digest("binary"),
  };
}
