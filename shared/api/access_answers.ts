// The answers about access keys for S3.

import * as v from "valibot";
import { answer, listOf, text, time } from "./fields.ts";
import { keyGrantsField, madeByFields, pausedInField } from "./people_answers.ts";

/** A new key. Only this answer has its secret. */
export const accessKeyAnswer = answer(
  "AccessKey",
  v.object({ id: text, secret: text, endpoint: text, expires: v.optional(time) }),
);

/** A page of the keys that work. */
export const accessKeyListAnswer = answer(
  "AccessKeyList",
  listOf(v.object({
    id: text,
    bucket: v.pipe(v.nullable(text), v.description("Separate several with commas")),
    rights: v.picklist(["read", "write"]),
    admin: v.optional(v.boolean()),
    expires: v.nullable(time),
    madeAt: time,
    label: v.optional(text),
    usedAt: v.optional(time),
    grants: v.optional(keyGrantsField),
    state: v.optional(v.pipe(v.picklist(["paused"]), v.description("Set by a revocation"))),
    pausedIn: pausedInField,
    ...madeByFields,
  })),
);

/** A page of the pool's own records. A backup keeps each item with all its fields. */
export const savedRecordListAnswer = answer(
  "SavedRecordList",
  v.object({
    items: v.array(v.looseObject({ name: text })),
    unreadable: v.pipe(
      v.array(text),
      v.description("Records whose content is missing from all nodes"),
    ),
    next: v.nullable(text),
  }),
);

/** The end of a change of the admin token. */
export const tokenChangeAnswer = answer(
  "TokenChange",
  v.object({
    unconfirmed: v.pipe(v.array(text), v.description("Nodes that still have the old token")),
  }),
);

const skippedPart = v.object({
  subject: text,
  reason: text,
  wasRemoved: v.pipe(v.boolean(), v.description("This pool has revoked or removed it")),
});

/** A user, key, permission or setting of a backup that a restore has skipped. */
export type SkippedPart = v.InferOutput<typeof skippedPart>;

/** What became of one of the pool's own records in a restore. */
export const restoredRecordAnswer = answer(
  "RestoredRecord",
  v.object({
    outcome: v.pipe(
      v.picklist(["added", "present", "deleted"]),
      v.description(
        "`deleted` means that the record was deleted or revoked after the backup, and is skipped",
      ),
    ),
    subject: v.pipe(v.nullable(text), v.description("A description of the key, user or setting")),
    skipped: v.optional(v.pipe(
      v.array(skippedPart),
      v.description("With `present`: what the backup's record has, and the pool's lacks"),
    )),
    needsSecret: v.optional(v.pipe(
      v.boolean(),
      v.description("The link or access key works only with the secret of the pool that was saved"),
    )),
  }),
);

export type RestoredRecord = v.InferOutput<typeof restoredRecordAnswer>;

/** The order for a new token. */
export const tokenBody = v.strictObject({ token: v.string() });
