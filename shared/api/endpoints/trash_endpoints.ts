// The operations on deleted files.

import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { deletedListAnswer, restoreObstaclesAnswer, trashDoneAnswer } from "../file_answers.ts";
import { timeInput } from "../inputs.ts";
import {
  onOff,
  operationId,
  optional,
  pageParameters,
  required,
  waitParameters,
  withDefault,
} from "../parameters.ts";

const listQuery = {
  prefix: withDefault(text, "", "Selects the files whose names begin with this"),
  ...pageParameters,
};
const restoreQuery = {
  ...listQuery,
  confirm: onOff("Also restores files that would be shown to people who could not see them"),
  to: optional(text, "Restores a copy of the folder `prefix` under this new name"),
  ...waitParameters,
};
const deletedBy = "Selects the files that the operation with this ID deleted";

/** The operations, by their IDs. */
export const trashApi = declareApi("Trash", {
  listTrash: {
    at: "GET /api/trash",
    summary: "Deleted files",
    access: "member",
    query: listQuery,
    gives: deletedListAnswer,
  },
  restoreTrash: {
    at: "POST /api/trash",
    summary: "Restores files from the trash, by page or as a job",
    access: "member",
    query: {
      ...restoreQuery,
      operation: optional(operationId, deletedBy),
      since: optional(
        timeInput,
        "Leaves out the files that were deleted before this time, in ms. For a deleted folder, " +
          "the default is when its deletion began",
      ),
    },
    gives: trashDoneAnswer,
  },
  undoDeletion: {
    at: "POST /api/trash/undo",
    summary: "Restores the files that one `operation` deleted, by page or as a job",
    access: "member",
    query: { ...restoreQuery, operation: required(operationId, deletedBy) },
    gives: trashDoneAnswer,
  },
  listRestoreObstacles: {
    at: "GET /api/trash/obstacles",
    summary: "Links and public access that would expose a file if it were restored to a given time",
    access: "member",
    query: {
      name: required(text, "The file's name"),
      at: required(timeInput, "When the content was deleted or replaced, in ms"),
    },
    gives: restoreObstaclesAnswer,
  },
  purgeTrash: {
    at: "DELETE /api/trash",
    summary: "Permanently deletes files from the trash, by page or as a job",
    access: "member",
    query: {
      ...listQuery,
      ...waitParameters,
      held: onOff("Also purges the files that a hold protects; only for admins"),
      until: optional(timeInput, "Keeps the files that were deleted after this time, in ms"),
      // The library of 0.11.0 sends it if its caller passes the options of a restore.
      confirm: onOff("Has no effect"),
    },
    gives: trashDoneAnswer,
  },
});
