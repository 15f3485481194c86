// /api/backups: what `backup` has reported of its runs.

import { backupListAnswer } from "../../../shared/api/backup_answers.ts";
import { backupNewsShape, conditionOf, runsAt } from "../../../shared/backup/backup_report.ts";
import {
  listBackups,
  noteBackup,
  removeBackupReport,
} from "../../engine/files/own/backup_reports.ts";
import { type App, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";

/** Adds the routes. */
export function routeBackupReports(app: App, { own, now }: Services): void {
  route(app, "GET /api/backups", {
    summary: "The backups of this pool, with their last runs",
    gives: backupListAnswer,
    handle: async () => {
      const items = (await listBackups(own)).map((report) => (
        { ...report, runs: runsAt(report, now()), condition: conditionOf(report, now()) }
      ));
      return jsonResponse({ items });
    },
  });
  routeAction(app, "POST /api/backups", {
    summary: "Records a backup's schedule, or the start or end of a backup run",
    body: backupNewsShape,
    handle: async ({ req }) => {
      const news = await readJson(req.raw, backupNewsShape);
      await noteBackup(own, { news, now: Math.floor(now()) });
    },
  });
  routeAction(app, "DELETE /api/backups/:id", {
    summary: "Stops monitoring a backup, so that it no longer causes health warnings",
    handle: ({ req }) => removeBackupReport(own, req.param("id")),
  });
}
