// Tests that an upgrade or downgrade does not change what each user sees in the trash, in version
// lists, and in listings as of an earlier time.

import assert from "node:assert/strict";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { moment, move, put } from "../http/past_steps.ts";
import { type Ask, asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { fourthRelease, lastRelease, presentProgram, programOf } from "./releases.ts";

type People = Record<"admin" | "anna" | "bob" | "carl", Ask>;

const folders = ["team/", "team/draft/", "team/final/", "bob/private/", "held/old/", "held/new/"];
const fileNames = ["edited", "deleted", "moved", "renamed"];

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
      for (const [round, program] of [presentProgram, earlier, presentProgram].entries()) {
        times.push(...await reuseNames(people, round));
        const before = await viewsOf(people, times);
        assert.deepEqual(before["carl /api/trash"], [], "a new folder has no trash");
        assert.ok(before["anna /api/trash"].length > 0, "readers of the parent see traces");
        await node.stop();
        node.program = program;
        await node.start();
        await pool.formed();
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

async function addPeople(url: string): Promise<People> {
  const admin = asking(url, { authorization: `Bearer ${testToken}` });
  const add = async (name: string, granted: string[]) => {
    const grants = granted.map((folder) => ({ folder, access: "write" }));
    await admin("POST /api/users", { body: { name, grants } });
    const { json } = await admin(`POST /api/users/${name}/keys`, { body: { label: "test" } });
    return asking(url, { authorization: `Bearer ${json.secret}` });
  };
  const shared = ["team", "held"];
  return {
    admin,
    anna: await add("anna", shared),
    bob: await add("bob", shared),
    carl: await add("carl", []),
  };
}

/**
 * Overwrites enough files to trigger a hold, and then renames their folder.
 * @returns a time before the files were overwritten
 */
async function renameDuringHold({ admin, bob }: People): Promise<number> {
  const writeAll = async (letter: string) => {
    for (const name of [...fileNames, ..."abcdefghij"]) {
      await put(bob, { [`held/old/${name}`]: name.padEnd(120_000, letter) });
    }
  };
  await writeAll("x");
  const at = await moment();
  await writeAll("y");
  await until("a hold", async () => (await admin("GET /api/holds")).text.includes("held/"));
  await move(bob, "held/old/", "held/new/");
  await grantCarl(admin, { folder: "held/old/", access: "read" });
  return at;
}

/**
 * Reuses the name team/draft/ for three successive folders. The first two are filled and renamed,
 * and carl gets read access to the third.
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
  await grantCarl(admin, { folder: "team/draft/", access: "read" });
  return times;
}

function grantCarl(admin: Ask, grant: object): Promise<unknown> {
  return admin("PATCH /api/users/carl", { body: { grants: [grant] } });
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
