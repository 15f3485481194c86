// /api/syncs: `sync` reports its passes, and "Connect a device" lists them.

import { syncReportShape } from "../../../shared/people/sync_report.ts";
import { setSyncReport } from "../../engine/people/user_activity.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { readJson } from "../http/requests.ts";

/** Adds the route. */
export function routeSyncReports(app: App, services: Services): void {
  route(app, "POST /api/syncs", {
    summary: "Reports a finished sync pass, for the user's list of computers",
    access: "member",
    body: syncReportShape,
    statuses: [204],
    handle: async ({ req }) => {
      const report = { ...await readJson(req.raw, syncReportShape), at: services.now() };
      await setSyncReport(services, { id: report.id, report });
      return new Response(null, { status: 204 });
    },
  });
}
