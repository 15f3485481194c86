// /api/backups: what `backup` has reported of its runs.

import { backupApi } from "../../../../shared/api/endpoints/backup_endpoints.ts";
import { conditionOf, runsAt } from "../../../../shared/backup/backup_report.ts";
import {
  listBackups,
  noteBackup,
  removeBackupReport,
} from "../../../engine/files/own/backup_reports.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse } from "../../http/responses.ts";

/** Adds the routes. */
export function routeBackupReports(app: App, { own, now }: Services): void {
  serve(app, backupApi.listBackups, async () => {
    const items = (await listBackups(own)).map((report) => (
      { ...report, runs: runsAt(report, now()), condition: conditionOf(report, now()) }
    ));
    return jsonResponse({ items });
  });
  serve(app, backupApi.reportBackup, async ({ body: news }) => {
    await noteBackup(own, { news, now: Math.floor(now()) });
  });
  serve(app, backupApi.forgetBackup, ({ params }) => removeBackupReport(own, params.id));
}
