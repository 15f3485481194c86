// Tests which links, keys and sessions survive a change of the pool secret.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { linkPath } from "../../../server/engine/access/links/link_grant.ts";
import { passOf } from "../../../server/engine/access/links/link_passwords.ts";
import { until } from "../../e2e/until.ts";
import { asking } from "../../http/team.ts";
import { testSession, testToken } from "../../http/token_fetch.ts";
import { simulatedTest } from "../../sim/world/simulate.ts";
import { poolWithoutSecret } from "../growth/old_pool.ts";
import { LocalPool } from "../local_pool.ts";
import { runVerb } from "../local_verbs.ts";
import {
  addPeople,
  bearer,
  isAllowed,
  makeAll,
  makers,
  must,
  secretFlag,
  signs,
  working,
} from "./credentials.ts";
import { stamped, submit } from "../../http/html_forms.ts";

const token = "the-token-after-the-revocation";

async function furnish(pool: LocalPool) {
  const { url } = pool.node(0);
  const admin = bearer(url, testToken);
  await addPeople(admin);
  return { url, admin, all: await makeAll(admin, url) };
}

async function restartWith(pool: LocalPool, secret: string): Promise<void> {
  await pool.node(0).stop();
  await pool.node(0).start([`--secret=${secret}`]);
  await pool.settled();
  await new Promise((resolve) => setTimeout(resolve, 15_000));
}

simulatedTest("links and keys survive a first secret, but not its rotation", async () => {
  const { pool, made: { url, admin, all } } = await poolWithoutSecret(1, furnish);
  await using _ = pool;
  await restartWith(pool, "the-first-secret-of-the-pool");
  assert.deepEqual(await working(all, url), Object.keys(all));
  assert.equal((await must(admin, "GET /api/links")).items.length, 5);
  assert.equal((await must(admin, "GET /api/access")).items.length, 2);

  await restartWith(pool, "the-second-secret-of-the-pool,the-first-secret-of-the-pool");
  await restartWith(pool, "the-second-secret-of-the-pool");
  assert.deepEqual(await working(all, url), [
    "stored key",
    "member's key",
    "admin's key",
    "session",
    "computer",
  ]);
  const keys = (await must(admin, "GET /api/access")).items;
  assert.deepEqual(keys.map(({ id }) => id), [all["stored key"].id]);
  const links = (await must(admin, "GET /api/links")).items;
  assert.equal(links.length, 4, "the password link is dead");

  // A revocation keeps the URLs that are listed now, and revives nothing.
  await must(admin, "POST /api/revocation", { token, keepAccess: true });
  for (const link of links) {
    assert.ok(await isAllowed(asking(url), new URL(link.url, url).pathname));
  }
  assert.deepEqual(await working(all, url), ["stored key", "member's key", "computer"]);
  assert.ok(await signs(url, { id: all.computer.id, secret: all.computer.value }));
});

simulatedTest("a retired key opens nothing beyond what a kept link records", async () => {
  await using pool = await LocalPool.start({ nodes: 1, flags: [secretFlag] });
  const { url, admin, all } = await furnish(pool);
  const { keys } = await must(admin, "POST /api/backup/keys");
  const key = Buffer.from(keys.links, "base64");
  const backup = (await must(admin, "GET /api/records")).items;
  const listed = await must(admin, "GET /api/files/anna/b.txt?view=info");
  const computer = { id: all.computer.id, secret: all.computer.value };
  assert.ok(await signs(url, computer));
  await must(admin, "POST /api/revocation", { token });
  assert.ok(!await signs(url, computer), "the lost disk has the key's verifier");
  const renewed = bearer(url, token);
  const later = await must(renewed, "PUT /api/files/anna/later.txt", "later");
  const opens = (kind, grant, rest = "") =>
    isAllowed(asking(url), linkPath({ id: all[kind].id, ...grant }, key) + rest);
  assert.ok(await opens("list link", { subject: listed.cid, name: "b.txt" }));
  for (const kind of ["fixed link", "list link"]) {
    assert.ok(!await opens(kind, { subject: later.cid, name: "later.txt" }));
    assert.ok(!await opens(kind, { subject: "folder", name: "" }, "later.txt"));
  }
  const { id, value } = all["password link"];
  const cookie = `skyring-link-${id}=${passOf({ id, key })}`;
  assert.ok(!await isAllowed(asking(url, { cookie }), `${value}later.txt`));

  // An earlier backup can still be read.
  for (const record of backup) await must(renewed, "POST /api/records", record);
  assert.deepEqual(await working(all, url), [
    "fixed link",
    "list link",
    "password link",
    "computer",
  ]);
});

