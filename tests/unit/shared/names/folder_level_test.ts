import assert from "node:assert/strict";
import { LevelCount, sortLevel } from "../../../../shared/names/folder_level.ts";

function levelOf(prefix: string, names: Readonly<Record<string, number>>) {
  const count = new LevelCount(prefix);
  Object.entries(names).forEach(([name, size], at) => count.add({ name, size, changedAt: at }));
  return count.result(true);
}

Deno.test("LevelCount adds up what is below each folder", () => {
  const level = levelOf("a/", { "a/b/c/1": 10, "a/b/2": 20, "a/3": 5 });
  assert.deepEqual(level.folders, [{ prefix: "a/b/", files: 2, bytes: 30, changedAt: 1 }]);
  assert.deepEqual(level.files.map(({ name }) => name), ["a/3"]);
});

Deno.test("LevelCount dates a folder by its mark only if it has no files", () => {
  const { folders } = levelOf("", { "a/1": 1, "a/": 0, "a/b/": 0, "c/": 0 });
  assert.deepEqual(folders.map(({ changedAt }) => changedAt), [0, 3]);
});

Deno.test("sortLevel() counts like people, or puts the largest or the latest first", () => {
  const level = levelOf("", { "10.jpg": 3, "9.jpg": 9, "B.jpg": 1, "a.jpg": 5 });
  const namesBy = (order: Parameters<typeof sortLevel>[1]) =>
    sortLevel(level, order).files.map(({ name }) => name);
  assert.deepEqual(namesBy("name"), ["9.jpg", "10.jpg", "a.jpg", "B.jpg"]);
  assert.deepEqual(namesBy("size"), ["9.jpg", "a.jpg", "10.jpg", "B.jpg"]);
  assert.deepEqual(namesBy("changed"), ["a.jpg", "B.jpg", "9.jpg", "10.jpg"]);
});

Deno.test("LevelCount counts no marker of a folder as a file", () => {
  const { folders } = levelOf("a/", { "a/b/": 0, "a/b/c/": 0, "a/b/c/1": 10 });
  assert.deepEqual(folders.map(({ files }) => files), [1]);
});
