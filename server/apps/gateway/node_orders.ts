// An admin's orders that affect the gateway or edge node through which they pass.
//
// An order that ends a node goes to another node, which survives to respond. An order with a new
// admin token makes the gateway follow, even if the nodes have that token already. If its response
// is lost, the token shows the outcome: a node can prove it only once the order has taken effect.

import { tokenBody } from "../../../shared/api/access_answers.ts";
import { revokeBody } from "../../../shared/api/revocation_answers.ts";
import { hasCode, SkyringError } from "../../../shared/base/errors.ts";
import { readForm } from "../../api/app/form_fields.ts";
import { readJson } from "../../api/http/requests.ts";
import type { NodeSet } from "./node_set.ts";

/** Brings a request to a node. It avoids the nodes with these names or IDs, if it can. */
export type PassOrder = (request: Request, avoided: readonly string[]) => Promise<Response>;

interface Order {
  readonly body: string | null;
  /** The nodes that it ends. */
  readonly ended: readonly string[];
  /** The admin token that it gives the pool. */
  readonly token?: string | undefined;
  /** The request that reports the result if the response was lost. By default, the order again. */
  readonly lookup?: { readonly body: string; readonly patch: object };
}

const endingPath = /^POST \/api\/nodes\/([^/]+)\/(kill|drill|stop)$/;
const formPath = /^POST \/ui\/forms\/(nodes\/(kill|stop)|token\/use|revocation\/revoke)$/;

/** Whether `route`, a method and a path, is such an order. */
export function isNodeOrder(route: string): boolean {
  return endingPath.test(route) || formPath.test(route) ||
    ["PUT /api/token", "POST /api/revocation"].includes(route);
}

/** Passes an order on. `pageAfter` answers a form whose response was lost. @throws as `pass` */
export async function passNodeOrder(
  request: Request,
  { nodes, pass, pageAfter }: {
    readonly nodes: NodeSet;
    readonly pass: PassOrder;
    readonly pageAfter: (token: string) => Response;
  },
): Promise<Response> {
  const { url, method, signal } = request;
  const route = `${method} ${new URL(url).pathname}`;
  const [, target] = endingPath.exec(route) ?? [];
  if (target !== undefined) return await pass(request, [target]);
  const { body, ended, token, lookup } = await readOrder(request, route);
  const headers = new Headers(request.headers);
  const send = (text: string | null): Promise<Response> => {
    headers.set("content-length", String(new TextEncoder().encode(text ?? "").length));
    return pass(new Request(url, { method, headers, body: text, signal }), ended);
  };
  if (token === undefined) return await send(body);
  const follow = async (): Promise<void> => {
    await nodes.takeToken(token);
    await nodes.poll();
    headers.set("authorization", `Bearer ${token}`);
  };
  const wasOwn = nodes.token === token;
  if (await nodes.isNewToken(token)) await follow();
  try {
    const answer = await send(body);
    // A form is also redirected when it is refused.
    if (answer.ok || answer.status === 303 && await nodes.isNewToken(token)) await follow();
    return answer;
  } catch (error) {
    if (!hasCode(error, "outcome_unknown") || wasOwn) throw error;
    if (nodes.token !== token && !await nodes.isNewToken(token)) {
      const text = `${error.message}. Keep both admin tokens, since the new one may still apply`;
      throw new SkyringError("outcome_unknown", text, { data: error.data, cause: error });
    }
  }
  await follow();
  if (formPath.test(route)) return pageAfter(token);
  headers.delete("accept");
  headers.delete("accept-encoding");
  const answer = await send(lookup?.body ?? body);
  return lookup && answer.ok ? Response.json({ ...await answer.json(), ...lookup.patch }) : answer;
}

/** @throws {SkyringError} bad_request */
async function readOrder(request: Request, route: string): Promise<Order> {
  if (formPath.test(route)) {
    const form = await readForm(request);
    const ended = [...form.getAll("node"), ...form.getAll("nodes")];
    return { body: String(form), ended, token: form.get("token")?.trim() };
  }
  if (route === "PUT /api/token") {
    const { token } = await readJson(request, tokenBody);
    return { body: JSON.stringify({ token }), ended: [], token };
  }
  const order = await readJson(request, revokeBody);
  return {
    body: JSON.stringify(order),
    ended: order.nodes,
    token: order.dryRun ? undefined : order.token,
    lookup: {
      body: JSON.stringify({ ...order, token: undefined, dryRun: true }),
      patch: { state: "running" },
    },
  };
}
