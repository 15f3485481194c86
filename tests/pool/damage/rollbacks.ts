// One seed of the campaign of rollbacks. Running nodes are copied, as by a snapshot of their
// virtual machines, and later restored from those copies.
//
// One node's rollback breaks no promise. After a majority's, once an intact node is back, health
// reports it, and the last file of each branch is current or a version. The nodes then agree on one
// roster, and later writes take effect.

import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { lateMs } from "../../../shared/names/forks.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { until } from "../../e2e/until.ts";
import { readFolder, writeFolder } from "../../sim/world/saved_folder.ts";
import type { LocalNode } from "../local_pool.ts";
import {
  ask,
  assertServes,
  filePaths,
  keyPaths,
  type Model,
  problemsOf,
  run,
  type Trial,
  withFilledPool,
  write,
} from "./campaign.ts";

/** Few names, so that both branches change the same ones. */
const paths = [...filePaths.slice(0, 4), ...filePaths.slice(-2), ...keyPaths.slice(0, 2)];

const newKey = "/api/kv/new";
/** The restored nodes change it more often than a value lists versions. */
const busyFile = filePaths[8];
const touched = [...paths, newKey, busyFile, filePaths[9]];

/**
 * With "one file", only the busy file shows the rollback. With "purge", its history has a hole, and
 * the intact node crashes as soon as its catalog has lost that file.
 */
const variants = ["one file", "plain", "purge", "plain", "plain", "plain"] as const;

/** After the snapshot, the pool decides two rosters. With "forked", the restored nodes do too. */
const rosterVariants = ["none", "forgotten", "forked", "none"] as const;

/** Runs a seed. An even one restores two of three nodes, and an odd one a single node. */
export function rollBack(seed: number): Promise<void> {
  return withFilledPool({ nodes: 3, seed }, async (trial) => {
    const { pool, prng, model } = trial;
    await Promise.all(pool.nodes.map((node) => node.start()));
    await pool.settled();
    await change(trial, { through: pool.nodes, tag: "before" });
    const restored = prng.shuffle(pool.nodes).slice(0, 2 - seed % 2);
    const snapshots = restored.map(({ folder }) => readFolder(folder));
    const atSnapshot = new Map(model);
    const variant = variants[seed % variants.length];
    const rosters = rosterVariants[Math.floor(seed / 12) % rosterVariants.length];
    if (rosters !== "none") await decideRosters(pool.node(0), [7, 8]);
    await write(pool.node(0), model, [busyFile, "forgotten"]);
    if (variant !== "one file") {
      await change(trial, { through: pool.nodes, tag: "forgotten" });
      await write(pool.node(0), model, [newKey, "only on the intact nodes"]);
    }
    await waitFor(prng.between(1_000, 5_000));
    for (const node of restored.length === 1 ? restored : pool.nodes) node.kill();
    for (const [at, node] of restored.entries()) {
      Deno.removeSync(node.folder, { recursive: true });
      writeFolder(node.folder, snapshots[at]);
    }
    await Promise.all(restored.map((node) => node.start()));
    if (restored.length > 1) {
      if (rosters === "forked") await decideRosters(restored[0], [4, 5, 6].slice(prng.int(3)));
      return await afterMajority(trial, { restored, branch: atSnapshot, variant });
    }
    await assertServes(restored[0], model, touched);
    await change(trial, { through: pool.nodes, tag: "after" });
    for (const node of pool.nodes) await assertServes(node, model, touched);
  });
}

/** Decides one roster for each capacity, in GiB. */
async function decideRosters(node: LocalNode, capacities: readonly number[]): Promise<void> {
  for (const capacity of capacities) {
    const line = `resize ${node.name} ${capacity}GiB --force`;
    await until(line, async () => (await run(node, line)).code === 0);
  }
}

