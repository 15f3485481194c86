// Delays pages while a checkout's browser scripts are being built. A page that loaded without them
// would lack features until someone reloaded it. Requests from programs never wait.

import { BuildingScriptsPage } from "../../../web/pages/base/script_build.tsx";
import { within } from "../../platform/work/until_aborted.ts";
import { urlOf } from "../http/plain_request.ts";
import { lonePage } from "./login.ts";
import { pendingBuild } from "./tab_bundle.ts";

/** The build usually ends sooner. After this long, the browser gets a page that reloads itself. */
const waitMsMax = 3_000;

/**
 * Returns undefined if the request can be answered now. It must run before authentication, which
 * uses up a one-time login code that the reload would need.
 */
export function waitForScripts(
  request: Request,
  retry: () => Response | Promise<Response>,
): Promise<Response> | undefined {
  const build = pendingBuild();
  if (build === undefined || request.method !== "GET") return undefined;
  const { pathname } = urlOf(request);
  const isPage = /^\/($|(ui|s)\/)/.test(pathname) &&
    request.headers.get("accept")?.includes("text/html");
  if (!isPage && !/^\/(static\/|api\/client\/|ui\/.*\.js$)/.test(pathname)) return undefined;
  // A browser does not request a script again, so scripts wait for as long as the build takes.
  const ended = isPage ? within(build.then(() => true), waitMsMax) : build.then(() => true);
  return ended.then((hasEnded) => hasEnded ? retry() : buildingPage());
}

function buildingPage(): Response {
  const response = lonePage(BuildingScriptsPage(), 503);
  for (const name of ["refresh", "retry-after"]) response.headers.set(name, "1");
  response.headers.set("cache-control", "no-store");
  return response;
}
