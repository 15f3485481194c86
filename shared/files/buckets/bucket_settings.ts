// The settings of a bucket: one of the pool's own records, so every catalog has them. A bucket
// without a record has no settings. They are not in the folder's mark, which `rm` and `mv` delete.

import * as v from "valibot";
import { ownFolders } from "../../names/own_names.ts";
import { mergeShapes } from "./setting_declaration.ts";
import { settingTable } from "./setting_table.ts";

const shape = v.object(mergeShapes(settingTable, "stored"));

/** Every field is optional. A node keeps the fields that it does not know. */
export type BucketSettings = v.InferOutput<typeof shape>;

/** The kind of these records. The id of one is the name of its bucket. */
export const bucketRecords = {
  folder: `${ownFolders.records}buckets/`,
  shape,
  isUrgent: true,
  endsForGood: true,
} as const;

/** The fields of a request that change settings, each with its flag and form field. */
export const settingOptions = settingTable.flatMap(({ options }) =>
  Object.entries(options).map(([field, option]) => ({ field, ...option }))
);
