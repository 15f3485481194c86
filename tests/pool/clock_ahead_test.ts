// A clock that is far ahead for a while destroys nothing, and a real absence only delays expiry.

import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { waitFor } from "../../shared/peer/wait.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { inspect } from "./years/data_folder.ts";

const [minute, day] = [60_000, 86_400_000];
/** Longer than the rest of 20 minutes after which tombstones are dropped. */
const wrongMs = 25 * minute;

function clientOf(pool: LocalPool, node: LocalNode) {
  const attempt = (line: string) =>
    runVerb(line.split(" "), { url: node.url, token: testToken, folder: pool.folder });
  const run = async (line: string) => {
    const { code, text } = await attempt(line);
    assert.equal(code, 0, `${line}: ${text}`);
    return text;
  };
  const names = async (path: string) =>
    (await node.json(`/api/${path}`)).items.map(({ name }) => name)
      .filter((name) => !name.endsWith("/"));
  return {
    attempt,
    run,
    names,
    put: (name: string, body = name) => node.json(`/api/files/${name}`, { method: "PUT", body }),
    remove: (name: string) => node.json(`/api/files/${name}`, { method: "DELETE" }),
    read: async (name: string) => await (await node.fetch(`/api/files/${name}`)).text(),
    advice: async () => (await (await node.fetch("/api/health")).json()).advice ?? [],
  };
}

const isWaiting = ({ code }) => code === "clock_unconfirmed";

type Client = ReturnType<typeof clientOf>;

/** Stores one thing for each kind of expiry. @returns the ID of a locked earlier version */
async function fill({ run, put, remove }: Client): Promise<string> {
  await run("bucket media --create --expire 180d --trash 7d");
  await run("bucket vault --create --lock compliance:90d --expire-versions 30d");
  for (const name of ["deleted", "edited", "media/fresh", "media/deleted", "vault/locked"]) {
    await put(name);
  }
  for (const name of ["deleted", "media/deleted"]) await remove(name);
  for (const name of ["edited", "vault/locked"]) await put(name, `newer ${name}`);
  await run("share --for=7d edited");
  return JSON.parse(await run("versions vault/locked --json")).kept.at(-1).id;
}

async function assertNothingLost({ run, names, read }: Client, lockedId: string): Promise<void> {
  assert.deepEqual(await names("files"), ["edited", "media/fresh", "vault/locked"]);
  assert.deepEqual((await names("trash")).sort(), ["deleted", "media/deleted"]);
  assert.equal((await names("files?prefix=.skyring/records/links/")).length, 1);
  await run(`restore vault/locked --id ${lockedId}`);
  for (const name of ["deleted", "edited", "media/deleted"]) await run(`restore ${name}`);
  for (const name of ["deleted", "edited", "media/deleted", "vault/locked"]) {
    assert.equal(await read(name), name);
  }
}

async function correctClocks(pool: LocalPool, nodes: readonly LocalNode[]): Promise<void> {
  for (const node of nodes) node.machine.skewMs = 0;
  await Promise.all(nodes.map((node) => node.restartOnRequest()));
  await pool.settled({ membersOnly: true });
}

function editJson(path: string, edit: (content) => unknown): void {
  const content = JSON.parse(Deno.readTextFileSync(path));
  edit(content);
  Deno.writeTextFileSync(path, JSON.stringify(content));
}

simulatedTest("a single node loses nothing while its clock is a year ahead", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  const client = clientOf(pool, node);
  const lockedId = await fill(client);
  const { code } = await client.attempt("health");
  node.machine.skewMs = 365 * day;
  await waitFor(2 * minute);
  const health = await client.attempt("health");
  assert.match(health.text, /n0 was off for 365 days, or the clock jumped ahead[^]*24 hours/);
  assert.equal(health.code, code, health.text);

  node.machine.cutPower();
  await node.start();
  await waitFor(wrongMs);
  const sql = "SELECT 1 FROM catalog WHERE name = 'deleted'";
  assert.equal(inspect(node, "skyring.db", (all) => all(sql)).length, 1, "no tombstone is dropped");
  await client.run("collect");
  const refused = await client.attempt(`versions vault/locked --id ${lockedId} --delete`);
  assert.match(refused.text, /locked until .* clock is not confirmed yet/);

  await correctClocks(pool, [node]);
  assert.deepEqual(await client.advice(), []);
  await assertNothingLost(client, lockedId);
});

