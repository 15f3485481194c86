// Requests to a node of any release, whether it is a process or simulated.

import assert from "node:assert/strict";
import { waitFor } from "../../shared/peer/wait.ts";
import { assertSameBytes } from "../e2e/content.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { asking } from "../http/team.ts";
import { formsIn, submit } from "../http/html_forms.ts";

/** What NodeChild and LocalNode have in common. */
export type AnyNode = Pick<NodeChild, "name" | "url" | "request">;

/** Only releases up to 0.6.0 say this. They refuse a request if a peer is merely slow. */
const slowPeerRefusal = "Cannot list: a node that may know more did not answer";
const attemptsMax = 20;

/** A request that must succeed. */
export async function ask(node: AnyNode, path: string, init?: RequestInit): Promise<Response> {
  for (let attempt = 1;; attempt++) {
    const response = await node.request(path, init);
    const body = response.status === 204 ? null : await response.bytes();
    if (response.ok) return new Response(body, response);
    const text = new TextDecoder().decode(body ?? undefined);
    const mayRetry = text.includes(slowPeerRefusal) && attempt < attemptsMax;
    assert.ok(mayRetry, `${path}: ${response.status} ${text}`);
    await waitFor(500);
  }
}

/** A GET that must succeed. @returns its JSON */
export async function get(node: AnyNode, path: string) {
  return await (await ask(node, path)).json();
}

/** A POST of JSON that must succeed. @returns the response's JSON */
export async function post(node: AnyNode, path: string, value: object) {
  return await (await ask(node, path, withJson("POST", value))).json();
}

export const put = (node: AnyNode, path: string, body: BodyInit, headers = {}) =>
  ask(node, path, { method: "PUT", body, headers });

export const remove = (node: AnyNode, path: string) => ask(node, path, { method: "DELETE" });

export function withJson(method: string, value: object): RequestInit {
  const headers = { "content-type": "application/json" };
  return { method, headers, body: JSON.stringify(value) };
}

export async function assertBody(node: AnyNode, path: string, expected: Uint8Array): Promise<void> {
  assertSameBytes(await (await ask(node, path)).bytes(), expected, `${path} at ${node.name}`);
}

export async function assertAbsent(node: AnyNode, path: string): Promise<void> {
  const response = await node.request(path);
  assert.equal(response.status, 404, `${path}: ${await response.text()}`);
}

/** Logs in by the dashboard's form. @returns the headers of that browser's later requests */
export async function logIn(url: string, body: object): Promise<Record<string, string>> {
  const { status, text, headers } = await asking(url)("POST /login", { body });
  assert.equal(status, 303, text);
  const cookie = headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
  return { cookie, "sec-fetch-site": "same-origin" };
}

/** Sends a request without the admin token. @returns its text if it succeeds, else its status */
export async function outcomeOf(url: string, init?: RequestInit): Promise<string | number> {
  const response = await fetch(url, init);
  const text = await response.text();
  return response.ok ? text : response.status;
}

/** Approves a computer as `skyring connect` and its user do. @returns the computer's key */
export async function connectComputer(url: string, login: object): Promise<string> {
  const stranger = asking(url);
  const { json } = await stranger("POST /api/device-logins", { body: { computer: "desk" } });
  const browser = asking(url, await logIn(url, login));
  // The form's address depends on the release.
  const { text } = await browser(`GET ${json.url.replace(/^https?:\/\/[^/]+/, "")}`);
  const { action } = formsIn(text).find(({ fields }) => fields.has("code")) ?? assert.fail(text);
  await submit(browser, text, action, { code: json.userCode });
  const body = { deviceCode: json.deviceCode };
  const polled = await stranger("POST /api/device-logins/poll", { body });
  return polled.json.secret ?? assert.fail(polled.text);
}
