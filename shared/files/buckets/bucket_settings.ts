// The settings of a bucket: one of the pool's own records, so every catalog has them. A bucket
// without a record has no settings. They are not in the folder's mark, which `rm` and `mv` delete.

import * as v from "valibot";
import { ownFolders } from "../../names/own_names.ts";
import { corsRuleShape } from "./cors.ts";
import { lifecycleRuleShape } from "./lifecycle.ts";
import { tagsShape } from "./tags.ts";
import { versioningFields } from "./versioning.ts";

const shape = v.object({
  /** The document as it came. */
  policy: v.optional(v.string()),
  acl: v.optional(v.picklist(["public-read", "public-read-write"])),
  /** The four switches of PublicAccessBlock, by their names in S3. */
  blocked: v.optional(v.record(v.string(), v.boolean())),
  /** ObjectOwnership of S3. All objects have one owner, so it only decides about the ACL. */
  ownership: v.optional(v.string()),
  cors: v.optional(v.array(corsRuleShape)),
  tags: v.optional(tagsShape),
  lifecycle: v.optional(v.array(lifecycleRuleShape)),
  /** The trash keeps files of this bucket for so many days at most. */
  trashDays: v.optional(v.number()),
  /** True if a mass change raises no hold in this top folder. */
  isNeverHeld: v.optional(v.boolean()),
  website: v.optional(v.object({ index: v.string(), error: v.optional(v.string()) })),
  /** In ms since the epoch. */
  createdAt: v.optional(v.number()),
  /** The logical time at which public access was last extended. Release 0.5.0 does not set it. */
  accessChangedAt: v.optional(v.number()),
  ...versioningFields,
});

/** Every field is optional. A node keeps the fields that it does not know. */
export type BucketSettings = v.InferOutput<typeof shape>;

/** The kind of these records. The id of one is the name of its bucket. */
export const bucketRecords = {
  folder: `${ownFolders.records}buckets/`,
  shape,
  isUrgent: true,
  endsForGood: true,
} as const;
