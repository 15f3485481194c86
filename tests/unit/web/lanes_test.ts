// The overview's lanes, on made-up pools.

import assert from "node:assert/strict";
import { nodeMarks } from "../../../web/pages/pool/overview/lane_marks.ts";
import { createFixture, node, now } from "../../http/app_fixture.ts";
import { createFakePolicies } from "../../http/fake_policies.ts";
import { modelPool, type PoolModel } from "../../http/model_pool.ts";
import { testSession } from "../../http/token_fetch.ts";

const { name, value } = testSession();

/** The markup of each lane, and its text. */
async function lanesOf(model: PoolModel) {
  const headers = { cookie: `${name}=${value}` };
  const html = await (await modelPool(model).ask("/ui/part/overview", { headers })).text();
  const rows = /<ul class="lanes">(.*?)<\/ul>/s.exec(html)?.[1]?.match(/<li.*?<\/li>/gs) ?? [];
  const texts = rows.map((row) => row.replace(/<[^>]*>/g, " ").replace(/\s+/g, " ").trim());
  return { html, rows, texts };
}

const marksIn = (row: string | undefined, kind: string) =>
  RegExp(`class="l-${kind}" d="([^"]*)"`).exec(row ?? "")?.[1]?.match(/M/g)?.length ?? 0;

Deno.test("each node's lane has a mark for each held and wanted block, Resize and Kill", async () => {
  const { rows, texts } = await lanesOf({ nodes: 4, blocks: 84, stage: "repairing", hasTab: true });
  for (const [index, row] of rows.slice(0, 3).entries()) {
    assert.equal(texts[index], `node-${index + 1} 76 held, 8 wanted Resize… Kill…`);
    assert.ok(marksIn(row, "wanted") > 0);
    assert.equal(marksIn(row, "held") + marksIn(row, "wanted"), 84);
  }
  assert.equal(
    texts[3],
    "This tab 84 extra, 9 sent Pause",
    "the latest of its reports to two nodes",
  );
});

Deno.test("a large pool shows the offline node first, and sums up those that do not fit", async () => {
  const { rows, texts } = await lanesOf({ nodes: 24, blocks: 8_000, stage: "waiting" });
  assert.equal(texts[0], "node-24 offline for 12 s Start…");
  assert.ok(marksIn(rows[0], "away") > 0 && marksIn(rows[0], "held") === 0);
  assert.match(texts[1] ?? "", /^node-1 1,000 held/);
  assert.equal(texts[5], "19 more nodes : 19,000 held");
});

Deno.test("the overview's size does not depend on the number of blocks", async () => {
  const sizes: number[] = [];
  for (const blocks of [1_000, 1_000_000_000]) {
    sizes.push((await lanesOf({ nodes: 5, blocks, stage: "repairing" })).html.length);
  }
  assert.ok(Math.max(...sizes) < 1.05 * Math.min(...sizes), `${sizes}`);
});

Deno.test("the overview offers an erasure code only to a calm pool that is filling up", async () => {
  const form = { replicas: 3, room: 1e12, nodesMayFail: 2 };
  const suggestion = { before: { ...form, need: 1 }, after: { ...form, need: 4 } };
  const policies = { ...createFakePolicies(), known: () => ({ suggestion }) } as never;
  const isOffered = async (blocks: number, stage: PoolModel["stage"]) => {
    const { ask } = modelPool({ nodes: 6, blocks, stage }, { policies });
    return (await (await ask("/ui/part/overview")).text()).includes("With the erasure code");
  };
  assert.ok(await isOffered(1e6, "healthy"));
  assert.ok(!await isOffered(1e6, "repairing") && !await isOffered(100, "healthy"));
});

Deno.test("polls share one map until a figure changes, and do not wait for a slow one", async () => {
  const pool = { at: now, held: 1, reads: 0, isStalled: false };
  const { ask } = createFixture(
    {},
    {
      now: () => pool.at,
      nodes: () => [{ ...node, blocks: { ...node.blocks, held: pool.held } }],
      blockMap() {
        pool.reads++;
        const map = { kind: "blocks", blocks: [], silent: [] } as const;
        return pool.isStalled ? new Promise(() => undefined) : Promise.resolve(map);
      },
    },
  );
  const poll = async () => {
    pool.at += 2_000;
    assert.match(await (await ask("/ui/part/overview")).text(), /One mark per block/);
    return pool.reads;
  };
  assert.deepEqual([await poll(), await poll(), await poll()], [1, 1, 1]);
  pool.held++;
  assert.equal(await poll(), 2);
  pool.held++;
  pool.isStalled = true;
  assert.equal(await poll(), 3);
  pool.held++;
  assert.equal(await poll(), 3);
});

Deno.test("nodeMarks() draws a backlog in the ranges that lack blocks, or else in all", () => {
  const lacking = { ...node, blocks: { held: 90, wanted: 10, surplus: 0 } };
  const wantedOf = (incomplete: number[] | undefined) => {
    const nodes = new Map([[node.id, { owned: [100, 50, 50, 0], incomplete }]]);
    return nodeMarks(lacking, { map: { kind: "ranges", nodes }, isOnline: true })
      .map(({ wanted }) => Math.round(wanted * 100));
  };
  assert.deepEqual(wantedOf([0, 1, 3, 0]), [0, 5, 15, 0]);
  assert.deepEqual(wantedOf(undefined), [10, 5, 5, 0]);
});
