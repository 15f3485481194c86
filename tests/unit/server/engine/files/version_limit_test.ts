// The oldest versions go when the pool gets full, and nothing more goes before blocks were freed.

import assert from "node:assert/strict";
import { sha256 } from "../../../../../shared/base/hash.ts";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { cidOfDigest } from "../../../../../shared/blocks/cid.ts";
import type { CatalogChange } from "../../../../../server/engine/names/catalog.ts";
import { type CatalogEntry, markOf } from "../../../../../shared/names/catalog_entry.ts";
import { createVersionLimit } from "../../../../../server/engine/files/version_limit.ts";
import { recordBody } from "../../../../record_bytes.ts";

const defaults = {
  holds: { check: () => Promise.resolve(undefined) },
  nodeCount: () => 1,
  retention: { trustedCutoff: () => -1 },
  trustedNow: () => 0,
  reportPurge: () => Promise.resolve(),
};

const minuteMs = 60_000;

function entryOf(name: string, replacedAt: number): CatalogEntry {
  const cid = cidOfDigest(sha256(new TextEncoder().encode(name)), "raw");
  const file = { cid, size: 10, blocks: 1, chunkBytes: 9, replicas: 1 };
  const body = recordBody({ ...file, writer: "a" }, [{ ...file, writtenAt: 0, replacedAt }]);
  const version = [1, 1, asNodeId("a"), 1] as const;
  const value = { version, n: 1, stamp: [0, 0] as const, deleted: true, recent: [version], body };
  return { key: { kind: "file", name }, value };
}

Deno.test("a full pool gives up no more than it needs, and waits until the space is back", async () => {
  const entries = ["a", "b", "c", "d", "e"].map((name, index) =>
    entryOf(name, (index < 1 ? 1 : 2) * minuteMs + index)
  );
  const gone = new Set<string>();
  const space = { capacity: 100, used: 105 };
  let [now, collected, isAway, isConverting] = [0, 0, false, false];
  let reads = 0;
  let tell: (changes: readonly CatalogChange[]) => void = () => undefined;
  const { step } = createVersionLimit({
    ...defaults,
    share: () => 0.6,
    space: () => space,
    isConverting: () => isConverting,
    catalog: {
      onChange: (listener) => tell = listener,
      whenCached: <Result>(reads: () => Result) => reads(),
      page: ({ after }) => {
        reads++;
        return entries.filter(({ key: { name } }) => name > (after?.name ?? "") && !gone.has(name));
      },
    },
    pool: { giveUp: (name) => Promise.resolve(void gone.add(name)) },
    clock: { now: () => now, sleep: () => Promise.resolve() },
    collect: () => {
      collected++;
      return isAway ? Promise.reject(new Error("a member is away")) : Promise.resolve();
    },
  });
  const { signal } = new AbortController();
  const turns = async (count: number) => {
    for (; count > 0; count--, now += minuteMs) await step(signal).catch(() => undefined);
  };
  await turns(15);
  assert.deepEqual([[...gone], collected], [[], 15], "a new member on duty only collects at first");
  isAway = true;
  await turns(1);
  // 15 bytes are too many: the two oldest files go.
  assert.deepEqual([...gone], ["a", "b"]);
  await turns(14);
  assert.deepEqual([...gone], ["a", "b"], "their space is not back yet");
  space.used = 85;
  isAway = false;
  const readsBefore = reads;
  await turns(200);
  assert.deepEqual([[...gone], reads], [["a", "b"], readsBefore], "few versions need no scan");
  const more = ["f", "g", "h", "i"].map((name, index) => entryOf(name, (9 + index) * minuteMs));
  entries.push(...more);
  tell(more.map((entry) => ({ entry, mark: markOf(entry), before: undefined })));
  await turns(2);
  assert.deepEqual([...gone], ["a", "b", "c"], "70 bytes are more than the share");
  await turns(20);
  [space.used, isConverting] = [95, true];
  await turns(30);
  isAway = true;
  await turns(1);
  isConverting = false;
  await turns(30);
  assert.deepEqual([...gone], ["a", "b", "c"], "a purge frees nothing while a member is away");
  isAway = false;
  isConverting = true;
  await turns(1);
  isConverting = false;
  await turns(14);
  assert.deepEqual([...gone], ["a", "b", "c"], "the room of a conversion comes back by itself");
  await turns(1);
  assert.deepEqual([...gone], ["a", "b", "c", "d"]);
});

