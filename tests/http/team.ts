// A pool with users, over real HTTP in this process.

import assert from "node:assert/strict";
import type { AccessKey } from "../../server/engine/access/auth/derived_keys.ts";
import { type S3Server, withS3Server } from "./s3_server.ts";
import { testToken } from "./token_fetch.ts";

/** What a test sends. An object is sent as JSON. */
export interface Asked {
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | object;
}

/** Sends a request such as `GET /api/files`. */
export type Ask = (
  request: string,
  asked?: Asked,
  // deno-lint-ignore no-explicit-any
) => Promise<{ status: number; text: string; json: any; headers: Headers }>;

/** A user's key, and requests with it. */
export type Person = Ask & { readonly key: AccessKey };

export interface Team extends S3Server {
  readonly admin: Ask;
  readonly stranger: Ask;
  /** Creates a user with a key. */
  add(name: string, wish?: object): Promise<Person>;
  /** Another key of a user. */
  keyOf(name: string, wish?: object): Promise<Person>;
}

/** Requests to an address, each with these headers. Of a stream of events, nothing is read. */
export function asking(base: string, own: Readonly<Record<string, string>> = {}): Ask {
  return async (request, { headers, body } = {}) => {
    const [method = "", path = ""] = request.split(" ");
    const isJson = typeof body === "object" && !(body instanceof URLSearchParams);
    const answer = await fetch(base + path, {
      method,
      headers: { ...own, ...(isJson && { "content-type": "application/json" }), ...headers },
      body: isJson ? JSON.stringify(body) : body as string ?? null,
      redirect: "manual",
    });
    const type = answer.headers.get("content-type") ?? "";
    const text = type === "text/event-stream"
      ? await answer.body?.cancel() ?? ""
      : await answer.text();
    const json = /[/+]json($|;)/.test(type) && text !== "" ? JSON.parse(text) : undefined;
    return { status: answer.status, text, json, headers: answer.headers };
  };
}

/** Runs a test on a pool that has no user yet. */
export function withTeam(
  use: (team: Team) => Promise<void>,
  changes?: Parameters<typeof withS3Server>[1],
): Promise<void> {
  return withS3Server((server) => use({ ...server, ...teamAt(server.endpoint) }), changes);
}

/** The admin of the node at an address, and functions that create its users and keys. */
export function teamAt(endpoint: string): Pick<Team, "admin" | "stranger" | "add" | "keyOf"> {
  const admin = asking(endpoint, { authorization: `Bearer ${testToken}` });
  const keyOf: Team["keyOf"] = async (name, wish) => {
    const made = await admin(`POST /api/users/${name}/keys`, { body: { label: "a", ...wish } });
    assert.equal(made.status, 201, made.text);
    const ask = asking(endpoint, { authorization: `Bearer ${made.json.secret}` });
    return Object.assign(ask, { key: made.json });
  };
  const add: Team["add"] = async (name, wish) => {
    const made = await admin("POST /api/users", { body: { name, ...wish } });
    assert.equal(made.status, 201, made.text);
    return await keyOf(name);
  };
  return { admin, stranger: asking(endpoint), add, keyOf };
}
