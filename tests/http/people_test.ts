// Users, groups, keys, sessions and the audit log, through the API.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { auditRoster } from "../../server/apps/node/engines/node_accounts.ts";
import { resealSecrets } from "../../server/engine/access/revocation/resealing.ts";
import { createFixture } from "./app_fixture.ts";
import { withRealFixture } from "./real_fixture.ts";
import { codeOf } from "./s3_server.ts";
import { type Ask, asking, withTeam } from "./team.ts";
import { stamped } from "./html_forms.ts";

const password = "correct horse";

function cookiesOf({ headers }: Awaited<ReturnType<Ask>>): Record<string, string> {
  const cookie = headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
  return { cookie, "sec-fetch-site": "same-origin" };
}

Deno.test("a session ends with the password, and wrong passwords lock out only who tried", () =>
  withTeam(async ({ add, stranger, endpoint, state }) => {
    const html = { accept: "text/html" };
    assert.doesNotMatch((await stranger("GET /login")).text, /name="name"/);
    const anna = await add("anna", { password });
    assert.match((await stranger("GET /login")).text, /name="name"/);
    const logIn = (password: string, headers = {}) =>
      stranger("POST /login", { body: new URLSearchParams({ name: "Anna ", password }), headers });
    const first = cookiesOf(await logIn(password));
    const browser = asking(endpoint, first);
    assert.equal((await browser("GET /api/me")).json.name, "anna");
    assert.equal((await browser("POST /api/logins")).status, 403);
    const foreign = { headers: { "sec-fetch-site": "same-site" } };
    assert.equal((await browser("GET /api/me", foreign)).status, 401);
    const later = first["cookie"]?.replace("anna~", "anna~z") ?? "";
    assert.equal((await browser("GET /api/me", { headers: { cookie: later } })).status, 401);
    state.isInStep = false;
    assert.equal((await browser("GET /api/me")).status, 503);
    state.isInStep = true;

    const tries = await Promise.all(Array.from({ length: 7 }, () => logIn("wrong password")));
    assert.deepEqual(tries.map(({ status }) => status).sort(), [401, 401, 401, 401, 401, 429, 429]);
    assert.ok(Number((await logIn(password)).headers.get("retry-after")) > 30);
    assert.match((await logIn(password, html)).text, /Too many failed login attempts/);
    assert.equal((await logIn(password, first)).status, 303, "her browser, at the same address");
    assert.equal((await logIn(password, { "x-forwarded-for": "192.0.2.1" })).status, 303);

    const change = (old: string, password: string) =>
      browser("PUT /api/me/password", { body: { old, password } });
    assert.equal((await change("wrong password", "another horse")).status, 403);
    assert.equal((await change(password, "another horse")).status, 204);
    assert.equal((await browser("GET /api/me")).status, 401);
    assert.equal((await anna("GET /api/me")).status, 200, "keys stay");
  }));

