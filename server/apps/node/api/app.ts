// The HTTP app: the list of all resources, each of which has its own file. It handles fetch
// requests only, so tests can call it without sockets.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { routeBlocks } from "../../../api/rest/ipfs/blocks.ts";
import { routeCars } from "../../../api/rest/ipfs/cars.ts";
import { routeDav } from "../../../api/dav/dav_routes.ts";
import { routeEdgeKeys } from "../../../api/rest/people/edge_keys.ts";
import { routeJobs } from "../../../api/rest/pool/jobs.ts";
import { routeEvents } from "../../../api/rest/sync/events.ts";
import { routeFiles } from "../../../api/rest/files/files.ts";
import { routeHealth } from "../../../api/rest/pool/health.ts";
import { routeIpfs } from "../../../api/rest/ipfs/ipfs.ts";
import { routeKeys } from "../../../api/rest/data/keys.ts";
import { routeLinkVisits } from "../../../api/links/link_visits.ts";
import { routeLogin } from "../../../api/app/login.ts";
import { logInWithPassword } from "../../../engine/access/people/password_login.ts";
import { routeNodeActions } from "../../../api/rest/pool/node_actions.ts";
import { routeMetrics } from "../../../api/rest/pool/metrics.ts";
import { routeNodes } from "../../../api/rest/pool/nodes.ts";
import { routeOpenapi } from "../../../api/rest/openapi.ts";
import { problemResponse, wrongMethod } from "../../../api/http/problems.ts";
import { routeRing } from "../../../api/rest/pool/ring.ts";
import { type App, emptyApp } from "../../../api/app/routes.ts";
import { routeRouting } from "../../../api/rest/ipfs/routing.ts";
import { routeLinks } from "../../../api/links/link_routes.ts";
import { routeSets } from "../../../api/rest/data/sets.ts";
import type { Services } from "../../../api/app/services.ts";
import { routeTabs } from "../../../api/rest/pool/tab_api.ts";
import { routeCopy } from "../../../api/rest/folders/copy.ts";
import { routeMoves } from "../../../api/rest/folders/moves.ts";
import { accessPortsOf } from "../../../api/links/link_ports.ts";
import { routeFolders } from "../../../api/rest/folders/folders.ts";
import { routeUploads } from "../../../api/rest/files/uploads.ts";
import { routeParts } from "../../../api/rest/files/parts.ts";
import { routeImports } from "../../../api/rest/files/imports.ts";
import { routeKeptVersions } from "../../../api/rest/folders/kept_versions.ts";
import { routeFileIndex } from "../../../api/rest/pool/file_index.ts";
import { routeTrash } from "../../../api/rest/folders/trash.ts";
import { routeUndo } from "../../../api/rest/folders/undo.ts";
import { routeBackup } from "../../../api/rest/backup/backup.ts";
import { routeSyncReports } from "../../../api/rest/sync/sync_reports.ts";
import { routePackage } from "./package_download.ts";
import { routeBackupReports } from "../../../api/rest/backup/backup_reports.ts";
import { routeOwnRecords } from "../../../api/rest/backup/own_records.ts";
import { routeBuckets } from "../../../api/rest/folders/buckets.ts";
import { routePolicies } from "../../../api/rest/pool/policies.ts";
import { routeAddress } from "../../../api/rest/pool/address.ts";
import { routeRepair } from "../../../api/rest/pool/repair.ts";
import { routeVoters } from "../../../api/rest/pool/voters.ts";
import { routeAccess } from "../../../api/rest/people/access.ts";
import { routeToken } from "../../../api/rest/pool/token.ts";
import { routeInvitation } from "../../../api/dashboard/access/invitation.ts";
import { routeUi } from "../../../api/dashboard/ui.ts";
import { routePeople } from "../../../api/rest/people/people.ts";
import { routeLoginSecurity } from "../../../api/rest/people/login_security.ts";
import { routeDeviceLogins } from "../../../api/rest/people/device_logins.ts";
import { routeSso } from "../../../api/rest/people/sso.ts";
import { routeSsoLogin } from "../../../api/app/sso_login.ts";
import { routeCallers } from "../../../api/app/callers.ts";
import { appForAll, type Routes } from "./caller_apps.ts";
import { routeChanges } from "../../../api/rest/sync/changes.ts";
import { routeCertificates } from "../../../api/rest/pool/certificates.ts";
import { routeSettings } from "../../../api/rest/pool/settings.ts";
import { routeRevocation } from "../../../api/rest/pool/revocation.ts";
import { LoginRepeats } from "../../../api/app/login_repeats.ts";

/** The whole app over services; call `app.fetch(request, connection)`. @throws never */
export function createApp(services: Services): App {
  return appForAll(services, routesOver);
}

function routesOver(services: Services): ReturnType<Routes> {
  const app = emptyApp({ caller: services.caller });
  routeHealth(app, services);
  routeMetrics(app, services);
  routeNodes(app, services);
  routeNodeActions(app, services);
  routeJobs(app, services);
  routeRing(app, services);
  routeFiles(app, services);
  routeUploads(app, services);
  routeParts(app, services);
  routeMoves(app, services);
  routeCopy(app, services);
  routeFolders(app, accessPortsOf(services));
  routeFileIndex(app, services);
  routeTrash(app, services);
  routeUndo(app, services);
  routeKeptVersions(app, services);
  routeImports(app, services);
  routeDav(app, services);
  routeSets(app, services);
  routeKeys(app, services);
  routeBlocks(app, services);
  routeCars(app, services);
  routeLinkVisits(app, services);
  routeLinks(app, services);
  routeEdgeKeys(app, services);
  routeAccess(app, services);
  routePeople(app, services);
  routeLoginSecurity(app, services);
  routeDeviceLogins(app, services);
  routeCallers(app, services);
  routeCertificates(app, services);
  routeBuckets(app, services);
  routePolicies(app, services);
  routeAddress(app, services);
  routeRepair(app, services);
  routeSettings(app, services);
  routeVoters(app, services);
  routeToken(app, services);
  routeRevocation(app, services);
  routeOwnRecords(app, services);
  routeBackup(app, services);
  routeBackupReports(app, services);
  routeSyncReports(app, services);
  routePackage(app, services);
  routeTabs(app, services);
  routeChanges(app, services);
  routeEvents(app, services);
  routeIpfs(app, services);
  routeRouting(app, services);
  routeLogin(app, {
    ...services,
    repeats: new LoginRepeats(),
    logIn: (wish) => logInWithPassword(services.accounts, wish),
  });
  routeSsoLogin(app, services);
  routeSso(app, services);
  routeInvitation(app, services);
  const pageFor = routeUi(app, services);
  routeOpenapi(app, services);
  const notFound = async (request: Request, path: string) =>
    await pageFor(request) ?? problemResponse(noRoute(app, request.method, path));
  return { app, notFound, pageFor };
}

function noRoute({ router }: App, method: string, path: string): SkyringError {
  const allow = ["GET", "PUT", "POST", "PATCH", "DELETE"]
    .filter((each) => router.match(each, path)[0].length > 0)
    .flatMap((each) => each === "GET" ? ["GET", "HEAD"] : [each]);
  if (allow.length > 0) return wrongMethod(method, allow);
  return new SkyringError("not_found", "Cannot find that path");
}
