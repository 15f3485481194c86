// The description of the API against real answers: no field is missing in it, and none is made up.

import assert from "node:assert/strict";
import * as v from "valibot";
import { pathsOf } from "../../server/api/rest/openapi.ts";
import { routeDetails } from "../../server/api/rest/route_details.ts";
import type { Endpoint } from "../../shared/api/endpoint.ts";
import { openSetNodes } from "../unit/server/engine/files/sets/set_nodes.ts";
import { ssoId, ssoRecords } from "../../server/engine/access/people/account_records.ts";
import { createFixture, type Fixture, now } from "./app_fixture.ts";
import { totpCode } from "./authenticator.ts";
import { storeUnchecked } from "../unchecked_records.ts";
import { repairLimitRecords } from "../../server/engine/upkeep/replication/repair_limit.ts";

/** Requests in this order, with the operation that describes each. */
const requests: readonly (readonly [operation: string, path: string, json?: unknown])[] = [
  ["PUT /api/files/{name}", "/api/files/a"],
  ["PATCH /api/files/{name}", "/api/files/a", { replicas: 2 }],
  ["POST /api/files", "/api/files", { names: ["a"] }],
  ["GET /api/versions", "/api/versions?name=a"],
  ["GET /api/files", "/api/files"],
  ["GET /api/transfers", "/api/transfers"],
  ["GET /api/timings", "/api/timings"],
  ["POST /api/access", "/api/access", { bucket: "photos", rights: "read" }],
  ["GET /api/access", "/api/access"],
  ["PUT /api/buckets/{bucket}", "/api/buckets/media", { public: "download" }],
  ["PATCH /api/buckets/{bucket}", "/api/buckets/media", { expireDays: 3 }],
  ["GET /api/buckets/{bucket}", "/api/buckets/media"],
  ["GET /api/buckets", "/api/buckets"],
  ["PUT /api/policies", "/api/policies?dry-run=1", { need: 2, replicas: 2 }],
  ["PUT /api/policies/{folder}", "/api/policies/media", { need: 2, replicas: 2 }],
  ["PUT /api/address", "/api/address", { address: "https://files.example.org" }],
  ["GET /api/address", "/api/address"],
  ["GET /api/address/echo", "/api/address/echo?nonce=1"],
  ["POST /api/edge-keys", "/api/edge-keys", { name: "Workers" }],
  ["GET /api/edge-keys", "/api/edge-keys"],
  ["PUT /api/repair/limit", "/api/repair/limit", { bytesPerSecond: 625_000 }],
  ["GET /api/settings", "/api/settings"],
  ["PUT /api/settings/{name}", "/api/settings/away", { value: "9d" }],
  ["GET /api/repair/limit", "/api/repair/limit"],
  ["PUT /api/voters", "/api/voters", { count: 5 }],
  ["GET /api/voters", "/api/voters"],
  ["GET /api/policies", "/api/policies"],
  ["DELETE /api/policies/{folder}", "/api/policies/media"],
  ["DELETE /api/policies", "/api/policies"],
  ["POST /api/revocation", "/api/revocation", { dryRun: true }],
  ["GET /api/revocation", "/api/revocation"],
  ["PUT /api/token", "/api/token", { token: "a-new-token-of-the-pool" }],
  ["POST /api/users", "/api/users", { name: "anna" }],
  ["PATCH /api/users/{name}", "/api/users/anna", { maySeed: true }],
  ["POST /api/users/{name}/invitation", "/api/users/anna/invitation"],
  ["POST /api/users/{name}/password-reset", "/api/users/anna/password-reset", {}],
  ["PATCH /api/login-policy", "/api/login-policy", { idleMinutes: 60 }],
  ["GET /api/login-policy", "/api/login-policy"],
  ["POST /api/users/{name}/keys", "/api/users/anna/keys", { label: "laptop" }],
  ["GET /api/users/{name}/keys", "/api/users/anna/keys"],
  ["GET /api/users/{name}/logins", "/api/users/anna/logins"],
  ["PATCH /api/groups/{name}", "/api/groups/office", { add: ["anna"] }],
  ["GET /api/users/{name}", "/api/users/anna"],
  ["GET /api/certificates", "/api/certificates"],
  ["POST /api/certificates/actions", "/api/certificates/actions", { action: "renew" }],
  ["POST /api/certificates", "/api/certificates", { names: ["nas.local"] }],
  ["POST /api/callers", "/api/callers", {}],
  ...["/api/users", "/api/groups", "/api/audit", "/api/me", "/api/sharing"]
    .map((path) => [`GET ${path}`, path] as const),
  ["GET /api/records", "/api/records"],
  ["POST /api/records", "/api/records", {
    name: ".skyring/records/buckets/old",
    madeAt: 1,
    headers: {},
    content: "",
  }],
  ["GET /api/records/unreadable", "/api/records/unreadable"],
  ["POST /api/records/unreadable/{id}/reset", "/api/records/unreadable/8022140d8505/reset"],
  ["POST /api/backup/keys", "/api/backup/keys"],
  ["GET /api/backups", "/api/backups"],
  ["GET /api/backup/records", "/api/backup/records"],
  ["POST /api/backup/records", "/api/backup/records", { items: [] }],
  ["POST /api/shares", "/api/shares", { name: "a", expires: "2023-11-15T00:00:00Z" }],
  ["POST /api/links", "/api/links", {
    kind: "upload",
    names: ["in/"],
    bytesMax: 9,
    expires: "2023-11-15T00:00:00Z",
  }],
  ["GET /api/links", "/api/links"],
  ["POST /api/links/find", "/api/links/find", { names: ["a"] }],
  ["PUT /api/sso", "/api/sso", { secret: "a" }],
  ["GET /api/sso", "/api/sso"],
  ["PUT /api/files/{name}", "/api/files/c"],
  ["POST /api/versions", "/api/versions?name=c&id=null"],
  ["POST /api/uploads", "/api/uploads", '{"files":[{"name":"u","size":1}]}\nx'],
  ["POST /api/moves", "/api/moves", { from: "c", to: "b" }],
  ["PUT /api/files/{name}", "/api/files/anna/in/a"],
  ["POST /api/users/{name}/keys", "/api/users/anna/keys", { label: "in", folder: "anna/in" }],
  ["POST /api/moves", "/api/moves", { from: "anna/in/", to: "anna/out/" }],
  ["GET /api/moves", "/api/moves?folder=anna/in/&at=0"],
  ["GET /api/folders", "/api/folders?name=anna/"],
  ["DELETE /api/folders", "/api/folders?name=anna/out/&detach=1"],
  ["PATCH /api/users/{name}", "/api/users/anna", {
    grants: [{ folder: "media/gone", access: "read" }],
  }],
  ["POST /api/attachments/pause", "/api/attachments/pause?folder=media/gone/"],
  ["GET /api/folders", "/api/folders?name=media/gone/"],
  ["POST /api/attachments/resume", "/api/attachments/resume?folder=media/gone/"],
  ["DELETE /api/attachments", "/api/attachments?folder=media/"],
  ["DELETE /api/files/{name}", "/api/files/b"],
  ["GET /api/package", "/api/package"],
  ["GET /api/changes", "/api/changes"],
  ["GET /api/syncs/{id}", "/api/syncs/a?all=1"],
  ["GET /api/index", "/api/index"],
  ["POST /api/index/check", "/api/index/check"],
  ["POST /api/index/rebuild", "/api/index/rebuild"],
  ["GET /api/trash", "/api/trash"],
  ["GET /api/trash/obstacles", "/api/trash/obstacles?name=a&at=0"],
  ["POST /api/trash/undo", "/api/trash/undo?operation=a"],
  ["POST /api/trash", "/api/trash"],
  ["DELETE /api/trash", "/api/trash"],
  ["GET /api/restores", "/api/restores?folder=media"],
  ["GET /api/holds", "/api/holds"],
  ["GET /api/undo", "/api/undo?folder=media&at=1"],
  ["POST /api/undo", "/api/undo", { folder: "media", at: 8e15 }],
  ["PUT /api/kv/{key}", "/api/kv/a"],
  ["POST /api/kv", "/api/kv", { key: "b", value: "x" }],
  ["GET /api/kv", "/api/kv"],
  ["POST /api/sets/{id}/files/{index}", "/api/sets/s/files/0", { content: "0x", setCount: 2 }],
  ["PUT /api/sets/{id}/files/{index}", "/api/sets/s/files/1?count=2"],
  ["POST /api/sets/{id}", "/api/sets/s?count=2", [{ content: "0x" }]],
  ["GET /api/sets", "/api/sets"],
  ["GET /api/sets/{id}", "/api/sets/s"],
  ["GET /api/sets/{id}/files/{index}", "/api/sets/s/files/0"],
  ["POST /api/nodes/{id}/leave", "/api/nodes/node-1/leave"],
  ["POST /api/nodes/{id}/leave", "/api/nodes/node-1/leave?dry-run=1"],
  ["POST /api/nodes/{id}/erase", "/api/nodes/node-1/erase"],
  ["POST /api/nodes/{id}/drill", "/api/nodes/node-1/drill", { downtimeMs: 60_000 }],
  ["POST /api/nodes/{id}/kill", "/api/nodes/node-1/kill"],
  ["POST /api/nodes/{id}/stop", "/api/nodes/node-1/stop"],
  ["POST /api/nodes/{id}/forget", "/api/nodes/node-1/forget"],
  ["PUT /api/nodes/{id}/capacity", "/api/nodes/node-1/capacity", { bytes: 1 }],
  ["GET /api/nodes/{id}", "/api/nodes/node-1"],
  ["GET /api/jobs/{id}", "/api/jobs/0123456789abcdef"],
  ["DELETE /api/jobs/{id}", "/api/jobs/0123456789abcdef"],
  ["PUT /api/health/accepted", "/api/health/accepted"],
  ["DELETE /api/health/accepted", "/api/health/accepted"],
  ["POST /api/collect", "/api/collect"],
  ["POST /api/heal/read", "/api/heal/read"],
  ["POST /api/workers/{name}/{verb}", "/api/workers/scrub/pause"],
  ["POST /api/invites", "/api/invites"],
  ["POST /api/logins", "/api/logins"],
  ["POST /api/device-logins", "/api/device-logins", { computer: "desk" }],
  ["POST /api/device-logins/poll", "/api/device-logins/poll", { deviceCode: "a" }],
  ["POST /api/tab/ticket", "/api/tab/ticket", {
    peer: "12D3KooWEyoppNCUx8Yx66oV9fJnriXwCcXwDDUA2kj6vnc6iDEp",
  }],
  ["POST /api/tab/missing", "/api/tab/missing", { cids: [] }],
  ["GET /api/ring/lookup", "/api/ring/lookup?key=a"],
  ["GET /api/blocks", "/api/blocks?state=wanted"],
  [
    "GET /routing/v1/providers/{cid}",
    "/routing/v1/providers/bafkreibnoelefnzgwbcacyt4vh52ymxvzbjq7mmqhtcnwarfq4lzegsiqe",
  ],
  ...["/health", "/ready", "/api/status", "/api/nodes", "/api/peers", "/api/tabs", "/api/jobs"]
    .map((path) => [`GET ${path}`, path] as const),
  ...["/api/health", "/api/workers", "/api/tab/rare", "/api/ring", "/api/openapi.json"]
    .map((path) => [`GET ${path}`, path] as const),
];

