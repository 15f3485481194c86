// Builds the request of a declared operation, so that the compiler checks its values, and reads
// the response by the same declaration.

import type * as v from "valibot";
import type { Endpoint, Input } from "../../shared/api/endpoint.ts";
import { allFieldsOf } from "../../shared/api/fields.ts";
import { encodeName } from "../../shared/base/name.ts";
import { readShape } from "./answer_shape.ts";
import type { Ask, Connection } from "./connection.ts";

/** The values of an operation, and the options of its request. */
export type ApiCall<Of> = Input<Of> & Omit<Ask, "json">;

/** The arguments of a method that sends any request, such as `client.json()`. */
export type ApiRequest = [method: string, path: string, ask: Ask];

/** The argument is optional if the operation requires no value. */
type Given<Of> = Record<never, never> extends Input<Of> ? [call?: ApiCall<Of>]
  : [call: ApiCall<Of>];

type Values = Readonly<Record<string, string | number | boolean | undefined>>;
type AnyCall = Ask & { readonly params?: Values; readonly query?: Values };

/** The request of an operation, for a caller that reads the response itself. */
export function requestFor<Of extends Endpoint>(
  endpoint: Of,
  ...[call]: NoInfer<Given<Of>>
): ApiRequest {
  return buildRequest(endpoint, call as AnyCall | undefined);
}

/** The path and query of an operation, for a function that sends its own requests. */
export function pathFor<Of extends Endpoint>(
  endpoint: Of,
  ...[call]: NoInfer<Given<Of>>
): string {
  return buildRequest(endpoint, call as AnyCall | undefined)[1];
}

/** Sends an operation, and returns its result. @throws as the connection, or bad_message */
export async function callApi<
  Of extends Endpoint & { readonly gives: { readonly entries: v.ObjectEntries } },
>(
  connection: Connection,
  endpoint: Of,
  ...[call]: NoInfer<Given<Of>>
): Promise<v.InferOutput<Of["gives"]>> {
  const { value } = await connection.askJson(
    ...buildRequest(endpoint, call as AnyCall | undefined),
  );
  return readShape(allFieldsOf(endpoint.gives), value) as v.InferOutput<Of["gives"]>;
}

function buildRequest(
  endpoint: Endpoint,
  { params = {}, query = {}, ...ask }: AnyCall = {},
): ApiRequest {
  const [method = "", route = ""] = endpoint.at.split(" ");
  const path = route.replace(
    /:(\w+)(?:\{[^}]*\})?|\*/g,
    (_all, name: string | undefined) =>
      name === undefined
        ? encodeName(String(params[Object.keys(endpoint.params ?? {}).at(-1) ?? ""]))
        : encodeURIComponent(String(params[name])),
  );
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    // Nodes of 0.10.0 ignore a switch that is spelled `true`. One that is off is omitted, because
    // a node that does not know it would refuse the request.
    if (value === undefined || value === false) continue;
    search.set(name, value === true ? "1" : String(value));
  }
  return [method, String(search) === "" ? path : `${path}?${search}`, ask];
}
