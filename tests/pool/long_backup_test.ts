// A first backup over a slow connection, while files change and its computer crashes.

import assert from "node:assert/strict";
import { join } from "node:path";
import { cacheFolderOf, countingCrashes } from "../../server/backup/local_state.ts";
import { PackBackup } from "../../server/backup/packs/pack_backup.ts";
import { randomBytes } from "../../server/platform/work/random.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { textsOf } from "../unit/server/sync/synced_folders.ts";
import { destroy, filesIn, operate, problemsOf } from "./backup_fixture.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { askBy, postForm } from "../http/html_forms.ts";
import { startBackup, testTarget } from "./backup_setup.ts";

const MiB = 2 ** 20;
const minuteMs = 60_000;
const textOf = (bytes: number) => randomBytes(bytes / 2).toString("hex");

/** Starts a command that runs until it is stopped. */
function start(pool: LocalPool, line: string) {
  const stop = new AbortController();
  const options = { url: pool.node(0).url, token: testToken, folder: pool.folder, stop };
  const ended = runVerb(line.split(" "), options);
  return () => {
    stop.abort();
    return ended;
  };
}

async function setUpInDashboard(pool: LocalPool, fields: Record<string, string>) {
  const node = pool.node(0);
  node.overrides = { backupFolder: pool.folder };
  await node.stop();
  await node.start();
  await pool.settled({ membersOnly: true });
  const ask = askBy((path, init) => node.fetch(path, init));
  const page = await testTarget(ask, { target: "vault", keep: "all", ...fields });
  const key = fields.key ?? (await startBackup(ask, page)).key;
  Deno.writeTextFileSync(join(pool.folder, "key"), key);
  return (form: string, fields: Record<string, string>) =>
    postForm(ask, `/ui/forms/backup/${form}`, { _page: "/ui/backup", ...fields });
}

simulatedTest("an unfinished first backup can be rescued, and resumes at its rate", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const { send, run } = operate(pool);
  const below = (part: string) =>
    filesIn(pool.folder).filter((path) => path.includes(`/vault/${part}/`));
  const film = textOf(60 * MiB);
  await send("PUT /api/files/film", film);
  await send("PUT /api/files/letter", "dear");
  const startedAt = Date.now();
  const stop = start(pool, "backup --new-key --key-file key --limit-rate 200KiB/s vault");
  await until("a checkpoint", () => below("checkpoints").length > 0, { withinMs: 10 * minuteMs });
  await stop();
  const savedBytes = below("packs").reduce((sum, path) => sum + Deno.statSync(path).size, 0);
  const share = savedBytes / (200 * 1_024 * (Date.now() - startedAt) / 1_000);
  assert.ok(share > 0.9 && share <= 1.01, `it used ${share} of its rate`);

  assert.match(
    await run("backup --list --key-file key vault", 3),
    /no finished backup. Use rescue/,
  );
  assert.match(await run("rescue --key-file key vault --to part", 4), /first run has not finished/);
  assert.deepEqual(textsOf(join(pool.folder, "part")), { letter: "dear" });
  {
    await using other = await LocalPool.start({ nodes: 1 });
    const fresh = operate(other, pool.folder);
    assert.match(await fresh.run("backup --keep 1 --key-file key vault", 1), /the pool is empty/);
    await fresh.send("PUT /api/files/hello", "hello");
    assert.match(await fresh.run("backup --keep 1 --key-file key vault", 1), /from another pool/);
    assert.doesNotMatch(await fresh.run("backup --restore --key-file key vault", 4), /1 name/);
    assert.equal(await fresh.read("letter"), "dear");
  }

  const { newBytes } = JSON.parse(await run("backup --json --key-file key vault"));
  assert.ok(Math.abs(savedBytes + newBytes - film.length) < MiB, "no block is sent twice");
  assert.deepEqual(below("checkpoints"), []);
  assert.match(await run("rescue --list --key-file key vault"), /rescued: 2 files/);
});