/** Those requests, and one to an address that they have created. */
async function* allRequests(ask: Fixture["ask"]): AsyncGenerator<typeof requests[number]> {
  yield* requests;
  const { items } = await (await ask("/api/links")).json();
  const { url } = items.find(({ kind }: { kind: string }) => kind === "upload");
  yield ["PATCH /api/links/{id}", `/api/links/${items[0].id}`, { expires: "2023-11-16T00:00:00Z" }];
  yield ["PUT /s/{grant}/{name}", `${url}a`];
  yield* partRequests(ask, { at: "/api/parts", path: "/api/parts" });
  yield* partRequests(ask, { at: "/s/parts/{grant}", path: `/s/parts${url.slice(2, -1)}` });
  await (await ask("/api/files/original/a", { method: "PUT", body: "x" })).text();
  yield ["POST /api/copy", "/api/copy", { from: "original/a", to: "original/b" }];
  yield ["POST /api/freeze", "/api/freeze", { from: "original", to: "frozen" }];
}

/** An upload of one part, whose content is the `x` of every PUT. */
async function* partRequests(
  ask: Fixture["ask"],
  { at, path }: { readonly at: string; readonly path: string },
): AsyncGenerator<typeof requests[number]> {
  const wish = { name: "parted", size: 1, key: "k" };
  yield [`POST ${at}`, path, wish];
  const headers = { "content-type": "application/json" };
  const begin = async () =>
    await (await ask(path, { method: "POST", headers, body: JSON.stringify(wish) })).json();
  const { id } = await begin();
  yield [`PATCH ${at}/{id}/{number}`, `${path}/${id}/1`];
  yield [`PUT ${at}/{id}/{number}`, `${path}/${id}/1`];
  if (at === path) yield [`GET ${at}/{id}`, `${path}/${id}`];
  yield [`POST ${at}/{id}`, `${path}/${id}`, { parts: [(await begin()).parts[0].cid] }];
}

