// The answers about buckets and their settings, and the change of those.

import * as v from "valibot";
import { publicLevels } from "../files/buckets/policy.ts";
import { newQuota } from "../files/buckets/quota_values.ts";
import { defaultRetentionShape } from "../files/buckets/versioning.ts";
import { answer, bytes, count, listOf, type Shaped, text, time, whole } from "./fields.ts";

const days = whole(1, 1_000_000);
const lock = v.object({ retention: v.optional(defaultRetentionShape) });
const website = v.object({ index: v.pipe(text, v.regex(/^[^/]+$/)), error: v.optional(text) });

const bucket = v.object({
  name: text,
  public: v.pipe(
    v.picklist([...publicLevels, "custom"]),
    v.description("What anonymous users may do"),
  ),
  policy: v.nullable(text),
  versioning: v.nullable(v.picklist(["Enabled", "Suspended"])),
  lock: v.nullable(lock),
  quota: v.nullable(bytes),
  expireDays: v.nullable(count),
  expireVersionDays: v.nullable(count),
  otherRules: v.pipe(count, v.description("Lifecycle rules that were set over S3")),
  trashDays: v.nullable(count),
  hold: v.optional(v.pipe(v.literal(false), v.description("Mass changes do not trigger a hold"))),
  corsRules: count,
  website: v.nullable(website),
});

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
export const bucketChangeShape = v.strictObject({
  public: v.optional(v.picklist(publicLevels)),
  policy: v.optional(text),
  versioning: v.optional(v.picklist(["Enabled", "Suspended"])),
  lock: v.optional(lock),
  quota: v.nullish(newQuota),
  expireDays: v.nullish(days),
  expireVersionDays: v.nullish(days),
  trashDays: v.nullish(whole(0, 1_000_000)),
  hold: v.optional(v.boolean()),
  website: v.nullish(website),
});

/** A change of settings. */
export type BucketChange = v.InferOutput<typeof bucketChangeShape>;
