// The app to which every resource adds its routes. A route of the API is added together with its
// description, from which openapi.ts makes the document.

import { type Caller, stranger } from "../../../shared/access/people/rights.ts";
import { type Context, type Handler, Hono } from "hono";
import type * as v from "valibot";
import type { Method, RouteAccess } from "../../../shared/api/endpoint.ts";
import { type AnswerShape, type Shaped, text, whole } from "../../../shared/api/fields.ts";
import { pageLimitMax } from "../../../shared/api/parameters.ts";
import type { Connection } from "../http/http_sockets.ts";

import type { JsonResponse } from "../http/responses.ts";

type Parameters = Readonly<Record<string, v.GenericSchema>>;

/** The HTTP app; its bindings say what the socket knows of a request. */
export type App = Hono<{ Bindings: Connection }> & {
  /** The caller whose services the routes use. */
  readonly caller: Caller;
  readonly operations: Operation[];
  /** Who may use each route, by its method and path. Any other route is for admins. */
  readonly access: Map<string, RouteAccess>;
};

/** What a route takes and what it answers. */
export interface Operation {
  /** The method, and the path as the router reads it. */
  readonly at: `${Method} /${string}`;
  readonly summary: string;
  /** Only a declared operation has these. */
  readonly id?: string;
  readonly tag?: string;
  /** The path as people write it, if `*` does not stand for `{name}`. */
  readonly path?: string;
  /** Parameters of the path that are not just text. */
  readonly params?: Parameters;
  readonly query?: Parameters;
  /** The schema of a JSON body. */
  readonly body?: v.GenericSchema;
  /** The media type of a body that is not JSON. */
  readonly takes?: string;
  /** The shape of a JSON answer. */
  readonly gives?: AnswerShape | undefined;
  /** The media type of an answer without a shape. */
  readonly answers?: string;
  /** Successful statuses; 200 by default. */
  readonly statuses?: readonly number[];
  readonly head?: boolean;
  /** By default `admin`. */
  readonly access?: RouteAccess;
}

/** The query of a list. */
export const pageQuery: Readonly<Record<"limit" | "cursor", v.GenericSchema>> = {
  limit: whole(1, pageLimitMax),
  cursor: text,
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

type Reply<Shape> = Shape extends AnswerShape ? JsonResponse<Shaped<Shape>> : Response;

/** Adds a route whose handler parses the request itself. New operations use serve() instead. */
export function route<Path extends `/${string}`, Shape extends AnswerShape | undefined = undefined>(
  app: App,
  at: `${Method} ${Path}`,
  { handle, ...operation }: Omit<Operation, "at" | "gives"> & {
    readonly gives?: Shape;
    readonly handle: (
      context: Context<{ Bindings: Connection }, Path>,
    ) => NoInfer<Reply<Shape> | Promise<Reply<Shape>>>;
  },
): void {
  const [method, path] = at.split(" ") as [Method, Path];
  app.operations.push({ ...operation, at: at as Operation["at"] });
  app.access.set(at, operation.access ?? "admin");
  app.on(method, path, handle as Handler);
}

/** Adds a route of the API that responds with 204 once its handler has finished. */
export function routeAction<Path extends `/${string}`>(
  app: App,
  at: `${Method} ${Path}`,
  operation: Omit<Operation, "at" | "gives" | "answers" | "statuses"> & {
    readonly handle: (context: Context<{ Bindings: Connection }, Path>) => Promise<unknown>;
  },
): void {
  route<Path>(app, at, {
    ...operation,
    statuses: [204],
    async handle(context) {
      await operation.handle(context);
      return new Response(null, { status: 204 });
    },
  });
}
