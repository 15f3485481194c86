// Compares the figures of the pages with each other, and with the blocks on the nodes' disks,
// while nodes join, fail, change their size and leave.

import assert from "node:assert/strict";
import { formatSize, parseSize } from "../../shared/base/units.ts";
import { until } from "../e2e/until.ts";
import { postForm } from "../http/html_forms.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";

const flags = ["--zone=desk", "--grace=10s", "--capacity=100MB"];
const [files, fileBytes] = [60, 50_000];

/** Each file is one block, and the internal records share the empty one. */
const allBlocks = files + 1;

const htmlOf = async (node: LocalNode, path: string) => await (await node.fetch(path)).text();
const plain = (html = "") =>
  html.replace(/<[^>]+>/g, " ").replace(/\s+/g, " ").replaceAll(" .", ".").trim();
const textOf = async (node: LocalNode, path: string) => plain(await htmlOf(node, path));
const adminAt = ({ url }: LocalNode) => asking(url, { authorization: `Bearer ${testToken}` });
const wordOf = async (node: LocalNode) =>
  /role="status"[^>]*>([^<]*)</.exec(await htmlOf(node, "/ui/part/state"))?.[1];
const orderPage = (node: LocalNode, query: string) =>
  `/ui/node?node=${node.running.id}&order=${query}`;

