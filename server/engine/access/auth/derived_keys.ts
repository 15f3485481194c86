// The secrets of derived access keys (shared/formats/v0_11/derived_key.ts), which only earlier
// releases created. Anyone who has the pool key can compute them, so they end when it is replaced.
//
//   secret = base64url of HMAC-SHA256(pool key, "skyring s3 key\n" id)

import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { sign } from "./signing.ts";

/** Secrets that stay in memory for each of the pool's keys. */
const rememberedMax = 1_000;
const secretsByPoolKey = new WeakMap<Uint8Array, RecentMap<string, string>>();

export interface AccessKey {
  readonly id: string;
  readonly secret: string;
}

/** The secret of an id under one of the pool's keys. @throws never */
export function secretOf(id: string, poolKey: Uint8Array): string {
  const make = () => sign(`skyring s3 key\n${id}`, poolKey);
  return rememberedSecret(poolKey, { from: id, make });
}

/** A secret that follows from a key of the pool and a text alone. Every request needs one. */
export function rememberedSecret(
  poolKey: Uint8Array,
  { from, make }: { readonly from: string; readonly make: () => string },
): string {
  const known = secretsByPoolKey.get(poolKey) ?? new RecentMap(rememberedMax);
  secretsByPoolKey.set(poolKey, known);
  return known.getOrCreate(from, make);
}
