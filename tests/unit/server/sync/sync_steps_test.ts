// A step that deletes or replaces a file checks again what the plan has assumed. A later sync pass
// often hides a missing check, so these tests run single steps.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { CliFailure } from "../../../../server/command/cli_failure.ts";
import { seeRoot } from "../../../../server/sync/sync_root.ts";
import { isMeanwhile } from "../../../../server/sync/step_failures.ts";
import { carryOut } from "../../../../server/sync/sync_steps.ts";
import { entryAt } from "../../../../server/transfer/local/local_entry.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { sha256Text } from "../../../../shared/base/hash.ts";
import { cidOfDigest } from "../../../../shared/blocks/cid.ts";
import { inFolder } from "../../../temp_folder.ts";
import { withVerbs } from "../apps/cli/verb_bench.ts";
import { change, textsOf } from "./synced_folders.ts";

const content = { cid: cidOfDigest(sha256Text("text"), "raw"), size: 4, chunkBytes: 2 ** 20 };

/** A round that was planned with the synced file d/a and the empty folder e/. */
function planRound(folder: string) {
  const root = join(folder, "one");
  change(root, "d/a", "text");
  Deno.mkdirSync(join(root, "e"));
  const pathOf = (name: string) => join(root, name);
  const here = new Map(["d/", "d/a", "e/"].map((name) => [name, entryAt(pathOf(name))]));
  const there = new Map(["d/a", "e/a"].map((name) => [name, { ...content, name }]));
  const deleted: unknown[] = [];
  const files = {
    info: (): Promise<unknown> => Promise.reject(new SkyringError("not_found", "No such file")),
    delete: (name: string, { cid }) => Promise.resolve(void deleted.push([name, cid])),
  };
  const round = {
    root,
    seen: seeRoot(root),
    pathOf,
    survey: { here, there, mounts: new Set(), ignoresCase: () => false, cids: new Map() },
    common: new Map([["d/a", content], ["e/", {}]]),
    created: new Map(),
    patternChanges: new Map(),
    context: { client: { files }, signal: new AbortController().signal },
    remote: { record() {} },
    host: {},
  };
  /** Puts another folder with an identical file in the place of d/. */
  function replaceFolder(): void {
    Deno.renameSync(pathOf("d"), join(folder, "away"));
    change(root, "d/a", "text");
  }
  return { root, round, files, deleted, replaceFolder };
}

Deno.test("sync deletes a local file only if a quorum confirms that the pool has none", () =>
  inFolder(async (folder) => {
    const { root, round, files } = planRound(folder);
    const [step, { info }] = [{ deed: "delete here", name: "d/a" } as const, files];
    files.info = () => Promise.resolve({ ...content, name: "d/a" });
    await assert.rejects(carryOut(round, step), isMeanwhile);
    assert.deepEqual(textsOf(root), { "d/a": "text" });
    files.info = info;
    await carryOut(round, step);
    assert.deepEqual(textsOf(root), {});
  }));

Deno.test("sync deletes no file in a folder that is replaced during the step", () =>
  inFolder(async (folder) => {
    const { root, round, files, replaceFolder } = planRound(folder);
    const { info } = files;
    files.info = () => (replaceFolder(), info());
    await assert.rejects(carryOut(round, { deed: "delete here", name: "d/a" }), isMeanwhile);
    assert.deepEqual(textsOf(root), { "d/a": "text" });
  }));

Deno.test("sync neither deletes nor renames in the pool for a folder that was replaced", () =>
  inFolder(async (folder) => {
    const { root, round, deleted, replaceFolder } = planRound(folder);
    replaceFolder();
    change(root, "d/a", undefined);
    await assert.rejects(carryOut(round, { deed: "delete there", name: "d/a" }), isMeanwhile);
    const move = { deed: "move early", name: "e/a", from: "d/a" } as const;
    await assert.rejects(carryOut(round, move), isMeanwhile);
    assert.deepEqual(deleted, []);
  }));

Deno.test("sync deletes only the listed content in the pool, and only for a selected folder", () =>
  inFolder(async (folder) => {
    const { round, deleted } = planRound(folder);
    const step = { deed: "delete there", name: "e/a" } as const;
    await assert.rejects(
      carryOut({ ...round, host: { isPresent: () => false } }, step),
      /deselected/,
    );
    await carryOut(round, step);
    assert.deepEqual(deleted, [["e/a", content.cid]]);
  }));

Deno.test("sync removes a local folder only if it is still empty, and no mount point", () =>
  inFolder(async (folder) => {
    const { root, round } = planRound(folder);
    const step = { deed: "delete here", name: "e/" } as const;
    await carryOut({ ...round, survey: { ...round.survey, mounts: new Set(["e/"]) } }, step);
    assert.ok(existsSync(join(root, "e")));
    Deno.removeSync(join(root, "e"));
    change(root, "e", "a new file");
    await carryOut(round, step).catch((error) => assert.ok(isMeanwhile(error)));
    assert.equal(textsOf(root).e, "a new file");
  }));

Deno.test("sync renames no local file onto one that was saved after the plan", () =>
  inFolder(async (folder) => {
    const { root, round } = planRound(folder);
    change(root, "e/a", "mine");
    const move = { deed: "move here", name: "e/a", from: "d/a" } as const;
    await assert.rejects(carryOut(round, move), isMeanwhile);
    assert.deepEqual(textsOf(root), { "d/a": "text", "e/a": "mine" });
  }));

/** Syncs the pool's new file d/new into `one`, and calls `disturb` when its download begins. */
function downloadWith(disturb: (root: string) => void, check: (root: string) => void) {
  let onDownload: (() => void) | undefined;
  return withVerbs(async ({ folder, store, run }) => {
    const root = join(folder, "one");
    change(root, "d/a", "text");
    await run("sync", "--once", "one", "shared");
    await store("shared/d/new", "theirs");
    onDownload = () => disturb(root);
    await run("sync", "--once", "one", "shared").catch((error) => {
      if (!(error instanceof CliFailure)) throw error;
    });
    check(root);
  }, ({ method, url }) => {
    if (method !== "GET" || !/new($|\?(?!.*view=))/.test(url)) return undefined;
    onDownload?.();
    onDownload = undefined;
  });
}

Deno.test("a download does not replace a file that was saved meanwhile", () =>
  downloadWith(
    (root) => change(root, "d/new", "mine"),
    (root) => assert.deepEqual(Object.values(textsOf(root)).sort(), ["mine", "text", "theirs"]),
  ));

Deno.test("a download is not stored through a link that has replaced its folder", () =>
  downloadWith((root) => {
    Deno.renameSync(join(root, "d"), join(root, "../away"));
    Deno.symlinkSync("../away", join(root, "d"));
  }, (root) => {
    const { a, new: downloaded } = textsOf(join(root, "../away"));
    assert.deepEqual([a, downloaded], ["text", undefined]);
  }));
