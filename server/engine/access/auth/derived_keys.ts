// Keys for programs that speak S3. Nothing is stored: a key's id says what it may do, and its
// secret is a MAC of the id. So every node can check every key at once, without a quorum.
//
//   id     = RIGHTS "-" EXPIRY "-" SALT ["-" BUCKET]     r or rw; seconds in base 36, 0 for never
//   secret = base64url of HMAC-SHA256(pool key, "skyring s3 key\n" id)

import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { madeIdForm } from "../../../../shared/files/buckets/key_forms.ts";
import type { KeyGrant } from "../../../../shared/access/people/key_grants.ts";
import { sign } from "./signing.ts";
import { randomText } from "../../../platform/work/random.ts";

const saltCharacters = "0123456789abcdefghijklmnopqrstuvwxyz";
const saltLength = 8;
/** Secrets that stay in memory for each of the pool's keys. */
const rememberedMax = 1_000;
const secretsByPoolKey = new WeakMap<Uint8Array, RecentMap<string, string>>();

/** What an access key may do. */
export interface AccessRights {
  /** undefined: all buckets. */
  readonly buckets: readonly string[] | undefined;
  readonly mayWrite: boolean;
  /** They replace `buckets` and `mayWrite`. Only a stored key has them. */
  readonly grants?: readonly KeyGrant[] | undefined;
  /** Whether it may change who can read a bucket, and how long its data stays. */
  readonly isAdmin?: boolean;
  /** Milliseconds since the epoch; undefined: for ever. */
  readonly expiresAt: number | undefined;
}

export interface AccessKey {
  readonly id: string;
  readonly secret: string;
}

/** A new key. `poolKey` is the newest of the pool's. @throws never */
export function makeAccessKey(
  { buckets = [], mayWrite, expiresAt }: AccessRights,
  poolKey: Uint8Array,
): AccessKey {
  const expiry = expiresAt === undefined ? "0" : Math.ceil(expiresAt / 1_000).toString(36);
  for (;;) {
    const salt = randomText(saltCharacters, saltLength);
    const id = [mayWrite ? "rw" : "r", expiry, salt, ...buckets].join("-");
    const secret = secretOf(id, poolKey);
    // Commands such as `mc alias set` would take such a secret for a flag.
    if (!secret.startsWith("-")) return { id, secret };
  }
}

/** What a key may do, as its id says; undefined when it is no id. @throws never */
export function rightsOf(id: string): AccessRights | undefined {
  const match = madeIdForm.exec(id);
  if (match === null) return undefined;
  const expiry = parseInt(match[2] ?? "", 36);
  return {
    buckets: match[3] === undefined ? undefined : [match[3]],
    mayWrite: match[1] === "rw",
    expiresAt: expiry === 0 ? undefined : expiry * 1_000,
  };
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