/**
 * Yields sample responses of the second factor routes. These routes are called separately because
 * they need a user's key, and each request depends on the previous response.
 */
async function* secondFactorAnswers(ask: Fixture["ask"]): AsyncGenerator<[string, unknown]> {
  const headers: Record<string, string> = { "content-type": "application/json" };
  const send = async (method: string, path: string, body: object) =>
    await (await ask(path, { method, headers, body: JSON.stringify(body) })).json();
  const [password, path] = ["a long password", "/api/me/second-factor"];
  await send("POST", "/api/users", { name: "totp", password });
  const key = await send("POST", "/api/users/totp/keys", { label: "a" });
  headers["authorization"] = `Bearer ${key.secret}`;
  const setup = await send("POST", path, { password });
  yield [`POST ${path}`, setup];
  const proof = { challenge: setup.challenge, code: totpCode(setup.secret, now) };
  const enabled = await send("PUT", path, proof);
  yield [`PUT ${path}`, enabled];
  const given = { password, code: enabled.recoveryCodes[0] };
  yield [`POST ${path}/recovery-codes`, await send("POST", `${path}/recovery-codes`, given)];
}

const oneByte = { body: "x", headers: { "content-length": "1" } };

function nameOf(operation: Endpoint): string {
  return `${operation.at.split(" ")[0]} ${Object.keys(pathsOf([operation]))[0]}`;
}

