// Builds the request of a declared operation, so that the compiler checks its values, and reads
// the response by the same declaration.

import type * as v from "valibot";
import type { Endpoint, Input, Target } from "../../shared/api/endpoint.ts";
import { encodeName } from "../../shared/base/name.ts";
import { checkAnswer } from "./answer_shape.ts";
import type { Ask, CallOptions, Connection } from "./connection.ts";
import { pagesOf } from "./pages.ts";

/** The values of an operation, and the options of its request. */
export type ApiCall<Of> = Input<Of> & Omit<Ask, "json">;

/** The arguments of a method that sends any request, such as `client.request()`. */
export type ApiRequest = [method: string, path: string, ask: Ask];

/** A connection, or a SkyringClient. */
export type ApiClient =
  | Pick<Connection, "askJson">
  | { json(...request: ApiRequest): Promise<unknown> };

/** An operation that responds with JSON, or with nothing. */
type JsonEndpoint = Endpoint & { readonly answers?: never };
type ListEndpoint = Endpoint & {
  readonly gives: { readonly entries: { readonly items: { readonly item: v.GenericSchema } } };
};

/** The result of an operation. */
export type ResultOf<Of> = Of extends { readonly gives: infer Shape extends v.GenericSchema }
  ? v.InferOutput<Shape>
  : undefined;
/** An item of the list that an operation returns. */
export type ItemOf<Of extends ListEndpoint> = v.InferOutput<
  Of["gives"]["entries"]["items"]["item"]
>;

/** The argument is optional if the operation requires no value. */
type Given<Call> = Record<never, never> extends Call ? [call?: Call] : [call: Call];

type Values = Readonly<Record<string, string | number | boolean | undefined>>;
type AnyCall = Ask & { readonly params?: Values; readonly query?: Values };

/**
 * Sends an operation. Its result is the response as the node sent it, so that `--json` also prints
 * the fields of later releases. @throws as the connection, or bad_message
 */
export async function callApi<Of extends JsonEndpoint>(
  client: ApiClient,
  endpoint: Of,
  ...[call]: NoInfer<Given<ApiCall<Of>>>
): Promise<ResultOf<Of>> {
  const request = buildRequest(endpoint, call as AnyCall | undefined);
  const value = "json" in client
    ? await client.json(...request)
    : (await client.askJson(...request)).value;
  return (endpoint.gives && checkAnswer(endpoint.gives, value)) as ResultOf<Of>;
}

/** All items of a list, from all its pages. @throws as callApi() */
export async function listApi<Of extends ListEndpoint>(
  client: { items(path: string, call: CallOptions): Promise<readonly unknown[]> },
  endpoint: Of,
  ...[call]: NoInfer<Given<ApiCall<Of>>>
): Promise<ItemOf<Of>[]> {
  const [, path, ask] = buildRequest(endpoint, call as AnyCall | undefined);
  const { item } = endpoint.gives.entries.items;
  return (await client.items(path, ask)).map((one) => checkAnswer(item, one));
}

/** The items of a list, one page at a time. @throws as callApi() */
export async function* itemsOf<Of extends ListEndpoint>(
  connection: Connection,
  endpoint: Of,
  ...[call]: NoInfer<Given<ApiCall<Of>>>
): AsyncGenerator<ItemOf<Of>> {
  const [, path, ask] = buildRequest(endpoint, call as AnyCall | undefined);
  const { item } = endpoint.gives.entries.items;
  for await (const { items } of pagesOf(connection, path, ask)) {
    yield* items.map((one): ItemOf<Of> => checkAnswer(item, one));
  }
}

/** The request of an operation, for a caller that reads the response itself. */
export function requestFor<Of extends Endpoint>(
  endpoint: Of,
  ...[call]: NoInfer<Given<ApiCall<Of>>>
): ApiRequest {
  return buildRequest(endpoint, call as AnyCall | undefined);
}

/** The path and query of an operation, for a function that sends its own requests. */
export function pathFor<Of extends Endpoint>(
  endpoint: Of,
  ...[call]: NoInfer<Given<Target<Of>>>
): string {
  return buildRequest(endpoint, call as AnyCall | undefined)[1];
}

/** The values of a query as a node reads them. */
export function queryTexts(query: Values): Record<string, string> {
  // A switch that is off is omitted, because a node that does not know it would refuse the request.
  const set = Object.entries(query).filter(([, value]) => value !== undefined && value !== false);
  return Object.fromEntries(set.map(([name, value]) => [name, value === true ? "1" : `${value}`]));
}

function buildRequest(
  endpoint: Endpoint,
  { params = {}, query = {}, ...ask }: AnyCall = {},
): ApiRequest {
  const [method = "", route = ""] = endpoint.at.split(" ");
  const [last = "", shape] = Object.entries(endpoint.params ?? {}).at(-1) ?? [];
  const path = route.replace(
    /:(\w+)(?:\{[^}]*\})?|\*/g,
    (_all, name: string | undefined) =>
      name === undefined && !shape?.isOneSegment
        ? encodeName(String(params[last]))
        : encodeURIComponent(String(params[name ?? last])),
  );
  const search = String(new URLSearchParams(queryTexts(query)));
  return [method, search === "" ? path : `${path}?${search}`, ask];
}
