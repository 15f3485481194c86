// The cache and the merged indexes save requests, but never change what a backup contains.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import fs, { cpSync, existsSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync, StatementSync } from "node:sqlite";
import { NeededBlocks } from "../../../../server/backup/packs/needed_blocks.ts";
import { PackIndex } from "../../../../server/backup/packs/pack_index.ts";
import { prunePacks } from "../../../../server/backup/packs/pack_prune.ts";
import { PackWriter } from "../../../../server/backup/packs/pack_writer.ts";
import { fc } from "../../../property.ts";
import { inFolder } from "../../../temp_folder.ts";
import { type MemoryStore, modelFile } from "./backup_model.ts";
import { confirmIndex } from "../../../../server/backup/packs/index_loader.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { Scene, sceneTest, watch } from "./backup_scene.ts";
import * as v from "valibot";
import { DiskMap } from "../../../../server/backup/disk_map.ts";
import { PackBackup } from "../../../../server/backup/packs/pack_backup.ts";

const dayMs = 86_400_000;
const { signal } = new AbortController();

sceneTest("a run neither reads old indexes nor looks up unchanged blocks", async (scene) => {
  scene.pool.add(modelFile("saved elsewhere", 1));
  await scene.run({ computer: "b" });
  let lookups = 0;
  using _ = watch(PackIndex.prototype, "packOf", () => lookups++);
  scene.pool.add(modelFile("new", 1));
  assert.ok(await scene.requestsOf(() => scene.run(), "read index/") <= 4 + 1);
  assert.ok(lookups < 10, `${lookups} lookups`);
  assert.equal(await scene.requestsOf(() => scene.run(), "read merged/"), 0);
  await scene.verify();
});

sceneTest("a new computer reads one merged index, even if old ones are locked", async (scene) => {
  scene.store.lockMs = dayMs;
  for (const name of ["b", "c", "d"]) await scene.scatter(name, 16).then(() => scene.run());
  assert.equal(scene.store.names("merged/").length, 3);
  const newest = scene.store.names("merged/").at(-1);
  const { obsolete } = scene.key.openDocument(newest, {
    ...scene.store.get(newest),
    shape: v.any(),
  });
  assert.deepEqual(obsolete, [[2, 3]]);
  // Copying a backup gives its objects new times.
  for (const name of scene.store.names("index/")) scene.store.get(name).writtenAt += dayMs;
  using backup = await scene.open("new");
  assert.equal(await scene.requestsOf(() => backup.loadIndex("read"), "read"), 1);
  await scene.verify();
});

sceneTest("a check finds silent damage to indexes, and later runs remember it", async (scene) => {
  const [merged] = scene.store.names("merged/");
  for (const name of [merged, scene.store.names("index/")[0]]) scene.store.get(name).bytes[20] ^= 1;
  for (const checkedShare of [0.01, 0]) {
    assert.equal(await scene.run({ checkedShare }), 0);
    assert.match(scene.lines.join(), /index\/\S+ was modified/);
  }
  assert.deepEqual(scene.store.names("merged/").map((name) => name === merged), [true, false]);
  await scene.verify();
});

const indexHarms: Record<string, (store: MemoryStore, name: string) => unknown> = {
  damaged: (store, name) => store.get(name).bytes[20] ^= 1,
  truncated: (store, name) => store.write(name, store.get(name).bytes.subarray(1)),
  missing: (store, name) => store.objects.delete(name),
};

for (const [state, harm] of Object.entries(indexHarms)) {
  sceneTest(`a check repairs a ${state} index without the pool's help`, async (scene) => {
    const { store } = scene;
    const [{ cid, bytes }] = modelFile("film", 1).leaves;
    await harm(store, store.names("index/")[0]);
    scene.pool.records = [];
    await scene.scatter("other", 16);
    assert.equal(await scene.run({ checkedShare: 1 }), 0);
    assert.equal(await scene.requestsOf(() => scene.run(), "write packs/"), 0);
    for (const name of store.names("merged/")) store.objects.delete(name);
    using backup = await scene.open();
    await backup.loadIndex("read");
    assert.deepEqual(await backup.reader.require(cid), bytes);
  });

  for (const copy of ["cached", "merged"]) {
    sceneTest(`a forced prune uses the ${copy} copy of a ${state} index`, async (scene) => {
      const { store } = scene;
      // With all of them harmed, the sample is certain to find some.
      const harmed = store.names("index/");
      for (const name of harmed) await harm(store, name);
      if (copy === "cached") store.objects.delete(store.names("merged/")[0]);
      using backup = await scene.open(copy === "cached" ? "a" : "new");
      await backup.loadIndex(copy === "cached" ? "write" : "check");
      for (const pack of backup.index.packs("all")) await confirmIndex(backup, pack);
      await prunePacks(backup, { dropped: [], lock: await store.lock(), isForced: true, signal });
      assert.ok(harmed.every((name) => !store.objects.has(name)));
      await scene.verify();
    });
  }
}

