// Older pools derived their keys from their lineage, which read-only callers must not see.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { waitFor } from "../../shared/peer/wait.ts";
import { type Ask, asking, teamAt } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

const readToken = "a-token-that-only-reads";
const folders = ["", "records/pool-settings/", "records/address/"].map((one) => `.skyring/${one}`);
const routes = Deno.readTextFileSync(new URL("../golden/rights_table.txt", import.meta.url))
  .match(/^GET \/(?!static|api\/package|ui\/(offline|tab))\S*(?=: )/gm) ?? [];

async function run(pool: LocalPool, line: string, token = testToken): Promise<string> {
  const { url, folder } = pool.node(0);
  const { code, text } = await runVerb(line.split(" "), { url, folder, token });
  assert.equal(code, 0, text);
  return text;
}

/** The requests whose responses or cursors contain a text. */
async function findLeaks(ask: Ask, text: string): Promise<string[]> {
  const leaks: string[] = [];
  const check = async (request: string) => {
    const response = await ask(request);
    const next = response.json?.next;
    const cursor = typeof next === "string" ? Buffer.from(next, "base64url") : "";
    if ([response.text, ...response.headers, cursor].join().includes(text)) leaks.push(request);
    return next;
  };
  for (const route of routes.map((one) => one.replace(/:\w+/g, "n0"))) {
    await check(route);
    for (const folder of folders) {
      await check(`${route.replace("*", folder)}?prefix=${folder}&folder=${folder}`);
    }
  }
  await check("GET /ui/node/log?level=debug");
  await check("GET /ui/part/find?q=records&prefix=.skyring/");
  const lists = folders.flatMap((folder) =>
    ["", "&words=records"]
      .map((query) => `/api/files?prefix=${folder}${query}&`)
  );
  for (const list of [...lists, "/api/records?", "/api/backup/records?"]) {
    let next = await check(`GET ${list}limit=1`);
    while (next) next = await check(`GET ${list}limit=1&cursor=${next}`);
  }
  return leaks;
}

/** The events that the read token receives while `change` runs. */
async function eventsDuring(url: string, change: () => Promise<void>): Promise<string> {
  const headers = { authorization: `Bearer ${readToken}` };
  const { body } = await fetch(`${url}/api/events`, { headers });
  await change();
  await teamAt(url).admin("PUT /api/files/last-change", { body: "content" });
  let events = "";
  for await (const text of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    events += text;
    if (events.includes("last-change")) return events;
  }
  assert.fail("the events ended early");
}

simulatedTest(
  "no route gives a read-only caller the pool's whole ID, and their backups restore",
  async () => {
    await using pool = await LocalPool.start({ nodes: 1, flags: [`--read-token=${readToken}`] });
    const { url } = pool.node(0);
    const { admin, add, keyOf } = teamAt(url);
    const { lineage } = (await admin("GET /api/status")).json.roster;
    const hidden = lineage.slice(16, 32);
    assert.equal(hidden.length, 16);
    const events = await eventsDuring(url, async () => {
      await run(pool, "settings set keep-versions 90d");
      await run(pool, "address https://files.test");
    });
    assert.ok(!events.includes(hidden), events);

    const backup = `${pool.folder}/backup`;
    await run(pool, `backup --files-only ${backup}`, readToken);
    await run(pool, "settings set keep-versions 60d --force");
    await assert.rejects(
      run(pool, `backup --restore ${backup}`),
      /keep-versions 90d: .* keeps 60d/,
    );
    assert.match(await run(pool, "settings"), /keep-versions +60d/);
    await using other = await LocalPool.start({ nodes: 1, flags: ["--group=other"] });
    await run(other, `backup --restore ${backup}`);
    assert.match(await run(other, "settings"), /keep-versions +90d/);
    assert.equal(await (await other.node(0).fetch("/api/files/last-change")).text(), "content");

    await add("boss", { role: "admin" });
    assert.ok(routes.length > 100);
    // Views of the past take older records from the file index, and newer ones from the catalog.
    await waitFor(2 * 60_000);
    const withToken = asking(url, { authorization: `Bearer ${readToken}` });
    for (const reader of [withToken, await keyOf("boss", { access: "read" })]) {
      assert.deepEqual(await findLeaks(reader, hidden), []);
      // A count of matching names would disclose the ID one character at a time.
      const probe = async (guess: string) =>
        (await reader(`GET /ui/part/files?prefix=${folders[1]}${guess}`)).text.replaceAll(
          guess,
          "",
        );
      assert.equal(await probe(lineage.slice(0, 17)), await probe(`${lineage.slice(0, 16)}x`));
    }
  },
);

simulatedTest("errors and logs of a pool without a quorum do not show its whole ID", async () => {
  await using pool = await LocalPool.start({ nodes: 3, flags: ["--log-level=debug"] });
  const { url, folder } = pool.node(0);
  const { admin, add, keyOf } = teamAt(url);
  await add("boss", { role: "admin" });
  const reader = await keyOf("boss", { access: "read" });
  const { lineage } = (await admin("GET /api/status")).json.roster;
  await run(pool, "settings set keep-versions 90d");
  await run(pool, "address https://files.test");
  for (const node of pool.nodes.slice(1)) node.kill();
  for (const line of ["settings set keep-versions 99d", "address https://other.test"]) {
    const { code, text } = await runVerb(line.split(" "), { url, folder, token: testToken });
    assert.notEqual(code, 0, text);
  }
  assert.match((await reader("GET /ui/node/log?level=debug")).text, /http_refused/);
  assert.deepEqual(await findLeaks(reader, lineage.slice(16, 32)), []);
});
