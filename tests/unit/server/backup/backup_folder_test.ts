// An unencrypted backup finds its blocks without seeking to each one.

import assert from "node:assert/strict";
import { join } from "node:path";
import { inFolder } from "../../../temp_folder.ts";
import { modelFile } from "./backup_model.ts";
import { Scene, watch } from "./backup_scene.ts";

Deno.test("a run reads the list of a segment, and a check reads its headers", () =>
  inFolder(async (folder) => {
    const scene = new Scene(folder);
    const target = { encrypted: undefined };
    scene.pool.add(modelFile("film", 40, 2 ** 20));
    await scene.run({ isFilesOnly: true, target });
    const readsOfRun = async () => {
      let reads = 0;
      using _ = watch(Deno.FsFile.prototype, "readSync", () => reads++);
      await scene.run({ isFilesOnly: true, target });
      assert.match(scene.lines.join(), / 0 new blocks/);
      return reads;
    };
    assert.ok(await readsOfRun() < 20);
    // Earlier releases wrote no lists.
    await Deno.remove(join(folder, "blocks/lists"), { recursive: true });
    assert.ok(await readsOfRun() > 40);
    assert.ok(await readsOfRun() < 20);

    const [{ name }] = Deno.readDirSync(join(folder, "blocks/segments"));
    using segment = await Deno.open(join(folder, "blocks/segments", name), { write: true });
    const { mtime } = await segment.stat();
    await segment.write(new Uint8Array(8));
    await segment.utime(mtime, mtime);
    await scene.run({ isFilesOnly: true, target, checkedShare: 1 });
    assert.match(scene.lines.join(), / 1 new block /);
    assert.deepEqual([...Deno.readDirSync(join(folder, "blocks/lists"))], []);
  }));
