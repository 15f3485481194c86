// The page of maintenance: the checks of `doctor`, and the forms that start `collect` and the
// reading of all blocks.

import { nextDailyTime } from "../../../platform/work/daily_time.ts";
import { MaintenancePage, readAllForm } from "../../../../web/pages/pool/status/maintenance.tsx";
import { examinePool } from "../../../engine/upkeep/health/findings.ts";
import type { App } from "../../app/routes.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { collectForm } from "../../../../web/pages/base/collect_form.ts";
import { serveForm } from "../base/serve_form.ts";

/** Adds the page. */
export function routeMaintenancePage(app: App, ui: Ui): void {
  const { health, nodes, nodeActions, peers, status, poolSettings, now } = ui.services;
  app.get("/ui/maintenance", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const seen = { members: nodes(), peers: peers(), self: status().id };
      const findings = await examinePool(health.report(), seen);
      const nextAt = nextDailyTime(now(), poolSettings.maintenanceTime());
      return MaintenancePage({ view: { findings, nextAt }, frame });
    }));
  const toJobs = () => ({ next: "/ui/jobs" });
  serveForm(app, {
    ui,
    spec: collectForm,
    run: ({ values }) => nodeActions.collect(values).then(toJobs),
  });
  serveForm(app, { ui, spec: readAllForm, run: () => nodeActions.checkAll().then(toJobs) });
}
