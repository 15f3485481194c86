// Stories in which the folders that the steps use are data sets. The model does not predict what a
// data set refuses, so they have one check only, after every step: a frozen file never changes.

import assert from "node:assert/strict";
import { repetitions } from "../../repetitions.ts";
import { simulatedTest } from "../../sim/world/simulate.ts";
import { Dice } from "./dice.ts";
import { emptyModel, type Model, token } from "./model.ts";
import { filesBelow } from "./model_files.ts";
import { prologue } from "./office.ts";
import { advance, plotOf } from "./plot.ts";
import { Stage } from "./stage.ts";
import { type Act, knownFolders, queryOf } from "./step.ts";
import { Visitor } from "./visitor.ts";

/** The files of each data set, by its CID: one line for each, with its relative name. */
type Contents = Map<string, readonly string[]>;

interface Row {
  readonly name: string;
  readonly cid: string;
}

// deno-fmt-ignore
const steps = [
  "write", "write", "write", "delete", "move", "copy", "rename a folder", "delete a folder",
  "restore from the trash", "restore a version", "restore an earlier time", "change a file's mode",
  "delete, and press Undo", "move a file, and press Undo", "move a folder, and press Undo",
  "copy a folder", "set versioning", "delete a kept version",
];
const stories = repetitions({ gate: 2, exhaustive: 24 });
const stepsBetweenFreezes = 6;

simulatedTest("a frozen file never changes, whatever the steps of a story do", async () => {
  await using stage = await Stage.open(1);
  await stage.settled();
  const office = emptyModel(1);
  for (const plan of prologue) {
    assert.ok(await perform(stage, { act: plan(office), model: office }));
  }
  await stage.save();
  let [judged, refused] = [0, 0];
  for (let seed = 1; seed <= stories; seed++) {
    await stage.reset(seed);
    const [model, contents] = [structuredClone(office), new Map() as Contents];
    const admin = new Visitor(stage, { who: token, url: urlOf(stage), lines: stage.script });
    let [roots, position] = [new Map<string, string>(), 0];
    for (const { step, dice } of plotOf(steps)(model, seed)) {
      if (++position % stepsBetweenFreezes === 4) {
        await freezeInPlace(admin, { model, dice: new Dice(seed, `${position} freeze`), contents });
        roots = await checkFrozen(admin.admin, { contents, before: new Map() });
      }
      const act = step.plan(model, dice);
      if (act === undefined) continue;
      stage.script.push("", `# ${act.who.title} ${act.says} (${act.way})`);
      const heard: string[] = [];
      await perform(stage, { act, model, heard });
      if (heard.some((text) => text.includes("is a frozen data set"))) refused++;
      roots = await checkFrozen(admin.admin, { contents, before: roots }).catch((error) => {
        throw new Error(`Story ${seed}:\n${stage.script.join("\n")}`, { cause: error });
      });
      judged += roots.size;
    }
  }
  assert.ok(judged > 0 && refused > 0, `judged ${judged} data sets, and saw ${refused} refusals`);
});

function urlOf({ pool }: Stage): string {
  return pool.running[0].url;
}

/** A step's own expectations assume that nothing is frozen, so their failure is a refusal here. */
async function perform(
  stage: Stage,
  { act, model, heard = [] }: { act: Act; model: Model; heard?: string[] },
): Promise<boolean> {
  const visitor = new Visitor(stage, { ...act, url: urlOf(stage), lines: stage.script, heard });
  const { ok } = await act.perform(visitor).catch(() => ({ ok: false }));
  advance(model, { act, ok });
  await stage.markTime(model.step - 1, { isExact: false });
  return ok;
}

/** Replaces a subfolder that has files with a data set of them, so that later steps aim at it. */
async function freezeInPlace(
  admin: Visitor,
  { model, dice, contents }: { model: Model; dice: Dice; contents: Contents },
): Promise<void> {
  const filled = [...knownFolders(model)].filter((name) => filesBelow(model, name).size > 0);
  const folder = dice.pick("folder", filled);
  if (folder === undefined) return;
  const spare = `spare-${model.step}/`;
  const made = await admin.json("POST", "/api/freeze", { from: folder, to: spare });
  if (!made.ok) return;
  const { cid } = JSON.parse(made.text).dataSet;
  await admin.api("DELETE", `/api/folders${queryOf({ name: folder, "keep-access": "1" })}`);
  await admin.json("POST", "/api/moves", { from: spare, to: folder, confirm: true });
  const rows = await rowsOf(admin);
  for (const root of [spare, folder]) {
    if ((await frozenAt(admin, root))?.cid === cid) contents.set(cid, linesOf(rows, root));
  }
}

/** Checks that each data set is whole, or has left as a whole. @returns their CIDs, by folder */
async function checkFrozen(
  admin: Visitor,
  { contents, before }: { contents: Contents; before: ReadonlyMap<string, string> },
): Promise<Map<string, string>> {
  const [rows, roots] = [await rowsOf(admin), new Map<string, string>()];
  for (const { name } of rows.filter((row) => row.name.endsWith("/"))) {
    const frozen = await frozenAt(admin, name);
    if (frozen === undefined) continue;
    roots.set(name, frozen.cid);
    assert.ok(frozen.isComplete, `${name} is incomplete`);
    assert.deepEqual(linesOf(rows, name), contents.get(frozen.cid), `${name} has changed`);
  }
  for (const [root, cid] of before) {
    const [left] = linesOf(rows, root).filter((line) => contents.get(cid)?.includes(line));
    const isSplit = left !== undefined && roots.get(root) !== cid;
    assert.ok(!isSplit, `${root} is no data set any more, but still has ${left}`);
  }
  return roots;
}

async function rowsOf({ admin }: Visitor): Promise<Row[]> {
  return (await admin.get("/api/files?prefix=&limit=1000")).items;
}

async function frozenAt({ admin }: Visitor, name: string) {
  return (await admin.get(`/api/folders${queryOf({ name })}`))?.frozen;
}

function linesOf(rows: readonly Row[], root: string): string[] {
  return rows.filter(({ name }) => name.startsWith(root) && !name.endsWith("/"))
    .map(({ name, cid }) => `${name.slice(root.length)} ${cid}`);
}
