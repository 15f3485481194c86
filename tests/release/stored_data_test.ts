// Data of every earlier format opens whole: three nodes of a release store one of everything, all
// of them stop, and this program starts on their folders.

import assert from "node:assert/strict";
import { join } from "node:path";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { useClientLibrary, useCommandLine } from "./earlier_programs.ts";
import {
  cliOf,
  fifthRelease,
  firstFormat,
  firstRelease,
  fourthRelease,
  lastRelease,
  presentProgram,
  programOf,
  type Release,
  secondRelease,
  sixthRelease,
  thirdRelease,
} from "./releases.ts";
import * as features from "./stored_features.ts";
import { restrictedKey } from "./stored_later_features.ts";
import { s3Things } from "./stored_s3_things.ts";
import * as since070 from "./stored_since_070.ts";
import * as since080 from "./stored_since_080.ts";
import * as things from "./stored_things.ts";

const { sameNodes, filesOfAllSizes, deletedFile, shareLink } = things;
// Its share links ended before the first release, because one could guess the secret from them.
const sinceFirst = { sameNodes, filesOfAllSizes, deletedFile };
const { versions, trash, folderTree, syncedFolder, encryptedFile, folderLink } = things;
const sinceSecond = {
  ...sinceFirst,
  shareLink,
  versions,
  trash,
  folderTree,
  syncedFolder,
  encryptedFile,
  folderLink,
  keys: things.keys,
  sets: things.sets,
  davProperty: things.davProperty,
  s3Things,
};
const sinceThird = { ...sinceSecond, ...features };
const { dashboardSetting, ...sinceFifth } = since070;
const { poolAddress, ...sinceSixth } = since080;
const storedBySixth = {
  dashboardSetting,
  ...sinceSixth,
  ...sinceThird,
  restrictedKey,
  ...sinceFifth,
  poolAddress,
};

const formats = [
  [firstFormat, sinceFirst],
  [firstRelease, sinceSecond],
  [secondRelease, sinceThird],
  [thirdRelease, { ...sinceThird, restrictedKey }],
  [fourthRelease, { ...sinceThird, restrictedKey }],
  // Object lock prevents later changes of settings.
  [fifthRelease, { dashboardSetting, ...sinceThird, restrictedKey, ...sinceFifth }],
  [sixthRelease, storedBySixth],
  [lastRelease, storedBySixth],
] as const;

for (const [release, stored] of formats) {
  Deno.test({
    ...needing(["git"], `everything that ${release.commit.slice(0, 8)} has stored opens`),
    fn: (test) => storeAndOpen(test, release, stored),
  });
}

async function storeAndOpen(
  test: Deno.TestContext,
  release: Release,
  stored: Readonly<Record<string, things.Thing>>,
): Promise<void> {
  const program = await programOf(release);
  const flags = ["--secret=secret-of-the-release"];
  await NodePool.with({ nodes: 3, program, flags }, async (pool) => {
    const user = { url: pool.node(0).url, folder: join(pool.folder, "home") };
    await Deno.mkdir(user.folder);
    const then = { ...user, pool, cli: cliOf(program, { ...user, entry: release.cli }) };
    const checks = new Map<string, things.Check>();
    for (const [name, store] of Object.entries(stored)) checks.set(name, await store(then));
    checks.set("noHarm", things.noHarm);

    if (release !== firstFormat && release !== lastRelease) {
      const current = { ...then, cli: cliOf(presentProgram, user) };
      await test.step("the current command line", () => refuseOldNodes(current, release));
      await test.step("one new node alone", () => meetOldNodes(pool, release));
    }

    const earlier = pool.nodes.filter((node) => node.program !== presentProgram);
    await Promise.all(earlier.map((node) => node.stop()));
    for (const node of earlier) {
      node.program = presentProgram;
      node.spawn();
    }
    await pool.settled();
    const now = { ...user, pool, cli: cliOf(presentProgram, user) };
    for (const [name, check] of checks) await test.step(name, () => check(now));
    // upgrade_test.ts runs the clients of the last release.
    if (release === firstFormat || release === lastRelease) return;
    await test.step("its command line", () => useCommandLine(then.cli, user.folder));
    await test.step("its client library", () => useClientLibrary(program, user.url));
  });
}

/** Checks that commands name the version that they need, and change nothing. */
async function refuseOldNodes(
  { pool, cli, folder }: things.Place,
  release: Release,
): Promise<void> {
  const advice = /upgrade all nodes to \d+\.\d+\.\d+ or later/;
  const read = async () => [
    await Deno.readFile(join(folder, "synced/.skyring-sync")),
    (await pool.node(0).json("/api/files?prefix=synced/")).items.map(({ cid }: { cid: string }) =>
      cid
    ),
  ];
  const before = await read();
  await assert.rejects(cli("sync", "--once", "synced"), advice);
  // Later releases have the routes for these commands.
  if (release === firstRelease) await assert.rejects(cli("mv", "synced", "moved"), advice);
  if (release === thirdRelease) await assert.rejects(cli("rm", "-r", "synced"), advice);
  assert.deepEqual(await read(), before);
}

/** Upgrades one node, and checks that it refuses its outdated peers and reports the reason. */
async function meetOldNodes(pool: NodePool, release: Release): Promise<void> {
  const node = pool.node(2);
  await node.stop();
  node.program = presentProgram;
  await node.start();
  const advice = release === firstRelease ? /0\.4\.3 first/ : /more than one release behind/;
  await until(
    "the advice in the health report",
    async () => advice.test(await (await node.request("/api/health")).text()),
  );
  assert.match(node.output(), advice);
  if (release === firstRelease) return;
  await until(
    "an old node to ask for its upgrade",
    () => /upgrade this node/.test(pool.node(0).output()),
  );
}
