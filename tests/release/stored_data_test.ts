// Data of every earlier format opens whole: simulated nodes of this program start on the frozen
// folders of each release. last_release_test.ts and outdated_nodes_test.ts do so with processes.

import assert from "node:assert/strict";
import { join } from "node:path";
import { LocalPool } from "../pool/local_pool.ts";
import { runVerb } from "../pool/local_verbs.ts";
import { type SavedFolder, writeFolder } from "../sim/world/saved_folder.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { type FrozenPool, frozenPoolsOf, readFrozen } from "./frozen_pools.ts";
import { firstFormat, passphrase, releases, secretFlag } from "./releases.ts";
import { assertNoHarm, checkAll, type Place } from "./stored/kind.ts";

for (const { version, commit } of [firstFormat, ...releases]) {
  for (const frozen of frozenPoolsOf(version)) {
    simulatedTest(
      `everything in the frozen ${frozen.name} of ${version} opens`,
      async (test, world) => {
        const { folders, group, saved, ...manifest } = readFrozen(frozen);
        assert.equal(manifest.commit, commit);
        world.epochMs = manifest.frozenAt + 60_000;
        world.usesRealScrypt = true;
        const flags = [`--group=${group}`, "--capacity=4GiB", "--zone=here", secretFlag];
        await using pool = new LocalPool(await Deno.makeTempDir(), flags);
        for (const [name, folder] of folders) {
          writeFolder(join(pool.folder, name), folder as SavedFolder);
        }
        await startNodes(pool, frozen);
        using _passphrase = withPassphrase();
        const place = placeOf(pool, frozen);
        await checkAll(test, place, { ...frozen, saved });
        await assertNoHarm(place);
      },
    );
  }
}

async function startNodes(pool: LocalPool, { members }: FrozenPool): Promise<void> {
  // The nodes get new ports, so the addresses that they have stored no longer work. Each must
  // therefore be listening before the next one joins it.
  for (let count = 0; count < 3; count++) {
    const others = pool.nodes.map(({ url }) => url).join(",");
    pool.define(others === "" ? [] : [`--join=${others}`]);
  }
  for (const node of pool.nodes.slice(0, members)) await node.start();
  await pool.settled();
}

function placeOf(pool: LocalPool, { token }: FrozenPool): Place {
  const user = { url: pool.node(0).url, token, folder: join(pool.folder, "home") };
  const cli = async (...words: string[]) => {
    const { code, text } = await runVerb(words, user);
    assert.equal(code, 0, `${words.join(" ")} ended with ${code}\n${text}`);
    return text;
  };
  return { pool, cli, folder: user.folder };
}

function withPassphrase(): Disposable {
  Deno.env.set("SKYRING_PASSPHRASE", passphrase);
  return { [Symbol.dispose]: () => Deno.env.delete("SKYRING_PASSPHRASE") };
}