sceneTest("a check repairs a recent index that only the cache still has", async (scene) => {
  const { pool, store } = scene;
  pool.add(modelFile("recent", 3));
  await scene.run();
  store.get(store.names("index/").at(-1)).bytes[20] ^= 1;
  pool.records.pop();
  assert.equal(await scene.run({ checkedShare: 1 }), 0);
  using backup = await scene.open();
  await backup.loadIndex("check");
  assert.deepEqual(await new NeededBlocks(backup).mark(backup.runs), []);
});

for (const [state, harm] of Object.entries(indexHarms)) {
  sceneTest(`a forced prune keeps a pack whose only index is ${state}`, async (scene) => {
    const { store } = scene;
    await scene.scatter("recent", 1);
    const name = store.names("index/").at(-1);
    const original = Buffer.from(store.get(name).bytes);
    await scene.run();
    await harm(store, name);
    using backup = await scene.open();
    const order = { dropped: [backup.runs[1]], lock: await store.lock(), isForced: true, signal };
    const { runs, unindexedPacks } = await prunePacks(backup, order);
    assert.deepEqual({ runs, unindexedPacks }, { runs: 1, unindexedPacks: 1 });
    await store.write(name, original);
    await scene.verify();
  });
}

sceneTest("a large cache survives a kill, and a stop that leaves no time", async (scene) => {
  const stop = new AbortController();
  const cacheFolder = join(scene.folder, "stopped");
  {
    using backup = new PackBackup(scene.store, scene.key, { cacheFolder, stopping: stop.signal });
    await backup.loadIndex();
    const { database } = backup.index;
    // The second change reuses the pages that the first has freed, and spills into the file.
    database.exec("INSERT INTO whole VALUES ('old', randomblob(1e6)); DELETE FROM whole");
    database.save();
    database.exec("DELETE FROM copy; INSERT INTO whole VALUES ('new', randomblob(4e7))");
    cpSync(cacheFolder, join(scene.folder, "killed"), { recursive: true });
    assert.ok(Deno.statSync(join(scene.folder, "killed/index")).size > 2e7);
    stop.abort();
  }
  for (const computer of ["stopped", "killed"]) {
    assert.equal(await scene.requestsOf(() => scene.run({ computer }), "read merged/"), 0);
    assert.match(scene.lines.join(), / 0 new blocks/);
  }
});

sceneTest("a large temporary index is refused before it fills its disk", async (scene) => {
  const { statfsSync } = fs;
  using _ = { [Symbol.dispose]: () => void (fs.statfsSync = statfsSync) };
  fs.statfsSync = () => ({ bsize: 1, blocks: 1e12, bavail: 1e8 });
  assert.equal(await scene.run(), 0, "a small index stays in memory");
  using names = new DiskMap();
  assert.throws(() => {
    for (let at = 0; at < 2_000; at++) names.add(String(at), "x".repeat(10_000));
  }, /temporary folder has 100 MB free/);
  for (let at = 0; at < 3_000; at++) {
    await scene.store.write(`packs/00/${String(at).padStart(32, "0")}`, Buffer.alloc(1));
  }
  await assert.rejects(scene.run(), /temporary folder has 100 MB free/);
});

sceneTest("a run retries content that was briefly unavailable", async (scene) => {
  const { pool } = scene;
  pool.add(modelFile("new", 1));
  const answer = pool.answer.bind(pool);
  let failures = 1;
  pool.answer = (request) =>
    request.url.endsWith("/blocks") && failures-- > 0
      ? Promise.reject(new SkyringError("unavailable", "its node is restarting"))
      : answer(request);
  assert.equal(await scene.run(), 0);
  await scene.verify();
});

sceneTest("a pack of inner blocks ends before its index grows large", async (scene) => {
  using backup = await scene.open();
  await backup.loadIndex();
  const writer = new PackWriter(backup);
  const [{ cid, bytes }] = modelFile("film", 1_000).inner;
  const packs = new Set();
  for (let sum = 0; sum < 2.5e6; sum += bytes.length) packs.add(await writer.add(cid, bytes));
  await writer.flush();
  assert.equal(packs.size, 3);
});