simulatedTest("a revocation lists a permanent link, and keeps its URL", async () => {
  await using pool = await LocalPool.start({ nodes: 1, flags: [secretFlag] });
  const { url } = pool.node(0);
  const admin = bearer(url, testToken);
  await must(admin, "PUT /api/files/survey/a.txt", "a");
  await must(admin, "POST /api/freeze", { from: "survey/", to: "cited/" });
  const link = await must(admin, "POST /api/links", { names: ["cited/"], expires: "never" });
  const page = await asking(url, { cookie: `${testSession().name}=${testSession().value}` })(
    "GET /ui/revoke",
  );
  assert.match(page.text, /Permanent links.*cited\//s);
  await must(admin, "POST /api/revocation", { token });
  assert.deepEqual((await must(bearer(url, token), "GET /api/revocation")).paused, []);
  assert.equal((await asking(url)(`GET ${link.url}a.txt`)).text, "a");
});

simulatedTest("the dialogue revokes, and health warns until everything is decided", async () => {
  await using pool = await LocalPool.start({ nodes: 1, flags: [secretFlag] });
  const { url, admin, all } = await furnish(pool);
  all["link of a discarded key"] = await makers["fixed link"](
    bearer(url, all["admin's key"].value),
  );
  const { text } = await admin("GET /ui/revoke");
  assert.match(text, /Paused until.*key script \(anna\).*Kept, even/s);
  const [, shown] = /name="token" value="([^"]+)"/.exec(text);
  const action = "/ui/forms/revocation/revoke";
  for (const token of ["", "short", testToken]) {
    assert.equal((await admin(`POST ${action}`, { body: stamped({ token }) })).status, 400);
  }
  const old = Object.values(testSession()).join("=");
  const { headers } = await submit(asking(url, { cookie: old, origin: url }), text, action);
  const cookie = [old, ...headers.getSetCookie()].map((one) => one.split(";")[0]).join("; ");
  const browser = asking(url, { cookie, "sec-fetch-site": "same-origin" });
  assert.ok(await isAllowed(browser));
  for (const visit of ["first", "reload"]) {
    const result = await browser(`GET ${headers.get("location")}`);
    assert.match(result.text, /new secret and admin token.*Keep anyway/s, visit);
  }

  const { id, value: oldUrl } = all["folder link"];
  assert.match((await asking(url)(`GET ${oldUrl}a.txt`)).text, /paused, because the pool's secret/);
  const { attached } = await must(bearer(url, shown), "GET /api/folders?name=anna/");
  const { items } = await must(bearer(url, shown), "GET /api/links");
  for (const list of [attached, items]) {
    assert.equal(list.find((one) => one.id === id).pausedBy, "url-replaced");
  }
  const keyId = all["stored key"].id;
  assert.equal(attached.find((one) => one.id === keyId).pausedBy, "secret-replaced");
  const keys = await must(bearer(url, shown), "GET /api/access");
  assert.deepEqual(keys.items.map(({ state }) => state), ["paused", "paused"]);

  const member = bearer(url, all.computer.value);
  const own = await must(member, "GET /api/revocation");
  assert.deepEqual([own.paused.map(({ id }) => id), own.checklist], [[all["member's key"].id], []]);
  for (
    const body of [{ id: all["folder link"].id, action: "keep" }, { id: "review", action: "done" }]
  ) {
    assert.equal((await member("POST /api/revocation/decisions", { body })).status, 404);
  }
  await must(
    member,
    "POST /ui/forms/revocation/decide",
    stamped({ id: own.paused[0].id, decision: "keep" }),
  );

  const run = (...words) =>
    runVerb(["revoke", ...words], { url, token: shown, folder: pool.folder });
  const codes = () => pool.node(0).look().health.problems.map(({ code }) => code);
  await until("the warning", () => codes().includes("revocation_open"));
  const overview = (await bearer(url, shown)("GET /")).text;
  assert.match(overview, /The revocation is not finished/);
  assert.doesNotMatch(overview, /review, /, "the IDs of the steps are for commands");
  assert.match((await run("--keep", all["admin's key"].id)).text, /Cannot keep an admin's key/);
  const { paused, checklist } = JSON.parse((await run("--status", "--json")).text);
  for (const { id, mayKeep } of paused) {
    assert.equal((await run(mayKeep ? "--keep" : "--discard", id)).code, 0);
  }
  for (const { id } of checklist) assert.equal((await run("--done", id)).code, 0);
  assert.ok(!codes().includes("revocation_open"));
  const kept = Object.keys(all).filter((kind) => !["session", "admin's key"].includes(kind));
  assert.deepEqual(await working(all, url), kept);
});

simulatedTest("a revocation revokes all edge keys, and asks for new ones", async () => {
  await using pool = await LocalPool.start({ nodes: 1, flags: [secretFlag] });
  const { url } = pool.node(0);
  await must(bearer(url, testToken), "POST /api/edge-keys", { name: "old" });
  const plan = await must(bearer(url, testToken), "POST /api/revocation", { token });
  const admin = bearer(url, token);
  for (const { checklist } of [plan, await must(admin, "GET /api/revocation")]) {
    assert.ok(checklist.some(({ id }) => id === "edge"));
  }
  await must(admin, "POST /api/edge-keys", { name: "new" });
  await pool.node(0).stop();
  await pool.node(0).start();
  await new Promise((resolve) => setTimeout(resolve, 15_000));
  const { items } = await must(admin, "GET /api/edge-keys");
  assert.deepEqual(items.map(({ name }) => name), ["new"]);
});
