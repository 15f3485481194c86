// What a pool stores only with its features: users and their logins, object versions and locks,
// erasure codes, links with a record, and secrets.

import assert from "node:assert/strict";
import { join } from "node:path";
import { HeadBucketCommand } from "@aws-sdk/client-s3";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { sdkClient } from "../e2e/s3_sdk.ts";
import { until } from "../e2e/until.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { ask, logIn, post, put, type Thing, tomorrow } from "./stored_things.ts";

/** The status of a request without the admin token, or for a success its text. */
async function outcomeOf(url: string, init?: RequestInit): Promise<string | number> {
  const answer = await fetch(url, init);
  const text = await answer.text();
  return answer.ok ? text : answer.status;
}

export const people: Thing = async ({ pool, cli }) => {
  const node = pool.node(0);
  for (const folder of ["office", "closed"]) await put(node, `/api/files/${folder}/a`, folder);
  await cli("user", "add", "anna", "--quota", "5GB");
  await cli("group", "add", "staff", "anna");
  await cli("group", "grant", "staff", "read", "office");
  const { secret } = await post(node, "/api/users/anna/keys", { label: "laptop" });
  const { role, grants, quota } = await node.json("/api/users/anna");
  return async ({ pool }) => {
    const now = await pool.node(1).json("/api/users/anna");
    assert.deepEqual([now.role, now.grants, now.quota], [role, grants, quota]);
    const headers = { authorization: `Bearer ${secret}` };
    const asAnna = (name: string, init?: RequestInit) =>
      outcomeOf(`${pool.node(1).url}/api/files/${name}`, { headers, ...init });
    await until("the accounts", async () => await asAnna("office/a") === "office");
    assert.equal(await asAnna("office/b", { method: "PUT", body: "x" }), 403);
    assert.equal(await asAnna("closed/a"), 403);
  };
};

/** What people hold outside the pool. Each opens as much as before the upgrade, and no more. */
export const credentials: Thing = async ({ pool }) => {
  const node = pool.node(0);
  const ben = { name: "ben", password: "correct horse" };
  await post(node, "/api/users", ben);
  for (const name of ["ben/a", "ben/photos/a", "private/a"]) {
    await put(node, `/api/files/${name}`, name);
  }
  const keyOf = async (wish: object) => {
    const { id, secret } = await post(node, "/api/users/ben/keys", { label: "a", ...wish });
    return { id, headers: { authorization: `Bearer ${secret}` } };
  };
  const revoked = await keyOf({});
  await ask(node, `/api/users/ben/keys/${revoked.id}`, { method: "DELETE" });
  const requests = ["GET ben/photos/a", "GET ben/a", "PUT ben/photos/a", "GET private/a"];
  const held = [
    ["the admin's login", await logIn(node.url, { token: testToken }), [200, 200, 200, 200]],
    ["a user's login", await logIn(node.url, ben), [200, 200, 200, 403]],
    ["a key that reads", (await keyOf({ access: "read" })).headers, [200, 200, 403, 403]],
    ["a key for a folder", (await keyOf({ folder: "ben/photos" })).headers, [200, 403, 200, 403]],
    ["a revoked key", revoked.headers, [401, 401, 401, 401]],
  ] as const;
  await post(node, "/api/users", { name: "cem" });
  const invitation = await post(node, "/api/users/cem/invitation", {});
  return async ({ pool }) => {
    const { url } = pool.node(1);
    for (const [title, headers, expected] of held) {
      const statuses = [];
      for (const request of requests) {
        const asked = request.startsWith("PUT") ? { body: "new" } : {};
        // A node that has just started cannot tell yet whether a credential was ended.
        statuses.push(
          await until(`an answer to ${title}`, async () => {
            const { status } = await asking(url, headers)(
              request.replace(" ", " /api/files/"),
              asked,
            );
            return status !== 503 && status;
          }),
        );
      }
      assert.deepEqual({ [title]: statuses }, { [title]: expected });
    }
    assert.equal((await asking(url, await logIn(url, ben))("GET /api/me")).json.name, "ben");
    assert.match(String(await outcomeOf(url + invitation.url)), /cem/);
  };
};

/** A record lists only its newest versions, and keeps the others in pages. */
export const objectVersions: Thing = async ({ pool, cli }) => {
  await cli("bucket", "vault", "--create", "--lock", "governance:30d");
  for (let count = 0; count < 25; count++) {
    await put(pool.node(0), "/api/files/vault/a", `${count}`);
  }
  await ask(pool.node(0), "/api/files/vault/a", { method: "DELETE" });
  const listed = async (ofRelease: typeof cli) =>
    JSON.parse(await ofRelease("versions", "vault/a", "--json")).kept.map((
      { id, cid, retention }: Record<string, unknown>,
    ) => ({ id, cid, retention }));
  const before = await listed(cli);
  assert.equal(before.length, 26);
  return async ({ pool, cli }) => {
    assert.deepEqual(await listed(cli), before);
    const { id, cid } = before.at(-1);
    assert.equal(await (await ask(pool.node(1), `/ipfs/${cid}`)).text(), "0");
    await assert.rejects(cli("versions", "vault/a", "--id", id, "--delete"), /locked/);
  };
};

export const codedFile: Thing = async ({ pool, cli }) => {
  await cli("policy", "coded", "2+1", "--force");
  const bytes = bytesOf(9, 1_500_000);
  await put(pool.node(0), "/api/files/coded/old", bytes);
  return async ({ pool }) => {
    const node = pool.node(2);
    assertSameBytes(await (await ask(node, "/api/files/coded/old")).bytes(), bytes);
    await put(node, "/api/files/coded/new", bytesOf(10, 1_500_000));
    for (const name of ["old", "new"]) {
      assert.equal((await node.json(`/api/files/coded/${name}?view=info`)).need, 2, name);
    }
  };
};

export const linksWithRecords: Thing = async ({ pool }) => {
  const node = pool.node(0);
  await put(node, "/api/files/linked/a", "linked");
  const wish = { names: ["linked/a"], expires: tomorrow() };
  const guarded = await post(node, "/api/links", { ...wish, password: "sesame" });
  const ended = await post(node, "/api/links", wish);
  await ask(node, `/api/links/${ended.id}`, { method: "DELETE" });
  return async ({ pool }) => {
    const { url } = pool.node(1);
    const headers = { authorization: `Basic ${btoa(":sesame")}` };
    assert.equal(await outcomeOf(url + guarded.url, { headers }), "linked");
    assert.equal(await outcomeOf(url + guarded.url), 401);
    assert.equal(await outcomeOf(url + ended.url), 403);
  };
};

export const chosenKey: Thing = async ({ cli, folder }) => {
  const key = { id: "chosen", secret: "a secret of my own" };
  await Deno.writeTextFile(join(folder, "secret"), key.secret);
  await cli("bucket", "app", "--create");
  await cli("access", "--id", key.id, "--secret-file", "secret", "app");
  return async ({ pool }) => {
    const client = sdkClient({ ...key, endpoint: pool.node(1).url });
    try {
      await client.send(new HeadBucketCommand({ Bucket: "app" }));
      await assert.rejects(client.send(new HeadBucketCommand({ Bucket: "bucket" })));
    } finally {
      client.destroy();
    }
  };
};
