// When the scrubber passes over all blocks, and when it need not.

import assert from "node:assert/strict";
import { Scrub } from "../../../../../../server/engine/upkeep/replication/scrub.ts";
import { GiB } from "../../../../../../shared/base/limits.ts";
import type {
  BlockAtPlace,
  ScrubState,
  VerifiableStore,
} from "../../../../../../shared/blocks/block_store.ts";
import { testBlock } from "../../../../../contract/block_fixture.ts";
import { TaskLedger } from "../../../../../../shared/base/task_ledger.ts";

const hour = 3_600_000;
const day = 24 * hour;
const startAt = 100 * day;

/** A node whose blocks were verified at these times. It counts how often each is read. */
function createNode(times: readonly number[], bytes = 1, blocks = times.length) {
  const rows = times.map((verifiedAt, at) => ({
    ...testBlock(at, 16),
    place: `${at}`,
    touchedAt: startAt,
    verifiedAt,
  }));
  const page = (after = "-1", limit = 0) =>
    rows.slice(Number(after) + 1, Number(after) + 1 + limit);
  let saved: ScrubState | undefined;
  const ledger = new TaskLedger(undefined, startAt);
  ledger.add("scrubber", startAt);
  const node = {
    now: startAt,
    reads: times.map(() => 0),
    lookups: [] as number[],
    progress: "",
    runFor,
  };
  const places = new Map<string, number>(rows.map(({ cid }, at) => [cid, at]));
  const store = {
    sizeOf: () => bytes,
    get: (cid: string) => {
      const at = places.get(cid) ?? assert.fail();
      node.reads[at] = (node.reads[at] ?? 0) + 1;
      node.lookups.push(at);
      return Promise.resolve(rows[at]?.bytes);
    },
    list: page,
    listByPlace: page,
    use: () => ({ blocks, blockBytes: rows.length * bytes }),
    verifyInPlace: ({ place }: BlockAtPlace) => {
      node.reads[Number(place)] = (node.reads[Number(place)] ?? 0) + 1;
      return Promise.resolve(bytes);
    },
    scrubState: () => saved,
    saveScrubState: (state: ScrubState) => Promise.resolve(void (saved = state)),
  };

  /** Starts the node, and stops it after this time. @returns its last report */
  async function runFor(ms: number) {
    const scrub = new Scrub({
      store: store as unknown as VerifiableStore,
      checkMark: { lastAt: () => null, note: () => Promise.resolve() },
      activity: { busy: false },
      clock: { now: () => node.now, sleep: (pause) => Promise.resolve(void (node.now += pause)) },
    });
    const { step, overdueMs = assert.fail() } = scrub.worker();
    for (const end = node.now + ms; node.now < end;) {
      const stepAt = node.now;
      const task = { uptimeShare: ledger.uptimeShare };
      const { more, progress, completedAt } = await step(new AbortController().signal, false, task);
      node.progress = progress ?? "";
      if (!more) node.now += hour;
      ledger.update("scrubber", { completedAt });
      ledger.advance({ wallMs: node.now, ranMs: node.now - stepAt }, overdueMs);
    }
    return { ...scrub.report(), isOverdue: ledger.overdue().length > 0 };
  }
  return node;
}

const recent = (blocks: number) => Array<number>(blocks).fill(startAt - day);

Deno.test("Scrub reads each block once a week, despite restarts", async () => {
  for (const blocks of [1, 128, 700]) {
    const node = createNode([startAt - 5 * day, ...recent(blocks - 1)]);
    for (const [days, reads] of [[1, 0], [2, 1], [5, 1], [2, 2]] as const) {
      await node.runFor(days * day);
      assert.deepEqual(new Set(node.reads), new Set([reads]));
    }
  }
});

Deno.test("Scrub begins at once if a block has no verification, or one of the future", async () => {
  for (const at of [0, startAt + day]) {
    const node = createNode([...recent(2), at]);
    assert.equal((await node.runFor(hour)).isOverdue, false);
    assert.deepEqual(node.reads, [1, 1, 1]);
  }
});

Deno.test("Scrub covers 2 TB evenly on a node that runs only in office hours", async () => {
  const node = createNode(recent(2_000), GiB);
  for (let days = 0; days < 12 * 7; days++) {
    node.now = startAt + days * day;
    if (days % 7 < 5) assert.equal((await node.runFor(9 * hour)).isOverdue, false);
  }
  assert.ok(Math.min(...node.reads) >= 6);
  assert.ok(Math.max(...node.reads) - Math.min(...node.reads) <= 1);
});

Deno.test("Scrub keeps its period, which grows with the disk and shrinks with uptime", async () => {
  const periods = [];
  for (const [gib, hours] of [[100, 9], [2_000, 24], [2_000, 9], [20_000, 24], [20_000, 9]]) {
    const node = createNode(recent(1_000), gib / 1_000 * GiB);
    let today = 0;
    const runDays = async (count: number) => {
      let report;
      for (const end = today + count; today < end; today++) {
        node.now = startAt + today * day;
        if (hours === 24 || today % 7 < 5) report = await node.runFor(hours * hour);
      }
      return report;
    };
    const { periodDays } = await runDays(59);
    node.reads.fill(0);
    await runDays(periodDays);
    assert.ok(Math.min(...node.reads) > 0, `${gib} GiB, ${hours} hours a day`);
    periods.push(periodDays);
  }
  assert.deepEqual(periods, [7, 7, 21, 8, 29]);
});

Deno.test("Scrub reports its progress, and is overdue on a node that rarely runs", async () => {
  const node = createNode(recent(2_000), GiB);
  const overdue = [];
  for (let weeks = 1; weeks <= 9; weeks++) {
    node.now = startAt + weeks * 7 * day;
    overdue.push((await node.runFor(hour)).isOverdue);
  }
  assert.deepEqual(overdue, [...Array(7).fill(false), true, true]);
  assert.match(node.progress, /^2\d % verified, about .+ left; \d+ blocks read back, 0 bad$/);
});

Deno.test("Scrub looks up a different share of a large node's blocks in each pass", async () => {
  const node = createNode(recent(100), 1, 1_000_000);
  await node.runFor(28 * day);
  assert.deepEqual(new Set(node.reads), new Set([4]));
  assert.deepEqual([node.lookups.length, new Set(node.lookups).size], [100, 100]);
});
