// The cost of reading a folder's history must grow at most linearly with its renames and merges.

import assert from "node:assert/strict";
import { Catalog } from "../../server/engine/names/catalog.ts";
import { Lineage } from "../../shared/files/lineage.ts";
import { type Office, withOffice } from "../http/office.ts";
import { moment, put } from "../http/past_steps.ts";
import { followedMoves } from "../../server/engine/jobs/undo/renamed_folders.ts";
import { encodeEntry, noEntry } from "../../shared/files/file_entry.ts";

/** The source and the target of each rename, below `team/`. */
const histories: Record<string, (index: number) => [string, string]> = {
  "merges of one subfolder name": () => ["p/sub/", "p/"],
  "merges of different subfolders": (index) => [`p/sub${index}/`, "p/"],
  "a chain of renames": (index) => [`p${index}/`, `p${index + 1}/`],
};
const renamesPerRound = 5;

for (const [title, pairOf] of Object.entries(histories)) {
  Deno.test(`history costs linear time after ${title}`, async () => {
    using records = countCalls(Catalog.prototype, "getAny", (key) => key.name);
    using scans = countCalls(Catalog.prototype, "page", (page) => page.within?.prefix);
    using steps = countCalls(Lineage.prototype, "nextMove", (name) => name);
    await withOffice(async (office) => {
      const { bob, order } = office;
      const foldersAt = (index: number) => pairOf(index).map((folder) => `team/${folder}`);
      const [first] = foldersAt(0);
      await put(bob, { [`${first}kept`]: "kept", [`${first}deleted`]: "deleted" });
      const at = await moment();
      await order(`DELETE /api/files/${first}deleted`);
      const costs: Record<string, number[]> = {};
      for (let index = 0; index < 3 * renamesPerRound; index++) {
        const [from, to] = foldersAt(index);
        await put(bob, { [`${from}edited`]: `${index}` });
        await order("POST /api/moves", { from, to, replace: true, confirm: true });
        if ((index + 1) % renamesPerRound !== 0) continue;
        for (const [name, read] of Object.entries(await prepareReads(office, to, at))) {
          records.count = scans.count = steps.count = 0;
          await read();
          (costs[`${name}: reads`] ??= []).push(records.count + scans.count);
          (costs[`${name}: steps`] ??= []).push(steps.count);
        }
      }
      for (const [name, [one, two, three]] of Object.entries(costs)) {
        assert.ok(three - two <= two - one + 10, `${name}: ${costs[name]}`);
      }
    });
  });
}

/** The renames of one round, and how many of them a view of the parent folder hides. */
const returns: Record<string, [renamesOf: (index: number) => string[], hidden: number]> = {
  "round trips through one name": [(index) => [`p${index} new`, `new p${index}`], 2],
  "round trips through another folder's old name": [() => ["p old", "old p"], 0],
  "both kinds of round trips": [() => ["p old", "old p", "q new", "new q"], 2],
};

for (const [title, [renamesOf, hidden]] of Object.entries(returns)) {
  Deno.test(`followedMoves() costs linear time after ${title}`, async () => {
    const timeline = [{ from: 2, content: "" }, { from: 1, content: "file" }];
    const value = { ...encodeEntry({ ...noEntry, timeline }), stamp: [2, 0] };
    const catalog = {
      whenCached: (read) => read(),
      page: ({ within: { kind, prefix } }) =>
        prefix === "team/new/" ? [] : [{ key: { kind, name: `${prefix}file` }, value }],
    };
    const costOf = async (rounds: number, author: string | undefined) => {
      using scans = countCalls(catalog, "page", (page) => page.within.prefix);
      using steps = countCalls(Lineage.prototype, "nextMove", (name) => name);
      const moves = [...Array(rounds).keys()].flatMap(renamesOf).map((pair, index) => {
        const [from, to] = pair.split(" ").map((name) => `team/${name}/`);
        return { from, to, movedAt: index + 2 };
      });
      const subfolders = new Map(moves.map(({ from }) => [from, []]));
      const view = { folder: "team/", at: 1, author, lineage: new Lineage(moves), subfolders };
      const followed = await followedMoves({ catalog, clock: { now: () => 0 } }, view);
      assert.equal(followed.moves.length, author ? moves.length : hidden * rounds);
      return scans.count + steps.count;
    };
    for (const author of [undefined, "somebody else"]) {
      const [few, many] = [await costOf(20, author), await costOf(80, author)];
      assert.ok(many <= 4 * few + 10, `${few} calls, and ${many} for four times the renames`);
    }
  });
}

async function prepareReads({ bob, link, order }: Office, folder: string, at: number) {
  // The sharing page finds the state of each link, so every round must have as many.
  for (const { id } of (await order("GET /api/links")).items) {
    await order(`DELETE /api/links/${id}`);
  }
  // A link searches for its content only if the linked name no longer has it.
  await put(bob, { [`${folder}linked`]: "linked" });
  const { url } = await link(bob, { names: [`${folder}linked`] });
  await order("POST /api/moves", { from: `${folder}linked`, to: `team/moved${await moment()}` });
  const get = (path: string) => async () => {
    const { status, text } = await bob(`GET ${path}`);
    assert.ok(status === 200, `${path}: ${text}`);
  };
  return {
    listing: get(`/api/files?prefix=${folder}&at=${at}`),
    "parent's listing": get(`/api/files?prefix=team/&at=${at}`),
    file: get(`/api/files/${folder}kept?at=${at}`),
    plan: get(`/api/undo?folder=${folder}&at=${at}`),
    "parent's plan": get(`/api/undo?folder=team/&at=${at}`),
    trash: get(`/api/trash?prefix=${folder}`),
    link: get(url),
    origins: () => order(`GET /ui/sharing?name=${folder}`),
  };
}

/** Counts the calls of a method for names in `team/`, until it is disposed. */
function countCalls(target: object, method: string, nameOf: (argument) => string | undefined) {
  const original = target[method];
  const counter = { count: 0, [Symbol.dispose]: () => void (target[method] = original) };
  target[method] = function (...args: unknown[]) {
    if (nameOf(args[0])?.startsWith("team/")) counter.count++;
    return original.apply(this, args);
  };
  return counter;
}
