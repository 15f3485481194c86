// Creates one credential of each kind, with a probe that says whether it works at a node.

import { GetObjectCommand } from "../../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { keyIdIn } from "../../../shared/access/people/account_forms.ts";
import { until } from "../../e2e/until.ts";
import { type Ask, asking } from "../../http/team.ts";
import { sdkClient } from "../fetch_sdk.ts";
import { stamped } from "../../http/html_forms.ts";
import { issueDerivedKey } from "../../derived_keys.ts";

export const secretFlag = "--secret=the-secret-of-the-first-day";
export const anna = { name: "anna", password: "a long password" };

export interface Held {
  readonly id: string;
  /** A link's path, or a key's secret. */
  readonly value?: string;
  works(url: string): Promise<boolean>;
}

export function bearer(url: string, token: string): Ask {
  return asking(url, { authorization: `Bearer ${token}` });
}

/** The JSON of a request that must succeed once the pool is ready. */
export async function must(ask: Ask, request: string, body?: string | object) {
  const { status, text, json } = await settled(ask, request, { body });
  assert.ok(status < 400, `${request}: ${status} ${text}`);
  return json;
}

function settled(ask: Ask, request: string, asked = {}) {
  let last = "";
  return until(`an answer to ${request}`, async () => {
    const answer = await ask(request, asked);
    last = answer.text;
    return answer.status !== 503 && answer;
  }, { detail: () => last });
}

export async function isAllowed(ask: Ask, path = "/api/files/anna/a.txt"): Promise<boolean> {
  const { status, text } = await settled(ask, `GET ${path}`);
  assert.ok([200, 401, 403].includes(status), `${path}: ${status} ${text}`);
  return status === 200;
}

export async function addPeople(admin: Ask): Promise<void> {
  await must(admin, "POST /api/users", anna);
  await must(admin, "POST /api/users", { name: "boss", role: "admin" });
  for (const name of ["a.txt", "b.txt"]) await must(admin, `PUT /api/files/anna/${name}`, name);
}

async function logIn(url: string): Promise<Record<string, string>> {
  const { headers, status } = await settled(asking(url), "POST /login", { body: anna });
  assert.ok(status < 400, `login: ${status}`);
  const cookie = headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
  return { cookie, "sec-fetch-site": "same-origin" };
}

async function link(admin: Ask, wish: object, rest = ""): Promise<Held> {
  const made = await must(admin, "POST /api/links", { ...wish, expires: Date.now() + 86_400_000 });
  const value = new URL(made.url, "http://pool").pathname;
  const headers = "password" in wish ? { authorization: `Basic ${btoa(`:${wish.password}`)}` } : {};
  return { id: made.id, value, works: (url) => isAllowed(asking(url, headers), value + rest) };
}

export async function signs(
  endpoint: string,
  key: { id: string; secret: string },
): Promise<boolean> {
  let refusal = "";
  const status = await until("an answer from S3", async () => {
    const { $metadata, Body, name, message } = await sdkClient({ ...key, endpoint })
      .send(new GetObjectCommand({ Bucket: "anna", Key: "a.txt" })).catch((error) => error);
    await Body?.transformToString();
    refusal = `${name}: ${message}`;
    return $metadata.httpStatusCode !== 503 && $metadata.httpStatusCode;
  });
  assert.ok([200, 403].includes(status), `S3: ${status}`);
  // These keys have the right secret, so their owner must not be sent to look for a typing error.
  if (status === 403) assert.match(refusal, /^InvalidAccessKeyId: .*paused/);
  return status === 200;
}

async function accessKey(admin: Ask, wish: object): Promise<Held> {
  const key = await must(admin, "POST /api/access", wish);
  return { id: key.id, value: key.secret, works: (url) => signs(url, key) };
}

async function userKey(admin: Ask, name: string): Promise<Held> {
  const key = await must(admin, `POST /api/users/${name}/keys`, { label: "script" });
  const works = async (url: string) => {
    const byApi = await isAllowed(bearer(url, key.secret));
    assert.equal(await signs(url, key), byApi, "S3 and the API agree about a user's key");
    return byApi;
  };
  return { id: key.id, value: key.secret, works };
}

export const makers = {
  "fixed link": (admin) => link(admin, { names: ["anna/a.txt"] }),
  "list link": (admin) => link(admin, { names: ["anna/a.txt", "anna/b.txt"] }),
  "password link": (admin) =>
    link(admin, { kind: "folder", names: ["anna/"], password: anna.password }, "a.txt"),
  "folder link": (admin) => link(admin, { kind: "folder", names: ["anna/"] }, "a.txt"),
  "following link": (admin) => link(admin, { names: ["anna/a.txt"], follow: true }),
  async "derived key"(admin) {
    const key = await issueDerivedKey((request, body) => must(admin, request, body));
    return { id: key.id, value: key.secret, works: (url) => signs(url, key) };
  },
  "stored key": (admin) => accessKey(admin, { grants: [{ prefix: "anna/", actions: ["read"] }] }),
  "member's key": (admin) => userKey(admin, "anna"),
  "admin's key": (admin) => userKey(admin, "boss"),
  async "session"(_, url) {
    const headers = await logIn(url);
    return { id: "", works: () => isAllowed(asking(url, headers)) };
  },
  async "computer"(_, url) {
    const started = await must(asking(url), "POST /api/device-logins", { computer: "desk" });
    const fields = stamped({
      ...Object.fromEntries(new URL(started.url, url).searchParams),
      code: started.userCode,
    });
    await must(asking(url, await logIn(url)), "POST /ui/forms/connect/approve", fields);
    const { deviceCode } = started;
    const { secret } = await must(asking(url), "POST /api/device-logins/poll", { deviceCode });
    return { id: keyIdIn(secret), value: secret, works: (at) => isAllowed(bearer(at, secret)) };
  },
} satisfies Record<string, (admin: Ask, url: string) => Promise<Held>>;

export async function makeAll(admin: Ask, url: string): Promise<Record<string, Held>> {
  const all = {};
  for (const [kind, make] of Object.entries(makers)) all[kind] = await make(admin, url);
  return all;
}

/** The kinds that work at a node. */
export async function working(all: Record<string, Held>, url: string): Promise<string[]> {
  const kinds = [];
  for (const [kind, held] of Object.entries(all)) if (await held.works(url)) kinds.push(kind);
  return kinds;
}
