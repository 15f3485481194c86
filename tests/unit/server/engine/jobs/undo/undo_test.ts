import assert from "node:assert/strict";
import { createPrng } from "../../../../../../shared/base/prng.ts";
import { decodeEntry, encodeEntry } from "../../../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../../../shared/files/file_record.ts";
import { tokenHolder } from "../../../../../../shared/access/people/rights.ts";
import { changeSettings } from "../../../../../../server/engine/files/buckets/settings.ts";
import { keepFolder } from "../../../../../../server/engine/files/folder_marks.ts";
import { dayMs, times, undoPool } from "./undo_pool.ts";
import { repetitions } from "../../../../../repetitions.ts";

Deno.test("an undo brings back replaced, deleted and renamed files, and can be undone", async () => {
  const { pool, undo, signal, put, move, pass, files, restore } = undoPool();
  const labels = () => ({ headers: { "x-amz-meta-owner": "anna" } });
  for (const name of ["replaced", "deleted", "renamed", "locked", "same", "sub/a", "touched"]) {
    await put(`d/${name}`, name, { mtime: 5_000, mode: 0o100640, labels });
  }
  await put("d/undated", "has the date of its upload");
  await put("d/empty", "", { mode: 0o100600 });
  await keepFolder("d/sub", pool);
  const [whole, before] = [await files("d/"), pass()];
  await put("d/replaced", "junk");
  await put("d/touched", "touched", { mtime: 9_000, mode: 0o100777, labels });
  await put("d/undated", "junk");
  await pool.remove("d/deleted");
  await pool.remove("d/empty");
  await move("d/renamed", "d/renamed.1");
  await move("d/renamed.1", "d/elsewhere/renamed.2");
  await move("d/locked", "d/locked.x");
  await put("d/locked.x", "junk");
  await move("d/sub/", "d/sub2/");
  await put("d/ransom note", "pay");
  const [damaged, during] = [await files("d/"), pass()];
  assert.deepEqual(await files("d/", before), whole);

  const plan = await undo.plan({ folder: "d", at: before }, signal);
  assert.deepEqual(plan.replaced.names, ["d/replaced", "d/touched", "d/undated"]);
  assert.deepEqual(plan.deleted.names, ["d/deleted", "d/empty", "d/sub/"]);
  assert.deepEqual(plan.renamed.names, ["d/locked", "d/renamed", "d/sub/a"]);
  assert.deepEqual([plan.newer.names, plan.unknown.files], [["d/ransom note"], 0]);
  assert.equal((await restore("d/", before)).note, "restored 9 files, kept 1 newer file");
  assert.deepEqual(await files("d/"), { ...whole, "d/ransom note": damaged["d/ransom note"] });

  // Each content is listed once, and both times must be known all the same.
  assert.deepEqual(await files("d/", before), whole);
  assert.deepEqual(await files("d/", during), damaged);
  await restore("d/", during, true);
  assert.deepEqual(await files("d/"), damaged);
  await restore("d/", before, true);
  assert.deepEqual(await files("d/"), whole);
  assert.equal((await restore("d/", before, true)).note, "restored 0 files");
});

Deno.test("after random changes, each time is shown and restored as it was", async () => {
  for (let seed = 1; seed <= repetitions({ gate: 4, exhaustive: 12 }); seed++) {
    const { pool, own, ports, put, move, pass, files, restore } = undoPool();
    if (seed % 3 === 0) {
      await changeSettings(
        { own, now: ports.now },
        { bucket: "box", edit: () => ({ versioning: "Enabled" }) },
      );
    }
    const prng = createPrng(seed);
    const pick = (count: number) => prng.int(count);
    const name = () => `box/${["a", "b", "c", "s/a", "s/b"][pick(5)]}`;
    const seen: [number, Awaited<ReturnType<typeof files>>][] = [];
    await times(30, async () => {
      const [one, other, deed] = [name(), name(), pick(10)];
      const [at = 0, then] = seen[pick(seen.length || 1)] ?? [];
      const isThere = await pool.peek(one) !== undefined;
      if (deed === 0 && then !== undefined) {
        await restore("box/", at, true);
        assert.deepEqual(await files("box/"), then, `seed ${seed}`);
      } else if (deed < 3 && isThere) await pool.remove(one);
      else if (deed < 6 && isThere && one !== other) await move(one, other);
      else await put(one, `text ${pick(4)}`, { mtime: 1_000 * pick(3), mode: 0o100600 + pick(2) });
      seen.push([pass(), await files("box/")]);
    });
    for (const [at, then] of seen) assert.deepEqual(await files("box/", at), then, `seed ${seed}`);
  }
});

