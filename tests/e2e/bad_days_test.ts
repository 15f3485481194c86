// One pool of three on bad days: its clocks were ahead, a request is too large, bytes rot on its
// disks, segment files vanish, and a node joins whose clock is an hour ahead.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { inFolder } from "../temp_folder.ts";
import { testToken } from "../http/token_fetch.ts";
import { bytesOf, digestOfBody, digestOfSeed, get, put, store } from "./content.ts";
import { checkout, type NodeChild } from "./node_child.ts";
import { NodePool } from "./node_pool.ts";
import { until } from "./until.ts";

const fileBytes = 600_000;

Deno.test("a pool lives through bad days", (test) =>
  inFolder(async (folder) => {
    await Deno.writeTextFile(`${folder}/ahead`, "");
    const place = () => ({ wrapper: preloading("corrected_clock.ts") });
    await NodePool.with({ nodes: 3, folder, place }, async (pool) => {
      await test.step("writing goes on after clocks that were a year ahead", () => correct(pool));
      await test.step("a WebDAV property that is too large is refused", () => patch(pool));
      for (const seed of [1, 2, 3]) {
        await store(pool.node(0), `${seed}.bin`, bytesOf(seed, fileBytes));
      }
      for (const seed of [1, 2, 3]) {
        await untilIntact(pool.nodes, seed);
      }
      await test.step("a download has a bad block replaced", () => pullRotten(pool.node(0)));
      await test.step("heal --read finds what heal does not", () => healRotten(pool));
      await test.step("a node without its segments fetches them again", () => loseSegments(pool));
      await test.step("heal --read names a file that is lost", () => loseFile(pool));
      await test.step("a node whose clock is an hour off refuses changes and names the clock", () =>
        joinLate(pool));
    });
  }));

async function correct(pool: NodePool): Promise<void> {
  for (const node of pool.nodes) await store(node, node.name, "next year");
  await Deno.remove(`${pool.folder}/ahead`);
  await until("all nodes to start again", () => {
    return pool.nodes.every((node) => /clock_set_back[^]*node_started/.test(node.output()));
  });
  await pool.formed();
  for (const node of pool.nodes) {
    const { answer } = await put(node, `today/${node.name}`, { body: "today" });
    assert.ok(Math.abs(answer.modifiedAt - Date.now()) < 60_000, JSON.stringify(answer));
    assert.equal((await get(node, node.name)).text, "next year");
    // The deciders have to accept the value again, with its stamp of next year.
    const refused = await put(node, node.name, { body: "new", headers: { "if-match": '"other"' } });
    assert.equal(refused.status, 412);
    await store(node, node.name, "this year");
  }
}

async function patch(pool: NodePool): Promise<void> {
  const note = `<note xmlns="urn:x">${"v".repeat(5_000)}</note>`;
  const body = `<propertyupdate xmlns="DAV:"><set><prop>${note}</prop></set></propertyupdate>`;
  const answer = await pool.node(0).request("/dav/n0", { method: "PROPPATCH", body });
  assert.match(await answer.text(), /507|4096 bytes/);
  await store(pool.node(0), "n0", "it still writes");
}

async function pullRotten(node: NodeChild): Promise<void> {
  await rot(node, 1);
  const { digest } = await digestOfBody((await node.request("/api/files/1.bin")).body);
  assert.equal(digest, digestOfSeed(1, fileBytes));
  await untilIntact([node], 1);
  assert.match(node.output(), /block_quarantined/);
  assert.match(await (await node.request("/metrics")).text(), /^skyring_bad_blocks_total 1$/m);
}

async function healRotten(pool: NodePool): Promise<void> {
  for (const index of [0, 2]) await rot(pool.node(index), 2);
  const plain = await cli(pool.node(1), "heal");
  assert.match(plain.out, /blocks with too few copies +0\n/);
  assert.match(plain.out, /not checked .*heal --read/);
  const read = await cli(pool.node(1), "heal", "--read");
  assert.match(read.out, /full check +read \d+ blocks .* on 3 nodes, 2 damaged; nothing is lost/);
  for (const node of pool.nodes) assert.ok(await placeOf(node, 2), node.name);
}

