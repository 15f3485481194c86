// `sync` pauses the links of a folder that is deleted locally, and every node honors the pause.

import assert from "node:assert/strict";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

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
  return { root, run, sync, fill, remove, statusOf };
}

simulatedTest("sync pauses the link of a deleted folder at once", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const folders = ["build", "build/old", "reused", "kept/trip"];
  const { run, sync, fill, remove, statusOf } = await laptopOf(pool, folders);
  for (const folder of ["build", "reused", "kept/trip"]) remove(folder);
  assert.match(await sync(), /paused until team\/reused\/ is restored/);
  await run("mv", "team/kept", "team/moved");
  fill("reused");
  await sync();
  assert.deepEqual(await Promise.all(folders.map(statusOf)), [403, 403, 403, 403]);
  await pool.node(1).json("/api/trash?prefix=team/", { method: "POST" });
  assert.deepEqual(await Promise.all(folders.map(statusOf)), [200, 200, 403, 200]);
});

simulatedTest("sync keeps the link of a folder that is swapped between passes", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const { root, sync, fill, remove, statusOf } = await laptopOf(pool, ["site"]);
  fill("../staging");
  remove("site");
  Deno.renameSync(`${pool.folder}/staging`, `${root}/site`);
  await sync();
  assert.equal(await statusOf("site"), 200);
});
