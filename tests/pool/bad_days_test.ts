// One pool of three on bad days: its clocks were ahead, a request is too large, bytes rot on its
// disks, segment files vanish, and a node joins whose clock is an hour ahead.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { bytesOf, digestOfBody, digestOfSeed, get, put, store } from "../e2e/content.ts";
import { until } from "../e2e/until.ts";
import { cli } from "../e2e/verdicts.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { joinMs, reactionMs, within } from "./deadlines.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";

const fileBytes = 600_000;
const hourMs = 3_600_000;

simulatedTest("a pool lives through bad days", async (test) => {
  await using pool = await LocalPool.start({ nodes: 3 });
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

async function correct(pool: LocalPool): Promise<void> {
  for (const node of pool.nodes) await store(node, node.name, "next year");
  pool.node(0).machine.world.epochMs -= 365 * 24 * hourMs;
  await within(reactionMs, Promise.all(pool.nodes.map((node) => node.restartOnRequest())));
  for (const { log } of pool.nodes) assert.match(log.join("\n"), /clock_set_back[^]*node_started/);
  await within(joinMs, pool.settled());
  for (const node of pool.nodes) {
    const { answer } = await put(node, `today/${node.name}`, { body: "today" });
    assert.ok(Math.abs(answer.modifiedAt - Date.now()) < 1_000, JSON.stringify(answer));
    assert.equal((await get(node, node.name)).text, "next year");
    // The deciders have to accept the value again, with its stamp of next year.
    const refused = await put(node, node.name, { body: "new", headers: { "if-match": '"other"' } });
    assert.equal(refused.status, 412);
    await store(node, node.name, "this year");
  }
}

async function patch(pool: LocalPool): Promise<void> {
  const note = `<note xmlns="urn:x">${"v".repeat(5_000)}</note>`;
  const body = `<propertyupdate xmlns="DAV:"><set><prop>${note}</prop></set></propertyupdate>`;
  const answer = await pool.node(0).fetch("/dav/n0", { method: "PROPPATCH", body });
  assert.match(await answer.text(), /507|4096 bytes/);
  await store(pool.node(0), "n0", "it still writes");
}

async function pullRotten(node: LocalNode): Promise<void> {
  await rot(node, 1);
  const { digest } = await digestOfBody((await node.fetch("/api/files/1.bin")).body);
  assert.equal(digest, digestOfSeed(1, fileBytes));
  await untilIntact([node], 1);
  assert.match(node.log.join("\n"), /block_quarantined/);
  assert.match(await (await node.fetch("/metrics")).text(), /^skyring_bad_blocks_total 1$/m);
}

async function healRotten(pool: LocalPool): Promise<void> {
  const hasCounted = () =>
    pool.node(1).look().health.problems.every(({ code }) => !/starting|counting/.test(code));
  await within(joinMs, until("the count of copies", hasCounted));
  for (const index of [0, 2]) await rot(pool.node(index), 2);
  const plain = await cli(pool.node(1), "heal");
  assert.match(plain.out, /blocks with too few copies +0\n/);
  assert.match(plain.out, /not checked .*heal --read/);
  const read = await cli(pool.node(1), "heal", "--read");
  assert.match(read.out, /full check +read \d+ blocks .* on 3 nodes, 2 damaged; nothing is lost/);
  for (const node of pool.nodes) assert.ok(await placeOf(node, 2), node.name);
}

async function loseSegments(pool: LocalPool): Promise<void> {
  const node = pool.node(2);
  await node.stop();
  await Deno.remove(`${node.folder}/blocks/segments`, { recursive: true });
  await node.start();
  for (const seed of [1, 2, 3]) await untilIntact([node], seed);
  assert.match(node.log.join("\n"), /blocks_missing/);
  await pool.settled();
  assert.match((await cli(node, "heal")).out, /last full check +finished .* ago/);
}

async function loseFile(pool: LocalPool): Promise<void> {
  for (const node of pool.nodes) await rot(node, 3);
  const { code, out } = await cli(pool.node(0), "heal", "--read");
  assert.equal(code, 1);
  assert.match(out, /blocks lost permanently +1\naffected files +1\n +3\.bin\n/);
}

/** The node stamps nothing, serves reads, and spoils no other node's clock. */
async function joinLate(pool: LocalPool): Promise<void> {
  await store(pool.node(0), "before", "as it was");
  const late = pool.define();
  late.machine.skewMs = hourMs;
  await late.start([`--join=${pool.node(0).url}`]);
  const noticed = until("the clock to be found off", async () => {
    const response = await late.fetch("/ready");
    const { detail } = await response.json();
    return response.status === 503 && /clock off.*ahead of/.test(detail);
  }, { detail: () => pool.logs() });
  await within(joinMs, noticed);

  const refused = await put(late, "after", { body: "from the late node" });
  assert.deepEqual([refused.status, refused.answer.code], [503, "clock_off"]);
  assert.match(refused.answer.detail, /clock off/);
  assert.equal((await get(late, "before")).text, "as it was", "it still reads");
  assert.equal((await get(pool.node(1), "after")).status, 404, "nothing was written");

  await store(pool.node(1), "before", "as it is");
  const { modifiedAt } = await pool.node(2).json("/api/files/before?view=info");
  const aheadMs = modifiedAt - Date.now();
  assert.ok(Math.abs(aheadMs) < 1_000, `the others' clock is ${aheadMs} ms ahead`);
  assert.equal((await get(late, "before")).text, "as it is");
}

/** Where a node has the first bytes of a file. */
async function placeOf({ folder }: LocalNode, seed: number) {
  for await (const { name } of Deno.readDir(`${folder}/blocks/segments`)) {
    const path = `${folder}/blocks/segments/${name}`;
    const at = Buffer.from(await Deno.readFile(path)).indexOf(bytesOf(seed, 64));
    if (at >= 0) return { path, at };
  }
  return undefined;
}

async function untilIntact(nodes: readonly LocalNode[], seed: number): Promise<void> {
  for (const node of nodes) {
    await within(2 * reactionMs, until(`${seed}.bin on ${node.name}`, () => placeOf(node, seed)));
  }
}

async function rot(node: LocalNode, seed: number): Promise<void> {
  const { path, at } = await placeOf(node, seed) ?? assert.fail(`${node.name} lacks ${seed}.bin`);
  using file = await Deno.open(path, { write: true });
  await file.seek(at + 20, Deno.SeekMode.Start);
  await file.write(new TextEncoder().encode("rot!"));
}