Deno.test("one key serves the API, WebDAV and S3, with at most the present rights of its user", () =>
  withTeam(async ({ add, admin, keyOf, clientOf, stranger }) => {
    const anna = await add("anna", { quota: 10 });
    const keys = async () => (await admin("GET /api/users/anna/keys")).json.items;
    assert.equal((await keys())[0].usedAt, null);
    const put = (key: typeof anna.key, Bucket: string, Key = "a") =>
      codeOf(clientOf(key).send(new sdk.PutObjectCommand({ Bucket, Key, Body: "123" })));
    assert.equal(await put(anna.key, "anna"), "none");
    assert.ok((await keys())[0].usedAt > 0);
    assert.doesNotMatch(JSON.stringify(await keys()), /sky_|hash|sealed/);
    const basic = { headers: { authorization: `Basic ${btoa(`anna:${anna.key.secret}`)}` } };
    assert.equal((await stranger("GET /dav/anna/a", basic)).text, "123");
    assert.equal((await anna("GET /api/files/anna/a?view=info")).json.by, "anna");
    assert.equal((await anna("PUT /api/files/anna/b", { body: "12345678" })).status, 507);
    assert.equal((await anna("GET /api/users/anna")).json.used, 3);

    const group = (body: object) => admin("PATCH /api/groups/office", { body });
    await group({ add: ["anna"], grants: [{ folder: "shared/", access: "write" }] });
    assert.equal(await put(anna.key, "shared"), "none");
    const narrow = await keyOf("anna", { folder: "shared/in" });
    const reads = await keyOf("anna", { access: "read" });
    assert.equal(await put(narrow.key, "shared", "in/a"), "none");
    for (const limited of [narrow, reads]) {
      assert.equal(await put(limited.key, "shared"), "AccessDenied");
      assert.equal((await limited("PUT /api/files/anna/c", { body: "" })).status, 403);
      const wider = await limited("POST /api/users/anna/keys", { body: { label: "all" } });
      assert.equal(wider.status, 403);
    }
    assert.equal((await reads("POST /api/files", { body: { names: ["anna/a"] } })).status, 200);
    await group({ grants: [{ folder: "shared", access: "read" }] });
    assert.equal(await put(narrow.key, "shared", "in/a"), "AccessDenied");
    await admin("DELETE /api/groups/office");
    await group({ grants: [{ folder: "shared", access: "write" }] });
    assert.equal((await anna("GET /api/files/shared/a")).status, 403);

    assert.equal((await anna(`DELETE /api/users/anna/keys/${reads.key.id}`)).status, 204);
    assert.equal((await reads("GET /api/me")).status, 401);
    assert.equal((await anna("POST /api/tab/ticket", { body: {} })).status, 403);
    await admin("PATCH /api/users/anna", { body: { maySeed: true } });
    assert.equal((await anna("GET /api/tab/rare")).status, 200);
    await admin("PATCH /api/users/anna", { body: { role: "admin" } });
    assert.equal((await anna("GET /api/nodes")).status, 200);
    assert.equal((await narrow("GET /api/nodes")).status, 403);
  }));

Deno.test("a removed user opens nothing, also after a restore, and the log says who did it", () =>
  withTeam(async ({ add, admin, clientOf }) => {
    await admin("POST /api/invites");
    assert.deepEqual((await admin("GET /api/audit")).json.items, [], "a pool without users");
    const [boss, anna, bob] = [
      await add("boss", { role: "admin" }),
      await add("anna"),
      await add("bob"),
    ];
    await anna("PUT /api/files/anna/a", { body: "a" });
    await bob("PUT /api/files/bob/b", { body: "b" });
    const { json: backup } = await admin("GET /api/records");
    assert.equal((await boss("DELETE /api/users/anna")).status, 422);
    assert.equal((await boss("DELETE /api/users/anna?folder=keep&heir=bob")).status, 204);
    assert.equal((await bob("GET /api/files/anna/a")).text, "a");
    assert.equal((await boss("DELETE /api/users/bob?folder=trash")).status, 204);
    assert.equal((await boss("GET /api/trash")).json.items[0].deletedBy, "boss");
    for (const body of backup.items) {
      assert.ok((await admin("POST /api/records", { body })).status < 300);
    }
    for (const name of ["anna", "bob"]) {
      assert.equal((await admin("POST /api/users", { body: { name } })).status, 409);
    }
    await add("anna", { takesFolder: true });
    assert.equal((await anna("GET /api/me")).status, 401);
    const listed = clientOf(anna.key).send(new sdk.ListBucketsCommand());
    assert.equal(await codeOf(listed), "InvalidAccessKeyId");
    await boss("POST /api/nodes/node-1/stop");
    await boss("POST /api/nodes/node-1/leave?dry-run=1");
    await boss("POST /api/access", { body: {} });
    const log: Record<string, string>[] = [];
    for (let cursor = ""; cursor !== null;) {
      const { json } = await boss(`GET /api/audit?limit=5${cursor && `&cursor=${cursor}`}`);
      log.push(...json.items);
      cursor = json.next;
    }
    assert.deepEqual(log.filter(({ by }) => by === "boss").map(({ action }) => action), [
      "access.create",
      "node.stop",
      "user.remove",
      "user.remove",
      "user.change",
    ]);
    assert.deepEqual([log.at(-1)?.["by"], log.at(-1)?.["subject"]], [null, "boss"]);
  }));