simulatedTest("a stopping node writes a checkpoint of the files that have arrived", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const { send, run } = operate(pool);
  await send("PUT /api/files/film", textOf(40 * MiB));
  await send("PUT /api/files/letter", "dear");
  await setUpInDashboard(pool, { rate: "1MB/s" });
  // The third pack, with the end of the film, is then still on its way.
  const hasPack = () => filesIn(pool.folder).some((path) => /vault.index.*[0-9a-f]$/.test(path));
  await until("the first pack", hasPack, { withinMs: minuteMs });
  const stoppedAt = Date.now();
  await pool.node(0).stop();
  assert.ok(Date.now() - stoppedAt < 2_000);
  await pool.node(0).start();
  const text = await run("rescue --key-file key vault --to part", 4);
  assert.doesNotMatch(text, /missing/);
  assert.deepEqual(textsOf(join(pool.folder, "part")), { letter: "dear" });
});

simulatedTest("a run saves the new state of files that vanish before their turn", async () => {
  await using pool = await LocalPool.start({ nodes: 1, flags: ["--keep-versions=0", "--keep=0s"] });
  const ours = operate(pool);
  const { send, run } = ours;
  for (const name of ["edited", "deleted", "kept"]) await send(`PUT /api/files/${name}`, name);
  const { fetch } = globalThis;
  const stale = await send("GET /api/backup/records?limit=1000");
  await send("PUT /api/files/edited", "newer");
  await destroy(ours, "deleted");
  await waitFor(3 * minuteMs);
  await run("collect");
  // The first listing is stale by the time that its blocks are requested.
  const pages = [{ ...stale, next: null }];
  globalThis.fetch = (input, init) =>
    String(input).includes("/backup/records") && pages.length > 0
      ? Promise.resolve(Response.json(pages.pop()))
      : fetch(input, init);
  await run("backup --new-key --key-file key vault").finally(() => globalThis.fetch = fetch);
  await run("rescue --key-file key vault --to out");
  assert.deepEqual(textsOf(join(pool.folder, "out")), { edited: "newer", kept: "kept" });
});

simulatedTest("a node pauses a backup after repeated crashes, but not after restarts", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  const lastRun = async () => (await node.json("/api/backups")).items[0].runs[0];
  await operate(pool).send("PUT /api/files/large", textOf(2 * MiB));
  await setUpInDashboard(pool, { rate: "16KiB/s" });
  for (const end of ["stop", "stop", "kill", "kill"] as const) {
    const startedAt = Date.now();
    await waitFor(40_000);
    const { state, seenAt } = await lastRun();
    assert.ok(state === "running" && seenAt > startedAt - 10_000, `it runs before the ${end}`);
    await node[end]();
    const seal = filesIn(pool.folder).find((path) => path.endsWith("/seal"));
    if (end === "stop") assert.ok(Deno.statSync(seal).size > 0, "a stop saves the cache");
    await node.start();
  }
  await waitFor(10 * minuteMs);
  assert.match(
    JSON.stringify(await node.json("/api/health")),
    /backup_failed.*2 attempts in a row/,
  );
  assert.equal((await lastRun()).state, "failed");
  await waitFor(10 * minuteMs);
  assert.deepEqual(await problemsOf(operate(pool)), []);
  assert.match(await operate(pool).run("rescue --list --key-file key vault"), /rescued: 1 file/);
});

simulatedTest("an interrupted verification fails, and does not start again", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  await operate(pool).send("PUT /api/files/large", textOf(MiB / 4));
  const post = await setUpInDashboard(pool, { rate: "16KiB/s" });
  await waitFor(minuteMs);
  const page = async () => await (await node.fetch("/ui/backup")).text();
  await post("task", { task: "verify", id: /browse\?id=(\w+)/.exec(await page())[1] });
  await waitFor(5_000);
  await node.stop();
  await node.start();
  await waitFor(10_000);
  assert.match(await page(), /stopped before the verification finished/);
});

simulatedTest("backup --every pauses after repeated crashes", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const ours = operate(pool);
  await ours.run("backup --files-only vault");
  const folder = cacheFolderOf(pool.folder, join(pool.folder, "vault"));
  for (let crash = 0; crash < 2; crash++) {
    await new Promise((started) => countingCrashes(folder, () => new Promise(() => started(true))));
  }
  const stop = start(pool, "backup --files-only --every 5m vault");
  await waitFor(14 * minuteMs);
  assert.deepEqual(await problemsOf(ours), ["backup_failed"]);
  await waitFor(2 * minuteMs);
  assert.deepEqual(await problemsOf(ours), []);
  assert.match((await stop()).text, /the backup is paused/);
});

