// Stored users, with their permissions, keys and logins.

import assert from "node:assert/strict";
import { until } from "../../e2e/until.ts";
import { totpCode } from "../../http/authenticator.ts";
import { asking } from "../../http/team.ts";
import { testToken } from "../../http/token_fetch.ts";
import {
  ask,
  connectComputer,
  get,
  logIn,
  outcomeOf,
  post,
  put,
  remove,
  withJson,
} from "../requests.ts";
import type { Kind } from "./kind.ts";

const ben = { name: "ben", password: "correct horse" };
const password = "correct horse battery";

export const people: Kind = {
  since: "0.4.3",
  async store({ pool, cli }) {
    const node = pool.node(0);
    for (const folder of ["office", "closed"]) await put(node, `/api/files/${folder}/a`, folder);
    await cli("user", "add", "anna", "--quota", "5GB");
    await cli("group", "add", "staff", "anna");
    await cli("group", "grant", "staff", "read", "office");
    const { secret } = await post(node, "/api/users/anna/keys", { label: "laptop" });
    const { role, grants, quota } = await get(node, "/api/users/anna");
    return { secret, account: { role, grants, quota } };
  },
  async check({ pool }, { secret, account }) {
    const { role, grants, quota } = await get(pool.node(1), "/api/users/anna");
    assert.deepEqual({ role, grants, quota }, account);
    const headers = { authorization: `Bearer ${secret}` };
    const asAnna = (name: string, init?: RequestInit) =>
      outcomeOf(`${pool.node(1).url}/api/files/${name}`, { headers, ...init });
    await until("the accounts", async () => await asAnna("office/a") === "office");
    assert.equal(await asAnna("office/b", { method: "PUT", body: "x" }), 403);
    assert.equal(await asAnna("closed/a"), 403);
  },
};

/** What people hold outside the pool. Each opens as much as before the upgrade, and no more. */
export const credentials: Kind = {
  since: "0.4.3",
  async store({ pool }) {
    const node = pool.node(0);
    await post(node, "/api/users", ben);
    for (const name of ["ben/a", "ben/photos/a", "private/a"]) {
      await put(node, `/api/files/${name}`, name);
    }
    const keyOf = async (limits: object) => {
      const { id, secret } = await post(node, "/api/users/ben/keys", { label: "a", ...limits });
      return { id, headers: { authorization: `Bearer ${secret}` } };
    };
    const revoked = await keyOf({});
    await remove(node, `/api/users/ben/keys/${revoked.id}`);
    const held = {
      "the admin's login": await logIn(node.url, { token: testToken }),
      "a user's login": await logIn(node.url, ben),
      "a key that reads": (await keyOf({ access: "read" })).headers,
      "a key for a folder": (await keyOf({ folder: "ben/photos" })).headers,
      "a revoked key": revoked.headers,
    };
    await post(node, "/api/users", { name: "cem" });
    return { held, invitation: (await post(node, "/api/users/cem/invitation", {})).url };
  },
  async check({ pool }, { held, invitation }) {
    const { url } = pool.node(1);
    const requests = ["GET ben/photos/a", "GET ben/a", "PUT ben/photos/a", "GET private/a"];
    const statuses: Record<string, number[]> = {};
    for (const title of Object.keys(held)) {
      statuses[title] = [];
      for (const request of requests) {
        const asked = request.startsWith("PUT") ? { body: "new" } : {};
        const send = () => asking(url, held[title])(request.replace(" ", " /api/files/"), asked);
        // A node that has just started cannot tell yet whether a credential was revoked.
        statuses[title].push(
          await until(`a response to ${title}`, async () => {
            const { status } = await send();
            return status !== 503 && status;
          }),
        );
      }
    }
    assert.deepEqual(statuses, {
      "the admin's login": [200, 200, 200, 200],
      "a user's login": [200, 200, 200, 403],
      "a key that reads": [200, 200, 403, 403],
      "a key for a folder": [200, 403, 200, 403],
      "a revoked key": [401, 401, 401, 401],
    });
    assert.equal((await asking(url, await logIn(url, ben))("GET /api/me")).json.name, "ben");
    assert.match(String(await outcomeOf(url + invitation)), /cem/);
  },
};

/** A user with a two-character name keeps an append-only key, with the same permissions. */
export const restrictedKey: Kind = {
  since: "0.5.0",
  async store({ pool }) {
    const node = pool.node(0);
    await post(node, "/api/users", { name: "jo" });
    for (const name of ["jo/log/a", "jo/private"]) await put(node, `/api/files/${name}`, name);
    const grants = [{ prefix: "jo/log/", actions: ["list", "read", "create"] }];
    return (await post(node, "/api/users/jo/keys", { label: "logger", grants })).secret;
  },
  async check({ pool }, secret) {
    const asJo = asking(pool.node(1).url, { authorization: `Bearer ${secret}` });
    await until("the key", async () => (await asJo("GET /api/files/jo/log/a")).status === 200);
    assert.equal((await asJo("PUT /api/files/jo/log/b", { body: "new" })).status, 201);
    assert.equal((await asJo("PUT /api/files/jo/log/a", { body: "new" })).status, 403);
    assert.equal((await asJo("DELETE /api/files/jo/log/a")).status, 403);
    assert.equal((await asJo("GET /api/files/jo/private")).status, 403);
  },
};

export const secondFactorAndSuspension: Kind = {
  since: "0.7.0",
  async store({ pool }) {
    const node = pool.node(0);
    for (const name of ["dora", "emil"]) await post(node, "/api/users", { name, password });
    const dora = asking(node.url, await logIn(node.url, { name: "dora", password }));
    const { json } = await dora("POST /api/me/second-factor", { body: { password } });
    const body = { challenge: json.challenge, code: totpCode(json.secret) };
    const [code] = (await dora("PUT /api/me/second-factor", { body })).json.recoveryCodes;
    await ask(node, "/api/users/emil", withJson("PATCH", { suspended: true }));
    return code;
  },
  async check({ pool }, code) {
    const { url } = pool.node(1);
    const refusalOf = async (name: string) =>
      (await asking(url)("POST /login", { body: { name, password } })).json.reason;
    assert.equal(await refusalOf("dora"), "code_required");
    assert.equal(await refusalOf("emil"), "suspended");
    await logIn(url, { name: "dora", password, code });
  },
};

export const loginPolicy: Kind = {
  since: "0.7.0",
  async store({ pool }) {
    await ask(pool.node(0), "/api/login-policy", withJson("PATCH", { idleMinutes: 600 }));
  },
  async check({ pool }) {
    assert.equal((await get(pool.node(1), "/api/login-policy")).idleMinutes, 600);
  },
};

/** The key of a connected computer, of which the nodes store only a hash. */
export const deviceKey: Kind = {
  since: "0.9.0",
  async store({ pool }) {
    const node = pool.node(0);
    await post(node, "/api/users", { name: "gina", password });
    await put(node, "/api/files/gina/a", "hers");
    return await connectComputer(node.url, { name: "gina", password });
  },
  async check({ pool }, secret) {
    const headers = { authorization: `Bearer ${secret}` };
    const read = (name: string) => outcomeOf(`${pool.node(1).url}/api/files/${name}`, { headers });
    assert.deepEqual([await read("gina/a"), await read("private/a")], ["hers", 403]);
  },
};
