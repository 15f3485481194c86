// The HTTP app: access rules, common headers, errors, and the resources, each in its own file. It
// handles fetch requests only, so tests can call it without sockets.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { Connection } from "../../api/http/http_sockets.ts";
import { checkAccess } from "../../api/http/auth.ts";
import { routeBlocks } from "../../api/rest/blocks.ts";
import { routeCars } from "../../api/rest/cars.ts";
import { routeDav } from "../../api/dav/dav_routes.ts";
import { routeEvents } from "../../api/rest/events.ts";
import { routeFiles } from "../../api/rest/files.ts";
import { inEitherForm } from "../../api/http/name_forms.ts";
import { routeHealth } from "../../api/rest/health.ts";
import { routeIpfs } from "../../api/rest/ipfs.ts";
import { routeKeys } from "../../api/rest/keys.ts";
import { routeSharePage } from "../../api/dashboard/share_page.ts";
import { loginPage, routeLogin, wantsLogin } from "../../api/dashboard/login.ts";
import { routeJobs, routeNodeActions } from "../../api/rest/node_actions.ts";
import { routeMetrics } from "../../api/rest/metrics.ts";
import { routeNodes } from "../../api/rest/nodes.ts";
import { routeOpenapi } from "../../api/rest/openapi.ts";
import { problemResponse, wrongMethod } from "../../api/http/problems.ts";
import { urlOf } from "../../api/http/plain_request.ts";
import { routeRing } from "../../api/rest/ring.ts";
import { type App, emptyApp } from "../../api/rest/routes.ts";
import { routeRouting } from "../../api/rest/routing.ts";
import { routeShares } from "../../api/rest/shares.ts";
import { routeSets } from "../../api/rest/sets.ts";
import type { Services } from "../../api/rest/services.ts";
import { routeTabs } from "../../api/rest/tab_api.ts";
import { routeTrash } from "../../api/rest/trash.ts";
import { routeOwnRecords } from "../../api/rest/own_records.ts";
import { routeAccess } from "../../api/rest/access.ts";
import { routeUi } from "../../api/dashboard/ui.ts";

/** The whole app over services; call `app.fetch(request, connection)`. @throws never */
export function createApp(given: Services): App {
  const services: Services = { ...given, pool: inEitherForm(given.pool) };
  const app = emptyApp();
  routeHealth(app, services);
  routeMetrics(app, services);
  routeNodes(app, services);
  routeNodeActions(app, services);
  routeJobs(app, services);
  routeRing(app, services);
  routeFiles(app, services);
  routeTrash(app, services);
  routeDav(app, services);
  routeSets(app, services);
  routeKeys(app, services);
  routeBlocks(app, services);
  routeCars(app, services);
  routeSharePage(app, services);
  routeShares(app, services);
  routeAccess(app, services);
  routeOwnRecords(app, services);
  routeTabs(app, services);
  routeEvents(app, services);
  routeIpfs(app, services);
  routeRouting(app, services);
  routeLogin(app, services);
  const pageFor = routeUi(app, services);
  routeOpenapi(app, services);
  app.notFound(async ({ req }) =>
    await pageFor(req.raw) ?? problemResponse(noRoute(app, req.method, req.path))
  );
  app.onError((error) => {
    throw error; // finished() makes an answer of it, as of a refusal.
  });
  return finished(app, services);
}

function noRoute({ router }: App, method: string, path: string): SkyringError {
  const allow = ["GET", "PUT", "POST", "PATCH", "DELETE"]
    .filter((each) => router.match(each, path)[0].length > 0)
    .flatMap((each) => each === "GET" ? ["GET", "HEAD"] : [each]);
  if (allow.length > 0) return wrongMethod(method, allow);
  return new SkyringError("not_found", "Cannot find that path");
}

/** Pages of other origins learn nothing from an answer, not even whether content exists. */
const closed: readonly (readonly [string, string])[] = [
  ["x-content-type-options", "nosniff"],
  ["referrer-policy", "no-referrer"],
  ["cross-origin-resource-policy", "same-origin"],
];

/**
 * Wraps `fetch`: the access rules come first, and every answer has the common headers, also an
 * error. As a middleware, both cost more than finding the route.
 */
function finished(app: App, services: Services): App {
  const route = app.fetch;
  app.fetch = async (request, connection, execution) => {
    let response: Response;
    try {
      admit(request, services, connection);
      response = await route(request, connection, execution);
    } catch (error) {
      response = wantsLogin(error, request)
        ? loginPage(401, request, services)
        : problemResponse(error);
    }
    const { headers } = response;
    headers.set("skyring-version", services.config.version);
    for (const [name, value] of closed) if (!headers.has(name)) headers.set(name, value);
    return response;
  };
  return app;
}

/** @throws as checkAccess() */
function admit(
  request: Request,
  { config, now }: Services,
  connection?: Partial<Connection>,
): void {
  const { method, headers } = request;
  const question = { method, url: urlOf(request), headers, now: now() };
  if (checkAccess(question, config) === "token") connection?.trust?.();
}
