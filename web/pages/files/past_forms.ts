// The forms that restore or purge the past: the trash, earlier states of folders, and holds.

import * as v from "valibot";
import { ticked, wholeNumber } from "../base/field_shapes.ts";
import type { FormSpec } from "../base/form_spec.ts";
import { actionResult, picksBytesMax, renameForm } from "./list_forms.ts";

const trash = { subject: ["prefix"], bytesMax: picksBytesMax, result: actionResult } as const;
/** A purge keeps what was deleted or replaced after this time, since its page did not show that. */
const until = wholeNumber({ min: 0, max: Number.MAX_SAFE_INTEGER, empty: undefined });
const restoreChoices = { at: v.string(), "trash-newer": v.boolean(), confirm: v.boolean() };

/** "Restore all". */
export const restoreAllForm = {
  ...trash,
  action: "/ui/forms/trash/restore-all",
  fields: {},
} as const satisfies FormSpec;

/** "Restore to…": a copy of the folder, under another name in the same parent. */
export const restoreAsForm = {
  ...trash,
  action: "/ui/forms/trash/restore-as",
  fields: { as: renameForm.fields.as },
} as const satisfies FormSpec;

/** "Empty…". */
export const emptyTrashForm = {
  ...trash,
  action: "/ui/forms/trash/empty",
  fields: { until, held: v.boolean(), release: ticked },
} as const satisfies FormSpec;

/** Restores rows of the trash. */
export const restorePickedForm = {
  ...trash,
  action: "/ui/forms/trash/restore",
  fields: { pick: ticked },
  ignores: ["until", "held", "release"],
} as const satisfies FormSpec;

/** Purges rows of the trash. */
export const purgePickedForm = {
  ...trash,
  action: "/ui/forms/trash/delete",
  fields: { pick: ticked, until, held: v.boolean(), release: ticked },
} as const satisfies FormSpec;

/** Purges versions and trash. `folder` is a field, because "" is the pool and no default. */
export const purgeSpaceForm = {
  action: "/ui/forms/space/purge",
  subject: [],
  fields: { folder: v.optional(v.string()), until, release: ticked },
} as const satisfies FormSpec;

/** Discards unfinished uploads. */
export const discardUploadsForm = {
  action: "/ui/forms/space/uploads",
  subject: [],
  fields: { folder: purgeSpaceForm.fields.folder },
} as const satisfies FormSpec;

/** Restores a folder as it was. With `by`, only that author's changes are undone. */
export const restoreFolderForm = {
  action: "/ui/forms/undo/restore",
  subject: ["folder"],
  fields: { ...restoreChoices, by: v.optional(v.string()) },
} as const satisfies FormSpec;

/** Undoes the changes of a key or session in the ticked folders. */
export const recoverForm = {
  action: "/ui/forms/undo/recover",
  subject: ["by"],
  fields: { ...restoreChoices, in: ticked },
} as const satisfies FormSpec;

/** Revokes a key or session of `user` that has made the changes. */
export const revokeCauseForm = {
  action: "/ui/forms/undo/revoke",
  subject: ["by", "at", "user", "key"],
  fields: {},
} as const satisfies FormSpec;

/** Releases holds. Each has an item in `folder`, and one in `change`. */
export const releaseHoldsForm = {
  action: "/ui/forms/undo/accept",
  subject: [],
  fields: { folder: ticked, change: ticked, always: v.boolean() },
} as const satisfies FormSpec;

/** Hides the notice of a hold. */
export const dismissHoldForm = {
  action: "/ui/forms/undo/dismiss",
  subject: ["folder", "change"],
  fields: {},
} as const satisfies FormSpec;
