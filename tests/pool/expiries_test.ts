// What an admin ends at one node, or time ends by itself, ends at every node.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { computersOf, submit, waitingSync } from "../http/computer_bench.ts";
import { asking, teamAt } from "../http/team.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { passInShortJumps } from "./clock_gaps.ts";
import { LocalPool } from "./local_pool.ts";

const dayMs = 86_400_000;
const password = "seven herons cross the weir";

/** A member, and the headers of her key and of her browser. */
async function annaOf(pool: LocalPool) {
  const { url } = pool.node(0);
  const { key } = await teamAt(url).add("anna", { password });
  const { headers } = await asking(url)("POST /login", { body: { name: "anna", password } });
  const cookie = headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
  const session = { cookie, "sec-fetch-site": "same-origin" };
  return { key, session, program: { authorization: `Bearer ${key.secret}` } };
}

/** Waits until every node gives the expected result. */
async function onEachNode(pool: LocalPool, { headers, request, read, expected }): Promise<void> {
  let results: unknown[] = [];
  await until(`${request} to give ${expected}`, async () => {
    const answers = await Promise.all(pool.nodes.map(({ url }) => asking(url, headers)(request)));
    results = answers.map(read);
    return results.every((result) => result === expected);
  }, { everyMs: 3_000, detail: () => results.join() });
}

const statusOf = ({ status }) => status;

simulatedTest("a computer is paused and revoked through other nodes than its own", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const { key, session, program: headers } = await annaOf(pool);
  const [laptop, browser] = [asking(pool.node(1).url, headers), asking(pool.node(2).url, session)];
  const settings = { isPaused: false, rate: 0, applied: [] };
  const details = { ...waitingSync.details, errors: [], conflicts: [], questions: [], settings };
  const report = await laptop("POST /api/syncs", {
    body: { ...waitingSync, folder: "anna", details },
  });
  assert.ok(report.status < 300, report.text);
  const name = await until("the computer", async () => (await computersOf(browser))[0]);
  const { tag } = (await laptop("GET /api/syncs/b")).json;
  const waiting = laptop(`GET /api/syncs/b?tag=${tag}&wait=50`);
  assert.equal(await submit(browser, "pause", { name, action: "pause" }), 303);
  assert.match(JSON.stringify((await waiting).json.instructions), /pause/i);

  // A node that was off meanwhile must refuse the key too.
  await pool.node(1).stop();
  const revoked = await browser(`DELETE /api/users/anna/keys/${key.id}`);
  assert.ok(revoked.status < 300, revoked.text);
  await pool.node(1).start();
  assert.notEqual((await laptop("GET /api/me")).status, 200);
  await onEachNode(pool, { headers, request: "GET /api/me", read: statusOf, expected: 401 });
});

simulatedTest("a hold and a login last 7 days, and the trash 30, on every node", async () => {
  await using pool = await LocalPool.start({ nodes: 3, flags: ["--capacity=50MB"] });
  const { session, program: headers } = await annaOf(pool);
  const anna = asking(pool.node(0).url, headers);
  const names = Array.from({ length: 12 }, (_, index) => `anna/${index}`);
  for (const name of names) await anna(`PUT /api/files/${name}`, { body: name.padEnd(300_000) });
  for (const name of names) await anna(`DELETE /api/files/${name}`);
  const read = ({ json }) => json.items?.length;
  const expect = async ({ holds, login, trash }) => {
    await onEachNode(pool, { headers, request: "GET /api/holds", read, expected: holds });
    await onEachNode(pool, { headers, request: "GET /api/trash", read, expected: trash });
    const ofLogin = { request: "GET /api/me", read: statusOf, expected: login };
    await onEachNode(pool, { ...ofLogin, headers: session });
  };
  const pass = (days: number) => passInShortJumps(pool.node(0), days * dayMs);
  await expect({ holds: 1, login: 200, trash: 12 });
  await pass(6.9);
  await expect({ holds: 1, login: 200, trash: 12 });
  await pass(0.2);
  await expect({ holds: 0, login: 401, trash: 12 });
  await pass(22.8);
  await expect({ holds: 0, login: 401, trash: 12 });
  await pass(0.2);
  await expect({ holds: 0, login: 401, trash: 0 });
});
