// The operations with which `sync` reports its state, and gets instructions.

import { httpJsonBytesMax } from "../../base/limits.ts";
import { syncReportShape } from "../../team/computers/sync_report.ts";
import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { onOff, optional, required } from "../parameters.ts";
import { syncUpdateAnswer } from "../sync_answers.ts";
import { changeWait } from "./change_endpoints.ts";

/** The operations, by their IDs. */
export const syncApi = declareApi("Sync", {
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
      wait: changeWait,
    },
    gives: syncUpdateAnswer,
  },
});
