// `sync` pauses the links of a folder that stays absent, and every node honors the pause.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

const minuteMs = 60_000;

/** A laptop that syncs team/, in which each of `folders` has a file and a link. */
async function laptopOf(pool: LocalPool, folders: readonly string[]) {
  const root = `${pool.folder}/laptop`;
  const login = { url: pool.node(0).url, token: testToken, folder: pool.folder };
  const run = async (...words) => {
    const { code, text } = await runVerb(words, login);
    assert.equal(code, 0, text);
    return text;
  };
  const sync = () => run("sync", "--once", root, "team");
  const fill = (folder) => {
    Deno.mkdirSync(`${root}/${folder}`, { recursive: true });
    Deno.writeTextFileSync(`${root}/${folder}/a`, `${folder} ${Date.now()}`);
  };
  for (const folder of ["kept", ...folders]) fill(folder);
  await sync();
  const links = new Map();
  for (const folder of folders) {
    links.set(folder, /\/s\/\S+/.exec(await run("share", "--follow", `team/${folder}/`))?.[0]);
  }
  const statusOf = async (folder) => {
    const response = await pool.nodes.at(-1).fetch(`${links.get(folder)}a`);
    await response.text();
    return response.status;
  };
  const remove = (folder) => Deno.removeSync(`${root}/${folder}`, { recursive: true });
  return { root, login, run, sync, fill, remove, statusOf };
}

simulatedTest(
  "sync pauses a link only if its folder was absent for ten minutes",
  async (_, world) => {
    await using pool = await LocalPool.start({ nodes: 3 });
    const folders = ["build", "build/old", "reused", "kept/trip"];
    const { run, sync, fill, remove, statusOf } = await laptopOf(pool, folders);
    for (const folder of ["build", "reused", "kept/trip"]) remove(folder);
    await sync();
    world.epochMs += 9 * minuteMs;
    await run("mv", "team/kept", "team/moved");
    await sync();
    assert.doesNotMatch(await run("links"), /paused/);
    fill("build");
    world.epochMs += 2 * minuteMs;
    fill("reused");
    assert.match(await sync(), /paused until team\/reused\/ is restored/);
    assert.deepEqual(await Promise.all(folders.map(statusOf)), [200, 403, 403, 403]);
    await pool.node(1).json("/api/trash?prefix=team/", { method: "POST" });
    assert.deepEqual(await Promise.all(folders.map(statusOf)), [200, 200, 403, 200]);
  },
);

simulatedTest("an idle sync wakes up to pause a link", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const { root, login, remove, statusOf } = await laptopOf(pool, ["trip"]);
  remove("trip");
  const removedAt = Date.now();
  const stop = new AbortController();
  const syncing = runVerb(["sync", root, "team"], { ...login, stop });
  await until("the pause", async () => await statusOf("trip") === 403, {
    everyMs: minuteMs / 4,
    withinMs: 11 * minuteMs,
  }).finally(() => stop.abort());
  await syncing;
  assert.ok(Date.now() - removedAt >= 10 * minuteMs);
});

simulatedTest("sync keeps the link of a folder that a script swaps", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const { root, sync, fill, remove, statusOf } = await laptopOf(pool, ["site"]);
  fill("../staging");
  world.epochMs += minuteMs;
  remove("site");
  await sync();
  Deno.renameSync(`${pool.folder}/staging`, `${root}/site`);
  world.epochMs += 60 * minuteMs;
  await sync();
  assert.equal(await statusOf("site"), 200);
});

simulatedTest("sync pauses the link of a folder with an encrypted name", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const [node, root] = [pool.node(0), `${pool.folder}/laptop`];
  const login = { url: node.url, token: testToken, folder: pool.folder };
  const sync = async () => {
    const words = ["sync", "--once", "--hide-names", root, "team"];
    const { code, text } = await runVerb(words, { ...login, nameSecret: "secret" });
    assert.equal(code, 0, text);
    return text;
  };
  Deno.mkdirSync(`${root}/trip`, { recursive: true });
  for (const name of ["kept", "trip/a"]) Deno.writeTextFileSync(`${root}/${name}`, name);
  await sync();
  const { items } = await node.json("/api/files");
  const hidden = items.map(({ name }) => /^[^/]+\/[^/]+\//.exec(name)?.[0]).find(Boolean);
  assert.equal((await runVerb(["share", "--follow", hidden], login)).code, 0);
  Deno.removeSync(`${root}/trip`, { recursive: true });
  await sync();
  world.epochMs += 11 * minuteMs;
  assert.match(await sync(), /paused until team\/trip\/ is restored: link/);
});
