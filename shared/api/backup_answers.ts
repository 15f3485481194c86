// The answers of backup and restore.

import * as v from "valibot";
import { recordJsonSchema } from "../names/record_json.ts";
import { answer, count, text } from "./fields.ts";

/** A page of records. It may be empty before the last one. */
export const savedRecordsAnswer = answer(
  "SavedRecords",
  v.object({ items: v.array(recordJsonSchema), next: v.nullable(text) }),
);

/** What became of each record of a restore, in their order. */
export const restoredAnswer = answer(
  "RestoredRecords",
  v.object({
    items: v.array(
      v.object({
        outcome: v.picklist(["restored", "present", "failed"]),
        reason: v.optional(text),
      }),
    ),
    /** The largest k of a code that the pool can store now. Earlier releases store only copies. */
    needMax: v.optional(count),
  }),
);
