// The operations on holds after mass changes, and on restores of a folder to an earlier time.

import { httpJsonBytesMax } from "../../base/limits.ts";
import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { jobAnswer } from "../job_answers.ts";
import { onOff, optional, required, writtenTime } from "../parameters.ts";
import {
  holdListAnswer,
  restoreListAnswer,
  undoOrderShape,
  undoPlanAnswer,
} from "../undo_answers.ts";

const folder = required(text, "The folder's name");

/** The operations, by their IDs. */
export const undoApi = declareApi("Undo", {
  listHolds: {
    at: "GET /api/holds",
    summary: "Top-level folders whose earlier versions are held after a mass change",
    access: "member",
    gives: holdListAnswer,
  },
  acceptMassChange: {
    at: "DELETE /api/holds",
    summary: "Accepts mass changes in a top-level folder; `always` also accepts future ones",
    access: "member",
    query: {
      folder,
      change: optional(text, "The ID of one change; by default all"),
      always: onOff("Also accepts future mass changes in the folder"),
    },
  },
  planUndo: {
    at: "GET /api/undo",
    summary: "The plan for restoring a folder to an earlier time",
    access: "member",
    query: {
      folder,
      at: required(writtenTime, "The time to restore, in ms or ISO 8601"),
      by: optional(text, "Undoes only the changes of this user or key"),
      "trash-newer": onOff("Moves the files that were created since then to the trash"),
    },
    gives: undoPlanAnswer,
  },
  startUndo: {
    at: "POST /api/undo",
    summary: "Starts the job that restores a folder to an earlier time",
    access: "member",
    body: undoOrderShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: jobAnswer,
    statuses: [202],
  },
  listRestores: {
    at: "GET /api/restores",
    summary: "Recent restores of a folder, and whether they reverted the caller's changes",
    access: "member",
    query: {
      folder,
      since: optional(writtenTime, "The `next` of the previous response; by default 30 days ago"),
      author: optional(text, "The user or key that `isYours` refers to; by default the caller"),
    },
    gives: restoreListAnswer,
  },
});