sceneTest("the cache has no inner block in plaintext", async (scene) => {
  const cache = Buffer.from(await Deno.readFile(join(scene.folder, "a/index")));
  const [{ cid, bytes }] = modelFile("film", 40).inner;
  assert.ok(cache.includes(cid));
  assert.ok(!cache.includes(bytes.subarray(0, 40)));
});

sceneTest("a cache gives way before its disk is full", async (scene) => {
  const { statfsSync } = fs;
  using _ = { [Symbol.dispose]: () => void (fs.statfsSync = statfsSync) };
  // The disk is nearly full from the start, or becomes so during the run.
  for (let checksWithSpace of [0, 1]) {
    scene.pool.add(modelFile(`new ${checksWithSpace}`, 600));
    fs.statfsSync = () => ({ bsize: 1, blocks: 1e12, bavail: checksWithSpace-- > 0 ? 1e11 : 1e9 });
    assert.equal(await scene.run(), 0);
    assert.match(scene.lines.join(), /too little free space. Continuing without it/);
    assert.ok(!existsSync(join(scene.folder, "a/index")));
  }
  await scene.verify();
});

sceneTest("a cache that fails after the run costs neither the prune nor a run", async (scene) => {
  await scene.run();
  const [dropped, kept] = scene.store.names("runs/");
  let failures = 1;
  using _ = watch(StatementSync.prototype, "run", ({ sourceSQL }) => {
    if (/INTO needed/.test(sourceSQL) && failures-- > 0) throw new Error("disk I/O error");
  });
  assert.equal(await scene.run({ keep: "2" }), 0);
  assert.match(scene.lines.join(), /Continuing without it/);
  assert.ok(scene.store.objects.has(kept) && !scene.store.objects.has(dropped));
  await scene.verify();
});

sceneTest("a run replaces packs that were overwritten at the same size", async (scene) => {
  const { store } = scene;
  for (const name of store.names("packs/")) {
    await store.write(name, Buffer.alloc(store.get(name).bytes.length));
  }
  {
    // A restore sees the change first, and must leave the evidence for the run.
    using reader = await scene.open("a");
    await reader.loadIndex("read");
  }
  assert.equal(await scene.run(), 0);
  await scene.verify();
});

sceneTest("merged indexes are still used after an interrupted check", async (scene) => {
  scene.store.onRequest = (request) => assert.ok(!request.startsWith("read index/"), "unplugged");
  await assert.rejects(scene.run({ computer: "new", checkedShare: 1 }), /unplugged/);
  assert.equal(await scene.requestsOf(() => scene.run({ computer: "new" }), "read index/"), 0);
});

sceneTest("a cache with a wrong row is not used, although SQLite accepts it", async (scene) => {
  const file = modelFile("new", 1);
  const database = new DatabaseSync(join(scene.folder, "a/index"));
  database.prepare("INSERT INTO copy VALUES (1 << 32 | 1, ?, 60, x'00')").run(file.leaves[0].cid);
  database.close();
  scene.pool.add(file);
  assert.equal(await scene.run({ keep: "1" }), 0);
  assert.doesNotMatch(scene.lines.join(), /damaged/);
  await scene.verify();
});

sceneTest("a run succeeds if its cache is busy, unwritable or full", async (scene) => {
  {
    using reader = await scene.open("a");
    await reader.loadIndex("read");
    assert.equal(await scene.run(), 0);
  }
  assert.equal(await scene.run({ computer: "a/seal/below-a-file" }), 0);
  assert.match(scene.lines.join(), /Cannot use the cache/);
  let failures = 1;
  using _ = watch(StatementSync.prototype, "run", ({ sourceSQL }) => {
    if (/INTO copy/.test(sourceSQL) && failures-- > 0) throw new Error("database or disk is full");
  });
  scene.pool.add(modelFile("new", 3));
  assert.equal(await scene.run(), 0);
  assert.match(scene.lines.join(), /is full. Continuing without it/);
  assert.ok(!existsSync(join(scene.folder, "a/index")));
  await scene.verify();
});

sceneTest("the locks of cached files are extended from their real dates", async (scene) => {
  const { store } = scene;
  const names = [...store.names("packs/"), ...store.names("index/")];
  for (const part of ["packs/", "index/"]) {
    store.get(store.names(part)[0]).lockedUntil = Date.now() + 99 * dayMs;
  }
  store.lockMs = 30 * dayMs;
  assert.equal(await scene.run(), 0);
  for (const name of names) assert.ok(store.get(name).lockedUntil > Date.now() + 30 * dayMs, name);
  assert.equal(await scene.requestsOf(() => scene.run(), "retain"), 0);
});

