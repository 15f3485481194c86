// Up to 0.11.0, an access key for one bucket or for all had no stored secret. Its ID states its
// permissions, and its secret is a MAC of the ID. Such keys still work, but no new one is created.
//
//   id = RIGHTS "-" EXPIRY "-" SALT ["-" BUCKET]     r or rw; seconds in base 36, 0 for never
//
// Its record only adds details. The earliest releases stored none, and a backup may lack it.

import * as v from "valibot";
import { bucketGrants } from "../../access/people/key_grants.ts";
import { makerShape } from "../../access/people/maker_shape.ts";
import { pausedFoldersField } from "../../access/people/pause_records.ts";
import { derivedIdForm } from "../../files/buckets/key_forms.ts";
import type { KeyFacts } from "../records/access_key.ts";
import { withExplicitAbsences } from "../../names/record_format.ts";

/** The format of a derived key's record. */
export const derivedKeyFormat = withExplicitAbsences(
  v.object({
    isAdmin: v.optional(v.boolean()),
    label: v.optional(v.string()),
    maker: v.optional(makerShape),
    /** The fingerprint of the pool key from which its secret was derived. Since 0.9.0. */
    keyMark: v.optional(v.string()),
    pausedFolders: pausedFoldersField,
  }),
  { isAdmin: false, keyMark: null },
);

/** The record of a derived key. If `keyMark` is null, its pool key is unknown. */
export type DerivedKeyRecord = ReturnType<typeof derivedKeyFormat.upgrade>;

/** The record that a derived key without one is treated as having. */
export const unrecordedKey: DerivedKeyRecord = { isAdmin: false, keyMark: null };

/** Whether an ID is that of a derived key. */
export function isDerivedId(id: string): boolean {
  return derivedIdForm.test(id);
}

/** Describes a derived key like any other. With an ID of another form, it has no grants. */
export function upgradeDerivedKey(
  id: string,
  { isAdmin, label, maker, pausedFolders }: DerivedKeyRecord = unrecordedKey,
): KeyFacts {
  const [, rights, expiry = "0", bucket] = derivedIdForm.exec(id) ?? [];
  const access = rights === "rw" ? "write" : "read";
  return {
    grants: rights ? bucketGrants(bucket === undefined ? undefined : [bucket], access) : [],
    isAdmin: isAdmin && access === "write",
    expiresAt: parseInt(expiry, 36) * 1_000 || undefined,
    label,
    maker,
    pausedFolders,
  };
}
