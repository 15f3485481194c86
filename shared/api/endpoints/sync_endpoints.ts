// The operations with which a program follows changes, and `sync` reports its state.

import { httpJsonBytesMax } from "../../base/limits.ts";
import { syncReportShape } from "../../team/computers/sync_report.ts";
import { changesAnswer, changeWaitSecondsMax } from "../change_answers.ts";
import { declareApi } from "../endpoint.ts";
import { text, whole } from "../fields.ts";
import { onOff, optional, pageLimitMax, required, withDefault } from "../parameters.ts";
import { syncUpdateAnswer } from "../sync_answers.ts";

const wait = withDefault(
  whole(0, changeWaitSecondsMax),
  0,
  "How long to wait for a change, in seconds",
);

/** The operations, by their IDs. */
export const syncApi = declareApi("Sync", {
  listChanges: {
    at: "GET /api/changes",
    summary: "Files that have changed since a cursor; status 410 means that you must list again",
    access: "member",
    query: {
      prefix: withDefault(text, "", "Selects the names that begin with this"),
      limit: withDefault(whole(1, pageLimitMax), pageLimitMax, "The most items to return"),
      cursor: optional(text, "The `cursor` of the previous response"),
      wait,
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
  reportSync: {
    at: "POST /api/syncs",
    summary: "Reports the state of a sync, for the user's list of computers",
    access: "member",
    body: syncReportShape,
    bodyBytesMax: httpJsonBytesMax,
  },
  pollSync: {
    at: "GET /api/syncs/:id",
    summary: "For sync: waits for instructions from the dashboard, and with all=1 for changes",
    access: "member",
    params: { id: required(text, "The computer's ID") },
    query: {
      tag: optional(text, "The `tag` of the previous response"),
      all: onOff("Also reports which top-level folders have changed"),
      cursor: optional(text, "The `cursor` of the previous response"),
      wait,
    },
    gives: syncUpdateAnswer,
  },
});
