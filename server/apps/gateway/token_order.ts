// An order for a new admin token, on its way through a gateway or an edge node, which follows it.
// If the nodes have the new token already, the order still tells it to the gateway.

import { tokenBody } from "../../../shared/api/access_answers.ts";
import { readForm } from "../../api/app/form_fields.ts";
import { readJson } from "../../api/http/requests.ts";
import type { NodeSet } from "./node_set.ts";

/** The API's route, and the dashboard's form with its field `token`. */
export const tokenOrders: readonly string[] = ["PUT /api/token", "POST /ui/forms/token/use"];

/** Passes `PUT /api/token` on, or the dashboard's form. @throws as `pass`; bad_request */
export async function passTokenOrder(
  request: Request,
  { nodes, pass }: {
    readonly nodes: NodeSet;
    readonly pass: (request: Request) => Promise<Response>;
  },
): Promise<Response> {
  const { url, method, signal } = request;
  const form = method === "POST" ? await readForm(request) : undefined;
  const token = form ? form.get("token")?.trim() ?? "" : (await readJson(request, tokenBody)).token;
  const take = () => nodes.takeToken(token).then(() => nodes.poll());
  const body = form ? String(form) : JSON.stringify({ token });
  const headers = new Headers(request.headers);
  headers.set("content-length", String(new TextEncoder().encode(body).length));
  if (await nodes.isNewToken(token)) {
    await take();
    headers.set("authorization", `Bearer ${token}`);
  }
  const answer = await pass(new Request(url, { method, headers, body, signal }));
  if (answer.ok || answer.status === 303) await take();
  return answer;
}
