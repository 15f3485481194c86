// The answers about folders: what is attached to one, and where one was moved.

import * as v from "valibot";
import { attachmentKinds } from "../jobs/folders/attachment.ts";
import { accessLevels } from "../access/people/rights.ts";
import { answer, bytes, cid, count, type Shaped, text, texts, time } from "./fields.ts";
import { pausedBy } from "./link_answers.ts";
import { operationFields } from "./file_answers.ts";

const attachments = v.array(v.object({
  kind: v.picklist(attachmentKinds),
  folder: v.pipe(
    text,
    v.description("The folder that the item applies to; empty for the whole pool"),
  ),
  id: v.pipe(text, v.description("The user, group, key, link, setting or storage policy")),
  user: v.pipe(v.optional(text), v.description("Removing this user also revokes the item")),
  text,
  access: v.optional(v.picklist(accessLevels)),
  isShared: v.pipe(
    v.optional(v.boolean()),
    v.description("The folder's owner granted this permission"),
  ),
  pausedBy,
}));

const paused = v.pipe(
  v.optional(attachments),
  v.description("Access that grants nothing, because its folder was deleted"),
);

const frozenView = v.object({
  cid: v.pipe(v.nullable(cid), v.description("Null until the freeze has finished")),
  files: count,
  bytes,
  isComplete: v.pipe(
    v.boolean(),
    v.description("Whether the folder has all files of the data set, and no others"),
  ),
});

/** A data set as it is now. */
export type FrozenView = Shaped<typeof frozenView>;

/** A folder with all that is attached to it, below it and above it. */
export const folderAnswer = answer(
  "Folder",
  v.object({
    name: text,
    files: count,
    bytes,
    isWhole: v.pipe(v.boolean(), v.description("False if the folder has too many files to count")),
    frozen: v.pipe(v.optional(frozenView), v.description("Present if the folder is a data set")),
    attached: attachments,
    paused,
    hasHidden: v.pipe(
      v.boolean(),
      v.description(
        "Whether the folder or a subfolder has access or settings that only admins can see",
      ),
    ),
    accessOf: v.pipe(
      v.optional(v.array(text)),
      v.description("With `user` or `group`: each permission by which they reach the folder"),
    ),
    hiddenAccess: v.pipe(
      v.optional(text),
      v.description("With `hasHidden`: an opaque value that changes whenever that access does"),
    ),
    unfinishedRename: v.pipe(
      v.optional(v.object({
        from: text,
        to: text,
        hasJob: v.pipe(
          v.optional(v.boolean()),
          v.description("Whether a background job will finish the rename"),
        ),
      })),
      v.description(
        "The old and new names during a rename. POST /api/moves resumes an interrupted rename",
      ),
    ),
  }),
);

/** A folder as its caller may know it. */
export type FolderView = Shaped<typeof folderAnswer>;

/** What was ended on the name of a deleted folder. */
export const detachedAnswer = answer("Detached", v.object({ ended: attachments }));

/** The access that a request has paused or resumed. */
export const changedAccessAnswer = answer("ChangedAccess", v.object({ changed: attachments }));

/** The result of a deletion, or its progress. */
export const deletedFolderAnswer = answer(
  "DeletedFolder",
  v.object({ ...operationFields, ended: attachments, paused }),
);

/** A new data set. */
export const dataSetShape = v.object({
  name: text,
  cid,
  files: count,
  bytes,
  at: v.pipe(time, v.description("The moment of the source that it shows")),
  rewrittenBytes: v.pipe(
    bytes,
    v.description("The size of the files that were stored again, in the layout that the CID needs"),
  ),
  warnings: texts,
});

/** The result of a freeze, or its progress. */
export const freezeAnswer = answer(
  "Freeze",
  v.object({
    isDone: operationFields.isDone,
    job: operationFields.job,
    dataSet: v.pipe(v.optional(dataSetShape), v.description("Present once the job is done")),
  }),
);

/** Whether a folder was moved since a time. */
export const folderMoveAnswer = answer(
  "FolderMove",
  v.object({
    isMoved: v.boolean(),
    to: v.pipe(
      v.nullable(text),
      v.description("The folder's current name, if the caller can read it"),
    ),
  }),
);
