// The dashboard in the HTTP app: pages, their parts, forms, previews, events and static files, and
// the page for an unknown address.
//
// The server renders all pages (Hono JSX, htmx for the live parts), so they work without scripts.

import { isRefusal, SkyringError } from "../../../shared/base/errors.ts";
import { FailurePage } from "../../../web/pages/base/failure.tsx";
import { type App, emptyApp } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { seeOther } from "../app/page_answer.ts";
import { routeStatic } from "../app/static_files.ts";
import { routeTabPage } from "./pool/tab_page.ts";
import { routeAccessPage } from "./data/access_keys.ts";
import { routeAccountPage } from "./access/account.ts";
import { routeComputerPages } from "./access/computers.ts";
import { routeDeviceApproval } from "./access/device_approval.ts";
import { routeDevicesPage } from "./access/devices.ts";
import { routeAuditPage } from "./access/audit.ts";
import { routePeoplePages } from "./access/people.ts";
import { routeTheme } from "./theme.ts";
import { uiResponse } from "../app/page_answer.ts";
import { routeCluster } from "./pool/cluster.ts";
import { routeDocs } from "./data/api_docs.ts";
import { routeBucketPages } from "./data/buckets.ts";
import { routeEdgePage } from "./pool/edge_nodes.ts";
import { routeEdit } from "./files/edit.ts";
import { routeUiEvents } from "./events.ts";
import { routeFilePages } from "./files/file_pages.ts";
import { createFileViews } from "./views/file_views.ts";
import { routeKeyPages } from "./data/keys.ts";
import { routeLinkPage } from "./access/links.ts";
import { routeNetworkAccess } from "./pool/network_access.ts";
import { routeNodePages } from "./pool/nodes.ts";
import { routeOrders } from "./pool/orders.ts";
import { routeWanted } from "./pool/wanted.ts";
import { routePoolState } from "./pool/pool_state.ts";
import { routeOverview } from "./pool/overview.ts";
import { failure, type Ui } from "./base/page_routes.ts";
import { routeFileJobs } from "./files/jobs.ts";
import { routePicked } from "./files/picked.ts";
import { routeBackupPages } from "./pool/backups.ts";
import { routePolicyPages } from "./pool/policies.ts";
import { routeMaintenancePage } from "./pool/maintenance.ts";
import { routeSettingsPage } from "./pool/settings.ts";
import { routePreview } from "./files/preview.ts";
import { routeActivity } from "./pool/activity.ts";
import { routeFind } from "./find.ts";
import { routeHelp } from "./help/help.ts";
import { routeSpacePage } from "./files/space.ts";
import { routeSharingPages } from "./files/sharing.ts";
import { routeRingPage } from "./pool/ring_page.ts";
import { routeRingPicture } from "./pool/ring_picture.ts";
import { routeSetPages } from "./data/sets.ts";
import { routeTrashPages } from "./files/trash.ts";
import { routeUndoPages } from "./files/undo.ts";
import { routeVersionPages } from "./files/versions.ts";
import { createViews } from "./views/pool_views.ts";
import { routeAddMachine } from "./pool/add_machine.ts";
import { routeNodeUpkeep } from "./pool/node_upkeep.ts";
import { routeOfflineWorker } from "./files/offline_worker.ts";
import { routeAddDisk } from "./pool/add_disk.ts";
import { routeRevocationPages } from "./pool/revocation.ts";
import { routeRecordsPage } from "./pool/records.ts";
import { routeFileActions } from "./files/file_actions.ts";
import { routeFolderPicker } from "./files/folder_picker.ts";
import { routeNewItems } from "./files/new_items.ts";
import { routeReverts } from "./files/reverts.ts";
import { routeTransfers } from "./files/transfers.ts";

/**
 * Adds all routes of the dashboard.
 * @returns the page for people at an address that no route takes, or that is refused;
 * undefined for programs
 */
export function routeUi(
  app: App,
  services: Services,
): (request: Request, error?: SkyringError) => Promise<Response | undefined> {
  const views = createViews(services);
  const ui = { services, views, files: createFileViews(services, views) };
  const pages = emptyApp(app);
  // The visitor sees why a page or form was refused. A part leaves the open page as it is.
  pages.onError((error, { req }) => {
    if (!isRefusal(error) || req.path.startsWith("/ui/part/")) throw error;
    return failure(ui, req.raw, error);
  });
  // Before the other routes under /static: the tab's scripts are not known at load time.
  routeTabPage(pages, ui);
  routeOverview(pages, ui);
  routePoolState(pages, ui);
  routeFilePages(pages, ui);
  routeFind(pages, ui);
  routeHelp(pages, ui);
  routeActivity(pages, ui);
  routeSpacePage(pages, ui);
  routeSharingPages(pages, ui);
  routeRingPage(pages, ui);
  routeNodePages(pages, ui);
  routeNodeUpkeep(pages, ui);
  routeNetworkAccess(pages, ui);
  routeAddDisk(pages, ui);
  routeAddMachine(pages, ui);
  routeEdgePage(pages, ui);
  routeRecordsPage(pages, ui);
  routeSetPages(pages, ui);
  routeKeyPages(pages, ui);
  routeLinkPage(pages, ui);
  routePeoplePages(pages, ui);
  routeAuditPage(pages, ui);
  routeAccountPage(pages, ui);
  routeDevicesPage(pages, ui);
  routeDeviceApproval(pages, ui);
  routeComputerPages(pages, ui);
  routeAccessPage(pages, ui);
  routeBucketPages(pages, ui);
  routePolicyPages(pages, ui);
  routeBackupPages(pages, ui);
  routeSettingsPage(pages, ui);
  routeRevocationPages(pages, ui);
  routeMaintenancePage(pages, ui);
  routeTheme(pages, ui);
  routeFileActions(pages, ui);
  routeNewItems(pages, ui);
  routeFolderPicker(pages, ui);
  routeTransfers(pages, ui);
  routeReverts(pages, ui);
  routePicked(pages, ui);
  routeFileJobs(pages, ui);
  routeEdit(pages, ui);
  routeTrashPages(pages, ui);
  routeVersionPages(pages, ui);
  routeUndoPages(pages, ui);
  routeOrders(pages, ui);
  routeWanted(pages, ui);
  routeCluster(pages, ui);
  app.route("/", pages);
  routeStatic(app);
  routeOfflineWorker(app);
  routeDocs(app, ui);
  routeRingPicture(app, ui);
  routePreview(app, services);
  routeUiEvents(app, services);
  return (request, error) => noPage(ui, request, error);
}

async function noPage(
  ui: Ui,
  request: Request,
  error?: SkyringError,
): Promise<Response | undefined> {
  const { pathname } = new URL(request.url);
  const isRefusedForm = error !== undefined && pathname.startsWith("/ui/");
  const wantsPage = (request.method === "GET" || isRefusedForm) &&
    /text\/html/.test(request.headers.get("accept") ?? "");
  if (pathname.startsWith("/ui/part/") || !wantsPage) return undefined;
  if (error !== undefined) return failure(ui, request, error);
  // People get here by shortening the address of a page.
  if (/^\/ui\/?$/.test(pathname)) return seeOther("/");
  const html = await FailurePage({
    frame: ui.views.frame(request),
    message: "This page does not exist",
    advice: "The address may be misspelled, or belong to another release. Ctrl-K finds any page.",
  });
  return uiResponse(String(html), { request, status: 404 });
}
