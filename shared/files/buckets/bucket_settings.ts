// The settings of a bucket: one of the pool's own records, so every catalog has them. A bucket
// without a record has no settings. They are not in the folder's mark, which `rm` and `mv` delete.

import * as v from "valibot";
import { bucketFolder } from "../../names/own_names.ts";
import { mergeShapes } from "./setting_declaration.ts";
import { settingTable } from "./setting_table.ts";
import { readablePart, storedField, type UnreadableRecord } from "../../names/unreadable_record.ts";
import { accessFields } from "./public_access.ts";

const shape = v.object(mergeShapes(settingTable, "stored"));

/** Every field is optional. A node keeps the fields that it does not know. */
export type BucketSettings = v.InferOutput<typeof shape>;

/** The kind of these records. The id of one is the name of its bucket. */
export const bucketRecords = {
  folder: bucketFolder,
  shape,
  isUrgent: true,
  endsForGood: true,
  safeValue: safeSettings,
} as const;

/** The fields of a request that change settings, each with its flag and form field. */
export const settingOptions = settingTable.flatMap(({ options }) =>
  Object.entries(options).map(([field, option]) => ({ field, ...option }))
);

/** Whether an unreadable record has object lock, or is so damaged that it might. */
export function mayHaveLock({ stored }: UnreadableRecord): boolean {
  const { kept, isLost } = readablePart(shape, stored);
  return isLost("lock") || kept.lock !== undefined;
}

/** Without its other fields, a bucket is only more private, and deletes less. */
function safeSettings({ stored }: UnreadableRecord): BucketSettings {
  const { kept, isLost } = readablePart(shape, stored);
  const isAccessLost = Object.keys(accessFields).some((one) => isLost(one as keyof BucketSettings));
  const lock = kept.lock ?? (storedField(stored, "lock") === undefined ? undefined : {});
  return {
    ...kept,
    ...isAccessLost && { policy: undefined, acl: undefined },
    ...lock && { lock },
    ...(lock !== undefined || isLost("versioning")) && { versioning: "Enabled" },
  };
}
