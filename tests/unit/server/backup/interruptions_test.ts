// Tests how a backup continues after an interrupted check or first run.

import assert from "node:assert/strict";
import { join } from "node:path";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { inFolder } from "../../../temp_folder.ts";
import { modelFile } from "./backup_model.ts";
import { Scene, sceneTest } from "./backup_scene.ts";

const dayMs = 86_400_000;

/** Adds `offsetMs()` to the readings of a clock. */
function shift(clock: { now(): number }, offsetMs: () => number): Disposable {
  const { now } = clock;
  clock.now = () => now.call(clock) + offsetMs();
  return { [Symbol.dispose]: () => void (clock.now = now) };
}

/** Runs a check in which each pack takes a minute, and the store fails after `packsMax`. */
async function check(scene: Scene, packsMax = Infinity): Promise<Set<string>> {
  const read = new Set<string>();
  using _elapsed = shift(performance, () => read.size * 60_000);
  // The model's clock advances with each write, so it can be slightly ahead.
  using _date = shift(Date, () => 1_000);
  scene.store.onRequest = (request) => {
    if (request.startsWith("read packs/")) read.add(request.slice("read ".length));
    if (read.size > packsMax) throw new Error("unplugged");
  };
  const run = scene.run({ checkedShare: 1 });
  if (packsMax === Infinity) assert.equal(await run, 0);
  else await assert.rejects(run, /unplugged/);
  scene.store.onRequest = () => {};
  return read;
}

sceneTest("a check resumes, and repairs what its earlier attempts found", async (scene) => {
  const { store } = scene;
  const packs = store.names("packs/").sort();
  const [damaged, overwritten, intact] = store.names("packs/").slice(0, 40).sort();
  store.get(damaged).bytes[20] ^= 1;
  await check(scene, 20);
  await check(scene, 20);
  await store.write(overwritten, store.get(overwritten).bytes.toReversed());
  await Deno.remove(join(scene.folder, "a/index"));
  const read = await check(scene);
  assert.match(scene.lines.join(), /resuming the check that began .*found 2 damaged blocks/);
  assert.ok(packs.slice(32).every((name) => read.has(name)));
  assert.ok(read.size <= 13 && !read.has(intact), `${read.size} packs`);
  await scene.verify();
  assert.ok((await check(scene)).has(intact), "the next check starts from the beginning");
});

sceneTest("an ordinary run repairs what an interrupted check found", async (scene) => {
  const [damaged] = scene.store.names("packs/").slice(0, 40).sort();
  scene.store.get(damaged).bytes[20] ^= 1;
  await check(scene, 20);
  assert.equal(await scene.run(), 0);
  assert.match(scene.lines.join(), /found 1 damaged block/);
  await scene.verify();
});

const reasonsToRestart: Record<string, (scene: Scene) => Disposable | void> = {
  "its position is damaged": ({ folder }) => Deno.truncateSync(join(folder, "a/check"), 50),
  "it was abandoned": () => shift(Date, () => 8 * dayMs),
  "the target is another copy": ({ store }) => store.objects.forEach((one) => one.writtenAt--),
};

for (const [reason, arrange] of Object.entries(reasonsToRestart)) {
  sceneTest(`an interrupted check starts over if ${reason}`, async (scene) => {
    await check(scene, 20);
    using _ = arrange(scene);
    assert.equal((await check(scene)).size, 41);
    assert.doesNotMatch(scene.lines.join(), /resuming/);
  });
}

function archivePacks({ store }: Scene): void {
  store.onRequest = (request) => {
    if (!request.startsWith("read packs/")) return;
    throw new SkyringError("conflict", "it is archived", { data: { cause: "archived" } });
  };
}

sceneTest("a changed pack that is archived is tested once it can be read", async (scene) => {
  const { store } = scene;
  // Too many for a run's random sample to find them all.
  for (const name of store.names("packs/").slice(0, 20)) {
    await store.write(name, store.get(name).bytes.toReversed());
  }
  archivePacks(scene);
  assert.equal(await scene.run(), 0);
  assert.match(scene.lines.join(), /cannot be checked or restored now: it is archived/);
  await assert.rejects(scene.run({ checkedShare: 1 }), /it is archived/);
  store.onRequest = () => {};
  assert.equal(await scene.run(), 0);
  await scene.verify();
});

/** Attempts a first run, whose pool fails after it has listed these files. */
async function failAfter(scene: Scene, names: string[]): Promise<void> {
  const { pool } = scene;
  pool.records = [];
  for (const name of names) pool.add(modelFile(name, 3));
  const answer = pool.answer.bind(pool);
  pool.answer = async (request) => {
    if (request.url.includes("cursor")) throw new Error("the pool is gone");
    const response = await answer(request);
    if (!request.url.includes("/backup/records")) return response;
    return Response.json({ ...await response.json(), next: "more" });
  };
  await assert.rejects(scene.run(), /the pool is gone/);
  pool.answer = answer;
}

Deno.test("a checkpoint keeps the names of an earlier attempt that got further", () =>
  inFolder(async (folder) => {
    const scene = new Scene(folder);
    await failAfter(scene, ["z"]);
    await failAfter(scene, ["a"]);
    assert.equal(scene.store.names("checkpoints/").length, 1);
    scene.pool.add(modelFile("z", 3));
    await scene.verify();
  }));

Deno.test("an archived checkpoint is not replaced by a smaller one", () =>
  inFolder(async (folder) => {
    const scene = new Scene(folder);
    await failAfter(scene, ["a", "b"]);
    const archived = scene.store.names("checkpoints/");
    archivePacks(scene);
    await failAfter(scene, ["a"]);
    assert.deepEqual(scene.store.names("checkpoints/"), archived);
    await failAfter(scene, ["a", "b", "c"]);
    scene.store.onRequest = () => {};
    await scene.verify();
  }));

Deno.test("a failed last checkpoint is reported beside the run's own error", () =>
  inFolder(async (folder) => {
    const scene = new Scene(folder);
    const answer = scene.pool.answer.bind(scene.pool);
    let reports = "";
    scene.pool.answer = async (request) => {
      reports += await request.clone().text();
      return answer(request);
    };
    scene.store.onRequest = (request) => {
      if (request.startsWith("write checkpoints/")) throw new Error("unplugged");
    };
    await failAfter(scene, ["a"]);
    assert.match(scene.lines.join(), /Cannot write a final checkpoint.*: unplugged/);
    assert.match(reports, /the pool is gone. Cannot write a final checkpoint/);
  }));
