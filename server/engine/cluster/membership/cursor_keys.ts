// The keys of the change feed's cursors and checkpoints, which outlast a pool's first secret.
//
// Until that secret, they are signed with a key that anyone who knows the pool's ID can derive. So
// only a node that ran without a secret accepts that key, and only for a grace period. It responds
// with a carried-over cursor, which depends on the secret and which every node accepts.

import { Buffer } from "node:buffer";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import type { CursorGrace } from "../../../platform/disk/cursor_grace.ts";
import { credentialKeysOf } from "../../../platform/net/admission/group_keys.ts";

/**
 * How long cursors from before the first secret stay valid. A laptop can return from a trip in this
 * time; a client that returns later must list its files again.
 */
const graceMs = 7 * 86_400_000;

export interface CursorKey {
  /** Verifies a request's cursor or checkpoint. */
  readonly accepted: Uint8Array;
  /** Signs those of the response. */
  readonly key: Uint8Array;
  /** Derives rename IDs. It never changes for a client, which compares them with earlier ones. */
  readonly idKey: Uint8Array;
}

/** All keys that a node accepts. A client without a cursor gets the first. */
export type CursorKeys = readonly [CursorKey, ...CursorKey[]];

interface PoolKeys {
  readonly share: Uint8Array;
  /** The signing key that follows from the pool's ID, which it uses until it has a secret. */
  readonly original: Uint8Array;
}

/** The grace period that begins at `since`, for these keys only. */
export function cursorGraceOf(keys: PoolKeys, since: number): CursorGrace {
  return { since, fingerprint: toHex(sha256Text(toHex(carriedKeyOf(keys)))) };
}

/** The keys that a node accepts at the time `now`. */
export function cursorKeysOf(
  keys: PoolKeys,
  { grace, now }: { readonly grace: CursorGrace | undefined; readonly now: number },
): CursorKeys {
  const { share, original } = keys;
  const carried = { key: carriedKeyOf(keys), idKey: original };
  // A clock that was far ahead at the start must not prolong the period.
  const isInGrace = grace !== undefined && Math.abs(now - grace.since) < graceMs &&
    grace.fingerprint === cursorGraceOf(keys, grace.since).fingerprint;
  return [
    { accepted: share, key: share, idKey: share },
    { ...carried, accepted: carried.key },
    ...isInGrace ? [{ ...carried, accepted: original }] : [],
  ];
}

function carriedKeyOf({ share, original }: PoolKeys): Uint8Array {
  return credentialKeysOf(Buffer.concat([share, original])).share;
}
