// The forms for one file. `cid` is the version that the page showed, and no other one is changed.

import * as v from "valibot";
import { replicasMax } from "../../../shared/base/limits.ts";
import { trimmed, wholeNumber } from "../base/field_shapes.ts";
import type { FormSpec } from "../base/form_spec.ts";
import { actionResult, renameForm } from "./list_forms.ts";

const copiesShape = wholeNumber({ min: 1, max: replicasMax });

/** "Rename…". */
export const renameFileForm = {
  action: "/ui/forms/file/rename",
  subject: ["name"],
  fields: { cid: v.string(), as: renameForm.fields.as },
} as const satisfies FormSpec;

/** "Copy…". */
export const copyFileForm = {
  ...renameFileForm,
  action: "/ui/forms/file/copy",
} as const satisfies FormSpec;

/** Changes the number of copies, or the erasure code. */
export const copiesForm = {
  action: "/ui/forms/file/copies",
  subject: ["name"],
  fields: { replicas: trimmed },
  edits: true,
} as const satisfies FormSpec;

/** "Delete…". */
export const deleteFileForm = {
  action: "/ui/forms/file/delete",
  subject: ["name", "cid"],
  fields: {},
  result: actionResult,
} as const satisfies FormSpec;

/** Restores an earlier version. `current` is the CID that the page showed, or "" for none. */
export const restoreVersionForm = {
  action: "/ui/forms/file/restore",
  subject: ["name", "cid"],
  fields: { replicas: copiesShape, current: v.optional(v.string()) },
} as const satisfies FormSpec;

/** Restores a version that a bucket keeps. */
export const restoreKeptForm = {
  action: "/ui/forms/file/restore-kept",
  subject: ["name", "id"],
  fields: { current: restoreVersionForm.fields.current },
} as const satisfies FormSpec;

/** Deletes a version or a delete marker that a bucket keeps. */
export const deleteKeptForm = {
  ...restoreKeptForm,
  action: "/ui/forms/file/delete-kept",
} as const satisfies FormSpec;

/** Removes a version's retention in governance mode. */
export const unlockKeptForm = {
  ...restoreKeptForm,
  action: "/ui/forms/file/unlock-kept",
} as const satisfies FormSpec;

/**
 * The editor. `cid` is "" if the file must not exist. A missing text is not an empty one.
 * `encoding` is the one in which the page showed a text that is not Unicode.
 */
export const saveTextForm = {
  action: "/ui/forms/file/save",
  subject: ["name"],
  fields: {
    cid: v.optional(v.string()),
    text: v.optional(v.string()),
    encoding: v.optional(v.string()),
    utf8: v.boolean(),
  },
} as const satisfies FormSpec;
