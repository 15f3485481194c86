// Release 0.7.0 runs a rename story, and is killed in the middle of several more renames. After
// the upgrade, every user must get the same responses, and those renames must finish.

import assert from "node:assert/strict";
import { foldersOf } from "../../shared/base/paths.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { moment, move, names, put } from "../http/past_steps.ts";
import { type Ask, asking } from "../http/team.ts";
import { tellRenameStory } from "../pool/stories/rename_story.ts";
import { addPeople, grantCarl, type People, renameDuringHold } from "./history_steps.ts";
import { fifthRelease, presentProgram, programOf } from "./releases.ts";

interface Story {
  readonly seed: number;
  readonly renames: number;
  /** A file that 0.7.0 wrongly omits from a folder's past, at these pauses. */
  readonly omitted?: { readonly folder: string; readonly name: string; readonly pauses: number[] };
  /** Code that 0.7.0 runs before it starts. */
  readonly patch?: string;
}

/** The paths to request as each user, and the URLs of links. */
interface Survey {
  readonly paths: readonly string[];
  readonly links: readonly string[];
  /** For some paths, a name that the listing must gain with the upgrade. */
  readonly gains?: ReadonlyMap<string, string>;
}

/** Where the rename of `team/PHASE/old/` stalls: a name, and the number of its write. */
const stalls = {
  copying: "team/copying/new/edited 1",
  deleting: "team/deleting/old/edited 3",
  trash: "team/trash/new/deleted 1",
};

/** A node of 0.7.0, in which those writes never finish. */
const stallingNode = `
  const { Histories } = await import("./server/engine/files/history_changes.ts");
  const [{ change }, counts] = [Histories.prototype, new Map()];
  Histories.prototype.change = function (name, options) {
    counts.set(name, (counts.get(name) ?? 0) + 1);
    const write = name + " " + counts.get(name);
    if (!${
      JSON.stringify(Object.values(stalls))
    }.includes(write)) return change.call(this, name, options);
    return new Promise(() => console.log("stalled: " + write));
  };
  await import("./server/main.ts");`;

/** The fields of responses that do not depend on when a file was written, or on its random ID. */
const stableFields = ["status", "body", "items", "name", "cid", "size", "unknown", "withheld"];

/** Runs the story of a seed, upgrades the node, and compares. */
export function checkUpgradedStory(story: Story): Promise<void> {
  return withOldPool((people) => fillPool(people, story), async (pool, check) => {
    pool.node(0).program = presentProgram;
    await pool.node(0).start();
    await pool.settled();
    await check();
  }, story.patch);
}

/**
 * Fills a node of 0.7.0, and kills it during renames. `upgrade` must start this release
 * with the same data and port before it calls `check`, and can do both repeatedly.
 */
export async function withOldPool(
  fill: (people: People) => Promise<Survey>,
  upgrade: (pool: NodePool, check: () => Promise<void>) => Promise<void>,
  patch = "",
): Promise<void> {
  const { checkout } = await programOf(fifthRelease);
  await using cleanup = new AsyncDisposableStack();
  const entry = await Deno.makeTempFile({ dir: checkout, suffix: ".ts" });
  cleanup.defer(() => Deno.remove(entry));
  await Deno.writeTextFile(entry, patch + stallingNode);
  const options = { nodes: 1, program: { checkout, entry }, flags: ["--capacity=100MiB"] };
  await NodePool.with(options, async (pool) => {
    const node = pool.node(0);
    const people = await addPeople(node.url);
    const survey = await fill(people);
    const before = await responsesTo(survey, { node, people });
    const checkRenames = await interruptRenames(node, people);
    await upgrade(pool, async () => {
      await checkRenames();
      for (const [request, after] of await responsesTo(survey, { node, people })) {
        const expected = before.get(request);
        // 0.7.0 served a deleted file through its link.
        if (after.body === "deleted" && expected.status === 200) {
          const { items } = (await people.admin("GET /api/files?limit=1000")).json;
          assert.deepEqual(items.filter(({ cid }) => request.includes(cid)), [], request);
          continue;
        }
        // A release may add fields.
        const fields = fieldsIn(expected);
        const [got, wanted] = [after, expected].map((one) =>
          JSON.parse(JSON.stringify(one, fields))
        );
        const gained = survey.gains?.get(request.split(" ")[1]);
        if (gained !== undefined && wanted.body?.items?.length > 0) {
          const index = got.body.items.findIndex(({ name }) => name === gained);
          assert.notEqual(index, -1, `${request} lacks ${gained}`);
          got.body.items.splice(index, 1);
        }
        assert.deepEqual({ request, ...got }, { request, ...wanted });
      }
    });
  });
}

