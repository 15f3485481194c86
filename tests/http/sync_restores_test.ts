// What the computers that sync a folder do after an attack on it was undone.

import assert from "node:assert/strict";
import { join } from "node:path";
import { until } from "../e2e/until.ts";
import { change, failureOf, textsOf } from "../unit/server/sync/synced_folders.ts";
import type { VerbBench } from "../unit/server/apps/cli/verb_bench.ts";
import { type Office, withCommandLine, withOffice } from "./office.ts";

interface Scene {
  readonly office: Office;
  /** Anna's infected computer, with a new key, and Bob's clean one. */
  readonly annas: VerbBench;
  readonly bobs: VerbBench;
  readonly good: Record<string, string>;
}

const sync = ["sync", "--once", "here", "team/offers"];
const [uploaded, all] = [30, 34];

function filesOf({ folder }: VerbBench, { isAside = false } = {}): Record<string, string> {
  const files = Object.entries(textsOf(join(folder, "here")));
  return Object.fromEntries(
    files.filter(([name]) => name.startsWith(".skyring-aside") === isAside),
  );
}

/** Ransomware encrypts most files, and some more after its key was revoked. Then comes the undo. */
function afterUndo(use: (scene: Scene) => Promise<void>): Promise<void> {
  return withOffice((office) => {
    const person = { key: office.anna.key };
    return withCommandLine(
      { ...office, person },
      (annas) =>
        withCommandLine({ ...office, person: office.bob }, async (bobs) => {
          const { order } = office;
          const here = join(annas.folder, "here");
          const encrypt = (index: number) => {
            change(here, `docs/${index}.locked`, `encrypted ${index}`);
            change(here, `docs/${index}`, undefined);
          };
          for (let index = 0; index < all; index++) change(here, `docs/${index}`, `good ${index}`);
          for (const computer of [annas, bobs]) await computer.run(...sync);
          const good = filesOf(bobs);
          const at = Date.now();
          await until("a later time", () => Date.now() > at);
          for (let index = 0; index < uploaded; index++) encrypt(index);
          change(here, "docs/unrelated.txt", "new");
          await assert.rejects(annas.run(...sync), /30 new files with similar names.*revoke this/);
          await bobs.run(...sync);
          assert.deepEqual(filesOf(bobs), { ...good, "docs/unrelated.txt": "new" });
          await annas.run(...sync, "--force");
          await assert.rejects(bobs.run(...sync), /missing from the pool.*`skyring holds`/);
          await order(`DELETE /api/users/anna/keys/${person.key.id}`);
          for (let index = uploaded; index < all; index++) encrypt(index);
          change(here, "a.txt", "encrypted");
          change(here, "ransom/note", "pay");
          Deno.renameSync(join(here, "sub"), join(here, "sub.locked"));
          const { id } = await order("POST /api/undo", { folder: "team", at, trashNewer: true });
          const job = await until("the end of the undo", async () => {
            const job = await order(`GET /api/jobs/${id}`);
            return !["waiting", "running"].includes(job.state) && job;
          });
          assert.equal(job.state, "done", job.error?.detail);
          person.key = await order("POST /api/users/anna/keys", { label: "cleaned" });
          await use({ office, annas, bobs, good });
        }),
    );
  });
}

Deno.test("after an undo, sync holds back local changes and offers to replace them", () =>
  afterUndo(async ({ annas, bobs, good }) => {
    change(bobs.folder, "here/by bob", "new");
    assert.equal((await bobs.run(...sync)).complaints, "");
    const expected = { ...good, "by bob": "new" };
    assert.deepEqual(filesOf(bobs), expected);
    for (const flags of [[], ["--force"]]) {
      assert.match(await failureOf(annas, ...sync, ...flags), /reverted your .*--after-undo/);
      assert.equal((await bobs.run(...sync)).said, "");
    }
    assert.equal(filesOf(annas)["docs/0"], "good 0");

    annas.answers.push("y");
    assert.match((await annas.run(...sync)).complaints, /kept in .*\.skyring-aside/);
    assert.deepEqual(filesOf(annas), expected);
    assert.equal(Object.keys(filesOf(annas, { isAside: true })).length, all - uploaded + 3);
    assert.equal((await bobs.run(...sync)).said, "");
    change(annas.folder, "here/a.txt", "work resumes");
    assert.deepEqual(await annas.run(...sync), { said: "uploaded a.txt", complaints: "" });
    change(annas.folder, "here/after the reset", "the decision is remembered");
    assert.match((await annas.run(...sync, "--reset")).said, /uploaded after the reset/);
  }));

Deno.test("after an undo, sync holds back local changes without its state, until it is told", () =>
  afterUndo(async ({ office, annas, bobs, good }) => {
    change(annas.folder, "here/.skyring-sync", "encrypted");
    annas.answers.push("n", "n");
    for (const flags of [[], ["--reset"]]) {
      assert.match(
        await failureOf(annas, ...sync, ...flags),
        /on [\d-]+ [\d:]+ UTC reverted your changes/,
      );
    }
    await bobs.run(...sync);
    assert.deepEqual(filesOf(bobs), good);
    await assert.rejects(annas.run(...sync, "--after-undo", "x"), /expected replace or upload/);
    await annas.run(...sync, "--after-undo", "upload");
    await bobs.run(...sync);
    assert.equal(filesOf(bobs)["ransom/note"], "pay");

    const { anna, carl, bob } = office;
    assert.equal((await carl("GET /api/restores?folder=team/offers")).status, 403);
    assert.deepEqual((await carl("GET /api/restores?folder=carl")).json.items, []);
    assert.equal((await anna("GET /api/restores?folder=team/offers")).status, 401);
    const asked = "GET /api/restores?folder=team/offers&author=anna";
    assert.equal((await bob(asked)).json.items[0].isYours, true);
  }));
