// A running transfer, as nodes report it to each other and in the API.

import * as v from "valibot";

const text = v.string();
const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));

/** The requests of one user for one file on one node. */
export const transferShape = v.object({
  user: v.pipe(v.nullable(text), v.description("Null for the admin token and for visitors")),
  isVisitor: v.pipe(v.boolean(), v.description("Whether it came without a credential")),
  name: v.pipe(
    v.nullable(text),
    v.description("Null if it has several files or none, or if the caller may not list it"),
  ),
  direction: v.picklist(["upload", "download"]),
  requests: count,
  bytes: count,
  bytesPerSecond: v.pipe(count, v.description("The average since its requests started")),
  waitedMs: v.pipe(count, v.description("The longest wait of its requests for the memory budget")),
  ageMs: v.pipe(count, v.description("The time since its oldest request arrived")),
  waitsFor: v.pipe(
    v.picklist(["memory", "client", "pool"]),
    v.description("What it waits for now; `pool` means disks and other nodes"),
  ),
});

/** See `transferShape`. */
export type Transfer = Readonly<v.InferOutput<typeof transferShape>>;
