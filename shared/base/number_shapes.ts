// Numbers that occur both in the API and in the reports that it stores.

import * as v from "valibot";

/** The largest count or size. */
export const countMax = Number.MAX_SAFE_INTEGER;

/** A whole number from 0. */
export const count = v.pipe(v.number(), v.integer(), v.minValue(0));
/** A whole number from 0. A larger one than `countMax` is read as that. */
export const cappedCount = v.pipe(count, v.toMaxValue(countMax));
/** A point in time. */
export const time = v.pipe(count, v.description("Milliseconds since the epoch"));