sceneTest("a run locks the copy with which another computer repaired a file", async (scene) => {
  const { store } = scene;
  store.get(store.names("packs/")[0]).bytes[20] ^= 1;
  await scene.run({ computer: "b", checkedShare: 1 });
  const replacement = store.names("packs/").at(-1);
  store.lockMs = 30 * dayMs;
  assert.equal(await scene.run(), 0);
  assert.ok(store.get(replacement).lockedUntil > Date.now() + 30 * dayMs);
});

sceneTest("a prune visits a file once, however many runs contain it", async (scene) => {
  for (const name of ["b", "c", "d"]) {
    scene.pool.add(modelFile(name, 1));
    await scene.run();
  }
  using backup = await scene.open("a");
  await backup.loadIndex();
  let reads = 0;
  using _ = watch(backup.reader, "require", () => reads++);
  assert.deepEqual(await new NeededBlocks(backup).mark(backup.runs), []);
  assert.equal(reads, 4 + 1, "four lists, and the film's inner block");
});

sceneTest(
  "a prune does not prefer a copy whose index survives only in the cache",
  async (scene) => {
    const { store } = scene;
    using backup = await scene.open("a");
    await backup.loadIndex();
    const [{ cid, bytes }] = modelFile("film", 1).leaves;
    const writer = new PackWriter(backup);
    const { id } = await writer.add(cid, bytes);
    await writer.flush();
    store.get(`index/${id}`).bytes[20] ^= 1;
    await prunePacks(backup, { dropped: [], lock: await store.lock(), isForced: false, signal });
    await scene.verify();
  },
);

/** What can happen between two runs. `pick` is a random number. */
const events: Record<string, (scene: Scene, pick: number) => unknown> = {
  "a file comes or goes"({ pool }, pick) {
    const name = `file ${pick % 3}`;
    const others = pool.records.filter(({ key }) => key.name !== name);
    if (others.length < pool.records.length) pool.records = others;
    else pool.add(modelFile(name, 2 + 9 * (pick % 3)));
  },
  "an object is lost": ({ store }, pick) => store.objects.delete(pickObject(store, pick)),
  "an object is truncated"({ store }, pick) {
    const object = store.get(pickObject(store, pick));
    object.bytes = object.bytes.subarray(0, -1);
  },
  "an index is overwritten"({ store }, pick) {
    const name = pickObject(store, pick).replace("packs/", "index/");
    return store.objects.has(name) && store.write(name, store.get(name).bytes.toReversed());
  },
  "a cache is replaced"({ folder }, pick) {
    const [from, to] = pick % 2 ? "ab" : "ba";
    cpSync(join(folder, from), join(folder, to), { recursive: true });
  },
  async "a check is killed"(scene, pick) {
    const [running, killed] = ["a", "b"].map((computer) => join(scene.folder, computer));
    let requests = pick % 64;
    scene.store.onRequest = () => {
      if (requests-- === 0) cpSync(running, killed, { recursive: true });
      if (requests < 0) throw new Error("killed");
    };
    await scene.run({ checkedShare: 1 }).catch((error) => assert.match(error.message, /killed/));
    scene.store.onRequest = () => {};
  },
  async "the store fails during a run"(scene, pick) {
    let changes = pick % 8;
    scene.store.onRequest = (request) => {
      if (/^(write|remove)/.test(request) && changes-- <= 0) throw new Error("unplugged");
    };
    await scene.run({ keep: "1" }).catch((error) => assert.match(error.message, /unplugged/));
    scene.store.onRequest = () => {};
  },
};

function pickObject(store: MemoryStore, pick: number): string {
  const names = store.names("").filter((name) => /^(packs|index|merged)/.test(name));
  return names[pick % names.length];
}

Deno.test("two computers with stale caches keep the last run complete", async () => {
  const event = fc.tuple(fc.constantFrom(...Object.keys(events)), fc.nat(999));
  const step = fc.record({
    file: fc.nat(2),
    before: fc.array(event, { maxLength: 2 }),
    computer: fc.constantFrom("a", "b"),
    keep: fc.constantFrom("1", "all"),
  });
  const story = fc.asyncProperty(
    fc.array(step, { minLength: 8, maxLength: 8 }),
    (steps) =>
      inFolder(async (folder) => {
        const scene = new Scene(folder);
        await scene.scatter("film", 16);
        for (const computer of "ab") await scene.run({ computer });
        for (const { file, before, ...options } of steps) {
          events["a file comes or goes"](scene, file);
          for (const [name, pick] of before) await events[name](scene, pick);
          // Only an older run may be beyond repair.
          if (await scene.run(options) !== 0) assert.match(scene.lines.join(), /Cannot repair/);
          await scene.verify();
        }
      }),
  );
  await fc.assert(story, { numRuns: 6 });
});
