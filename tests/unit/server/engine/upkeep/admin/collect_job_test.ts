// A collection in the whole pool: which refusals it waits out, and how it names nodes.

import assert from "node:assert/strict";
import { collectAll } from "../../../../../../server/engine/upkeep/admin/collect_job.ts";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { asNodeId } from "../../../../../../shared/base/ids.ts";
import type { JobReport } from "../../../../../../shared/upkeep/admin/job.ts";
import { createPolledCollections } from "../../../../../../server/engine/upkeep/admin/polled_collections.ts";
import { inVirtualTime } from "../../blocks/test_pool.ts";

const [attic, desk] = [asNodeId("12D3KooWA"), asNodeId("12D3KooWB")];
const dead = { id: asNodeId("12D3KooWC"), state: "dead" } as const;
const young = new SkyringError(
  "unavailable",
  `Cannot collect: ${attic} has not checked all its metadata yet`,
);

/** Collects in a pool where desk refuses until a time. */
async function collectWith(refusal: SkyringError, { untilMs = Infinity, lacksMember = false }) {
  const seen = { time: 0, own: 0, reports: [] as JobReport[] };
  const { signal } = new AbortController();
  const done = { kind: "collected", blocks: 1, freedBytes: 5, keptBytes: 0 } as const;
  const failure = await collectAll(
    { signal, report: (one) => void seen.reports.push(one) },
    {
      self: attic,
      others: () => [{ id: desk, state: "suspect" }, ...lacksMember ? [dead] : []],
      nameOf: (id) => id === attic ? "attic" : "desk",
      control: { ask: () => seen.time < untilMs ? Promise.reject(refusal) : Promise.resolve(done) },
      collect: () => Promise.resolve((seen.own++, done)),
      release: () => assert.fail("it was not forced"),
      clock: { now: () => seen.time, sleep: (ms) => Promise.resolve(void (seen.time += ms)) },
    },
  ).then(() => undefined, (error: Error) => error.message);
  return { ...seen, failure };
}

Deno.test("collectAll() waits until a young pool has checked its metadata", async () => {
  const { failure, own, reports } = await collectWith(young, { untilMs: 40_000 });
  assert.deepEqual([failure, own], [undefined, 1]);
  assert.equal(
    reports.find(({ state }) => state === "waiting")?.note,
    "Waiting, because attic has not checked all its metadata yet",
  );
  assert.equal(reports.at(-1)?.note, "2 blocks (10 B) removed on 2 of 2 nodes");
});

Deno.test("collectAll() gives up at last, and at once where waiting is of no use", async () => {
  const { failure, time } = await collectWith(young, {});
  assert.equal(
    failure,
    "Cannot collect garbage on desk: attic has not checked all its metadata yet",
  );
  assert.equal(time, 150_000);
  const own = new SkyringError("read_only", "Cannot collect: this node is read-only right now");
  assert.equal(
    (await collectWith(own, {})).failure,
    "Cannot collect garbage on desk: desk is read-only right now",
  );
  const lasting = [
    await collectWith(young, { lacksMember: true }),
    await collectWith(new SkyringError("conflict", "the brake"), {}),
    await collectWith(new SkyringError("unavailable", "damaged", { data: { name: "a" } }), {}),
  ];
  for (const one of lasting) assert.deepEqual([one.time, typeof one.failure], [0, "string"]);
});

Deno.test("collectAll() adds up the bytes that stay on all nodes", async () => {
  const done = { kind: "collected", blocks: 1, freedBytes: 5, keptBytes: 1_000_000 } as const;
  const kept = await collectAll(
    { signal: new AbortController().signal },
    {
      self: attic,
      others: () => [{ id: desk, state: "alive" }],
      nameOf: (id) => id,
      control: {
        ask: () => Promise.resolve(done),
      },
      collect: () => Promise.resolve({ ...done, keptBytes: 2_000_000 }),
      release: () => assert.fail("it was not forced"),
      clock: { now: () => 0, sleep: () => assert.fail("nothing is to wait for") },
    },
  );
  assert.match(kept, /^; 3(\.0+)? MB .* is kept for about two more minutes/);
});

/** A node whose walk takes 15 minutes. */
function slowNode(clock) {
  const seen = { starts: 0, minutes: 0 };
  const poll = createPolledCollections(async (signal, onProgress) => {
    seen.starts++;
    while (seen.minutes < 15) {
      await clock.sleep(60_000);
      onProgress({ done: ++seen.minutes, total: 15 });
      signal.throwIfAborted();
    }
    return { blocks: 1, freedBytes: 5 };
  }, clock);
  return { seen, poll };
}

async function notesOfCollection(clock, ask) {
  const notes = [];
  await collectAll(
    { signal: new AbortController().signal, report: ({ note }) => notes.push(note) },
    {
      self: attic,
      others: () => [{ id: desk, state: "alive" }],
      nameOf: String,
      control: { ask: (_to, request) => ask(request) },
      collect: () => Promise.resolve({ blocks: 0, freedBytes: 0 }),
      clock,
    },
  );
  assert.equal(notes.at(-1), "1 block (5 B) removed on 2 of 2 nodes");
  return notes;
}

Deno.test("collectAll() follows a long collection through a lost connection", () =>
  inVirtualTime(async (clock) => {
    const { seen, poll } = slowNode(clock);
    const lost = new SkyringError("unreachable", "Cannot reach desk");
    const notes = await notesOfCollection(
      clock,
      ({ id }) => seen.minutes === 12 ? Promise.reject(lost) : poll(id),
    );
    assert.ok(notes.includes("checked 14 of 15 names"));
    assert.equal(seen.starts, 1);
  }));

Deno.test("a collection stops when nobody polls it", () =>
  inVirtualTime(async (clock) => {
    const { seen, poll } = slowNode(clock);
    await poll("a");
    await clock.sleep(900_000);
    assert.equal(seen.minutes, 6);
  }));