Deno.test("after random renames of folders, each time is shown and restored as it was", async () => {
  for (let seed = 1; seed <= 8; seed++) {
    const { pool, undo, put, move, pass, restore } = undoPool();
    const prng = createPrng(seed);
    const folder = () => `box/${["a", "b", "c", "a/s", "b/s", "a/t"][prng.int(6)]}/`;
    const list = async (prefix: string, at?: number) =>
      (await (at === undefined ? pool : undo.at(at)).list({ prefix, after: undefined, limit: 99 }))
        .items.filter(({ name }) => !name.endsWith("/")).map(({ name, cid }) => `${name} ${cid}`);
    const [seen, story] = [new Array<[number, string[]]>(), [`seed ${seed}`]];
    await times(16, async (turn) => {
      const [from, to, deed] = [folder(), folder(), prng.int(10)];
      const [name, [at = 0, then] = []] = [from + "xy"[prng.int(2)], seen[prng.int(turn || 1)]];
      const isMovable = !from.startsWith(to) && !to.startsWith(from) && (await list(from)).length;
      if (deed === 0 && then !== undefined) {
        story.push(`restore ${seen.findIndex(([time]) => time === at)}`);
        const { state, error } = await restore("box/", at, true);
        assert.equal(state, "done", `${story}: ${error?.detail}`);
        assert.deepEqual(await list("box/"), then, `${story}`);
      } else if (deed < 6 && isMovable) {
        story.push(`move ${from} ${to}`);
        await move(from, to);
      } else if (deed < 8 && await pool.peek(name)) {
        story.push(`remove ${name}`);
        await pool.remove(name);
      } else {
        story.push(`put ${name}`);
        await put(name, `text ${turn}`);
      }
      seen.push([pass(), await list("box/")]);
    });
    for (const [at, then] of seen) assert.deepEqual(await list("box/", at), then, `${story}`);
  }
});

Deno.test("a hole in the history is told, and its file is neither restored nor trashed", async () => {
  const { ports, pool, undo, signal, put, pass, files, restore } = undoPool();
  for (const name of ["given up", "emptied", "old node"]) await put(`d/${name}`, "first");
  const before = pass();
  await put("d/given up", "second");
  await pool.remove("d/emptied");
  for (const name of ["given up", "emptied"]) await pool.giveUp(`d/${name}`, Infinity);
  for (const text of ["second", "first"]) await put("d/old node", text);
  await ports.records.change(
    fileKey("d/old node"),
    (value) => encodeEntry({ ...decodeEntry(value), timeline: undefined }),
  );
  const now = await files("d/");
  const plan = await undo.plan({ folder: "d/", at: before }, signal);
  assert.deepEqual(plan.unknown.names, ["d/emptied", "d/given up", "d/old node"]);
  await assert.rejects(undo.at(before).open("d/given up"), /history has a gap/);
  assert.match((await restore("d/", before, true)).note, /skipped 3 files whose history has a gap/);
  assert.deepEqual(await files("d/"), now);
  assert.equal(plan.mayLackNames, false);
  pass(31 * dayMs);
  assert.equal((await undo.plan({ folder: "d/", at: before }, signal)).mayLackNames, true);
});

Deno.test("a record that lost its timeline still tells the times of its versions", async () => {
  const { ports, put, pass, files } = undoPool();
  await put("d/a", "first");
  const [first, before] = [await files("d/"), pass()];
  await put("d/a", "second");
  await ports.records.change(
    fileKey("d/a"),
    (value) => encodeEntry({ ...decodeEntry(value), timeline: undefined }),
  );
  assert.deepEqual(await files("d/", before), first);
});

Deno.test("a member sees no file that was moved to a folder which they cannot read", async () => {
  const { undoFor, put, move, pass } = undoPool();
  await put("open/a", "secret");
  const before = pass();
  await move("open/a", "closed/a");
  const grants = [{ folder: "open/", access: "read" }] as const;
  const undo = undoFor({ ...tokenHolder, name: "rita", role: "member", grants });
  await assert.rejects(undo.at(before).open("open/a"), { code: "not_found" });
  await assert.rejects(undo.at(before).open("closed/a"), { code: "forbidden" });
  await assert.rejects(undo.start({ folder: "open/", at: before, trashesNewer: false }), {
    code: "forbidden",
  });
});

Deno.test("a purged file stays unknown even if another file has the same content", async () => {
  const { pool, undo, put, move, pass } = undoPool();
  for (const name of ["d/purged", "d/twin"]) await put(name, "same");
  const before = pass();
  await move("d/purged", "e/purged");
  await pool.remove("e/purged");
  await pool.giveUp("e/purged", Infinity);
  await assert.rejects(undo.at(before).open("d/purged"), { code: "not_found" });
});

Deno.test("the undo of an operation follows a file that somebody has renamed since", async () => {
  const { undo, signal, put, move, pass, restore } = undoPool();
  await put("d/a", "first");
  const first = pass();
  await put("d/a", "second");
  const at = pass();
  const { id } = await restore("d/", first);
  await move("d/a", "d/b");
  const plan = await undo.plan({ folder: "d/", at, by: `job:${id}` }, signal);
  assert.deepEqual(plan.replaced.names, ["d/b"]);
});
