// Serves a declared operation. The order is fixed: the caller's permission, the path, the query,
// the body up to its limit, and then the handler. caller_apps.ts has applied `access` before.

import type { Endpoint, Parsed } from "../../../shared/api/endpoint.ts";
import type { AnswerShape, Shaped } from "../../../shared/api/fields.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import type { Connection } from "../http/http_sockets.ts";
import { parseParameters, refuseUnknown } from "../http/parameter_values.ts";
import { urlOf } from "../http/plain_request.ts";
import { plainSegments, readJson } from "../http/requests.ts";
import type { JsonResponse } from "../http/responses.ts";
import type { App } from "./routes.ts";

/** A request, with the checked values of its operation. */
export type Asked<Of> =
  & Received
  & (Of extends { readonly isUnparsed: true } ? unknown : Parsed<Of>);

interface Received {
  readonly request: Request;
  readonly connection: Connection;
}

type Reply<Of> = Of extends { readonly gives: infer Shape extends AnswerShape }
  ? JsonResponse<Shaped<Shape>>
  : Of extends { readonly answers: string } | { readonly statuses: unknown } ? Response
  : unknown;

/** Adds an operation to the app. Its handler must respond with the shape that it `gives`. */
export function serve<Of extends Endpoint>(
  app: App,
  endpoint: Of,
  handle: NoInfer<(asked: Asked<Of>) => Reply<Of> | Promise<Reply<Of>>>,
): void {
  const { at, access, params = {}, query = {}, body, bodyBytesMax, takes } = endpoint;
  const [method = "", path = ""] = at.split(" ");
  const isEmpty = (endpoint.gives ?? endpoint.answers ?? endpoint.statuses) === undefined;
  app.operations.push(endpoint);
  app.access.set(at, access);
  app.on(method, path, async ({ req, env: connection }) => {
    const refusal = endpoint.refusalOf?.(app.caller);
    if (refusal) throw new SkyringError("forbidden", refusal);
    const request = req.raw;
    if (endpoint.isUnparsed) return await handle({ request, connection } as Asked<Of>) as Response;
    const inQuery = urlOf(request).searchParams;
    // A change must not go ahead without a switch that was misspelled, or that this node lacks.
    if (method !== "GET") refuseUnknown(query, inQuery);
    const asked = {
      params: parseParameters(params, textsInPath(request.url, { path, params })),
      query: parseParameters(query, inQuery),
      body: body && !takes ? await readJson(request, body, bodyBytesMax) : undefined,
      request,
      connection,
    };
    const reply = await handle(asked as unknown as Asked<Of>);
    return isEmpty ? new Response(null, { status: 204 }) : reply as Response;
  });
}

/** The decoded text of each parameter of a path. @throws {SkyringError} bad_request */
function textsInPath(
  url: string,
  { path, params }: { readonly path: string; readonly params: object },
): (readonly [name: string, text: string])[] {
  const names = Object.keys(params);
  if (names.length === 0) return [];
  const given = plainSegments(url, 0);
  const texts = path.split("/").slice(1).flatMap((part, index) =>
    part === "*" ? given.slice(index).join("/") : part.startsWith(":") ? given[index] ?? "" : []
  );
  return names.map((name, index) => [name, texts[index] ?? ""]);
}
