// A story of many renames and merges among a few folder names, under skewed clocks. Every step must
// succeed, and the pool must match the model (rename_model.ts).

import assert from "node:assert/strict";
import { move, restore } from "../../http/past_steps.ts";
import type { Ask } from "../../http/team.ts";
import { Dice } from "./dice.ts";
import { parentOf, topOf } from "./model.ts";
import { RenameModel, type Snapshot } from "./rename_model.ts";
import type { Venue } from "./rename_venues.ts";

/**
 * How often a story may advance the clock to take a snapshot. The limit keeps file versions from
 * expiring during the story.
 */
const pausesMax = 20;
const tops = ["work/", "bob/"];
const folders = ["work/a/", "work/b/", "work/c/", "work/a/a/", "work/b/a/", "bob/a/", "bob/b/"];
const fileNames = ["x", "y", "z"];
/**
 * The maximum number of writes to files with the same base name, such as `a/x` and `b/x`. Folder
 * merges can combine their versions in one file, which must stay within the pool's version limit.
 */
const writesPerFileNameMax = 18;

interface Story {
  readonly venue: Venue;
  readonly model: RenameModel;
  readonly told: string[];
  readonly written: string[];
  readonly ids: Set<string>;
}

/** Runs the story of a seed. @throws an error that lists the steps so far */
export async function tellRenameStory(
  venue: Venue,
  { seed, renames = 40 }: { readonly seed: number; readonly renames?: number },
): Promise<void> {
  const story: Story = { venue, model: new RenameModel(), told: [], written: [], ids: new Set() };
  const { model, told } = story;
  try {
    for (const user of ["anna", "bob"]) {
      await grant(venue, user, { folder: "work/", access: "write" });
    }
    for (let step = 0; renames > 0; step++) {
      const dice = new Dice(seed, `${seed} ${step}`);
      told.push(await venue.chooseNode(dice));
      if (dice.chance("rename", 0.45) && await renameFolder(story, dice)) {
        renames--;
        await checkPresent(story);
        await checkNewReader(story, dice);
        const snapshot = dice.pick("time", model.snapshots.keys());
        if (snapshot !== undefined) await checkPast(story, model.snapshots[snapshot]);
      } else await changeFile(story, dice);
      if (!dice.chance("pause", 0.15) || model.snapshots.length === pausesMax) continue;
      model.takeSnapshot(await venue.pause());
      told.push(`time ${model.snapshots.at(-1)?.at}`);
    }
    const dice = new Dice(seed, `${seed} end`);
    told.push(await venue.chooseNode(dice));
    await checkNothingLost(story);
    await checkRestore(story, dice);
  } catch (cause) {
    throw new Error(`Rename story ${seed} failed after:\n${told.join("\n")}`, { cause });
  }
}

async function renameFolder(story: Story, dice: Dice): Promise<boolean> {
  const { venue, model } = story;
  const from = dice.pick("from", folders.filter((one) => model.files(one).length > 0));
  if (from === undefined) return false;
  const to = choose(
    dice,
    "to",
    folders.filter((one) => !one.startsWith(from) && !from.startsWith(one)),
  );
  say(story, `rename ${from} to ${to}`);
  const files = model.files(from).length;
  await venue.rename({ from, to }, { dice, files, say: (text) => say(story, text) });
  model.renameFolder({ from, to });
  return true;
}

async function changeFile(story: Story, dice: Dice): Promise<void> {
  const { venue: { bob }, model, written, ids } = story;
  const kind = choose(dice, "change", [
    "create",
    "create too",
    "edit",
    "delete",
    "move",
    "restore",
  ]);
  const file = dice.pick("file", model.files(), { key: ({ name }) => name });
  const folder = choose(dice, "folder", folders);
  if (file && kind === "move") {
    const to = folder + file.name.at(-1);
    // Skip moves onto an existing file, and moves within the file's own folder. The pool may treat
    // the latter as an editor saving a file, which other tests cover.
    if (model.slot(to).current || to.startsWith(parentOf(file.name))) return;
    say(story, `move ${file.name} to ${to}`);
    await move(bob, file.name, to);
    return model.move({ from: file.name, to });
  }
  if (file && model.files().length > 1 && (kind === "delete" || kind === "restore")) {
    say(story, `${kind === "restore" ? "delete and restore" : kind} ${file.name}`);
    await bob(`DELETE /api/files/${file.name}`);
    if (kind === "delete") return model.set(file.name, undefined);
    return void await bob(`POST /api/trash?prefix=${file.name}`);
  }
  const name = file && kind === "edit" ? file.name : folder + choose(dice, "name", fileNames);
  if (written.filter((one) => one.at(-1) === name.at(-1)).length >= writesPerFileNameMax) return;
  const size = written.push(name);
  say(story, `write ${size} to ${name}`);
  const { json: { id } } = await bob(`PUT /api/files/${name}`, { body: "x".repeat(size) });
  const { current } = model.slot(name);
  assert.ok(current ? id === current.id : !ids.has(id), "only an overwrite keeps an ID");
  ids.add(id);
  model.set(name, { id, size });
}

async function checkPresent({ venue: { bob }, model }: Story): Promise<void> {
  const lines = (files) => files.map(({ name, size, id }) => `${name} ${size} ${id}`).sort();
  assert.deepEqual(lines(await list(bob, "")), lines(model.files()));
}

/**
 * Gives a user access to one folder, and checks that they see none of its past. A permission of
 * 0.10.0 may show that, but nothing of an earlier folder that had the same name.
 */
