// This release and the previous one take turns syncing one folder with a node of the previous one.

import assert from "node:assert/strict";
import { join } from "node:path";
import { NodePool } from "../e2e/node_pool.ts";
import { needing } from "../gate/needs.ts";
import { type Cli, cliOf, currentCli, lastRelease, programOf } from "./releases.ts";
import { change, textsOf } from "../unit/server/sync/synced_folders.ts";

Deno.test({
  ...needing(["git"], "sync works with a node and a state of the last release"),
  async fn() {
    const old = await programOf(lastRelease);
    await NodePool.with({ nodes: 1, program: old }, async (pool) => {
      const node = pool.node(0);
      const user = { url: node.url, folder: join(pool.folder, "home") };
      const root = join(user.folder, "team");
      const [previous, current] = [cliOf(old, user), currentCli(user)];
      const sync = (cli: Cli, ...flags: string[]) => cli("sync", "--once", "team", ...flags);
      for (const name of ["edited", "deleted", "old/a", "video/a"]) change(root, name, name);
      await sync(previous);

      change(root, "edited", "second");
      change(root, "old/unsent", "unsent");
      await previous("rm", "team/deleted");
      await previous("mv", "team/old/", "team/new/");
      await sync(current, "--free", "team/video");
      const kept = { "edited": "second", "new/a": "old/a", "new/unsent": "unsent" };
      assert.deepEqual(textsOf(root), kept);

      await sync(previous, "--select", "team/video");
      assert.deepEqual(textsOf(root), { ...kept, "video/a": "video/a" });
      assert.match(await sync(current, "--json"), /"changes":0/);
    });
  },
});
