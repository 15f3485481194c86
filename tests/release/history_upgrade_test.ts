// Tests that an upgrade does not change what each user sees in the trash, in version lists,
// and in listings as of an earlier time.

import assert from "node:assert/strict";
import { NodePool } from "../e2e/node_pool.ts";
import { needing } from "../gate/needs.ts";
import { moment, move, put } from "../http/past_steps.ts";
import { repetitions } from "../repetitions.ts";
import { addPeople, fileNames, grantCarl, type People, renameDuringHold } from "./history_steps.ts";
import { fourthRelease, lastRelease, presentProgram, programOf } from "./releases.ts";
import { checkUpgradedStory } from "./upgraded_story.ts";

const folders = ["team/", "team/draft/", "team/final/", "bob/private/", "held/old/", "held/new/"];

Deno.test({
  ...needing(["git"], "0.6.0, the last release and this one show the same past to the same people"),
  async fn() {
    const earlier = await programOf(lastRelease);
    // 0.6.0 stores no file IDs or fates, so later releases must infer them.
    const first = await programOf(fourthRelease);
    const flags = ["--capacity=100MiB"];
    await NodePool.with({ nodes: 1, program: first, flags }, async (pool) => {
      const node = pool.node(0);
      const people = await addPeople(node.url);
      const times = [await renameDuringHold(people)];
      for (const [round, program] of [earlier, presentProgram].entries()) {
        times.push(...await reuseNames(people, round));
        const before = await viewsOf(people, times);
        assert.deepEqual(before["carl /api/trash"], [], "a new folder has no trash");
        assert.ok(before["anna /api/trash"].length > 0, "readers of the parent see traces");
        await node.stop();
        node.program = program;
        await node.start();
        await pool.settled();
        assert.deepEqual(await viewsOf(people, times), before);
      }
      const idOf = async (name: string) =>
        (await people.bob(`GET /api/files/${name}?view=info`)).json.id;
      const derived = await idOf("held/new/edited");
      assert.match(derived, /^[0-9a-f]{24}$/);
      await move(people.bob, "held/new/edited", "bob/mine");
      await put(people.bob, { "bob/mine": "changed" });
      assert.equal(await idOf("bob/mine"), derived);
    });
  },
});

// The gate has only the scenario above, since a random story repeats it with other renames.
if (repetitions({ gate: false, exhaustive: true })) {
  Deno.test({
    ...needing(
      ["git"],
      "an upgrade keeps the past of a rename story, and finishes interrupted renames",
    ),
    fn() {
      // work/c/ was work/b/, and contained a/x. 0.7.0 omits that file, because the folder itself
      // was later called work/b/a/.
      const omitted = { folder: "work/c/", name: "work/c/a/x", pauses: [0, 1] };
      return checkUpgradedStory({ seed: 1, renames: 10, omitted });
    },
  });
}

/**
 * Reuses the name team/draft/ for three successive folders. The first two are filled and renamed,
 * and carl gets access to the third.
 * @returns a time before each of the two renames
 */
async function reuseNames({ admin, bob }: People, round: number): Promise<number[]> {
  const times: number[] = [];
  await grantCarl(admin, { folder: "team/draft/", access: "none" });
  for (const to of ["team/final/", "bob/private/"]) {
    for (const [index, name] of ["edited", "edited", "deleted", "moved", "moved"].entries()) {
      await put(bob, { [`team/draft/${name}`]: `${round} ${to} ${index}` });
    }
    times.push(await moment());
    await bob("DELETE /api/files/team/draft/deleted");
    await move(bob, "team/draft/moved", "team/draft/renamed");
    const body = { from: "team/draft/", to, replace: true, confirm: true };
    assert.deepEqual((await bob("POST /api/moves", { body })).json.stayed, []);
    await moment();
  }
  await put(bob, { "team/draft/edited": `new ${round}` });
  await grantCarl(admin, { folder: "team/draft/", access: "write" });
  return times;
}

async function viewsOf(people: People, times: number[]): Promise<Record<string, string[]>> {
  const paths = folders.flatMap((folder) => [
    ...times.map((at) => `/api/files?prefix=${folder}&at=${at}`),
    ...fileNames.map((name) => `/api/files/${folder}${name}?view=versions`),
  ]);
  const views: Record<string, string[]> = {};
  for (const [user, ask] of Object.entries(people)) {
    for (const path of ["/api/trash", ...paths]) {
      const { status, json } = await ask(`GET ${path}`);
      views[`${user} ${path}`] = json.items?.map(({ name, cid }) => `${name} ${cid}`).sort() ??
        [`${status}`];
    }
  }
  return views;
}