const sharedClocks = [
  { name: "start in one zone", zones: ["same", "same"], off: 2 },
  { name: "start in containers", zones: ["one", "other"], off: 2, bootId: "host" },
  { name: "run in two zones", zones: ["one", "other"], off: 0 },
  { name: "get it at a start and while running", zones: ["one", "other"], off: 1 },
];
for (const { name, zones, off, bootId } of sharedClocks) {
  simulatedTest(`two nodes that share a wrong clock confirm nothing if they ${name}`, async () => {
    await using pool = new LocalPool(await Deno.makeTempDir(), []);
    for (const zone of zones) await pool.add([`--zone=${zone}`]);
    await pool.settled();
    const client = clientOf(pool, pool.node(1));
    const lockedId = await fill(client);
    const stopped = pool.nodes.slice(0, off);
    await Promise.all(stopped.map((node) => node.stop()));
    for (const { machine } of pool.nodes) {
      machine.skewMs = 365 * day;
      machine.bootId = bootId ?? machine.bootId;
    }
    await Promise.all(stopped.map((node) => node.start()));
    await waitFor(wrongMs);
    await client.run("collect");
    await correctClocks(pool, pool.nodes);
    await assertNothingLost(client, lockedId);
  });
}

simulatedTest("a node keeps waiting after it has lost its health file", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  const client = clientOf(pool, node);
  const lockedId = await fill(client);
  node.machine.skewMs = 365 * day;
  await waitFor(minute);
  await client.put("deleted-later");
  await client.remove("deleted-later");
  await node.stop();
  Deno.removeSync(`${node.folder}/health.json`);
  await node.start();
  await waitFor(2 * minute);
  assert.deepEqual((await client.advice()).map(({ code }) => code), ["clock_unconfirmed"]);
  assert.deepEqual(await client.names("files?prefix=media/"), ["media/fresh"]);
  const refused = await client.attempt(`versions vault/locked --id ${lockedId} --delete`);
  assert.match(refused.text, /locked until .* clock is not confirmed yet/);
});

simulatedTest("a disk that is added while the clock is wrong destroys nothing", async () => {
  await using pool = new LocalPool(await Deno.makeTempDir(), []);
  const first = await pool.add(["--zone=same"]);
  await pool.settled();
  const lockedId = await fill(clientOf(pool, first));
  first.machine.world.epochMs += 365 * day;
  await waitFor(minute);
  const client = clientOf(pool, await pool.add(["--zone=same"]));
  await waitFor(5 * minute);
  await client.run("collect");
  const refused = await client.attempt(`versions vault/locked --id ${lockedId} --delete`);
  assert.match(refused.text, /locked until .* clock is not confirmed yet/);
  assert.deepEqual(await client.names("files?prefix=media/"), ["media/fresh"]);
});

/** Ways in which the roster does not show that the last of three nodes shares their machine. */
const unlistedMachines = {
  async "was removed from the pool"(pool: LocalPool) {
    const node = await pool.add(["--zone=old"]);
    await pool.settled();
    await node.stop();
    await waitFor(minute);
    await clientOf(pool, pool.node(0)).run("forget n2 --force");
  },
  async "joined after its machine was renamed"(pool: LocalPool) {
    await pool.add(["--zone=new"]);
    await pool.settled();
    for (const node of pool.nodes) node.overrides = { zone: "new" };
  },
};
for (const [cause, prepare] of Object.entries(unlistedMachines)) {
  simulatedTest(`a node that ${cause} takes no confirmation from its own machine`, async () => {
    await using pool = new LocalPool(await Deno.makeTempDir(), ["--replicas=1"]);
    for (let count = 0; count < 2; count++) await pool.add(["--zone=old"]);
    await prepare(pool);
    await Promise.all(pool.running.map((node) => node.stop()));
    for (const node of pool.nodes) node.machine.skewMs = 10 * day;
    await Promise.all(pool.nodes.map((node) => node.start()));
    await waitFor(minute);
    await Promise.all(pool.running.map((node) => node.stop()));
    const countGaps = ({ folder }: LocalNode) =>
      JSON.parse(Deno.readTextFileSync(`${folder}/health.json`)).time.gaps.length;
    assert.deepEqual(pool.nodes.map(countGaps), [1, 1, 1]);
  });
}

