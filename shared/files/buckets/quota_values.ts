// The quotas that may be set. A stored one may be outside this range (bucket_fields.ts).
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

/** Reads a new quota: a size, or `none` for null. */
export function readQuota(text: string): Reading<number | null> {
  const value = text === "none" ? null : parseSize(text);
  if (value === undefined) return { advice: sizeAdvice(text) };
  return value === 0 ? { advice: zeroAdvice } : { value };
}
