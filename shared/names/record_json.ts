// A record as JSON, in snapshots, in backups and in the API that serves them.

import * as v from "valibot";
import { registerContentBytesMax, valueBytesMax } from "../base/limits.ts";

/** Records that one request may restore. */
export const restoredAtOnceMax = 64;

const whole = v.pipe(v.number(), v.safeInteger(), v.minValue(0));

/** The shape of a record. */
export const recordJsonSchema = v.object({
  kind: v.picklist(["file", "set", "member", "key"]),
  name: v.string(),
  stamp: v.pipe(v.tuple([whole, whole]), v.description("Milliseconds since the epoch, counter")),
  deleted: v.boolean(),
  body: base64Of(valueBytesMax),
  content: v.optional(base64Of(registerContentBytesMax)),
});

/** A record as JSON. */
export type RecordJson = v.InferOutput<typeof recordJsonSchema>;

function base64Of(bytes: number) {
  return v.pipe(v.string(), v.maxLength(Math.ceil(bytes / 3) * 4), v.description("Base64"));
}
