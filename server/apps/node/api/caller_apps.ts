// Gives each request to the app of its caller. A user's app has the same routes as that of the
// admin token, built over their own services, and refuses the routes that are not open to them.

import type { Handler } from "hono";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { type Caller, homeOf, sees } from "../../../../shared/access/people/rights.ts";
import { homeHref } from "../../../../web/pages/base/menu.ts";
import { answerAtFront, type Authentication } from "../../../api/app/front.ts";
import { waitForScripts } from "../../../api/app/script_wait.ts";
import { seeOther } from "../../../api/app/page_answer.ts";
import type { Connection } from "../../../api/http/http_sockets.ts";
import { servicesOf } from "../../../api/app/caller_services.ts";
import { type App, emptyApp, mayUse } from "../../../api/app/routes.ts";
import type { Services } from "../../../api/app/services.ts";
import { perCaller } from "../../../engine/access/people/per_caller.ts";
import { addressesHeader } from "../../../../shared/api/pool_addresses.ts";
import { offerAddresses } from "../../../api/app/pool_addresses.ts";
import { waitedHeader } from "../../../api/rest/sync/changes.ts";
import { MiB } from "../../../../shared/base/limits.ts";
import { nodeMemory } from "../../launch/machine_memory.ts";

/** Each key and session has an app of about 1 MiB. Together they get a sixteenth of the memory. */
const memoryPerApp = 16 * MiB;

/** All routes over some services, and the answer where none fits. */
export type Routes = (services: Services) => {
  readonly app: App;
  readonly notFound: (request: Request, path: string) => Promise<Response>;
  /** The page that tells a person of a refusal; undefined for programs. */
  readonly pageFor: (request: Request, error: SkyringError) => Promise<Response | undefined>;
};

/** The app of the admin token. Its `fetch` takes the requests of everybody. */
export function appForAll(node: Services, routes: Routes): App {
  const appOf = (caller: Caller): App => {
    const { app: all, notFound, pageFor } = routes(servicesOf(node, caller));
    const app = caller.role === "admin" ? all : narrowed({ app: all, pageFor }, caller);
    app.notFound(({ req }) => notFound(req.raw, req.path));
    app.onError((error) => {
      throw error; // answerAtFront() makes an answer of it, as of a refusal.
    });
    return app;
  };
  const app = appOf(node.caller);
  const route = app.fetch;
  const appOfUser = perCaller(appOf, Math.ceil(nodeMemory() / memoryPerApp));
  const answer = async (
    request: Request,
    { who: { caller, stillHolds }, connection }: { who: Authentication; connection: Connection },
  ): Promise<Response> => {
    // The routes for strangers check a link, a password or an invitation themselves.
    const isWhole = caller.kind === "token" || caller.kind === "stranger";
    const response = await (isWhole ? route : appOfUser(caller).fetch)(request, connection);
    if (response.headers.has(waitedHeader) && await stillHolds?.() === false) {
      // The caller's permissions changed during this long poll. Discard the response, and repeat
      // the request with the current permissions and without waiting.
      const url = new URL(request.url);
      url.searchParams.delete("wait");
      const { method, headers, signal } = request;
      return await app.fetch(
        new Request(url, { method, headers: [...headers], signal }),
        connection,
      );
    }
    if (request.headers.has(addressesHeader)) {
      offerAddresses(node, { request, response, caller, connection });
    }
    const isStream = response.headers.get("content-type") === "text/event-stream";
    if (stillHolds === undefined || !isStream || response.body === null) return response;
    return new Response(response.body.pipeThrough(passingWhile(stillHolds)), response);
  };
  app.fetch = (request, connection) =>
    waitForScripts(request, () => app.fetch(request, connection)) ?? answerAtFront(request, {
      desk: node,
      connection,
      answer: (who) => answer(request, { who, connection: connection as Connection }),
    });
  return app;
}

function narrowed(
  { app: all, pageFor }: Omit<ReturnType<Routes>, "notFound">,
  caller: Caller,
): App {
  const refuse: Handler = async ({ req }) => {
    const error = new SkyringError("forbidden", "Access denied: only admins can do this");
    const page = await pageFor(req.raw, error);
    if (page === undefined) throw error;
    return page;
  };
  const app = emptyApp(all);
  const home = homeOf(caller);
  app.get("/", () => seeOther(homeHref(home && sees(caller, home) ? home : undefined)));
  for (const { method, path, handler } of all.routes) {
    app.on(method, path, mayUse(caller, all.access.get(`${method} ${path}`)) ? handler : refuse);
  }
  return app;
}

/** Events may go on for days. They end when the rights are no longer those of their start. */
function passingWhile(holds: () => Promise<boolean>): TransformStream<Uint8Array, Uint8Array> {
  return new TransformStream({
    async transform(piece, controller) {
      if (await holds()) controller.enqueue(piece);
      else controller.terminate();
    },
  });
}