simulatedTest("three machines outvote a fast clock, and believe a holiday", async (_, world) => {
  await using pool = new LocalPool(await Deno.makeTempDir(), ["--replicas=1"]);
  for (const zone of "abc") await pool.add([`--zone=${zone}`]);
  await pool.settled();
  const client = clientOf(pool, pool.node(0));
  const lockedId = await fill(client);
  await client.run("settings set keep-versions 7d --force");
  // Too little for an outdated catalog, which would stop the collector by itself.
  for (const node of pool.nodes) {
    node.machine.skewMs = 10 * day;
    await waitFor(2 * minute);
    await correctClocks(pool, [node]);
    await until("the end of the wait", async () => !(await client.advice()).some(isWaiting));
  }
  await assertNothingLost(client, lockedId);

  await Promise.all(pool.nodes.map((node) => node.stop()));
  world.epochMs += 200 * day;
  await Promise.all(pool.nodes.map((node) => node.start()));
  await pool.settled({ membersOnly: true });
  await until("the expiry", async () => (await client.names("files?prefix=media/")).length === 0);
  await until("each node's confirmation", async () => !(await client.advice()).some(isWaiting));
});

simulatedTest(
  "one node believes a weekend at once, and a holiday after a wait",
  async (_, world) => {
    await using pool = await LocalPool.start({ nodes: 1 });
    const node = pool.node(0);
    const { run, put, names, advice } = clientOf(pool, node);
    const restartAfter = async (ms: number, edit = (_health) => {}) => {
      await node.stop();
      world.epochMs += ms;
      editJson(`${node.folder}/health.json`, edit);
      await node.start();
      await waitFor(minute);
    };
    await run("bucket logs --create --expire 1d");
    await put("logs/friday");
    await restartAfter(2.9 * day);
    assert.deepEqual([await names("files"), await advice()], [[], []]);

    await put("logs/summer");
    // A folder of 0.9.0 has no evidence, only the times that it saved for other purposes.
    await restartAfter(14 * day, (health) => delete health.time);
    assert.deepEqual(await names("files"), ["logs/summer"]);
    await restartAfter(0, ({ time: { gaps: [gap] } }) => {
      assert.ok(gap.waitMs <= day - 50_000, "the running time was saved");
      gap.waitMs = 20_000;
    });
    assert.deepEqual([await names("files"), await advice()], [[], []]);
  },
);

const sweepFiles = {
  "the upgrade from 0.9.0": (sweep) => delete sweep.expiredAt,
  "a drop that is dated in the future": (sweep) => sweep.expiredAt = Date.now() + day,
};
for (const [cause, edit] of Object.entries(sweepFiles)) {
  simulatedTest(`hidden trash returns at the first start after ${cause}`, async () => {
    await using pool = await LocalPool.start({ nodes: 1 });
    const node = pool.node(0);
    const { run, put, remove, read, names } = clientOf(pool, node);
    await put("deleted");
    await remove("deleted");
    await waitFor(minute);
    await node.stop();
    const database = new DatabaseSync(`${node.folder}/skyring.db`);
    database.exec("DELETE FROM catalog WHERE name = 'deleted'");
    database.close();
    Deno.removeSync(`${node.folder}/index.db`);
    const trashAfterStart = async () => {
      await node.start();
      await waitFor(minute);
      return await names("trash");
    };
    assert.deepEqual(await trashAfterStart(), [], "an ordinary start does not sweep everything");
    await node.stop();
    editJson(`${node.folder}/sweep.json`, edit);
    assert.deepEqual(await trashAfterStart(), ["deleted"]);
    await run("restore deleted");
    assert.equal(await read("deleted"), "deleted");
  });
}