async function loseSegments(pool: NodePool): Promise<void> {
  const node = pool.node(2);
  await node.stop();
  await Deno.remove(`${node.data}/blocks/segments`, { recursive: true });
  await node.start();
  for (const seed of [1, 2, 3]) await untilIntact([node], seed);
  assert.match(node.output(), /blocks_missing/);
  await pool.formed();
  assert.match((await cli(node, "heal")).out, /last full check +finished .* ago/);
}

async function loseFile(pool: NodePool): Promise<void> {
  for (const node of pool.nodes) await rot(node, 3);
  const { code, out } = await cli(pool.node(0), "heal", "--read");
  assert.equal(code, 1);
  assert.match(out, /blocks lost permanently +1\naffected files +1\n +3\.bin\n/);
}

/** The node stamps nothing, serves reads, and spoils no other node's clock. */
async function joinLate(pool: NodePool): Promise<void> {
  await store(pool.node(0), "before", "as it was");
  const late = pool.add({ wrapper: preloading("late_clock.ts") });
  await late.start();
  await until("the clock to be found off", async () => {
    const response = await late.request("/ready");
    const { detail } = await response.json();
    return response.status === 503 && /clock off.*ahead of/.test(detail);
  }, { detail: () => late.output().slice(-2_000) });

  const refused = await put(late, "after", { body: "from the late node" });
  assert.deepEqual([refused.status, refused.answer.code], [503, "clock_off"]);
  assert.match(refused.answer.detail, /clock off/);
  assert.equal((await get(late, "before")).text, "as it was", "it still reads");
  assert.equal((await get(pool.node(1), "after")).status, 404, "nothing was written");

  await store(pool.node(1), "before", "as it is");
  const { modifiedAt } = await pool.node(2).json("/api/files/before?view=info");
  const aheadMs = modifiedAt - Date.now();
  assert.ok(Math.abs(aheadMs) < 60_000, `the others' clock is ${aheadMs} ms ahead`);
  await until("the late node to see the change", async () => {
    return (await get(late, "before")).text === "as it is";
  });
}

/** The `wrapper` of a node that loads a file of this folder before its program. */
function preloading(file: string): string[] {
  return ["sh", "-c", `deno=$1; shift 2; exec "$deno" run --preload=tests/e2e/${file} "$@"`, "sh"];
}

/** Where a node has the first bytes of a file. */
async function placeOf({ data }: NodeChild, seed: number) {
  for await (const { name } of Deno.readDir(`${data}/blocks/segments`)) {
    const path = `${data}/blocks/segments/${name}`;
    const at = Buffer.from(await Deno.readFile(path)).indexOf(bytesOf(seed, 64));
    if (at >= 0) return { path, at };
  }
  return undefined;
}

async function untilIntact(nodes: readonly NodeChild[], seed: number): Promise<void> {
  for (const node of nodes) {
    await until(`${seed}.bin on ${node.name}`, async () => await placeOf(node, seed) !== undefined);
  }
}

async function rot(node: NodeChild, seed: number): Promise<void> {
  const { path, at } = await placeOf(node, seed) ?? assert.fail(`${node.name} lacks ${seed}.bin`);
  using file = await Deno.open(path, { write: true });
  await file.seek(at + 20, Deno.SeekMode.Start);
  await file.write(new TextEncoder().encode("rot!"));
}

async function cli({ url, options: { folder } }: NodeChild, ...args: string[]) {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "--quiet", "--no-check", "-A", `${checkout}/server/apps/cli/main.ts`, ...args],
    env: { SKYRING_CWD: folder, SKYRING_NODE: url, SKYRING_TOKEN: testToken },
  }).output();
  return { code, out: Buffer.concat([stdout, stderr]).toString() };
}
