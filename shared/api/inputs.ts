// The counts, sizes and times that requests may contain. Every value that passes is a safe integer,
// and every time fits in a Date. The fields in fields.ts describe responses, and have no upper
// bound, because earlier releases stored larger values.
//
// Programs send a huge number to mean "unlimited" or "never". A `capped` field accepts it, and
// reads it as the largest valid value. The other fields refuse it.

import * as v from "valibot";
import { cappedCount, countMax } from "../base/number_shapes.ts";
import { timeMax } from "../base/times.ts";
import { bytes, count, time } from "./fields.ts";

export { cappedCount, countMax };

/** A whole number from 0. */
export const countInput = v.pipe(count, v.maxValue(countMax));
/** A size in bytes, from 0. */
export const sizeInput = v.pipe(bytes, v.maxValue(countMax));
/** A time from 1970 on. */
export const timeInput = v.pipe(time, v.maxValue(timeMax));

/** A size such as a limit. A larger one than `countMax` is read as that. */
export const cappedSize = v.pipe(bytes, v.toMaxValue(countMax));
/** A time such as an expiry. A later one than `timeMax` is read as that. */
export const cappedTime = v.pipe(time, v.toMaxValue(timeMax));
/** The same for a field that accepts fractions, and drops them. */
export const fractionalTime = v.pipe(
  v.number(),
  v.minValue(0),
  v.description("Milliseconds since the epoch"),
  v.toMaxValue(timeMax),
  v.transform(Math.floor),
);
