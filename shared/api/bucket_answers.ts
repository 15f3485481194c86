// The answers about buckets and their settings, and the change of those.

import * as v from "valibot";
import { mergeShapes } from "../files/buckets/setting_declaration.ts";
import { settingTable } from "../files/buckets/setting_table.ts";
import { answer, bytes, listOf, type Shaped, text, time } from "./fields.ts";
import { isUnreadable } from "./record_answers.ts";

const bucket = v.object({ name: text, isUnreadable, ...mergeShapes(settingTable, "shown") });

/** A bucket with its settings, and the bytes that count for its quota. */
export const bucketAnswer = answer("Bucket", v.object({ ...bucket.entries, used: bytes }));

/** All buckets. */
export const bucketListAnswer = answer(
  "BucketList",
  v.object({
    ...listOf(v.object({ ...bucket.entries, createdAt: time })).entries,
    /** The longest retention of object lock. */
    lockMsMax: v.optional(v.number()),
  }),
);

/** The settings of a bucket as people see them. */
export type BucketView = Shaped<typeof bucket>;

/** A change of settings. A field that is absent stays, and `null` removes one. */
export const bucketChangeShape = v.strictObject(mergeShapes(settingTable, "accepted"));

/** A change of settings. */
export type BucketChange = v.InferOutput<typeof bucketChangeShape>;
