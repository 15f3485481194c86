// The operations with which a program follows changes.

import { changesAnswer, changeWaitSecondsMax } from "../change_answers.ts";
import { declareApi } from "../endpoint.ts";
import { text, whole } from "../fields.ts";
import { onOff, optional, pageLimitMax, withDefault } from "../parameters.ts";

/** The `wait` of a long poll for changes. */
export const changeWait = withDefault(
  whole(0, changeWaitSecondsMax),
  0,
  "How long to wait for a change, in seconds",
);

/** The operations, by their IDs. */
export const changeApi = declareApi("Sync", {
  listChanges: {
    at: "GET /api/changes",
    summary: "Files that have changed since a cursor; status 410 means that you must list again",
    access: "member",
    query: {
      prefix: withDefault(text, "", "Selects the names that begin with this"),
      limit: withDefault(whole(1, pageLimitMax), pageLimitMax, "The most items to return"),
      cursor: optional(text, "The `cursor` of the previous response"),
      wait: changeWait,
      checkpoint: onOff("Adds a `checkpoint`, from which folder renames can be replayed"),
      replay: optional(text, "The `token` of a checkpoint"),
    },
    gives: changesAnswer,
  },
  streamEvents: {
    at: "GET /api/events",
    summary: "Server-Sent Events",
    access: "member",
    answers: "text/event-stream",
  },
});
