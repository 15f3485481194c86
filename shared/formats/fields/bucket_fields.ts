// The fields of a bucket's record that earlier releases stored differently.

import * as v from "valibot";
import { countMax } from "../../base/number_shapes.ts";

/** A quota in bytes. For a user, 0.9.0 stored 0, and values above the safe integers. */
export const storedQuota: v.GenericSchema<number> = v.pipe(
  v.number(),
  v.minValue(0),
  v.transform((bytes) => Math.min(Math.floor(bytes), countMax)),
);

/**
 * The latest time at which a bucket's public access may have been extended. A record of 0.5.0 does
 * not say, but that cannot have happened after the record's last change.
 */
export function publicSince(
  { accessChangedAt }: { readonly accessChangedAt?: number | undefined },
  file: { readonly modifiedAt: number } | undefined,
): number | undefined {
  return accessChangedAt ?? file?.modifiedAt;
}
