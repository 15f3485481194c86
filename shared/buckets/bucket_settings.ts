// The settings of a bucket: one of the pool's own records, so every catalog has them. A bucket
// without a record has no settings. They are not in the folder's mark, which `rm` and `mv` delete.

import * as v from "valibot";
import { ownFolders } from "../names/own_names.ts";
import { versioningFields } from "./versioning.ts";

const shape = v.object({
  /** In ms since the epoch. */
  createdAt: v.optional(v.number()),
  ...versioningFields,
});

/** Every field is optional. A node keeps the fields that it does not know. */
export type BucketSettings = v.InferOutput<typeof shape>;

/** The kind of these records. The id of one is the name of its bucket. */
export const bucketRecords = { folder: `${ownFolders.records}buckets/`, shape } as const;
