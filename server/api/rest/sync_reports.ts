// The routes through which `sync` reports its state and receives the user's instructions.

import { changeWaitSecondsMax } from "../../../shared/api/change_answers.ts";
import { isOn, text, whole } from "../../../shared/api/fields.ts";
import { syncUpdateAnswer } from "../../../shared/api/sync_answers.ts";
import { syncReportShape } from "../../../shared/team/computers/sync_report.ts";
import { pollUpdate, receiveReport } from "../../engine/team/computers/computer_requests.ts";
import { type App, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { queryInteger, readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { waitedHeader } from "./changes.ts";

/** Adds the routes through which `sync` sends reports and polls for instructions. */
export function routeSyncReports(app: App, services: Services): void {
  routeAction(app, "POST /api/syncs", {
    summary: "Reports the state of a sync, for the user's list of computers",
    access: "member",
    body: syncReportShape,
    handle: async ({ req }) => {
      const report = await readJson(req.raw, syncReportShape);
      await receiveReport(services, report);
      for (const { id, folder, suspicious: files } of report.details?.questions ?? []) {
        if (!files || folder === "") continue;
        await services.undoFor(services.caller).reportWithheld({ id, folder, files });
      }
    },
  });
  route(app, "GET /api/syncs/:id", {
    summary: "For sync: waits for instructions from the dashboard, and with all=1 for changes",
    access: "member",
    query: { tag: text, all: isOn, cursor: text, wait: whole(0, changeWaitSecondsMax) },
    gives: syncUpdateAnswer,
    handle: async ({ req }) => {
      const { tag, all, cursor, wait = "0" } = req.query();
      const update = await pollUpdate(services, {
        computerId: req.param("id"),
        tag,
        cursor,
        watchesFolders: all === "1",
        waitMs: queryInteger(wait, { name: "wait", min: 0, max: changeWaitSecondsMax }) * 1_000,
        signal: req.raw.signal,
      });
      return jsonResponse(update, { headers: wait === "0" ? {} : { [waitedHeader]: "1" } });
    },
  });
}
