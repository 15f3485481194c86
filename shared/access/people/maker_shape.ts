// How records store who has created a key, link, invitation or ticket.

import * as v from "valibot";

/** The schema of a `Maker` (rights.ts). */
export const makerShape = v.object({
  id: v.string(),
  name: v.string(),
  key: v.optional(v.string()),
  adminAt: v.optional(v.number()),
});
