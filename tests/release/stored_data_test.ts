// Data of every earlier format opens whole: simulated nodes of this program start on the frozen
// folders of each release. last_release_test.ts and outdated_nodes_test.ts do so with processes.

import assert from "node:assert/strict";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { CatalogRecovery } from "../../server/engine/names/catalog_recovery.ts";
import { readRunNote } from "../../server/platform/disk/last_run.ts";
import { databaseFile } from "../../server/platform/disk/renewal.ts";
import { until } from "../e2e/until.ts";
import { LocalPool } from "../pool/local_pool.ts";
import { runVerb } from "../pool/local_verbs.ts";
import { Overrides } from "../sim/world/overrides.ts";
import { type SavedFolder, writeFolder } from "../sim/world/saved_folder.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { type FrozenPool, frozenPoolsOf, readFrozen } from "./frozen_pools.ts";
import { firstFormat, passphrase, releases } from "./releases.ts";
import { assertNoHarm, checkAll, isSince, type Place } from "./stored/kind.ts";

/** The first release that records in `last-run.json` how it stopped. */
const runNotesSince = "0.4.3";

for (const { version, commit } of [firstFormat, ...releases]) {
  for (const frozen of frozenPoolsOf(version)) {
    simulatedTest(
      `everything in the frozen ${frozen.name} of ${version} opens`,
      async (test, world) => {
        const { folders, group, saved, ...manifest } = readFrozen(frozen);
        assert.equal(manifest.commit, commit);
        world.epochMs = manifest.frozenAt + 60_000;
        world.usesRealScrypt = true;
        const flags = [`--group=${group}`, ...frozen.flags];
        await using pool = new LocalPool(await Deno.makeTempDir(), flags);
        for (const [name, folder] of folders) {
          writeFolder(join(pool.folder, name), folder as SavedFolder);
        }
        // The other nodes keep the new time, and so start as a restored copy does.
        const clean = isSince(version, runNotesSince) ? ["n0", "n1"] : [];
        const runs: string[] = [];
        for (const name of clean) runs.push(await restoreCleanStop(join(pool.folder, name)));
        assert.deepEqual(await trustedRunsDuring(() => startNodes(pool, frozen)), runs);
        using _passphrase = withPassphrase();
        const place = placeOf(pool, frozen);
        await checkAll(test, place, { ...frozen, saved });
        await assertChecksumsAdded(place);
        assert.match(await place.cli("records"), /all internal records are readable/);
        await assertNoHarm(place);
      },
    );
  }
}

/** The pool enables checksums by itself, and no intact row of an earlier release looks damaged. */
async function assertChecksumsAdded({ pool }: Place): Promise<void> {
  await until(
    "the feature",
    () => pool.node(0).report().status.roster.features?.includes("checksums") ?? false,
  );
  const sql = `SELECT 1 FROM register_row WHERE ballots_sum + value_sum IS NULL
    UNION ALL SELECT 1 FROM catalog WHERE sum IS NULL`;
  for (const node of pool.running) {
    using database = new DatabaseSync(join(node.folder, databaseFile), { readOnly: true });
    await until("the checksums", () => database.prepare(sql).get() === undefined);
    assert.doesNotMatch(node.log.join("\n"), /record_damaged/);
  }
}

/**
 * Restores the database's modification time, which the archive lacks. With any other time, a node
 * discards the state that it saved at its clean stop. @returns the name of the stopped run
 */
async function restoreCleanStop(folder: string): Promise<string> {
  const note = await readRunNote(folder);
  assert.ok(typeof note === "object" && note.stoppedAs, `${folder} records no clean stop`);
  const mtime = new Date(Number(note.stoppedAs.split(" ")[1]));
  await Deno.utime(join(folder, databaseFile), mtime, mtime);
  return note.run;
}

/** The earlier runs whose saved state the starting nodes accept. No route or log reports them. */
async function trustedRunsDuring(start: () => Promise<void>): Promise<string[]> {
  const runs: string[] = [];
  const { prepare } = CatalogRecovery.prototype;
  using overrides = new Overrides();
  overrides.methods(CatalogRecovery.prototype, {
    prepare(_process, options) {
      if (options.last !== undefined) runs.push(options.last.run);
      return prepare.call(this, options);
    },
  });
  await start();
  return runs;
}

async function startNodes(pool: LocalPool, { nodes, members }: FrozenPool): Promise<void> {
  // The nodes get new ports, so the addresses that they have stored no longer work. Each must
  // therefore be listening before the next one joins it.
  for (const own of nodes) {
    const flags = own.length > 0 ? own : ["--capacity=4GiB", "--zone=here"];
    const others = pool.nodes.map(({ url }) => url).join(",");
    pool.define(others === "" ? flags : [...flags, `--join=${others}`]);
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
