// A first backup that takes weeks of virtual time, with a stop every night and changes every day.
// Packs have their real size. The connection is 2,000 times slower than 10 Mbit/s, so 0.6 GB take
// as long as 1.2 TB would.

import assert from "node:assert/strict";
import { NeededBlocks } from "../../server/backup/packs/needed_blocks.ts";
import { packBytes } from "../../server/backup/packs/pack_writer.ts";
import { allContentsOf } from "../../server/engine/upkeep/rescue/saved_record.ts";
import { paceOf } from "../../server/platform/work/pace.ts";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { inFolder } from "../temp_folder.ts";
import { modelFile } from "../unit/server/backup/backup_model.ts";
import { Scene } from "../unit/server/backup/backup_scene.ts";

const dayMs = 86_400_000;
const bytesPerSecond = 625;
const pieceBytes = 256 * KiB;

simulatedTest(
  "a first backup of weeks finishes despite nightly stops and changing files",
  (_, world) =>
    inFolder(async (folder) => {
      world.limitMs = 30 * dayMs;
      const scene = new Scene(folder);
      const put = (name: string, leaves: number, content = name) => {
        const file = modelFile(content, leaves, MiB);
        const value = { ...file.record.value, stamp: [Date.now(), 0] };
        remove(scene, name);
        scene.pool.add({
          leaves: file.leaves,
          inner: file.inner,
          record: { key: { kind: "file", name }, value },
        });
      };
      // This one takes several days on its own.
      put("disk image", 120);
      for (let at = 0; at < 30; at++) put(`film ${at}`, 14);
      for (let at = 0; at < 30; at++) put(`photo ${at}`, 2);
      let before = { names: [], done: 0 };
      let day = 1;
      for (;; day++) {
        assert.ok(day <= 28, "it finishes");
        setTimeout(() => {
          put("diary", 1, `diary ${day}`);
          put(`film ${30 - day}`, 3, `edited ${day}`);
          remove(scene, `photo ${day}`);
        }, dayMs / 2);
        const { isFinished, sent, added, skipped, seconds } = await runForOneDay(scene);
        const share = sent / (bytesPerSecond * seconds);
        assert.ok(share > 0.98 && share < 1.001, `day ${day} used ${share} of its rate`);
        assert.ok(Math.abs(added - sent) < MiB, "progress counts the bytes sent");
        if (isFinished) break;
        const names = await savedNames(scene);
        assert.deepEqual(before.names.filter((name) => !names.includes(name)), []);
        assert.ok(names.length > 0 && added + skipped > before.done, `day ${day} made progress`);
        assert.ok(before.done - skipped < 3 * packBytes, `day ${day} resumed`);
        before = { names, done: added + skipped };
      }
      assert.ok(day >= 14, `it took ${day} days`);
      assert.deepEqual(scene.store.names("checkpoints/"), []);
      assert.ok((await savedNames(scene)).length >= scene.pool.records.length);
      assert.equal(await scene.run(), 0);
      await compareContent(scene);
    }),
);

function remove({ pool }: Scene, name: string): void {
  pool.records = pool.records.filter(({ key }) => key.name !== name);
}

async function runForOneDay(scene: Scene) {
  const startedAt = Date.now();
  const signal = AbortSignal.timeout(dayMs);
  const sums = { sent: 0, added: 0, skipped: 0 };
  const store = (limits = { signal, pace: paceOf(bytesPerSecond, signal) }) =>
    Object.assign(Object.create(scene.store), {
      async write(name, bytes, { onSent } = {}) {
        for (let at = 0; limits.pace && at < bytes.length; at += pieceBytes) {
          const length = Math.min(pieceBytes, bytes.length - at);
          await limits.pace(length);
          sums.sent += length;
          onSent?.(length);
        }
        return await scene.store.write(name, bytes);
      },
    });
  const startProgress = (label: string) => ({
    add: (bytes: number) => label === "backing up" && (sums.added += bytes),
    skip: (bytes: number) => sums.skipped += bytes,
    label() {},
    end() {},
  });
  const code = await scene.run({
    ports: { signal, startProgress },
    target: { stopping: signal, encrypted: { key: scene.key, store } },
  }).catch((error) => signal.aborted ? undefined : Promise.reject(error));
  assert.ok(!code, scene.lines.join());
  return { ...sums, isFinished: code === 0, seconds: (Date.now() - startedAt) / 1_000 };
}

/** The names in the checkpoint or run. A new computer must find all their blocks. */
async function savedNames(scene: Scene): Promise<string[]> {
  using backup = await scene.open();
  const at = backup.checkpoint ?? backup.runs[0];
  const run = await backup.open(at, (_, reason) => assert.fail(reason));
  assert.deepEqual(await new NeededBlocks(backup).mark([at]), []);
  const names = await Array.fromAsync(run.records(), ({ key }) => key.name);
  assert.equal(new Set(names).size, names.length);
  assert.equal((await backup.totalsOf(at)).files, names.length);
  return names;
}

/** Reading verifies each block against the CID in the pool's record. */
async function compareContent(scene: Scene): Promise<void> {
  using backup = await scene.open();
  await backup.loadIndex("read");
  for (const content of scene.pool.records.flatMap(allContentsOf)) {
    let bytes = 0;
    for await (const piece of backup.reader.read(content)) bytes += piece.length;
    assert.equal(bytes, content.size);
  }
}