Deno.test("bad names, passwords and folders get a clear error, and create nobody", () =>
  withTeam(async ({ admin }) => {
    const wishes = [
      [{ name: "Anna" }, /expected 2 to 32/],
      [{ name: "a/b" }, /expected 2 to 32/],
      [{ name: "anna", password: "short" }, /10 to 256 characters/],
      [{ name: "anna", grants: [{ folder: "a/../b", access: "read" }] }, /segment/],
      [{ name: "anna", grants: [{ folder: ".skyring", access: "read" }] }, /reserved/],
    ] as const;
    for (const [body, said] of wishes) {
      assert.match((await admin("POST /api/users", { body })).json.detail, said);
    }
    assert.equal((await admin("PATCH /api/groups/office", { body: { add: ["x"] } })).status, 404);
    for (const path of ["users", "groups", "files"]) {
      assert.deepEqual((await admin(`GET /api/${path}`)).json.items, []);
    }
  }));

Deno.test("a member lists and restores kept versions, and a delete marker names its user", () =>
  withTeam(async ({ add, s3 }) => {
    const [anna, bob] = [await add("anna"), await add("bob")];
    const versioning = { Bucket: "anna", VersioningConfiguration: { Status: "Enabled" } } as const;
    await s3.send(new sdk.PutBucketVersioningCommand(versioning));
    await anna("PUT /api/files/anna/a", { body: "a" });
    await anna("DELETE /api/files/anna/a");
    const [marker, kept] = (await anna("GET /api/versions?name=anna/a")).json.items;
    assert.deepEqual([marker.cid, marker.by, kept.by], [null, "anna", "anna"]);
    assert.ok((await anna("GET /ui/versions")).text.includes(kept.id));
    assert.ok(!(await bob("GET /ui/versions")).text.includes(kept.id));
    const form = { body: stamped({ name: "anna/a", id: kept.id }) };
    assert.equal((await bob("POST /ui/forms/file/restore-kept", form)).status, 403);
    assert.equal((await anna("POST /ui/forms/file/restore-kept", form)).status, 303);
    assert.equal((await anna("GET /api/files/anna/a")).text, "a");
  }));

Deno.test("a user's key goes on signing after a change of the group's secret", () =>
  withTeam(async ({ add, clientOf, state, accounts }) => {
    const anna = await add("anna");
    const signs = () => codeOf(clientOf(anna.key).send(new sdk.ListBucketsCommand()));
    const [old, next] = [state.poolKeys, [new Uint8Array(32).fill(2)]];
    state.poolKeys = next;
    assert.equal(await signs(), "InvalidAccessKeyId");
    for (const keys of [[...old, ...next], [...next, ...old], next]) {
      await resealSecrets(accounts.options.own, state.poolKeys = keys);
      assert.equal(await signs(), "none");
    }
    state.poolKeys = old;
    assert.equal(await signs(), "InvalidAccessKeyId");
  }));

Deno.test("one member logs the nodes that a roster adds and drops", () =>
  withTeam(async ({ add, admin, accounts }) => {
    await add("anna");
    const rosterOf = (...ids: string[]) => ({ members: ids.map((id) => ({ id })) });
    const netmap = {
      roster: () => rosterOf("b", "c", "d", "e"),
      isUsable: (id: string) => id !== "b",
      nameOf: (id: string) => `node-${id}`,
    };
    for (const self of ["a", "c", "d", "e"]) {
      const network = { self, netmap };
      await auditRoster(rosterOf("a", "b", "c", "d") as never, { accounts, network } as never);
    }
    const log: Record<string, string>[] = (await admin("GET /api/audit")).json.items;
    const said = log.map(({ action, subject }) => `${action} ${subject}`);
    assert.deepEqual(said.filter((one) => one.startsWith("node.")).sort(), [
      "node.added node-a",
      "node.removed node-e",
    ]);
  }));

Deno.test("a member does not learn the lineage, from which a pool without a secret has its keys", () => {
  const lineage = "0123456789abcdef".repeat(4);
  const status = createFixture().services.status();
  return withRealFixture(async ({ send }) => {
    await send("POST /api/users", { body: { name: "anna" } });
    const key = await send("POST /api/users/anna/keys", { body: { label: "a" } });
    const headers = { authorization: `Bearer ${JSON.parse(key.text).secret}` };
    assert.equal(JSON.parse((await send("GET /api/status")).text).roster.lineage, lineage);
    const { text } = await send("GET /api/status", { headers });
    assert.equal(JSON.parse(text).roster.lineage, "0123456789abcdef");
    assert.ok(!(text + (await send("GET /ui/files", { headers })).text).includes(lineage));
  }, { status: () => ({ ...status, roster: { ...status.roster, lineage } }) });
});
