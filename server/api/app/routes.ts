// The app to which every resource adds its routes. serve() adds an operation of the API
// together with its declaration, from which openapi.ts makes the document.

import { type Caller, stranger } from "../../../shared/access/people/rights.ts";
import { type Handler, Hono } from "hono";
import type { Endpoint, RouteAccess } from "../../../shared/api/endpoint.ts";
import type { Connection } from "../http/http_sockets.ts";

/** The HTTP app; its bindings say what the socket knows of a request. */
export type App = Hono<{ Bindings: Connection }> & {
  /** The caller whose services the routes use. */
  readonly caller: Caller;
  readonly operations: Endpoint[];
  /** Who may use each route, by its method and path. Any other route is for admins. */
  readonly access: Map<string, RouteAccess>;
};

/** An app without routes. A part of another app shares what that knows about its routes. */
export function emptyApp(
  { caller = stranger, operations = [], access = new Map() }: Partial<App> = {},
): App {
  return Object.assign(new Hono<{ Bindings: Connection }>(), { caller, operations, access });
}

/** Adds routes without a description, such as pages, that others than admins may use. */
export function openTo(app: App, access: RouteAccess): Pick<App, "get" | "post" | "all"> {
  const adding = (method: string) => (path: string, handler: Handler) => {
    app.access.set(`${method} ${path}`, access);
    return app.on(method, path, handler);
  };
  const methods = { get: adding("GET"), post: adding("POST"), all: adding("ALL") };
  return methods as unknown as Pick<App, keyof typeof methods>;
}

/** Whether a caller may use a route. */
export function mayUse(caller: Caller, access: RouteAccess = "admin"): boolean {
  return caller.role === "admin" || (access === "seeder" ? caller.maySeed : access !== "admin");
}
