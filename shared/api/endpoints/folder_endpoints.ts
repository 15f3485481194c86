// The operations on whole folders, and on the access that is attached to them.

import * as v from "valibot";
import { httpJsonBytesMax } from "../../base/limits.ts";
import { copyAnswer } from "../copy_answers.ts";
import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { movedAnswer } from "../file_answers.ts";
import {
  changedAccessAnswer,
  deletedFolderAnswer,
  detachedAnswer,
  folderAnswer,
  folderMoveAnswer,
  freezeAnswer,
} from "../folder_answers.ts";
import { timeInput } from "../inputs.ts";
import {
  onOff,
  operationId,
  optional,
  required,
  waitParameters,
  withDefault,
} from "../parameters.ts";

const moveBody = v.strictObject({
  from: v.pipe(v.string(), v.description("A file name, or a folder name with a trailing slash")),
  to: v.string(),
  replace: v.pipe(
    v.optional(v.boolean(), false),
    v.description("Overwrites an existing file, or merges into an existing folder"),
  ),
  confirm: v.pipe(
    v.optional(v.boolean(), false),
    v.description(
      "Proceeds despite the warnings in a 409 response, and revokes access that cannot be moved",
    ),
  ),
});
const at = v.pipe(
  v.optional(timeInput),
  v.description("Takes the folder as it was at this time, in ms since the epoch"),
);
const copyBody = v.strictObject({
  from: v.pipe(v.string(), v.description("A file name, or a folder name with a trailing slash")),
  to: v.string(),
  replace: v.pipe(
    v.optional(v.boolean(), false),
    v.description("Overwrites existing files, and merges into an existing folder"),
  ),
  at,
});
const freezeBody = v.strictObject({
  from: v.pipe(v.string(), v.description("The folder to freeze")),
  to: v.pipe(v.string(), v.description("The name of the data set, which must be unused")),
  at,
});

const folder = required(text, "The folder's name");

/** The operations, by their IDs. */
export const folderApi = declareApi("Folders", {
  getFolder: {
    at: "GET /api/folders",
    summary: "Permissions, keys, links and settings of a folder, its parents and its subfolders",
    access: "member",
    query: {
      name: folder,
      user: optional(text, "Adds `accessOf`: how this user has access"),
      group: optional(text, "Adds `accessOf`: how this group has access"),
    },
    gives: folderAnswer,
  },
  deleteFolder: {
    at: "DELETE /api/folders",
    summary:
      "Moves a folder to the trash and pauses its access. Files written after `until` are kept",
    access: "member",
    query: {
      name: folder,
      detach: onOff("Also removes the folder's permissions, keys, links and settings"),
      "keep-access": onOff("Keeps the folder's links, permissions, keys and public access working"),
      pause: onOff("Pauses that access until the folder is restored, which is the default"),
      until: optional(timeInput, "Keeps the files that were written after this time, in ms"),
      operation: optional(
        operationId,
        "An ID by which POST /api/trash/undo can undo this deletion",
      ),
      ...waitParameters,
    },
    gives: deletedFolderAnswer,
  },
  detachFolder: {
    at: "DELETE /api/attachments",
    summary: "Removes the permissions, keys, links and settings of an empty folder",
    access: "member",
    query: { folder },
    gives: detachedAnswer,
  },
  pauseFolderAccess: {
    at: "POST /api/attachments/pause",
    summary: "Pauses all access to a deleted folder; does nothing if it exists",
    access: "member",
    query: { folder, early: onOff("Pauses even if it exists, because its files are deleted next") },
    gives: changedAccessAnswer,
  },
  resumeFolderAccess: {
    at: "POST /api/attachments/resume",
    summary: "Applies a deleted folder's paused access to the folder with its name",
    access: "member",
    query: { folder },
    gives: changedAccessAnswer,
  },
  move: {
    at: "POST /api/moves",
    summary: "Renames a file or a folder, with its dates, versions, permissions and settings",
    access: "member",
    query: waitParameters,
    body: moveBody,
    bodyBytesMax: httpJsonBytesMax,
    gives: movedAnswer,
  },
  findFolderMove: {
    at: "GET /api/moves",
    summary: "Whether a folder has been moved since a given time, and where to",
    access: "member",
    query: { folder, at: withDefault(timeInput, 0, "When the folder had this name, in ms") },
    gives: folderMoveAnswer,
  },
  copy: {
    at: "POST /api/copy",
    summary: "Copies a file, or starts the job that copies a folder",
    access: "member",
    body: copyBody,
    bodyBytesMax: httpJsonBytesMax,
    gives: copyAnswer,
    statuses: [200, 202],
  },
  freeze: {
    at: "POST /api/freeze",
    summary: "Makes a data set: a copy of a folder that nobody can change, with one CID",
    access: "member",
    query: waitParameters,
    body: freezeBody,
    bodyBytesMax: httpJsonBytesMax,
    gives: freezeAnswer,
  },
});
