// This release and the previous one take turns syncing one folder. The node is of the
// previous release, which is the oldest that the current command line accepts.

import assert from "node:assert/strict";
import { join } from "node:path";
import { NodePool } from "../e2e/node_pool.ts";
import { needing } from "../gate/needs.ts";
import { change, textsOf } from "../unit/server/sync/synced_folders.ts";
import { type Cli, cliOf, currentCli, lastRelease, programOf } from "./releases.ts";

Deno.test({
  ...needing(["git"], "sync takes turns with the last release, on a node of that release"),
  fn: takeTurns,
});

async function takeTurns(): Promise<void> {
  const program = await programOf(lastRelease);
  await NodePool.with({ nodes: 1, program }, async (pool) => {
    const node = pool.node(0);
    const user = { url: node.url, folder: join(pool.folder, "home") };
    const root = join(user.folder, "team");
    const [earlier, current] = [cliOf(program, user), currentCli(user)];
    const sync = (cli: Cli, ...flags: string[]) => cli("sync", "--once", "team", ...flags);
    for (const name of ["edited", "deleted", "old/a", "video/a"]) change(root, name, name);
    await sync(earlier);

    change(root, "edited", "second");
    change(root, "old/unsent", "unsent");
    await earlier("rm", "team/deleted");
    await earlier("mv", "team/old/", "team/new/");
    await sync(current, "--free", "team/video");
    const kept = { "edited": "second", "new/a": "old/a", "new/unsent": "unsent" };
    assert.deepEqual(textsOf(root), kept);

    await sync(earlier, "--select", "team/video");
    assert.deepEqual(textsOf(root), { ...kept, "video/a": "video/a" });
    assert.match(await sync(current, "--json"), /"changes":0/);

    // The last release knows no direction, and would delete these files in the pool.
    const stored = await earlier("ls", "team/");
    for (const [flag, name] of [["--download-only", "edited"], ["--upload-only", "new/a"]]) {
      for (const one of Object.keys(textsOf(root))) Deno.utimeSync(join(root, one), 0, 1e9);
      await sync(current, flag);
      change(root, name, undefined);
      await assert.rejects(sync(earlier, "--force"), /another pool or user/);
    }
    await sync(earlier, "--reset");
    assert.equal(await earlier("ls", "team/"), stored);
    assert.equal(await current("watch", "team/video", "--once", "--settle=0"), "team/video/a\n");
  });
}

Deno.test({
  ...needing(["git"], "the last release takes a file in the new layout for unchanged"),
  async fn() {
    const program = await programOf(lastRelease);
    await NodePool.with({ nodes: 1 }, async (pool) => {
      const user = { url: pool.node(0).url, folder: join(pool.folder, "home") };
      const root = join(user.folder, "team");
      const [earlier, current] = [cliOf(program, user), currentCli(user)];
      // The last release would cut the first file into several blocks.
      const files = { "medium.txt": "0123456789".repeat(60_000), "small.txt": "small" };
      for (const [name, text] of Object.entries(files)) change(root, name, text);
      await current("upload", "-r", "team");
      const versions = () => current("versions", "team/medium.txt", "--json");
      const stored = await versions();
      await earlier("upload", "-r", "team");
      await earlier("sync", "--once", "team");
      assert.equal(await versions(), stored);
      assert.deepEqual(textsOf(root), files);
    });
  },
});
