import assert from "node:assert/strict";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { type Caller, tokenHolder } from "../../../../../../shared/access/people/rights.ts";
import { transferFile } from "../../../../../../server/engine/jobs/bulk/file_transfer.ts";
import { times, undoPool } from "./undo_pool.ts";

const [laptop, desktop] = ["SKYAAAAAAAAAAAAAA", "SKYBBBBBBBBBBBBBB"];
const [anna, ben] = [{ by: "anna", keyId: laptop }, { by: "ben" }];

/** Anna's laptop damages a folder, while Ben and her desktop keep working in it. */
async function attacked() {
  const given = undoPool();
  const { pool, put, pass } = given;
  const move = (from: string, to: string, author: object) =>
    transferFile(pool, { ...author, kind: "move", from, to, replaces: true });
  const names = ["after", "before", "between", "deleted", "dropped", "hers", "locked", "moved"];
  for (const name of [...names, "often", "untouched"]) await put(`d/${name}`, name);
  const at = pass();
  await put("d/before", "ben", ben);
  await put("d/his new", "ben", ben);
  for (const name of ["after", "before", "between", "his new", "moved", "note"]) {
    await put(`d/${name}`, "junk", anna);
  }
  await pool.remove("d/deleted", anna);
  await move("d/locked", "d/locked.x", anna);
  await put("d/locked.x", "junk", anna);
  await put("d/often", "ben", ben);
  await times(3, (turn) => put("d/often", `junk ${turn % 2}`, anna));
  for (const name of ["after", "between"]) await put(`d/${name}`, "ben", ben);
  await put("d/between", "more junk", anna);
  await pool.remove("d/dropped", ben);
  await move("d/moved", "d/moved 2", ben);
  await put("d/hers", "desktop", { by: "anna", keyId: desktop });
  const texts = async () =>
    Object.fromEntries(
      Object.entries(await given.files("d/")).map(([name, { text }]) => [name.slice(2), text]),
    );
  return { ...given, at, texts };
}

Deno.test("a restore by one key keeps all other changes, and can be repeated", async () => {
  const { undo, signal, restore, at, texts } = await attacked();
  const plan = await undo.plan({ folder: "d/", at, by: laptop }, signal);
  assert.deepEqual(plan.changedLater?.names, ["d/after", "d/between", "d/moved"]);
  assert.deepEqual(plan.newer.names, ["d/note"]);
  assert.deepEqual(
    plan.authors?.map(({ by, undone, kept }) => [by, undone.files, kept.files]),
    [["anna", 8, 1], ["ben", 0, 8]],
  );
  const untouched = plan.authors?.flatMap((author) => author.untouched?.names ?? []) ?? [];
  assert.ok(untouched.includes("d/after"));
  assert.deepEqual(plan.replaced.names.filter((name) => untouched.includes(name)), []);
  assert.equal((await restore("d/", at, true, laptop)).state, "done");
  assert.deepEqual(await texts(), {
    "after": "ben",
    "before": "ben",
    "between": "ben",
    "deleted": "deleted",
    "hers": "desktop",
    "his new": "ben",
    "locked": "locked",
    "moved 2": "moved",
    "often": "ben",
    "untouched": "untouched",
  });
  assert.equal((await restore("d/", at, true, laptop)).note, "restored 0 files");
  assert.equal((await restore("d/", at, true, "anna")).note, "restored 1 file");
  assert.equal((await texts())["hers"], "hers");
});

Deno.test("a plan for everyone lists what others changed after the main author", async () => {
  const { undo, signal, at } = await attacked();
  const { authors = [], changedLater } = await undo.plan({ folder: "d/", at }, signal);
  assert.deepEqual(authors.map(({ by, keyIds }) => [by, keyIds.toSorted()]), [
    ["anna", [laptop, desktop]],
    ["ben", []],
  ]);
  assert.deepEqual(changedLater?.names, ["d/after", "d/between", "d/moved"]);
});

Deno.test("a restore by one author passes the versions that were thinned out", async () => {
  const { put, pass, restore, files } = undoPool();
  await put("d/a", "first");
  const at = pass();
  await times(70, (turn) => put("d/a", `junk ${turn}`, { by: "key AKIA1" }));
  await restore("d/", at, false, "AKIA1");
  assert.equal((await files("d/"))["d/a"]?.text, "first");
});