simulatedTest("a node reports crashes that are too far apart for a pause", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  await operate(pool).send("PUT /api/files/large", textOf(2 * MiB));
  await setUpInDashboard(pool, { rate: "16KiB/s" });
  for (const downMs of [0, 20 * minuteMs]) {
    await waitFor(40_000);
    await node.kill();
    await waitFor(downMs);
    await node.start();
  }
  await waitFor(40_000);
  assert.match(JSON.stringify(await node.json("/api/health")), /backup_failed.*2 attempts/);
  assert.equal((await node.json("/api/backups")).items[0].runs[0].state, "running");
});

simulatedTest("progress follows the rate limit, and folders do not count as files", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const { send, run } = operate(pool);
  await send("MKCOL /dav/films/");
  await send("PUT /api/files/films/one", textOf(6e6));
  await waitFor(minuteMs);
  const text = await run("backup --new-key --key-file key --limit-rate 200kB/s vault");
  const lines = [...text.matchAll(/([\d.]+) MB of .*? ([\d.]+) kB\/s/g)];
  assert.ok(lines.length >= 5, text);
  for (const [at, [, megabytes, rate]] of lines.entries()) {
    // A line is printed every five seconds.
    assert.ok(Math.abs(megabytes / (at + 1) - 1) < 0.1 && Math.abs(rate - 200) < 20, text);
  }
  assert.match(text, /backed up 1 file\b/);
  assert.equal((await send("GET /api/backups")).items[0].runs[0].files, 1);
  await run("backup --files-only plain");
  for (const target of ["plain", "--key-file key vault"]) {
    assert.equal(JSON.parse(await run(`backup --list --json ${target}`)).items[0].files, 1);
  }
  assert.match(await run("rescue --key-file key vault --to out"), /rescued 1 file /);
  await run("rm -r films");
  assert.match(await run("backup --restore --replace --key-file key vault"), /restored 1 file\b/);
});

simulatedTest("a long run saves the users that were added meanwhile", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  await using other = await LocalPool.start({ nodes: 1 });
  const { send, run } = operate(pool);
  await send("PUT /api/files/letter", "dear");
  const { fetch } = globalThis;
  const backups = [["anna", "--files-only", "plain"], ["ben", "--new-key", "--key-file key vault"]];
  for (const [name, kind, target] of backups) {
    globalThis.fetch = async (input, init) => {
      if (!String(input).includes("/backup/blocks")) return fetch(input, init);
      globalThis.fetch = fetch;
      await send("POST /api/users", { name });
      await waitFor(2 * minuteMs);
      return fetch(input, init);
    };
    await run(`backup ${kind} ${target}`);
    const restored = await operate(other, pool.folder).run(`backup --restore ${target}`);
    assert.match(restored, new RegExp(`added user ${name}`));
  }
});

simulatedTest("the dashboard of a new pool restores from a checkpoint", async () => {
  await using lost = await LocalPool.start({ nodes: 1 });
  await using pool = await LocalPool.start({ nodes: 1 });
  const old = operate(lost, pool.folder);
  await old.send("PUT /api/files/letter", "dear");
  const { addRun } = PackBackup.prototype;
  PackBackup.prototype.addRun = () => Promise.reject(new Error("unplugged"));
  await old.run("backup --new-key --key-file key vault", 1)
    .finally(() => PackBackup.prototype.addRun = addRun);
  const key = Deno.readTextFileSync(join(pool.folder, "key"));
  const post = await setUpInDashboard(pool, { key });
  await waitFor(20_000);
  const get = async (path: string) => await (await pool.node(0).fetch(path)).text();
  const [link, id] = /\/ui\/backup\/browse\?id=(\w+)/.exec(await get("/ui/backup"));
  const page = await get(link);
  assert.match(page, /first run has not finished.*letter/s);
  await post("restore", { id, at: /at=(\d+)/.exec(page)[1], name: "" });
  await waitFor(10_000);
  assert.equal(await operate(pool).read("letter"), "dear");
  assert.match(await get("/ui/backup"), /first run has not finished/);
});
