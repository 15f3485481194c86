// The internal records as a backup stores them, and as a restore sends them back.

import * as v from "valibot";
import { timeMax } from "../base/times.ts";
import { ownFolders } from "../names/own_names.ts";
import { poolKeysShape } from "./backup_answers.ts";

/** An internal record that needs no encryption. */
export const plainShape = v.object({
  name: v.string(),
  madeAt: v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(timeMax)),
  headers: v.record(v.string(), v.string()),
  content: v.pipe(v.string(), v.base64()),
});

/** A record in a backup. */
export const savedRecordShape = v.union([
  v.object({ ...plainShape.entries, keyCheck: v.optional(v.string()) }),
  v.object({ name: v.literal(ownFolders.secret), sealed: v.string() }),
]);

/** A record of a backup, with the keys of its pool if the backup has them. */
export const givenRecordShape = v.union([
  v.object({ ...savedRecordShape.options[0].entries, keys: v.optional(poolKeysShape) }),
  v.object({ ...savedRecordShape.options[1].entries, keys: v.optional(poolKeysShape) }),
]);
