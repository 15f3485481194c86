// The invariants of the planner, for any three sides at all.

import assert from "node:assert/strict";
import { fc } from "../../../property.ts";
import { modeOf } from "../../../../shared/files/file_attributes.ts";
import { missingDisks } from "../../../../shared/sync/inner_disks.ts";
import {
  bare,
  foldersAbove,
  foldersAboveAll,
  isFolder,
  outermostIn,
} from "../../../../shared/base/paths.ts";
import { planRound } from "../../../../shared/sync/sync_plan.ts";

const names = ["a", "A", "a/", "a/b", "a/B", "A/b", "a/b/", "a/b/c", "d", "e"];
const side = fc.uniqueArray(fc.tuple(fc.constantFrom(...names), fc.constantFrom("1", "2", "3")), {
  selector: ([name]) => name,
});

function filesOf(texts: readonly (readonly [string, string])[], ctime = 0) {
  return new Map(texts.map(([name, text]) => {
    const [cid, kind] = isFolder(name) ? ["", "folder" as const] : [text, "file" as const];
    const stamp = { size: cid.length, mtime: 0, ctime, inode: 0 };
    return [name, { ...stamp, cid, chunkBytes: 1, mode: modeOf(kind, 0o755) }];
  }));
}

/** What a disk can hold of these names, with all their folders. */
function onDisk(texts: readonly (readonly [string, string])[]) {
  const folders = foldersAboveAll(texts.map(([name]) => isFolder(name) ? `${name}x` : name));
  const files = texts.filter(([name]) => !folders.has(`${bare(name)}/`));
  return filesOf([...files, ...[...folders].map((name) => [name, ""] as const)], 1);
}

Deno.test("planRound() gives up only common content, and touches no held name", () => {
  const holds = fc.subarray(["a", "a/b", "d"]);
  const property = fc.property(side, side, side, holds, fc.boolean(), (...given) => {
    const [here, there, common] = [onDisk(given[0]), filesOf(given[1]), filesOf(given[2])];
    const held = new Map(given[3].map((name) => [name, {}]));
    const cids = new Map([...here].map(([name, { cid }]) => [name, [cid]]));
    const { steps } = planRound({ here, there, common, held, cids, ignoresCase: () => given[4] });
    const touched = steps.flatMap(({ name, from }) => from === undefined ? [name] : [name, from]);
    assert.equal(new Set(touched).size, touched.length);
    assert.deepEqual(touched.filter((name) => outermostIn(name, held) !== undefined), []);
    for (const { deed, name, from = name } of steps.filter(({ name }) => !isFolder(name))) {
      const losing = ["pull", "delete here", "move here"].includes(deed) ? here : there;
      if (/^(pu|delete|move)/.test(deed) && losing.has(from)) {
        assert.equal(losing.get(from)?.cid, common.get(from)?.cid, `${deed} ${from}`);
      }
      if (deed !== "pull") continue;
      for (const file of foldersAbove(name).map(bare).filter((above) => here.has(above))) {
        assert.ok(touched.includes(file), `${file} lies in the way of ${name}`);
      }
    }
  });
  fc.assert(property, { numRuns: 3_000 });
});

Deno.test("planRound() changes only one side in a one-way sync, and loses no content", () => {
  const property = fc.property(side, side, side, fc.boolean(), (...given) => {
    const [here, there, common] = [onDisk(given[0]), filesOf(given[1]), filesOf(given[2])];
    const cids = new Map([...here].map(([name, { cid }]) => [name, [cid]]));
    const [held, beginnings] = [new Map(), new Map()];
    const sides = { here, there, common, held, cids, beginnings, ignoresCase: () => given[3] };
    const uploads = planRound(sides, { direction: "upload-only" }).steps;
    const targets = uploads.map(({ name, to = name }) => to);
    assert.deepEqual(uploads.filter(({ deed }) => deed !== "push"), []);
    assert.deepEqual([...new Set(targets)].filter((name) => !there.has(name)), targets);
    for (
      const { deed, name, from = name } of planRound(sides, { direction: "download-only" }).steps
    ) {
      assert.match(deed, /^(pull|keep both|set aside|respell|.* here)$/);
      if (!/^(pull|delete|move)/.test(deed) || isFolder(name) || !here.has(from)) continue;
      assert.equal(here.get(from)?.cid, common.get(from)?.cid, `${deed} ${from}`);
    }
  });
  fc.assert(property, { numRuns: 2_000 });
});

Deno.test("missingDisks() tells an absent disk from one that has a new number or place", () => {
  const common = filesOf([["m/a", "1"], ["m/b", "2"]]);
  const cases = [
    // noted, found, files here, is missing
    [{ "m/": "1" }, {}, ["m/"], true],
    [{ "m/": "1" }, {}, [], true],
    [{ "m/": "1" }, {}, ["m/a"], true],
    [{ "m/": "1" }, { "m/": "2" }, ["m/other"], true],
    [{}, { "m/": "1" }, ["m/"], true],
    [{ "m/": "1" }, { "m/": "1" }, ["m/"], false],
    [{ "m/": "1" }, { "m/": "2" }, ["m/a"], false],
    [{ "m/": "1" }, {}, ["m/a", "m/b"], false],
    [{ "m/": "1" }, { "n/": "1" }, ["n/a"], false],
  ] as const;
  for (const [before, now, files, isMissing] of cases) {
    const [noted, found] = [new Map(Object.entries(before)), new Map(Object.entries(now))];
    const here = onDisk(files.map((name) => [name, "1"]));
    assert.deepEqual(
      missingDisks({ here, there: common, common }, { noted, found }),
      { missing: isMissing ? ["m/"] : [], mounts: isMissing ? noted : found },
      JSON.stringify([before, now, files]),
    );
  }
});
