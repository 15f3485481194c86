// A failure drill that ends by itself: the killed node starts again after a downtime.

import * as v from "valibot";

const allowed = "must be between 1 second and 1 day";

/** How long the node stays down, in milliseconds. */
export const downtimeShape = v.pipe(
  v.number(allowed),
  v.integer(allowed),
  v.minValue(1_000, allowed),
  v.maxValue(86_400_000, allowed),
);

/** The request for such a drill. */
export const drillBody = v.strictObject({ downtimeMs: downtimeShape });
