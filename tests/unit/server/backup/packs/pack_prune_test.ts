// What a prune requires before it deletes a pack.

import assert from "node:assert/strict";
import { NeededBlocks } from "../../../../../server/backup/packs/needed_blocks.ts";
import { prunePacks } from "../../../../../server/backup/packs/pack_prune.ts";
import { PackWriter } from "../../../../../server/backup/packs/pack_writer.ts";
import { inFolder } from "../../../../temp_folder.ts";
import { modelFile } from "../backup_model.ts";
import { Scene } from "../backup_scene.ts";

type Packs = Record<"sparse" | "unused" | "newest", string>;

/** Three runs with a pack each. The last run needs a little of the first, none of the second. */
function withRuns(test: (scene: Scene, packs: Packs) => Promise<void>): Promise<void> {
  return inFolder(async (folder) => {
    const scene = new Scene(folder);
    const { pool, store } = scene;
    pool.add(modelFile("kept", 2));
    for (const name of ["first", "second", undefined]) {
      pool.records.length = 1;
      if (name !== undefined) pool.add(modelFile(name, 20));
      assert.equal(await scene.run(), 0);
    }
    const [sparse, unused, newest] = store.names("packs/").map((name) => name.slice(6));
    await test(scene, { sparse, unused, newest });
  });
}

/** Drops all runs but the last, with the cache of the computer that wrote them. */
async function prune(scene: Scene, confirm = () => Promise.resolve()): Promise<void> {
  using backup = await scene.open("a");
  const { signal } = new AbortController();
  const dropped = backup.runs.slice(1);
  await prunePacks(backup, { dropped, lock: { confirm }, isForced: false, signal });
}

/** Stores all blocks of the kept file again. @returns the ID of their pack */
async function addCopies(scene: Scene): Promise<string> {
  using backup = await scene.open("a");
  await backup.loadIndex();
  const { leaves, inner } = modelFile("kept", 2);
  const writer = new PackWriter(backup);
  for (const { cid, bytes } of [...leaves, ...inner]) await writer.add(cid, bytes);
  await writer.flush();
  return scene.store.names("packs/").at(-1).slice(6);
}

Deno.test("before each deletion, a prune still has its lock, and the kept run is complete", () =>
  withRuns(async (scene, { sparse, unused }) => {
    const { store } = scene;
    let isConfirmed = false;
    store.onRequest = async (request) => {
      if (!/^remove (runs|index|packs)/.test(request)) return;
      assert.ok(isConfirmed, request);
      isConfirmed = false;
      await scene.verify();
    };
    await prune(scene, () => Promise.resolve(void (isConfirmed = true)));
    assert.deepEqual([sparse, unused].filter((id) => store.has(`packs/${id}`)), []);
    await scene.verify();
  }));

Deno.test("a prune does not touch packs whose lock another computer has extended", () =>
  withRuns(async (scene, { sparse, unused }) => {
    const { store } = scene;
    for (const id of [sparse, unused]) store.get(`index/${id}`).lockedUntil = Infinity;
    store.onRequest = (request) => assert.doesNotMatch(request, /^(remove|write) (index|packs)/);
    await prune(scene);
    assert.equal(store.names("runs/").length, 1);
  }));

Deno.test("a prune keeps a pack whose index the store refuses to delete", () =>
  withRuns(async (scene, { unused }) => {
    const { store } = scene;
    store.onRequest = (request) => {
      if (request === `remove index/${unused}`) store.get(`index/${unused}`).lockedUntil = Infinity;
    };
    await prune(scene);
    assert.ok(store.has(`packs/${unused}`));
  }));

Deno.test("a prune keeps a sparse pack if a needed block in it cannot be read", () =>
  withRuns(async (scene, { sparse }) => {
    const { bytes } = scene.store.get(`packs/${sparse}`);
    const intact = Uint8Array.from(bytes);
    bytes.fill(0);
    await prune(scene);
    scene.store.get(`packs/${sparse}`).bytes.set(intact);
    await scene.verify();
  }));

Deno.test("a prune keeps the older copy of a block whose newer copy is damaged", () =>
  withRuns(async (scene) => {
    const id = await addCopies(scene);
    scene.store.get(`packs/${id}`).bytes.fill(0);
    await prune(scene);
    await scene.verify();
  }));

Deno.test("a prune drops no run while the kept one lacks a list or a block", async () => {
  for (const lost of ["newest", "sparse"] as const) {
    await withRuns(async (scene, packs) => {
      for (const kind of ["index", "packs"]) scene.store.objects.delete(`${kind}/${packs[lost]}`);
      await assert.rejects(prune(scene), /would be kept is damaged/, lost);
      assert.equal(scene.store.names("runs/").length, 3);
    });
  }
});

Deno.test("a run counts as damaged once the only copy of a block has failed a read", () =>
  withRuns(async (scene, { sparse }) => {
    scene.store.get(`packs/${sparse}`).bytes.fill(0);
    using backup = await scene.open("a");
    await backup.loadIndex();
    assert.equal(await backup.reader.soundCopy(modelFile("kept", 2).leaves[0].cid), undefined);
    const kept = backup.runs.slice(0, 1);
    assert.deepEqual(await new NeededBlocks(backup).mark(kept), kept);
  }));

Deno.test("a prune keeps the older copy of a block if the newer one's index is damaged", () =>
  withRuns(async (scene) => {
    const id = await addCopies(scene);
    scene.store.get(`index/${id}`).bytes[20] ^= 1;
    // Nothing can rewrite the newer copies under a sound index.
    scene.store.onRequest = (request) => assert.doesNotMatch(request, /^write packs/, "no space");
    await assert.rejects(prune(scene), /no space/);
    await scene.verify();
  }));
