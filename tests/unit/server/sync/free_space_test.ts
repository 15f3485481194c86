// What "Free up space" requires before it removes a local file.

import assert from "node:assert/strict";
import { cpSync, existsSync } from "node:fs";
import { join } from "node:path";
import { mock } from "node:test";
import { freeFolder } from "../../../../server/sync/free_space.ts";
import { StateDatabase } from "../../../../server/sync/state_database.ts";
import { StateStore } from "../../../../server/sync/state_file.ts";
import { loadState } from "../../../../server/sync/sync_state.ts";
import { type VerbBench, withVerbs } from "../apps/cli/verb_bench.ts";
import { change, changeUnseen, failureOf, textsOf, withDeno } from "./synced_folders.ts";

const free = ["sync", "--once", "--free=shared/big", "one", "shared"];

interface Freeing extends VerbBench {
  readonly one: string;
  /** Called with the pool's description of big/a, which it may change. */
  readonly hooks: { onConfirm?: (info: { stale: boolean; replicas: { least: number } }) => void };
}

/** Runs a test with the file big/a in the synced folder `one`. */
function withSyncedFile(test: (bench: Freeing) => Promise<void>): Promise<void> {
  const hooks: Freeing["hooks"] = {};
  return withVerbs(async (bench) => {
    const one = join(bench.folder, "one");
    change(one, "big/a", "text");
    await bench.run("sync", "--once", "one", "shared");
    await test({ ...bench, one, hooks });
  }, async ({ url, headers }) => {
    const { onConfirm } = hooks;
    if (onConfirm === undefined || !/big(\/|%2F)a\?.*view=/.test(url)) return undefined;
    hooks.onConfirm = undefined;
    const info = await (await fetch(url, { headers })).json();
    onConfirm(info);
    return Response.json(info, { headers: info.stale ? { "skyring-stale": "1" } : {} });
  });
}

Deno.test("--free keeps a file unless a quorum confirms that the pool has all its blocks", () =>
  withSyncedFile(async (bench) => {
    for (const doubt of [(info) => info.stale = true, (info) => info.replicas.least = 0]) {
      bench.hooks.onConfirm = doubt;
      assert.match(await failureOf(bench, ...free), /cannot confirm a complete copy/);
      assert.deepEqual(textsOf(bench.one), { "big/a": "text" });
    }
    await bench.run(...free);
    assert.deepEqual(textsOf(bench.one), {});
  }));

Deno.test("--free keeps a file that is edited while the pool confirms it", () =>
  withSyncedFile(async (bench) => {
    bench.hooks.onConfirm = () => changeUnseen(join(bench.one, "big/a"), "edit");
    assert.match(await failureOf(bench, ...free), /big\/a \(unsent\)/);
    assert.deepEqual(textsOf(bench.one), { "big/a": "edit" });
  }));

Deno.test("--free keeps an identical file in a folder that has replaced the scanned one", async () => {
  for (const replaced of ["one/big", "one"]) {
    await withSyncedFile(async (bench) => {
      const [path, away] = [join(bench.folder, replaced), join(bench.folder, "away")];
      bench.hooks.onConfirm = () => {
        Deno.renameSync(path, away);
        if (replaced === "one/big") return change(path, "a", "text");
        Deno.mkdirSync(path);
        Deno.renameSync(join(away, "big"), join(path, "big"));
      };
      assert.match(await failureOf(bench, ...free), /was moved|was replaced/);
      assert.deepEqual(textsOf(bench.one), { "big/a": "text" }, replaced);
    });
  }
});

Deno.test("--free keeps ignore files and ignored files, even if the pool has them", () =>
  withSyncedFile(async ({ one, run }) => {
    change(one, "big/.skyringignore", "a\n");
    await run("sync", "--once", "one", "shared");
    await run(...free);
    assert.deepEqual(textsOf(one), { "big/.skyringignore": "a\n", "big/a": "text" });
  }));

Deno.test("--free saves that a file is freed before it removes the file", () =>
  withSyncedFile(async ({ folder, one, run }) => {
    const { removeSync } = Deno;
    const crashed = join(folder, "crashed");
    await withDeno({
      removeSync(path, options) {
        if (path === join(one, "big/a")) cpSync(one, crashed, { recursive: true });
        removeSync(path, options);
      },
    }, () => run(...free));
    assert.ok(existsSync(crashed));
    using saved = new StateDatabase(join(crashed, ".skyring-sync"));
    assert.equal(saved.synced.get("big/a")?.isFreed, true);
  }));

Deno.test("--free keeps a file if an outdated saved state cannot be emptied", () =>
  withSyncedFile(async (bench) => {
    const hook = mock.method(StateStore.prototype, "emptyIfOutdated", () => {
      throw new Error("the disk has failed");
    });
    const failure = await failureOf(bench, ...free).finally(() => hook.mock.restore());
    assert.match(failure, /the disk has failed/);
    assert.deepEqual(textsOf(bench.one), { "big/a": "text" });
  }));

Deno.test("freeing discards an interrupted plan, whose recovery would undo the marks", async () => {
  using database = new StateDatabase(":memory:");
  const state = { ...loadState(database), hasPlan: true };
  await freeFolder(
    { context: {}, state, store: {}, scanner: { invalidate() {}, report() {} } },
    "big/",
  );
  assert.equal(loadState(database).hasPlan, false);
});
