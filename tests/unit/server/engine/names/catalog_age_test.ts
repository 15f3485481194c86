// The age of a catalog: the time of its last comparison, which a wrong clock may have noted, and
// its old tombstones.

import assert from "node:assert/strict";
import { encodeCatalogRequest } from "../../../../../shared/names/catalog_message.ts";
import { entry, inStep, lineage, openNode, until, Wire } from "./catalog_nodes.ts";
import { recordOfHistory } from "../../../../record_bytes.ts";

Deno.test("a comparison that was noted by a wrong clock is noted again", async () => {
  const wire = new Wire();
  const time = { at: Date.now() };
  const right = time.at;
  const pool = { wire, now: () => time.at };
  const b = await openNode("b", { ...pool, peers: [] });
  time.at += 400 * 86_400_000;
  const a = await openNode("a", { ...pool, peers: ["b"], start: false });
  try {
    await a.markCompared();
    time.at = right;
    await a.start();
    await until(() => a.sync.synced);
    await until(() => a.comparedAt() === right);
  } finally {
    await Promise.all([a.stop(), b.stop()]);
  }
});

Deno.test("a tombstone with kept versions is taken at any age, and never dropped", async () => {
  let now = Date.now();
  const options = { wire: new Wire(), peers: [], start: false, now: () => now };
  const { catalog, stop } = await openNode("a", options);
  const { body } = recordOfHistory([{ kind: "marker", writtenAt: 1 }]);
  const marked = (name: string) => {
    const { key, value } = entry(name, 1, true);
    return { key, value: { ...value, body } };
  };
  const names = () => catalog.page({ after: null, limit: 9 }).map(({ key }) => key.name);
  try {
    await catalog.merge([marked("early"), marked("emptied"), entry("plain", 1, true)]);
    now += 400 * 86_400_000;
    await catalog.merge([marked("late"), entry("emptied", 2, true)]);
    await catalog.dropOldTombstones();
    assert.deepEqual(names(), ["early", "late"]);
  } finally {
    await stop();
  }
});

/** Stops a pool for months, just after a deletion that only the catalog of `b` has received. */
async function afterLongStop(test, { lagMs = 1 } = {}) {
  const time = { at: Date.now() };
  const pool = { wire: new Wire(), now: () => time.at, start: false };
  const a = await openNode("a", { ...pool, peers: [] });
  const b = await openNode("b", { ...pool, peers: ["a"] });
  try {
    await a.catalog.merge([entry("gone", 1)]);
    await b.catalog.merge([entry("gone", 2, true), entry("new", 1)]);
    await b.markCompared();
    time.at += lagMs;
    await a.markCompared();
    time.at += 300 * 86_400_000;
    await a.start();
    await until(() => !a.sync.isOld());
    await test({ a, b, time });
  } finally {
    await Promise.all([a.stop(), b.stop()]);
  }
}

Deno.test("catalogs that stopped together are merged, with their expired tombstones", () =>
  afterLongStop(async ({ a, b }) => {
    await b.start();
    await until(inStep(a, b));
    assert.equal(a.catalog.get({ kind: "file", name: "gone" }), undefined);
    assert.ok(a.catalog.get({ kind: "file", name: "new" }));
  }));

Deno.test("a catalog that stopped earlier or returns later than the pool is emptied", async () => {
  for (const { lagMs, lateMs } of [{ lagMs: 3 * 86_400_000, lateMs: 0 }, { lateMs: 660_000 }]) {
    await afterLongStop(async ({ b, time }) => {
      time.at += lateMs;
      assert.ok(await b.sync.renewOld(new AbortController().signal));
      assert.equal(b.catalog.count("file"), 0);
      // The sweep may find the tombstone in a register before the stale entry is copied.
      await b.catalog.merge([entry("gone", 2, true)]);
      await b.catalog.merge([entry("gone", 1)]);
      assert.equal(b.catalog.count("file"), 0);
    }, { lagMs });
  }
});

Deno.test("a catalog is kept if it is current, or if the other one is incomplete", async () => {
  const time = { at: Date.now() };
  const pool = { wire: new Wire(), now: () => time.at };
  const a = await openNode("a", { ...pool, peers: [], isAlone: () => true });
  const b = await openNode("b", { ...pool, peers: ["a"], start: false });
  const { signal } = new AbortController();
  try {
    await b.catalog.merge([entry("kept", 1)]);
    await b.markCompared();
    assert.ok(await b.sync.renewOld(signal));
    assert.equal(b.catalog.count("file"), 1, "it is current");
    time.at += 300 * 86_400_000;
    await a.catalog.clear();
    await a.markCompared();
    assert.ok(await b.sync.renewOld(signal));
    assert.equal(b.catalog.count("file"), 1, "the other one is being rebuilt");
  } finally {
    await Promise.all([a.stop(), b.stop()]);
  }
});