Deno.test("a pool without versions is scanned once, and slowly while it has space", async () => {
  const { value } = entryOf("a", 0);
  const files = Array.from({ length: 500 }, (_, at): CatalogEntry => ({
    key: { kind: "file", name: `f${at}` },
    value: { ...value, body: new Uint8Array() },
  }));
  for (const [used, restMs] of [[95, 0], [70, 200]] as const) {
    let [now, scans, sleptMs] = [0, 0, 0];
    const { step } = createVersionLimit({
      ...defaults,
      share: () => 0.5,
      space: () => ({ capacity: 100, used }),
      isConverting: () => false,
      catalog: {
        onChange: () => undefined,
        whenCached: <Result>(reads: () => Result) => reads(),
        page: ({ after }) => {
          if (after?.name !== "") return [];
          [now, scans] = [now + 1, scans + 1];
          return files;
        },
      },
      pool: { giveUp: () => assert.fail("nothing to give up") },
      clock: { now: () => now, sleep: (ms) => Promise.resolve(void (sleptMs += ms)) },
      collect: () => Promise.resolve(),
    });
    for (; now < 200 * minuteMs; now += minuteMs) await step(new AbortController().signal);
    assert.deepEqual([scans, sleptMs], [1, restMs], `${used} % full`);
  }
});

Deno.test("a pool that fills during a slow scan collects before it gives up versions", async () => {
  const space = { capacity: 100, used: 70 };
  let [now, givenUp] = [0, 0];
  const page = () => {
    if (space.used < 95) [now, space.used] = [now + 60 * minuteMs, 95];
    return [entryOf("a", 0)];
  };
  const { step } = createVersionLimit({
    ...defaults,
    share: () => 0.5,
    space: () => space,
    isConverting: () => false,
    catalog: { onChange: () => undefined, whenCached: (reads) => reads(), page },
    pool: { giveUp: () => Promise.resolve(void givenUp++) },
    clock: { now: () => now, sleep: () => Promise.resolve() },
    collect: () => Promise.resolve(),
  });
  const { signal } = new AbortController();
  for (let turn = 0; turn < 3; turn++) await step(signal);
  assert.equal(givenUp, 0);
  now += 15 * minuteMs;
  await step(signal);
  assert.equal(givenUp, 1);
});

/** A limit whose member has been on duty for long. */
async function onDuty(
  entries: CatalogEntry[],
  space: { capacity: number; used: number },
  changes = {},
) {
  const state = { now: 0, collected: 0, gone: [] as string[], tell: (_: CatalogChange[]) => {} };
  const { used } = space;
  space.used = 0;
  const { step, whileWaiting } = createVersionLimit({
    ...defaults,
    share: () => 0.9,
    space: () => space,
    isConverting: () => false,
    catalog: {
      onChange: (listener) => state.tell = listener,
      whenCached: <Result>(reads: () => Result) => reads(),
      page: ({ after }) => entries.filter(({ key }) => key.name > (after?.name ?? "")),
    },
    pool: { giveUp: (name) => Promise.resolve(void state.gone.push(name)) },
    clock: { now: () => state.now, sleep: () => Promise.resolve() },
    collect: () => Promise.resolve(void state.collected++),
    ...changes,
  });
  const turn = () => step(new AbortController().signal).then(() => state.now += minuteMs);
  await turn();
  [state.now, space.used] = [100 * minuteMs, used];
  return Object.assign(state, { turn, whileWaiting });
}

