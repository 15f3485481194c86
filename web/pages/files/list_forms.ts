// The forms of the list of files: new items, the orders for a selection, and their undo.

import * as v from "valibot";
import { MiB } from "../../../shared/base/limits.ts";
import { required, ticked, trimmed, wholeNumber } from "../base/field_shapes.ts";
import type { ShareLink } from "../base/file_view.ts";
import { type FormSpec, resultType, type Shown, type Subject } from "../base/form_spec.ts";
import type { FolderView } from "../../../shared/api/folder_answers.ts";
import { linkDaysShape, type LinkToDeleted } from "./share_box.tsx";

/** What an action has done with files, for the page that follows. */
export interface ActionResult {
  readonly told?: string;
  /** True if the action only partly succeeded. Its result is then shown as a warning. */
  readonly isIncomplete?: boolean;
  readonly undo?: UndoFields | undefined;
  /** The file or folder that it has changed. */
  readonly row?: string | undefined;
  /** The folder into which it has moved or copied, if the list shows another one. */
  readonly target?: string | undefined;
  /** What is still attached to the folders that it has deleted. */
  readonly left?: Pick<FolderView, "attached" | "hasHidden">;
  readonly links?: readonly LinkToDeleted[];
  /** A new link to the files that were selected. */
  readonly share?: ShareLink & { readonly title: string };
}

/** The fields of a selection. */
export interface Selection {
  readonly pick: readonly string[];
  /** A prefix. It stands for the rows of all its pages, in addition to `pick`. */
  readonly all?: string | undefined;
  /** With `all`, the pool's time when the list was read. Later arrivals are not selected. */
  readonly asOf?: string | undefined;
  /** With `all`, the words of the search whose results those rows are. */
  readonly search?: string | undefined;
  /** With `all`, the rows that were unticked afterwards. */
  readonly except?: readonly string[];
}

/** The hidden values of an "Undo" button. */
export type UndoFields = Subject<typeof undoForm> & Partial<Shown<typeof undoForm>>;

/** The result of every form that changes files. */
export const actionResult: v.GenericSchema<ActionResult> = resultType();

/** A selection may have many long names. */
export const picksBytesMax: number = 8 * MiB;

const optional = v.optional(v.string());
const selection = {
  pick: ticked,
  all: optional,
  asOf: optional,
  search: optional,
  except: ticked,
} as const;
/** `folder` is the one that the list showed. */
const order = { subject: ["folder"], bytesMax: picksBytesMax, result: actionResult } as const;

/** "New folder", in the list and in the folder picker. */
export const newFolderForm = {
  action: "/ui/forms/files/folder",
  subject: ["folder"],
  fields: { name: required("Enter a name for the folder") },
} as const satisfies FormSpec;

/** Opens the editor. The file exists only once its text is saved. */
export const newTextForm = {
  action: "/ui/forms/files/text",
  subject: ["folder"],
  fields: { name: trimmed },
  onlyReads: true,
} as const satisfies FormSpec;

/** The upload of a browser without scripts. */
export const uploadForm = {
  action: "/ui/forms/files/upload",
  subject: ["folder"],
  fields: {},
  takesFiles: true,
} as const satisfies FormSpec;

/** Opens the folder picker for a selection. */
export const pickTargetForm = {
  ...order,
  action: "/ui/forms/files/pick-target",
  fields: { ...selection, kind: v.picklist(["move", "copy"]) },
  ignores: ["days"],
  onlyReads: true,
} as const satisfies FormSpec;

/** "Move here", and a drop on a folder. `as` is a new name for a single item. */
export const moveForm = {
  ...order,
  action: "/ui/forms/files/move",
  fields: { ...selection, into: optional, as: optional },
} as const satisfies FormSpec;

/** "Copy here". */
export const copyForm = { ...moveForm, action: "/ui/forms/files/copy" } as const satisfies FormSpec;

/** Renames a row. */
export const renameForm = {
  action: "/ui/forms/files/rename",
  subject: ["pick", "folder"],
  fields: { as: required("Enter a name") },
  result: actionResult,
} as const satisfies FormSpec;

/** Moves a selection to the trash. */
export const deleteForm = {
  ...order,
  action: "/ui/forms/files/delete",
  fields: selection,
  ignores: ["days"],
} as const satisfies FormSpec;

/** "Download as ZIP". */
export const archiveForm = {
  ...deleteForm,
  action: "/ui/forms/files/archive",
  onlyReads: true,
} as const satisfies FormSpec;

/** Creates a link to a selection. */
export const shareForm = {
  ...order,
  action: "/ui/forms/files/share",
  fields: { ...selection, days: linkDaysShape },
} as const satisfies FormSpec;

/**
 * Reverses a deletion, which began at `since`, or a move, which began at `begun`. `files` counts
 * what that operation has changed. Its `job` is cancelled first.
 */
export const undoForm = {
  ...order,
  action: "/ui/forms/files/undo",
  fields: {
    operation: v.string(),
    files: wholeNumber({ min: 0, max: Number.MAX_SAFE_INTEGER, empty: 0 }),
    since: optional,
    begun: optional,
    pick: ticked,
    to: ticked,
    merged: ticked,
    job: optional,
  },
} as const satisfies FormSpec;

/** "Cancel the job". */
export const cancelFileJobForm = {
  action: "/ui/forms/files/cancel-job",
  subject: ["id"],
  fields: {},
} as const satisfies FormSpec;

/** Deletes an empty folder, and revokes all access to it. */
export const detachForm = {
  ...order,
  action: "/ui/forms/files/detach",
  fields: {},
} as const satisfies FormSpec;

/** Resumes or revokes the paused links and permissions on a folder's name. */
export const pausedForm = {
  action: "/ui/forms/files/paused",
  subject: ["folder"],
  fields: { choice: v.picklist(["resume", "revoke"]) },
} as const satisfies FormSpec;