/** Runs the story with links into each renamed folder, and adds upward merges and a hold. */
async function fillPool(people: People, story: Story): Promise<Survey> {
  const { admin, bob } = people;
  const [times, links, files] = [new Array<number>(), new Array<string>(), new Set<string>()];
  const pause = async () => times[times.push(await moment()) - 1];
  const rename = async ({ from, to }: { from: string; to: string }) => {
    const moved = await names(bob, `files?prefix=${from}`);
    for (const name of moved) files.add(name).add(to + name.slice(from.length));
    links.push(...await createLinks(bob, moved[0]));
    const body = { from, to, replace: true, confirm: true };
    const { json, text } = await bob("POST /api/moves", { body });
    assert.deepEqual(json.stayed, [], text);
  };
  const chooseNode = () => Promise.resolve("");
  await tellRenameStory({ ...people, rename, pause, chooseNode, isOldRelease: true }, story);
  await put(bob, { "work/a/d/e/x": "inner", "work/a/d/e/y": "deleted", "work/a/d/x": "outer" });
  await pause();
  await bob("DELETE /api/files/work/a/d/e/y");
  for (const from of ["work/a/d/", "work/a/e/"]) await rename({ from, to: "work/a/" });
  const heldAt = await renameDuringHold(people);
  for (const folder of ["work/a/", "work/b/a/", "bob/b/"]) {
    await grantCarl(admin, { folder, access: "write" });
  }
  files.add("held/old/edited").add("held/new/edited");
  const paths = [...new Set([...files].flatMap(foldersOf))].flatMap((folder) => {
    const past = folder.startsWith("held/") ? [heldAt] : times;
    return [
      `/api/files?prefix=${folder}`,
      `/api/trash?prefix=${folder}`,
      `/api/undo?folder=${folder}&at=${past[past.length >> 1]}`,
      ...past.map((at) => `/api/files?prefix=${folder}&at=${at}`),
    ];
  });
  const versions = [...files].map((name) => `/api/files/${name}?view=versions`);
  const { folder, name, pauses = [] } = story.omitted ?? {};
  const gains = new Map(
    pauses.map((pause) => [`/api/files?prefix=${folder}&at=${times[pause]}`, name]),
  );
  return { links, gains, paths: [...paths, ...versions, "/api/holds"] };
}

/** Kills the node during renames. @returns a check that they end like an uninterrupted one */
async function interruptRenames(node: NodeChild, people: People): Promise<() => Promise<void>> {
  const { bob } = people;
  const describe = async (folder: string, survey: Survey) =>
    Array.from(
      await responsesTo(survey, { node, people }),
      ([, response]) => JSON.stringify(response, stableFields).replaceAll(folder, ""),
    );
  const idsIn = async (folder: string) =>
    (await bob(`GET /api/files?prefix=${folder}`)).json.items
      .filter(({ name }) => !name.endsWith("/")).map(({ id }) => id);
  const reference = await fillFolder(people, "team/whole/");
  await move(bob, "team/whole/old/", "team/whole/new/");
  const expected = await describe("team/whole/", reference);
  const renames = [];
  for (const [phase, write] of Object.entries(stalls)) {
    const folder = `team/${phase}/`;
    const [survey, ids] = [await fillFolder(people, folder), await idsIn(`${folder}old/`)];
    const body = { from: `${folder}old/`, to: `${folder}new/` };
    const request = Promise.allSettled([bob("POST /api/moves", { body })]);
    renames.push({ folder, survey, ids, request });
    await until(write, () => node.output().includes(`stalled: ${write}`));
  }
  await node.kill();
  await Promise.all(renames.map(({ request }) => request));
  return async () => {
    let jobs = "";
    await until("the renames", async () => {
      const { status, text } = await bob("GET /api/jobs");
      jobs = text;
      return status === 200 && !text.includes('"running"');
    }, { withinMs: 90_000, detail: () => jobs });
    for (const { folder, survey, ids } of renames) {
      assert.deepEqual([folder, ...await describe(folder, survey)], [folder, ...expected]);
      assert.deepEqual(await idsIn(`${folder}new/`), ids);
    }
  };
}

/** Creates `old/` in a folder, with an earlier version, a deleted file, a reader and links. */
async function fillFolder({ admin, bob }: People, parent: string): Promise<Survey> {
  const old = `${parent}old/`;
  for (const name of ["deleted", "edited", "kept", "sub/kept"]) {
    await put(bob, { [old + name]: name });
  }
  const links = await createLinks(bob, `${old}edited`);
  const at = await moment();
  await put(bob, { [`${old}edited`]: "second" });
  await bob(`DELETE /api/files/${old}deleted`);
  await grantCarl(admin, { folder: old, access: "write" });
  const paths = [parent, old, `${parent}new/`].flatMap((folder) => [
    `/api/files?prefix=${folder}`,
    `/api/files?prefix=${folder}&at=${at}`,
    `/api/trash?prefix=${folder}`,
    `/api/files/${folder}edited?view=versions`,
  ]);
  return { paths, links };
}

/** Returns URLs of a file in three links: to its version, to the file, and to its folder. */
async function createLinks(ask: Ask, name: string): Promise<string[]> {
  const create = async (link: object): Promise<string> => {
    const body = { names: [name], ...link, expires: Date.now() + 86_400_000 };
    const { json, text } = await ask("POST /api/links", { body });
    return json.url ?? assert.fail(text);
  };
  const folder = foldersOf(name).at(-1) ?? "";
  const inFolder = await create({ kind: "folder", names: [folder] }) + name.slice(folder.length);
  return [await create({}), await create({ follow: true }), inFolder];
}

async function responsesTo(
  { paths, links }: Survey,
  { node, people }: { readonly node: NodeChild; readonly people: People },
): Promise<Map<string, object>> {
  const responses = new Map<string, object>();
  for (const [user, ask] of Object.entries({ ...people, stranger: asking(node.url) })) {
    for (const path of user === "stranger" ? links : paths) {
      const { status, json, text } = await ask(`GET ${path}`);
      assert.ok([200, 403, 404, 410].includes(status), `${path}: ${text}`);
      // The pool's first secret does not carry revoked links over, so their signatures are invalid.
      const fault = json?.fault === "damaged" ? "ended" : json?.fault;
      responses.set(`${user} ${path}`, { status, body: status === 200 ? json ?? text : fault });
    }
  }
  return responses;
}

function fieldsIn(value: unknown): string[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([field, inner]) => [field, ...fieldsIn(inner)]);
}