const sso = {
  issuer: "https://id.test",
  client: "a",
  url: "https://files.test",
  label: "ID",
  scope: "",
  allowGroups: ["a"],
  adminGroups: [],
  everybody: false,
  groupsClaim: "groups",
  passwords: true,
  keyDays: 30,
  sealed: [],
  stateKey: "a",
};

Deno.test("the description says exactly which fields the answers have", async () => {
  const setNodes = await openSetNodes(1);
  try {
    const { ask, app, services } = createFixture({}, { sets: setNodes.node(0).sets });
    // A change of a setting that is there asks no provider.
    await services.own.change(ssoRecords, { id: ssoId, edit: () => ({ sso }) });
    await storeUnchecked(services.own, { kind: repairLimitRecords, id: "old", edit: () => ({}) });
    const document = await (await ask("/api/openapi.json")).json();
    const asked = new Set<string>();
    const shapes = new Map(app.operations.map((one) => [nameOf(one), one.gives]));
    for await (const [operation, path, json] of allRequests(ask)) {
      const [method = ""] = operation.split(" ");
      const answer = await ask(path, {
        method,
        ...(json === undefined ? ["PUT", "PATCH"].includes(method) ? oneByte : {} : {
          body: typeof json === "string" ? json : JSON.stringify(json),
          headers: { "content-type": "application/json" },
        }),
      });
      const text = await answer.text();
      const described = document.paths[operation.slice(method.length + 1)][method.toLowerCase()];
      assert.ok(answer.status in described.responses, `${operation}: ${answer.status} ${text}`);
      asked.add(operation);
      const gives = shapes.get(operation);
      if (gives === undefined) continue;
      const value = JSON.parse(text);
      // Shapes drop the fields that they do not have.
      assert.deepEqual(v.parse(gives, value), value, operation);
    }
    for await (const [operation, value] of secondFactorAnswers(ask)) {
      assert.deepEqual(v.parse(shapes.get(operation) ?? v.never(), value), value, operation);
      asked.add(operation);
    }
    const json = app.operations.filter(({ gives }) => gives !== undefined).map(nameOf);
    assert.deepEqual(json.filter((each) => !asked.has(each)), [], "every JSON answer was checked");
  } finally {
    await setNodes.stop();
  }
});

Deno.test("each reference in the description leads to a schema, and no schema is empty", async () => {
  const { ask } = createFixture();
  const text = await (await ask("/api/openapi.json")).text();
  const { schemas } = JSON.parse(text).components;
  const names = [...text.matchAll(/#\/components\/schemas\/(\w+)/g)].map((match) => match[1] ?? "");
  assert.deepEqual(names.filter((name) => !(name in schemas)), []);
  assert.deepEqual(Object.keys(schemas).filter((name) => !names.includes(name)), []);
  assert.doesNotMatch(text, /"schema":\{\}/);
  const { content } = JSON.parse(text).paths["/api/files/{name}"].get.responses[200];
  assert.deepEqual(content["application/json"].schema.anyOf[0].$ref, "#/components/schemas/File");
});

Deno.test("/api/docs shows every operation with its fields", async () => {
  const { ask, app } = createFixture();
  const answer = await ask("/api/docs", { headers: { accept: "text/html" } });
  assert.match(answer.headers.get("content-type") ?? "", /^text\/html/);
  const page = await answer.text();
  for (const one of app.operations) assert.ok(page.includes(`${nameOf(one)}</code>`));
  assert.match(page, /items\[\]\.replicas\.wanted/);
  assert.match(page, /<td>body<\/td><td><code>setCount<\/code>/);
  assert.match(page, /integer from 1 to 1000/);
  assert.doesNotMatch(page, /<summary>[^\n]*?`view`/);
  assert.match(page, /<summary>(?:(?!<\/summary>).)*<code>view<\/code>/);
  assert.match(page, /<p>Cursors survive restarts/);
  const routes = new Set<string>(app.operations.map(({ at }) => at));
  assert.deepEqual(Object.keys(routeDetails).filter((at) => !routes.has(at)), []);
});