Deno.test("a catalog is emptied for another pool, and must then be compared again", async () => {
  const wire = new Wire();
  let current = lineage;
  const a = await openNode("a", { wire, peers: [] });
  const options = { wire, peers: ["a"], lineageOf: () => current, formerLineage: lineage };
  const b = await openNode("b", options);
  try {
    await b.sync.follow({ lineage });
    await b.catalog.merge([entry("file", 1)]);
    await until(() => b.sync.synced);
    await b.workers.stop();
    await b.sync.follow({ lineage: current = "01".repeat(32) });
    assert.equal(b.catalog.count("file"), 1, "the same pool has a new lineage");
    await b.sync.follow({ lineage: current = "02".repeat(32) });
    assert.deepEqual([b.catalog.count("file"), b.sync.synced], [0, false]);
  } finally {
    await Promise.all([a.stop(), b.stop()]);
  }
});

Deno.test("a catalog that is emptied again during its rebuild stays incomplete", async () => {
  const { catalog, stop } = await openNode("a", { wire: new Wire(), peers: [], start: false });
  try {
    await catalog.clear();
    const { cleared } = catalog;
    await catalog.clear();
    await catalog.rebuilt(cleared);
    assert.equal(catalog.rebuilding, true);
    await catalog.rebuilt(catalog.cleared);
    assert.equal(catalog.rebuilding, false);
  } finally {
    await stop();
  }
});

Deno.test("after a long stop, an expired tombstone is kept until the file's entry arrives", () =>
  afterLongStop(async ({ a, time }) => {
    await a.catalog.merge([entry("late", 2, true)]);
    assert.equal(await a.catalog.dropOldTombstones(), 0);
    await a.catalog.merge([entry("late", 1)]);
    assert.equal(a.catalog.get({ kind: "file", name: "late" }), undefined);
    time.at += 21 * 60_000;
    await a.catalog.dropOldTombstones();
    assert.equal(a.catalog.getAny({ kind: "file", name: "late" }), undefined);
  }));

Deno.test("an outdated catalog drops no tombstone, and cannot catch up for a listing", () =>
  afterLongStop(async ({ b }) => {
    assert.equal(await b.catalog.dropOldTombstones(), 0);
    await assert.rejects(b.sync.catchUp("a", new AbortController().signal), { code: "not_ready" });
  }));

Deno.test("a notification with an old stamp can change a listed file, but add none", async () => {
  const wire = new Wire();
  const { catalog, stop } = await openNode("a", { wire, peers: [] });
  const old = (name) => {
    const { key, value } = entry(name, 2);
    return { key, value: { ...value, stamp: [Date.now() - 40 * 86_400_000, 0] } };
  };
  try {
    await catalog.merge([entry("converted", 1)]);
    const request = { kind: "news", entries: [old("converted"), old("deleted")] };
    await wire.handlers.get("a")("b", encodeCatalogRequest({ lineage, request }));
    const listed = catalog.page({ after: null, limit: 9 }).map((
      { key, value },
    ) => [key.name, value.n]);
    assert.deepEqual(listed, [["converted", 2]]);
  } finally {
    await stop();
  }
});

Deno.test("a catalog notes when it last dropped or ignored a tombstone", async () => {
  let now = Date.now();
  const options = { wire: new Wire(), peers: [], start: false, now: () => now };
  const { catalog, stop } = await openNode("a", options);
  try {
    await catalog.merge([entry("dropped", 1, true)]);
    assert.deepEqual([await catalog.dropOldTombstones(), catalog.expiredAt], [0, 0]);
    now += 400 * 86_400_000;
    assert.deepEqual([await catalog.dropOldTombstones(), catalog.expiredAt], [1, now]);
    now++;
    await catalog.merge([entry("ignored", 1, true)]);
    assert.equal(catalog.expiredAt, now);
  } finally {
    await stop();
  }
});

Deno.test("a catalog drops no tombstone in its first minutes", async () => {
  let now = Date.now() + 400 * 86_400_000;
  const options = { wire: new Wire(), peers: [], isAlone: () => true, now: () => now };
  const { catalog, sync, stop } = await openNode("a", options);
  const drop = catalog.dropOldTombstones.bind(catalog);
  let drops = 0;
  catalog.dropOldTombstones = () => (drops++, drop());
  const step = () => sync.worker().step(new AbortController().signal);
  try {
    await step();
    assert.equal(drops, 0);
    now += 21 * 60_000;
    await step();
    assert.ok(drops > 0);
  } finally {
    await stop();
  }
});
