// The first page of the dashboard.

import { pageApi } from "../../../../shared/api/endpoints/page_endpoints.ts";
import { lastMinute } from "../../../../web/pages/pool/overview/last_hour.tsx";
import { OverviewPage, OverviewPart } from "../../../../web/pages/pool/overview/overview.tsx";
import { serve } from "../../app/serve.ts";
import { originsFor } from "../../app/shared_urls.ts";
import { queryInteger } from "../../http/requests.ts";
import type { App } from "../../app/routes.ts";
import { page, part, type Ui } from "../base/page_routes.ts";
import { needsBackupReminder } from "../../../engine/files/own/backup_reports.ts";
import { createLaneReader } from "../views/lane_views.ts";
import { watchSpareSpace } from "./spare_space.ts";

/** Adds the page and its live part. */
export function routeOverview(app: App, ui: Ui): void {
  const { services, views } = ui;
  const spareSpaceOf = watchSpareSpace(services);
  const lanesOf = createLaneReader(services);
  const overview = async (request: Request) => {
    const lanes = await lanesOf(request);
    const view = views.pool(request);
    const asked = new URL(request.url).searchParams.get("minute") ?? String(lastMinute);
    const ago = lastMinute - queryInteger(asked, { name: "minute", min: 0, max: lastMinute });
    const ring = ago === 0 ? undefined : views.ringAt(ago);
    const gain = services.policies.known().suggestion;
    const past = ring === undefined ? null : { ago, ring };
    const crowds = services.crowds.inPool().map(({ visitors }) => visitors).filter(Boolean);
    const lacksBackup = (view.files ?? 0) > 0 && needsBackupReminder(services.own);
    return {
      view,
      origins: originsFor(request, services.config),
      lacksBackup,
      // The nodes of a cluster share one disk, so none of them can have all of its space.
      spareSpace: view.cluster === null ? spareSpaceOf(view.nodes) : [],
      headline: views.headline(view, request),
      past,
      gain,
      lanes,
      crowds,
    };
  };
  serve(app, pageApi.getDashboard, ({ request }) => (
    page(ui, request, async (frame) => OverviewPage({ ...await overview(request), frame }))
  ));
  app.get(
    "/ui/part/overview",
    async ({ req }) => part(req.raw, OverviewPart(await overview(req.raw))),
  );
}
