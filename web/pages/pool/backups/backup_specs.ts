// The declarations of the forms that set up, change, run and restore backups.

import * as v from "valibot";
import { intervals, scheduleShape } from "../../../../shared/backup/backup_plan.ts";
import { parseRate, rateDoubt } from "../../../../shared/base/units.ts";
import { required, sizeBy, trimmed } from "../../base/field_shapes.ts";
import { type FormSpec, resultType } from "../../base/form_spec.ts";

const planFields = {
  everyMs: v.picklist([...intervals.keys()].map(String)),
  keep: scheduleShape.entries.keep,
  rate: sizeBy((text) =>
    text === "" || parseRate(text) !== undefined
      ? { value: text }
      : { advice: rateDoubt(text) ?? "expected a rate such as 2MB/s" }
  ),
  keyId: trimmed,
  credentials: trimmed,
} as const;

/** Step 1. Its result names the draft, whose recovery key stays on the node. */
export const setupBackupForm = {
  action: "/ui/forms/backup/test",
  subject: ["kind"],
  uploads: ["credentials", "key"],
  result: resultType<Record<"node" | "draft", string>>(),
  fields: {
    ...planFields,
    node: trimmed,
    target: required("Enter where to store the backup"),
    region: trimmed,
    key: trimmed,
  },
} as const satisfies FormSpec;

/** Step 2, which proves that the recovery key was saved. */
export const createBackupForm = {
  action: "/ui/forms/backup/create",
  subject: ["node", "draft"],
  uploads: ["key"],
  fields: { key: trimmed },
} as const satisfies FormSpec;

/** The schedule, and new credentials. */
export const editBackupForm = {
  action: "/ui/forms/backup/edit",
  subject: ["id"],
  edits: true,
  uploads: ["credentials"],
  fields: planFields,
} as const satisfies FormSpec;

/** The buttons that start and cancel a task. */
export const backupTaskForm = {
  action: "/ui/forms/backup/task",
  subject: ["id"],
  fields: { task: v.picklist(["run", "verify", "cancel"]) },
} as const satisfies FormSpec;

/** `at` is the time of the run. */
export const restoreBackupForm = {
  action: "/ui/forms/backup/restore",
  subject: ["id", "at", "name"],
  fields: { replaces: v.boolean() },
} as const satisfies FormSpec;

/** Turns off a backup that a node runs. */
export const removeBackupForm = {
  action: "/ui/forms/backup/remove",
  subject: ["id"],
  fields: {},
} as const satisfies FormSpec;

/** Deletes the report of a backup that no node runs. */
export const forgetBackupForm = {
  action: "/ui/forms/backup/forget",
  subject: ["id"],
  fields: {},
} as const satisfies FormSpec;

/** Dismisses the reminder that the pool has no backup. */
export const dismissBackupForm = {
  action: "/ui/forms/backup/dismiss",
  subject: [],
  fields: {},
} as const satisfies FormSpec;
