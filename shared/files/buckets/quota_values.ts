// The values of a quota. Release 0.9.0 stored a user's quota of 0, or one above the safe integers,
// and then could not read the record. Such quotas must stay readable, but nobody may set another.
//
// People type 0 both for "no limit" and for "no space". So a stored 0 takes the meaning that loses
// nothing: the folder accepts no new content, and its earlier versions and trash are not purged.

import * as v from "valibot";
import { countMax } from "../../base/number_shapes.ts";
import { parseSize, type Reading, sizeAdvice } from "../../base/units.ts";

const zeroAdvice = "a quota must be at least 1 byte. For no limit, use `none`";

/** A quota that may be set, in bytes. */
export const newQuota: v.GenericSchema<number> = v.pipe(
  v.number(),
  v.minValue(1, `${zeroAdvice} (null in JSON)`),
  v.integer(),
  v.maxValue(countMax),
);

/** A quota in a bucket's record, in bytes. */
export const storedQuota: v.GenericSchema<number> = v.pipe(
  v.number(),
  v.minValue(0),
  v.transform((bytes) => Math.min(Math.floor(bytes), countMax)),
);

/** Reads a new quota: a size, or `none` for null. */
export function readQuota(text: string): Reading<number | null> {
  const value = text === "none" ? null : parseSize(text);
  if (value === undefined) return { advice: sizeAdvice(text) };
  return value === 0 ? { advice: zeroAdvice } : { value };
}