Deno.test("the folder with the most versions makes room, though others have older ones", async () => {
  const names = ["anna/1", "ben/1", "ben/2", "ben/3", "ben/4", "loose"];
  const entries = names.map((name, at) => entryOf(name, name.startsWith("ben") ? 50 + at : at));
  const limit = await onDuty(entries, { capacity: 100, used: 110 });
  await limit.turn();
  assert.deepEqual([limit.gone, limit.collected], [[], 1], "unused blocks go first");
  await limit.turn();
  assert.deepEqual(limit.gone, ["ben/1", "ben/2"]);
});

Deno.test("files outside of folders make room with their own versions", async () => {
  const entries = ["anna/1", "x", "y", "z"].map((name, at) => entryOf(name, at));
  const limit = await onDuty(entries, { capacity: 100, used: 100 });
  for (let turn = 0; turn < 2; turn++) await limit.turn();
  assert.deepEqual(limit.gone, ["x"]);
});

Deno.test("a full pool waits for space after a purge, and after a time off duty", async () => {
  const entries = [entryOf("a", 1), entryOf("b", 2)];
  const limit = await onDuty(entries, { capacity: 100, used: 100 });
  for (let turn = 0; turn < 10; turn++) await limit.turn();
  assert.deepEqual(limit.gone, ["a"]);
  limit.now += 60 * minuteMs;
  limit.whileWaiting("isOnDuty");
  for (let turn = 0; turn < 10; turn++) await limit.turn();
  assert.deepEqual(limit.gone, ["a"], "another member may have purged meanwhile");
});

Deno.test("a pause restarts the wait for space only if another member can have purged", async () => {
  for (const [nodes, gone] of [[1, ["a"]], [3, []]]) {
    const changes = { nodeCount: () => nodes };
    const limit = await onDuty([entryOf("a", 1)], { capacity: 100, used: 100 }, changes);
    limit.whileWaiting("isCaughtUp");
    for (let turn = 0; turn < 2; turn++) await limit.turn();
    assert.deepEqual(limit.gone, gone);
  }
});

Deno.test("a full pool does not even scan its versions before a collection", async () => {
  const catalog = { onChange() {}, whenCached: () => assert.fail("it has scanned") };
  const limit = await onDuty([], { capacity: 100, used: 100 }, { catalog });
  await limit.turn();
  assert.equal(limit.collected, 1);
});

Deno.test("versions above their share stay until a collection succeeds", async () => {
  const entries = ["a", "b", "c"].map((name, at) => entryOf(name, at));
  const collect = () => Promise.reject(new Error("a member is away"));
  const limit = await onDuty(entries, { capacity: 100, used: 70 }, { share: () => 0.2, collect });
  await limit.turn();
  await assert.rejects(limit.turn(), /a member is away/);
  assert.deepEqual(limit.gone, []);
});

Deno.test("the limit does nothing if an exact count finds the versions within their share", async () => {
  const entries = ["a", "b", "c"].map((name, at) => entryOf(name, at));
  const limit = await onDuty(entries, { capacity: 100, used: 70 }, { share: () => 0.2 });
  await limit.turn();
  entries.length = 1;
  await limit.turn();
  assert.deepEqual([limit.gone, limit.collected], [[], 0]);
});

Deno.test("a pool that is full of ended versions collects them, and gives up no others", async () => {
  const space = { capacity: 100, used: 95 };
  const limit = await onDuty([entryOf("anna/1", 1)], space);
  const before = entryOf("ben/1", 2);
  const entry = { ...before, value: { ...before.value, body: recordBody(undefined) } };
  limit.tell([{ entry, mark: markOf(entry), before }]);
  for (let turn = 0; turn < 15; turn++) await limit.turn();
  assert.deepEqual([limit.gone, limit.collected], [[], 15]);
  for (let turn = 0; turn < 3; turn++) await limit.turn();
  assert.deepEqual(limit.gone, ["anna/1"], "it stayed full after their blocks had gone");
});

