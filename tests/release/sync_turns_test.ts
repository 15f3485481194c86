// This release and an earlier one take turns syncing one folder. The node is of the previous
// release, which is the oldest that the current command line accepts.

import assert from "node:assert/strict";
import { join } from "node:path";
import { NodePool } from "../e2e/node_pool.ts";
import { needing } from "../gate/needs.ts";
import { change, textsOf } from "../unit/server/sync/synced_folders.ts";
import { syncTwoFolders } from "./earlier_transfers.ts";
import {
  type Cli,
  cliOf,
  currentCli,
  lastRelease,
  programOf,
  type Release,
  sixthRelease,
} from "./releases.ts";
import { placeOf } from "./stored/kind.ts";

for (const release of [sixthRelease, lastRelease]) {
  Deno.test({
    ...needing(["git"], `sync takes turns with ${release.version} on a node of the last release`),
    fn: () => takeTurns(release),
  });
}

// upgrade_test.ts does this with the last release.
Deno.test({
  ...needing(["git"], `${sixthRelease.version} syncs two folders through a current node`),
  fn: () =>
    NodePool.with({ nodes: 1 }, async (pool) => syncTwoFolders(await placeOf(pool, sixthRelease))),
});

async function takeTurns(release: Release): Promise<void> {
  const program = await programOf(lastRelease);
  await NodePool.with({ nodes: 1, program }, async (pool) => {
    const node = pool.node(0);
    const user = { url: node.url, folder: join(pool.folder, "home") };
    const root = join(user.folder, "team");
    const [earlier, current] = [cliOf(await programOf(release), user), currentCli(user)];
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
  });
}
