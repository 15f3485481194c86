// The answers of backup and restore.

import * as v from "valibot";
import { backupConditions, backupRecords } from "../backup/backup_report.ts";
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
        /** What the pool has under a name that it wrote at the time of the record, or later. */
        state: v.optional(v.picklist(["equal", "changed", "deleted"])),
      }),
    ),
    /** The largest k of a code that the pool can store now. */
    needMax: count,
    canReplace: v.pipe(v.boolean(), v.description("Always true")),
  }),
);

const key = v.pipe(text, v.base64());

/** The keys that a pool derives from its secret, in base64. */
export const poolKeysShape = v.object({
  /** For access keys and sealed records, the newest first. */
  access: v.pipe(v.array(key), v.maxLength(8)),
  /** For share links. */
  links: key,
});

/** What opens the sealed records of a pool, also in another one. */
export type PoolKeys = v.InferOutput<typeof poolKeysShape>;

/** The keys of a pool. `hasSecret` is always true, and the backup of 0.11.0 requires it. */
export const poolKeysAnswer = answer(
  "PoolKeys",
  v.object({ keys: poolKeysShape, hasSecret: v.optional(v.boolean()) }),
);

/** Limits of one request for several blocks. A larger block needs a request of its own. */
export const blockBatch = { blocksMax: 256, blockBytesMax: 64 * 1024 } as const;

/** What the backups of a pool have reported. */
export const backupListAnswer = answer(
  "BackupList",
  v.object({
    items: v.array(
      v.object({
        id: text,
        condition: v.picklist(backupConditions),
        ...backupRecords.shape.entries,
      }),
    ),
  }),
);