async function checkNewReader(story: Story, dice: Dice): Promise<void> {
  const { venue, model } = story;
  const folder = choose(dice, "granted", folders);
  await grant(venue, "carl", { folder, access: "write" });
  const pastOf = (name: string): number[] => {
    const { earlier, deleted, uncertain } = model.slot(name);
    return [...earlier, ...deleted, ...uncertain, ...model.tracesFor(name, folder)];
  };
  await checkReader(story, { folder, pastOf: venue.isOldRelease ? pastOf : () => [] });
  if (venue.backdate) {
    await venue.backdate();
    await checkReader(story, { folder, pastOf });
  }
  await grant(venue, "carl", { folder, access: "none" });
  for (const [name, { earlier, deleted }] of model.slots) {
    if (!name.startsWith(folder)) continue;
    const seen = await versionsOf(venue.bob, name);
    const lacking = [...earlier, ...deleted].filter((size) => !seen.includes(size));
    assert.deepEqual(lacking, [], `${name} lacks versions`);
  }
}

async function checkReader(
  { venue: { carl }, model }: Story,
  { folder, pastOf }: { readonly folder: string; readonly pastOf: (name: string) => number[] },
): Promise<void> {
  const readable = new Set(model.files(folder).map(({ size }) => size));
  for (const name of [...model.slots.keys()].filter((one) => one.startsWith(folder))) {
    const allowed = pastOf(name);
    const exposed = (await versionsOf(carl, name)).filter((size) => !allowed.includes(size));
    assert.deepEqual(exposed, [], `${name} exposes versions to ${folder}`);
    for (const size of allowed) readable.add(size);
  }
  for (const { at } of model.snapshots.slice(-2)) {
    const files = await list(carl, `prefix=${folder}&at=${at}`);
    assert.deepEqual(
      linesOf(files.filter(({ size }) => !readable.has(size))),
      [],
      `${folder} at ${at}`,
    );
  }
}

/** Checks that bob finds every content under some name, even if a rename has left it behind. */
async function checkNothingLost({ venue: { bob }, model, written }: Story): Promise<void> {
  const found = new Set(model.files().map(({ size }) => size));
  for (const name of model.slots.keys()) {
    for (const size of await versionsOf(bob, name)) found.add(size);
  }
  const lost = written.map((_, at) => at + 1).filter((size) => !found.has(size));
  assert.deepEqual(lost, [], "some contents are lost");
}

/** The sizes of a name's earlier versions, including those of its deleted files. */
async function versionsOf(ask: Ask, name: string): Promise<number[]> {
  const { json: { items = [], deleted = [] } } = await ask(`GET /api/files/${name}?view=versions`);
  return [...items, ...deleted].map(({ size }) => size);
}

/**
 * Checks listings as of a snapshot's time. Top-level folders must list files under the paths they
 * had then, and a folder renamed since must list its former files under its new name.
 */
async function checkPast({ venue: { bob } }: Story, { at, files }: Snapshot): Promise<void> {
  for (const top of tops) {
    assert.deepEqual(
      linesOf(await list(bob, `prefix=${top}&at=${at}`)),
      linesOf(files.filter(({ name }) => topOf(name) === top)),
      `${top} at ${at}`,
    );
  }
  for (const [folder, moved] of Map.groupBy(files, ({ currentName }) => parentOf(currentName))) {
    const listed = await list(bob, `prefix=${folder}&at=${at}`);
    // If folders were merged since the snapshot, several of its files can have the same path now.
    // The listing may show any one of them.
    for (const [name, sources] of Map.groupBy(moved, ({ currentName }) => currentName)) {
      const { size } = listed.find((one) => one.name === name) ?? {};
      assert.ok(sources.some((one) => one.size === size), `${name} at ${at} is ${size}`);
    }
  }
}

async function checkRestore(story: Story, dice: Dice): Promise<void> {
  const { venue: { bob }, model } = story;
  const { at, files } = model.snapshots[choose(dice, "time", [...model.snapshots.keys()])];
  say(story, `restore work/ to ${at}`);
  await restore(bob, { folder: "work/", at, trashNewer: true, confirm: true });
  const expected = files.filter(({ name }) => topOf(name) === "work/");
  assert.deepEqual(linesOf(await list(bob, "prefix=work/")), linesOf(expected));
  const ids = (await list(bob, "")).map(({ id }) => id);
  assert.equal(new Set(ids).size, ids.length, "each ID has one name");
}

async function list(ask: Ask, query: string): Promise<ReturnType<RenameModel["files"]>> {
  const { json, text } = await ask(`GET /api/files?limit=1000&${query}`);
  assert.ok(json.items, text);
  return json.items.filter(({ name }) => !name.endsWith("/"));
}

function linesOf(files: readonly { name: string; size: number }[]): string[] {
  return files.map(({ name, size }) => `${name} ${size}`).sort();
}

async function grant({ admin }: Venue, user: string, permission: object): Promise<void> {
  const { status, text } = await admin(`PATCH /api/users/${user}`, {
    body: { grants: [permission] },
  });
  assert.ok(status < 300, text);
}

function choose<Item>(dice: Dice, question: string, items: readonly Item[]): Item {
  return dice.pick(question, items) ?? assert.fail(`no choice for ${question}`);
}

function say({ told }: Story, text: string): void {
  told.push(`${told.pop()} ${text}`);
}