function withJson(method: string, body: object): RequestInit {
  return { method, headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
}

function find(text: string, pattern: RegExp): string {
  return pattern.exec(text)?.[1] ?? assert.fail(`${pattern} is not in: ${text}`);
}

/** Waits for a headline, and returns all words that the running nodes showed until then. */
async function reach(pool: LocalPool, ...ends: string[]): Promise<Set<string | undefined>> {
  const seen = new Set<string | undefined>();
  await until(ends.join(), async () => {
    const words = await Promise.all(pool.running.map(wordOf));
    for (const word of words) seen.add(word);
    return ends.includes(words[0] ?? "");
  }, { everyMs: 250, detail: () => [...seen].join() });
  return seen;
}

/** The blocks in a node's own store, and their bytes. */
async function storeOf(node: LocalNode): Promise<{ held: number; used: number }> {
  const { blocks: { held }, used } = await node.json("/api/status");
  return { held, used };
}

async function untilTrimmed(pool: LocalPool): Promise<void> {
  await until("three copies of each block, and no more", async () => {
    const { items } = await pool.node(0).json("/api/nodes");
    const held = items.reduce((sum, { blocks }) => sum + blocks.held, 0);
    return held === 3 * allBlocks &&
      items.every(({ blocks }) => blocks.wanted + blocks.surplus === 0);
  }, { everyMs: 5_000 });
}

simulatedTest("all pages give the same true figures while a pool changes", async (test) => {
  await using pool = await LocalPool.start({ nodes: 1, flags });
  for (let index = 0; index < files; index++) {
    const body = String(index).padEnd(fileBytes, ".");
    await pool.node(0).json(`/api/files/docs/${index}`, { method: "PUT", body });
  }
  for (const step of [alone, joins, resizes, restart, kill, replacement, retirement, twoKills]) {
    await test.step(step.name, () => step(pool));
  }
});

async function alone(pool: LocalPool): Promise<void> {
  const node = pool.node(0);
  const plan = await textOf(node, "/ui/policies/plan?folder=docs/&form=1");
  assert.equal(find(plan, /On the disks: (.*?) now/), formatSize(files * fileBytes));

  await node.json("/api/buckets/team", withJson("PUT", { quota: 1_000_000 }));
  await node.json("/api/files/team/sub/a", { method: "PUT", body: "0".padEnd(fileBytes, ".") });
  // That file has the same content as docs/0.
  const onDisks = find(await textOf(node, "/ui/policies/plan?folder=&form=1"), /disks: (.*?) now/);
  assert.equal(onDisks, formatSize(files * fileBytes));
  await until("the same figure under Space", async () => {
    return onDisks === find(await textOf(node, "/ui/space"), /Total \S+ MB (\S+ \w+)/);
  });
  assert.match(
    await textOf(node, "/ui/policies"),
    /Nodes that may fail Zone that may fail .*3 copies \(only 1 for now\) [\d.]+ MB none /,
  );
  for (const path of ["files?prefix=team/", "part/files?prefix=team/", "space?folder=team/sub/"]) {
    assert.match(await textOf(node, `/ui/${path}`), /950 kB of the 1\.00 MB quota is free/);
  }
  const link = await node.json(
    "/api/links",
    withJson("POST", {
      kind: "upload",
      names: ["team/"],
      bytesMax: 1e9,
      expires: Date.now() + 3_600_000,
    }),
  );
  assert.match(await textOf(node, link.url), / 950 kB are left/);
}

async function joins(pool: LocalPool): Promise<void> {
  for (let added = 0; added < 3; added++) {
    const node = await pool.add();
    await until("the new node's copies", async () => {
      for (const one of pool.running) {
        assert.notEqual(await wordOf(one), "Copies missing", one.name);
      }
      const { blocksShort } = node.look().health;
      return blocksShort === 0 && await wordOf(node) === "Healthy";
    }, { everyMs: 250 });
  }
  await untilTrimmed(pool);
}

async function resizes(pool: LocalPool): Promise<void> {
  const [first, last] = [pool.node(0), pool.node(3)];
  const { id } = last.running;
  const resize = async (bytes: number) => {
    const init = withJson("PUT", { bytes });
    const { job } = await first.json(`/api/nodes/${id}/capacity`, init);
    await until("the job", async () => (await first.json(`/api/jobs/${job}`)).state === "done", {
      everyMs: 2_000,
    });
    await untilTrimmed(pool);
  };
  const before = await storeOf(last);
  const shrink = await textOf(first, orderPage(last, "resize&size=20MB"));
  const planned = find(shrink, /What moves (\d+ blocks, [\d.]+ \w+)/);
  await resize(20e6);
  const small = await storeOf(last);
  assert.equal(parseInt(planned), before.held - small.held);
  assert.equal(find(await textOf(first, "/ui/jobs"), /· ([^·]*?) moved/), planned);

  const growth = await textOf(first, orderPage(last, "resize&size=900MB"));
  await resize(900e6);
  const gained = (await storeOf(last)).used - small.used;
  // A growth is estimated from the ring's shares, over which so few blocks spread unevenly.
  const assertAbout = (pattern: RegExp, bytes: number) => {
    const shown = find(growth, pattern);
    assert.ok(parseSize(shown) <= files * fileBytes, `${shown} is more than the pool has`);
    assert.ok(Math.abs(parseSize(shown) - bytes) <= 5 * fileBytes, `${shown} for ${bytes} bytes`);
  };
  assertAbout(/What moves about (.*?) from/, gained);
  assertAbout(/n3 uses (.*?) of/, small.used + gained);
  assert.match(await textOf(first, `/ui/wanted?node=${id}`), /n3 wants no blocks/);
}

async function restart(pool: LocalPool): Promise<void> {
  const [first, second] = [pool.node(0), pool.node(1)];
  const order = { node: second.running.id };
  const sent = await postForm(adminAt(first), "/ui/forms/nodes/restart", order, { accepts: true });
  assert.equal(sent.status, 200, plain(sent.text));
  assert.equal(await second.running.exited, "again");
  await second.stop();
  assert.ok(!(await reach(pool, "Restarting")).has("Waiting"));
  await second.start();
  await reach(pool, "Healed");
}

/** Waits for the repair, and compares its blocks in the headline and in Activity with `blocks`. */
async function assertRepair(pool: LocalPool, name: string, blocks: number): Promise<void> {
  await reach(pool, "Healed");
  const headline = find(await textOf(pool.node(0), "/ui/part/overview"), /The (missing .*?)\./);
  assert.match(headline, new RegExp(`of ${blocks} blocks were recreated`));
  const event = new RegExp(`${name} was offline [^.]*; the (missing .*?)\\.`);
  const activity = await until("the event", async () => {
    return event.exec(await textOf(pool.node(0), "/ui/part/jobs"))?.[1];
  });
  assert.equal(activity, headline);
}

async function kill(pool: LocalPool): Promise<void> {
  const [first, victim] = [pool.node(0), pool.node(2)];
  const { id } = victim.running;
  const own = await htmlOf(victim, orderPage(victim, "kill"));
  const standIn = find(own, /href="(http[^"]*)\/ui\/node\?/);
  assert.ok(pool.running.some((node) => node !== victim && node.url === standIn), standIn);
  const { held } = await storeOf(victim);
  victim.kill();
  await reach(pool, "Waiting");
  await until("the recount", async () => {
    const overview = await textOf(first, "/ui/part/overview");
    assert.doesNotMatch(overview, /3 copies of every block/);
    if (/ with 2 copies/.test(overview)) return true;
    assert.match(overview, /with 3 copies (at the last count|counted .*? ago)/);
  }, { everyMs: 250 });
  await assertRepair(pool, victim.name, held);
  const start = await textOf(first, `/ui/node/start?node=${id}`);
  assert.ok(find(start, /(deno task node .*)/).includes(`--data=${victim.folder} `));
  assert.doesNotMatch(start, /failure drill/);
}

async function replacement(pool: LocalPool): Promise<void> {
  const first = pool.node(0);
  pool.node(3).kill();
  await until("the removal", () => first.look().nodes.length === 2, { withinMs: 900_000 });
  await reach(pool, "Cannot heal");
  await pool.add();
  await assertRepair(pool, "n3", allBlocks);
}

async function retirement(pool: LocalPool): Promise<void> {
  const page = await textOf(pool.node(0), orderPage(pool.node(4), "leave"));
  assert.match(page, /At risk the number of copies falls permanently to 2 of 3/);
}

async function twoKills(pool: LocalPool): Promise<void> {
  const first = pool.node(0);
  await pool.add();
  await pool.settled();
  for (const index of [4, 5]) pool.node(index).kill();
  await until("the failures", () => first.look().nodes.some(({ state }) => state === "dead"));
  const list = await textOf(first, "/ui/part/files?prefix=docs/");
  assert.match(list, /The overview shows whether all files are readable/);
}