Deno.test("a nearly full pool rests between slow collections, until space is urgent", async () => {
  const space = { capacity: 100, used: 92 };
  let now = 0;
  let collectingMinutes = 0;
  const { step } = createVersionLimit({
    share: () => 0.5,
    ...defaults,
    space: () => space,
    isConverting: () => true,
    catalog: { onChange: () => undefined },
    clock: { now: () => now },
    collect: () => {
      now += 10 * minuteMs;
      collectingMinutes += 10;
      return Promise.resolve();
    },
  });
  const collectingShare = async () => {
    collectingMinutes = 0;
    for (const end = now + 1_000 * minuteMs; now < end; now += minuteMs) await step();
    return collectingMinutes / 1_000;
  };
  assert.equal(await collectingShare(), 0.2);
  space.used = 96;
  assert.ok(await collectingShare() > 0.9);
});

/** 2,000 deleted files of 10 bytes, and a node that stops after a given number of pages. */
function restartingLimit(share: number) {
  const entries = Array.from({ length: 2_000 }, (_, at) => entryOf(`f${1_000 + at}`, at));
  const task = { position: undefined, savePosition: (next) => task.position = next };
  const state = { now: 0, entries, task, pagesAfter: [], purged: 0 };
  function boot(pagesMax = Infinity) {
    const stop = new AbortController();
    const page = ({ after, limit }) => {
      state.now += minuteMs;
      state.pagesAfter.push(after.name);
      if (--pagesMax === 0) stop.abort();
      return entries.filter(({ key }) => key.name > after.name).slice(0, limit);
    };
    const { step } = createVersionLimit({
      ...defaults,
      share: () => share,
      space: () => ({ capacity: 100_000, used: 70_000 }),
      isConverting: () => false,
      catalog: { onChange: () => undefined, whenCached: (reads) => reads(), page },
      pool: { giveUp: () => Promise.resolve(state.purged++) },
      clock: { now: () => state.now, sleep: () => Promise.resolve() },
      collect: () => Promise.resolve(),
    });
    return async () => {
      while ((await step(stop.signal, false, task)).completedAt === undefined);
    };
  }
  return Object.assign(state, { boot });
}

Deno.test("the slow scan resumes after restarts, and a later one finds what it missed", async () => {
  const limit = restartingLimit(0.2);
  await assert.rejects(limit.boot(2), { name: "AbortError" });
  await assert.rejects(limit.boot(2), { name: "AbortError" });
  limit.entries.unshift(entryOf("deleted overnight", 0));
  const runToCompletion = limit.boot();
  await runToCompletion();
  assert.deepEqual(limit.pagesAfter, ["", "f1499", "f1999", "f2499", "f2999"]);
  assert.deepEqual([limit.purged, limit.task.position], [0, undefined]);
  limit.now += 60 * minuteMs;
  await runToCompletion();
  assert.equal(limit.purged, 1);
});

Deno.test("a resumed scan counts its first part, but purges only on current figures", async () => {
  for (const [goneOvernight, purged] of [[0, 500], [500, 0]]) {
    const limit = restartingLimit(0.15);
    await assert.rejects(limit.boot(2), { name: "AbortError" });
    limit.entries.splice(0, goneOvernight);
    await limit.boot()();
    assert.equal(limit.purged, purged);
  }
});

Deno.test("versions that have expired only by the wall clock still make room", async () => {
  const retention = { trustedCutoff: (now: number) => now - 1 };
  const limit = await onDuty([entryOf("anna/1", 1)], { capacity: 100, used: 110 }, { retention });
  for (let turn = 0; turn < 2; turn++) await limit.turn();
  assert.deepEqual(limit.gone, ["anna/1"]);
});
