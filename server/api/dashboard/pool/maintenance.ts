// The page of maintenance: the checks of `doctor`, and the forms that start `collect` and the
// reading of all blocks.

import { MaintenancePage } from "../../../../web/pages/pool/status/maintenance.tsx";
import { examinePool } from "../../../engine/upkeep/health/findings.ts";
import type { App } from "../../app/routes.ts";
import { fieldOf, formPage } from "../base/form_page.ts";
import type { Ui } from "../base/page_routes.ts";

const path = "/ui/maintenance";

/** Adds the page. */
export function routeMaintenancePage(app: App, ui: Ui): void {
  const { health, nodes, nodeActions, peers, status } = ui.services;
  const page = formPage(app, {
    ui,
    path,
    async render({ frame, outcome }) {
      const findings = await examinePool(health.report(), {
        members: nodes(),
        peers: peers(),
        self: status().id,
      });
      return MaintenancePage({ view: { findings, outcome }, frame });
    },
  });
  page.form(`${path}/collect`, async (asked) => {
    await nodeActions.collect({ force: fieldOf(asked, "force") === "1" });
    return "/ui/jobs";
  });
  page.form(`${path}/read`, async () => {
    await nodeActions.checkAll();
    return "/ui/jobs";
  });
}
