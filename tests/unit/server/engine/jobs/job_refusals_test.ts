// Jobs that must stop or wait, because what they checked at their start may no longer be true.

import assert from "node:assert/strict";
import { markAsBegun, readMarks } from "../../../../../server/engine/jobs/bulk/move_marks.ts";
import { tokenHolder } from "../../../../../shared/access/people/rights.ts";
import { until } from "../../../../e2e/until.ts";
import { fixtureNode } from "../../../../http/fixture_node.ts";
import { undoPool } from "./undo/undo_pool.ts";

Deno.test("a move cannot take a folder that another move has marked since its checks", async () => {
  const { pool, put } = undoPool();
  await put("top/a/x", "x");
  const first = { from: "top/a/", to: "top/b/", id: "first", ids: [null, null] };
  await markAsBegun(pool, first);
  for (const pair of [{ to: "top/c/" }, { from: "top/c/" }]) {
    await assert.rejects(
      markAsBegun(pool, { ...first, ...pair, id: "second" }),
      /another operation/,
    );
  }
  assert.deepEqual((await readMarks(pool, first)).ids, ["first", "first"]);
});

Deno.test("a move of several files leaves one that is written after its start", async () => {
  const { ports, pool, put, files } = undoPool();
  const pairs = [..."12345678"].map((name) => ({ from: `top/a/${name}`, to: `top/b/${name}` }));
  for (const { from } of pairs) await put(from, "old");
  const rename: typeof pool.rename = async (file, options) => {
    if (file.name === "top/a/1") await put("top/a/8", "new");
    return await pool.rename(file, options);
  };
  const { operations } = fixtureNode(ports, { pool: { ...pool, rename } });
  const { stayed } = await operations.run(tokenHolder, { kind: "move", pairs, onTaken: "replace" });
  assert.match(stayed[0]?.detail, /top\/a\/8: it was written after the move started/);
  assert.equal((await files("top/a/"))["top/a/8"].text, "new");
});

Deno.test("a restore changes nothing while its list of files may be incomplete", async () => {
  const { ports, pool, own, put, pass, files } = undoPool();
  await put("top/a", "old");
  const at = pass();
  await put("top/a", "new");
  const seen: string[] = [];
  const refusals = 20;
  const freshCatalog = async () => seen.push((await files("top/"))["top/a"].text) > refusals;
  const clock = { ...ports.clock, sleep: () => Promise.resolve() };
  const undo = fixtureNode({ ...ports, clock, freshCatalog }, { pool, own }).undoFor(tokenHolder);
  const { id } = await undo.start({ folder: "top/", at, trashesNewer: false, isConfirmed: true });
  await until("the restore", async () => (await undo.job(id)).state === "done", { everyMs: 1 });
  assert.deepEqual(seen.slice(0, refusals), Array(refusals).fill("new"));
  assert.equal((await files("top/"))["top/a"].text, "old");
});
