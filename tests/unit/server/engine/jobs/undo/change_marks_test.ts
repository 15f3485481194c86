import assert from "node:assert/strict";
import { dayMs, times, undoPool } from "./undo_pool.ts";

Deno.test("cached marks include new changes, and belong to one caller and folder", async () => {
  const { ports: { catalog }, pool, put, move, pass, undo, undoFor, signal } = undoPool();
  const sizes = async (folder: string, view = undo) =>
    (await view.marks(folder, signal)).marks.map(({ files }) => files);
  const remove = (from: number, count: number) =>
    times(count, (at) => pool.remove(`t/a/${from + at}`));
  await times(240, (at) => put(`t/a/${at}`, "x"));
  await remove(0, 200);
  pass(dayMs);
  await remove(200, 6);
  for (const at of [206, 207]) {
    pass(100_000);
    await remove(at, 1);
  }
  assert.deepEqual([await sizes("t/"), await sizes("t/a/")], [[200, 8], [200, 8]]);
  await remove(208, 7);
  const [getAny, read] = [catalog.getAny.bind(catalog), new Set<string>()];
  catalog.getAny = (key) => read.add(key.name) && getAny(key);
  assert.deepEqual(await sizes("t/"), [200, 15]);
  assert.deepEqual([read.has("t/a/0"), read.has("t/a/200")], [false, true]);

  const grants = [{ folder: "t/b/", access: "read" }] as const;
  const member = undoFor({ kind: "user", name: "m", role: "member", mayWrite: true, grants });
  assert.deepEqual(await sizes("t/", member), []);
  await move("t/a/", "t/c/");
  const afterRename = await sizes("t/a/");
  pass(dayMs);
  assert.deepEqual(afterRename, await sizes("t/a/"));
});

Deno.test("a busy folder's marks cover a shorter period, but never a part of a burst", async () => {
  const { pool, put, pass, undo, undoFor, signal } = undoPool();
  const find = async (view: typeof undo, backTo?: number) => {
    const { marks, markedFrom } = await view.marks("t/", signal, backTo);
    return [Math.round((pass(0) - markedFrom) / dayMs), marks.map(({ files }) => files)];
  };
  const burst = (folder: string, count: number, gapMs = 0) =>
    times(count, async (at) => {
      await put(`t/${folder}/${at}`, "x");
      await pool.remove(`t/${folder}/${at}`);
      pass(gapMs);
    });
  await burst("old", 12);
  pass(15 * dayMs);
  await burst("slow", 40, 60_000);
  pass(3 * dayMs - 20 * 60_000);
  await burst("new", 500);
  assert.deepEqual(await find(undo), [10, [40, 500]], "three days would split the slow burst");
  pass(dayMs);
  assert.deepEqual(await find(undo), [3, [500]]);
  assert.deepEqual(await find(undo, pass(0) - 5 * dayMs), [10, [40, 500]]);
  assert.deepEqual(await find(undo, 0), [30, [12, 40, 500]]);
  assert.deepEqual(await find(undo), [30, [12, 40, 500]], "the longer period is now cached");

  const grants = [{ folder: "t/old/", access: "read" }] as const;
  const member = undoFor({ kind: "user", name: "m", role: "member", mayWrite: true, grants });
  assert.deepEqual(await find(member), [30, [12]], "hidden changes must not shorten the period");
});
