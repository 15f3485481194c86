// An order for a new admin token, on its way through a gateway or an edge node, which follows it.
// If the nodes have the new token already, the order still tells it to the gateway.

import { tokenBody } from "../../api/rest/token.ts";
import { readJson } from "../../api/http/requests.ts";
import type { NodeSet } from "./node_set.ts";

/** Passes `PUT /api/token` on. @throws as `pass`; {SkyringError} bad_request */
export async function passTokenOrder(
  request: Request,
  { nodes, pass }: {
    readonly nodes: NodeSet;
    readonly pass: (request: Request) => Promise<Response>;
  },
): Promise<Response> {
  const { token } = await readJson(request, tokenBody);
  const take = () => nodes.takeToken(token).then(() => nodes.poll());
  const body = JSON.stringify({ token });
  const headers = new Headers(request.headers);
  headers.set("content-length", String(new TextEncoder().encode(body).length));
  if (await nodes.isNewToken(token)) {
    await take();
    headers.set("authorization", `Bearer ${token}`);
  }
  const { url, signal } = request;
  const answer = await pass(new Request(url, { method: "PUT", headers, body, signal }));
  if (answer.ok) await take();
  return answer;
}
