// A pool begins as in the README, with four nodes on one machine, and then gains a second machine.

import assert from "node:assert/strict";
import { join } from "node:path";
import { KiB } from "../../shared/base/limits.ts";
import { randomBytes } from "../../server/platform/work/random.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

async function storeFiles(node: LocalNode, count: number): Promise<Map<string, Uint8Array>> {
  const files = new Map<string, Uint8Array>();
  for (let index = 0; index < count; index++) {
    const body = randomBytes(60 * KiB);
    await node.json(`/api/files/file-${index}`, { method: "PUT", body });
    files.set(`file-${index}`, new Uint8Array(body));
  }
  return files;
}

function run(pool: LocalPool, line: string) {
  return runVerb(line.split(" "), { url: pool.node(0).url, token: testToken, folder: pool.folder });
}

async function singleZoneOf(node: LocalNode): Promise<string | undefined> {
  const { problems } = await node.json("/api/health");
  return problems.find(({ code }) => code === "single_zone")?.message;
}

/** Stops the pool, and returns the files that `rescue` recovers from these nodes alone. */
async function rescueFrom(pool: LocalPool, nodes: readonly LocalNode[]) {
  const running = pool.running;
  await Promise.all(running.map((node) => node.stop()));
  const saved = await Deno.makeTempDir({ dir: pool.folder });
  await run(pool, `rescue ${nodes.map(({ folder }) => folder).join(" ")} --to ${saved}`);
  const names = [...Deno.readDirSync(saved)].flatMap(({ name, isFile }) => isFile ? name : []);
  return new Map(names.map((name) => [name, new Uint8Array(Deno.readFileSync(join(saved, name)))]));
}

simulatedTest("every file can be rescued from a second machine alone", async () => {
  await using pool = await LocalPool.start({ nodes: 4 });
  const files = await storeFiles(pool.node(0), 30);
  assert.deepEqual(pool.node(0).report().status.roster.features, ["checksums", "roster-checksums"]);
  const second = await pool.add(["--zone=second"]);
  await pool.settled();
  const { code, text } = await run(pool, "heal");
  assert.equal(code, 0, text);
  assert.equal(await singleZoneOf(second), undefined);
  assert.deepEqual(await rescueFrom(pool, [second]), files);
});

simulatedTest("health counts the files that a full second machine lacks", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const small = await pool.add(["--zone=second", "--capacity=1MiB"]);
  await pool.settled();
  const files = await storeFiles(pool.node(0), 30);
  const detail = () => pool.logs();
  const warning = await until("a count of the files that it lacks", async () => {
    const held = small.report().nodes.find(({ name }) => name === "n3").blocks.held;
    const text = await singleZoneOf(small);
    return held > 0 && text?.startsWith(`At least ${files.size - held} files `) && text;
  }, { detail });
  assert.match(warning, /would be lost with one machine or zone, because n3 has no space/);

  // A full node cannot confirm that it has caught up, so the others must count again.
  const stage = async () =>
    /Waiting|Repairing|Cannot heal/.exec(
      await (await pool.node(0).fetch("/ui/part/overview")).text(),
    )?.[0];
  await small.stop();
  await until("an outage", async () => await stage() === "Waiting", { detail });
  await small.start();
  await until("its end", async () => await stage() === undefined, { detail });

  // It owns only a part of the slots, so it must also stand in for the full node.
  const third = await pool.add(["--zone=third", "--capacity=3MiB"]);
  await pool.settled();
  await until("no warning", async () => {
    const { blocksShort, zoneBacklog } = await third.json("/api/health");
    return blocksShort === 0 && zoneBacklog?.bytes === 0 && !await singleZoneOf(third);
  }, { detail });
  assert.deepEqual(await rescueFrom(pool, [small, third]), files);
});

simulatedTest(
  "a policy puts machines first under writes, and no machine takes files with it",
  async () => {
    await using pool = await LocalPool.start({ nodes: 2 });
    const others = [await pool.add(["--zone=second"]), await pool.add(["--zone=third"])];
    await pool.settled();
    const node = pool.node(0);
    const hasSwitched = () => node.report().status.roster.features.includes("zones-first");
    const putPair = () => node.fetch("/api/files/pair?replicas=2", { method: "PUT", body: "two" });
    const files = await storeFiles(node, 10);
    const refused = await putPair();
    assert.equal(refused.status, 409);
    assert.match(await refused.text(), /losing one machine could destroy it/);
    assert.equal(hasSwitched(), false);

    const put = async (bytes: number) => {
      const [name, body] = [`file-${files.size}`, randomBytes(bytes)];
      files.set(name, new Uint8Array(body));
      await node.json(`/api/files/${name}`, { method: "PUT", body });
    };
    const policy = await run(pool, "policy 2+1 --force --detach");
    assert.equal(policy.code, 0, policy.text);
    assert.doesNotMatch(policy.text, /Files would be lost/);
    for (let count = 0; count < 6; count++) await put(1_100 * KiB);
    await until("the switch", () => put(KiB).then(hasSwitched), { detail: () => pool.logs() });
    await put(1_100 * KiB);
    assert.ok((await putPair()).ok);
    files.set("pair", new TextEncoder().encode("two"));

    await pool.settled();
    const { code, text } = await run(pool, "heal");
    assert.equal(code, 0, text);
    assert.doesNotMatch((await run(pool, "health")).text, /files are lost/);
    for (const disk of [node, pool.node(1)]) disk.kill();
    for (const [name, body] of files) {
      const response = await others[0].fetch(`/api/files/${name}`);
      assert.deepEqual(await response.bytes(), body, name);
    }
  },
);