Deno.test("a restore by one author passes restores that brought their damage back", async () => {
  const { restore, pass, at, texts } = await attacked();
  const expected = await attacked();
  await expected.restore("d/", expected.at, true, laptop);
  const damaged = pass();
  pass();
  await restore("d/", at, true);
  await restore("d/", damaged, true);
  await restore("d/", at, true, laptop);
  // Ben's rename was replayed by the restores, so the file's earlier name is out of reach.
  const { "moved 2": _, ...rest } = await expected.texts();
  const { "moved 2": _moved, ...found } = await texts();
  assert.deepEqual(found, rest);
});

Deno.test("the damage of two authors to one file is undone one after the other", async () => {
  const { put, pass, restore, files, undo, signal } = undoPool();
  await put("d/a", "first");
  const at = pass();
  for (const author of [anna, ben]) await put("d/a", `junk of ${author.by}`, author);
  const toCheck = async (by: string) => {
    const { changedLater, changedEarlier } = await undo.plan({ folder: "d/", at, by }, signal);
    return { later: changedLater?.names, earlier: changedEarlier?.names };
  };
  assert.deepEqual(await toCheck("anna"), { later: ["d/a"], earlier: undefined });
  assert.deepEqual(await toCheck("ben"), { later: undefined, earlier: ["d/a"] });
  await restore("d/", at, false, "ben");
  assert.deepEqual(await toCheck("anna"), { later: undefined, earlier: undefined });
  await restore("d/", at, false, "anna");
  assert.equal((await files("d/"))["d/a"]?.text, "first");
});

Deno.test("a restore tries again to write its record when it ends", async () => {
  const { put, pass, restore, own, undo } = undoPool();
  await put("d/a", "first");
  const at = pass();
  await put("d/a", "junk");
  const change = own.change.bind(own);
  own.change = () => {
    own.change = change;
    return Promise.reject(new SkyringError("metadata_full", "Cannot store file"));
  };
  assert.equal((await restore("d/", at)).state, "done");
  const { items } = await undo.restores("d", { since: undefined, author: undefined });
  assert.deepEqual(items.map(({ isYours }) => isYours), [true]);
});

Deno.test("an access key without a sync state takes any key's restores as its own", async () => {
  const { put, pass, restore, undoFor } = undoPool();
  await put("d/a", "first");
  const at = pass();
  await put("d/a", "junk", { by: "key OLD" });
  await restore("d/", at);
  const isYours = async (caller: Caller, author?: string) =>
    (await undoFor(caller).restores("d", { since: undefined, author })).items[0]?.isYours;
  const key = { ...tokenHolder, keyId: "NEW" };
  assert.equal(await isYours(key), true);
  assert.equal(await isYours(key, "key OLD"), true);
  assert.equal(await isYours(key, "key NEW"), false);
  assert.equal(await isYours({ ...key, name: "ben" }), false);
});

Deno.test("a renamed file shows its author, while the rename counts for whoever made it", async () => {
  const { pool, put, pass, undo, signal, restore, files } = undoPool();
  const move = (from: string, to: string, author: object) =>
    transferFile(pool, { ...author, kind: "move", from, to, replaces: true });
  await put("d/a", "hers", anna);
  await put("d/token", "nobody's");
  const at = pass();
  await move("d/a", "d/b", ben);
  await move("d/b", "d/c", ben);
  await move("d/token", "d/token 2", ben);
  assert.equal((await pool.stat("d/c")).by, "anna");
  assert.equal((await pool.stat("d/token 2")).by, undefined);
  assert.equal((await undo.plan({ folder: "d/", at, by: "anna" }, signal)).isAuthorFound, false);
  const renamedAt = pass();
  await put("d/c", "his", ben);
  assert.equal((await pool.stat("d/c")).by, "ben");
  assert.deepEqual((await pool.versions("d/c")).items.map(({ by }) => by), ["anna"]);
  assert.equal((await undo.at(renamedAt).open("d/c")).info.by, "anna");
  await restore("d/", at, true, "ben");
  assert.deepEqual(Object.keys(await files("d/")), ["d/a", "d/token"]);
});