/** Makes some changes through random nodes. @returns whether it deleted each changed path */
async function change(
  { prng, model }: Trial,
  { through, tag }: { readonly through: readonly LocalNode[]; readonly tag: string },
): Promise<Map<string, boolean>> {
  const changed = new Map<string, boolean>();
  for (let left = prng.int(16); left > 0; left--) {
    const path = prng.pick(paths);
    const deletes = model.get(path) !== undefined && prng.chance(0.15);
    await write(prng.pick(through), model, [path, deletes ? undefined : `${tag} ${left}`]);
    changed.set(path, deletes || changed.get(path) === true);
  }
  return changed;
}

async function afterMajority(
  trial: Trial,
  { restored, branch, variant }: {
    readonly restored: readonly LocalNode[];
    readonly branch: Model;
    readonly variant: typeof variants[number];
  },
): Promise<void> {
  const { pool, model: forgotten } = trial;
  const atSnapshot = new Map(branch);
  const changed = await change({ ...trial, model: branch }, { through: restored, tag: "after" });
  if (variant === "purge") {
    await write(restored[0], branch, [busyFile, undefined]);
    await restored[0].json("/api/trash?prefix=team/8.", { method: "DELETE" });
    await waitFor(lateMs);
  }
  for (let count = 0; count < 10; count++) await write(restored[0], branch, [busyFile, `${count}`]);
  changed.set(busyFile, false);
  // The others may have declared the intact node dead by now.
  await waitFor(trial.prng.pick([0, 8_000]));
  const intact = pool.nodes.find((node) => !node.isRunning);
  if (variant === "purge") await crashAfterMerge(intact);
  await intact.start();
  for (const node of pool.nodes) {
    await until("the report", async () => (await problemsOf(node)).includes("rollback"));
  }
  await waitFor(6_000);
  const node = trial.prng.pick(pool.nodes);
  for (const path of touched) {
    const body = forgotten.get(path);
    const { status, text } = await ask(node, path);
    const current = status === 404 ? undefined : text;
    const bodies = changed.has(path) ? [body, branch.get(path)] : [body];
    assert.ok(bodies.includes(current), `${path} is ${current}, and none of ${bodies}`);
    if (!changed.has(path) || keyPaths.includes(path)) continue;
    const kept = [current, ...await versionsOf(node, path)];
    // A file that a client has deleted belongs to the trash, and not to its successor's versions.
    const deleted = changed.get(path) ? atSnapshot.get(path) : undefined;
    for (const one of bodies.filter((one) => one !== deleted)) {
      assert.ok(!one || kept.includes(one), `${path} lacks ${one}: ${kept}`);
    }
  }
  for (const path of touched) await write(trial.prng.pick(pool.nodes), branch, [path, "last"]);
  for (const path of touched) assert.equal((await ask(node, path)).text, "last", path);
  await until("one roster", () => new Set(pool.nodes.map(capacitiesAt)).size === 1);
}

/** The part of a node's roster that the two branches change. */
function capacitiesAt(node: LocalNode): string {
  const { status, nodes } = node.report();
  return [status.epoch, ...nodes.map(({ id, capacity }) => `${id} ${capacity}`).sort()].join();
}

/** Starts a node, and kills it once its catalog has replaced the busy file. */
async function crashAfterMerge(node: LocalNode): Promise<void> {
  const countChanges = () => {
    const database = new DatabaseSync(`${node.folder}/skyring.db`);
    const { n } = database.prepare("SELECT n FROM catalog WHERE name = 'team/8.txt'").get();
    database.close();
    return n;
  };
  const before = countChanges();
  await node.start();
  await until("the merge", () => countChanges() !== before, { everyMs: 5, withinMs: 20_000 });
  node.kill();
}

async function versionsOf(node: LocalNode, path: string): Promise<string[]> {
  const { items } = await node.json(`${path}?view=versions`);
  return await Promise.all(items.map(async ({ cid }) => (await ask(node, `/ipfs/${cid}`)).text));
}
