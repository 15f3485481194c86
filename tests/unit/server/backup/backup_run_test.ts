import assert from "node:assert/strict";
import { modelFile } from "./backup_model.ts";
import { sceneTest } from "./backup_scene.ts";

sceneTest("a backup's progress counts identical files once, as its total does", async (scene) => {
  const note = modelFile("note", 1);
  for (const file of [modelFile("film", 40), note]) {
    for (const name of ["a", "b", "c"].map((copy) => `${file.record.key.name} ${copy}`)) {
      scene.pool.add({ ...file, record: { ...file.record, key: { kind: "file", name } } });
    }
  }
  const skippedBytes = async (): Promise<number> => {
    let sum = 0;
    const skip = (bytes: number) => void (sum += bytes);
    const startProgress = () => ({ add() {}, skip, label() {}, end() {} });
    assert.equal(await scene.run({ ports: { startProgress } }), 0);
    return sum;
  };
  assert.equal(await skippedBytes(), 40 * 32, "the note is new, and its copies add nothing");
  assert.equal(await skippedBytes(), 41 * 32);
});
