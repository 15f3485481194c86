// One seed of the campaign of flipped bits. A bit flips in a table or an index of a stopped node.
// No client may then get a wrong answer, and the pool must become whole: by itself, or through the
// command that the node names.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { DatabaseSync } from "node:sqlite";
import { messageOf } from "../../../shared/base/errors.ts";
import { isGone } from "../../../shared/cluster/membership/status.ts";
import type { Prng } from "../../../shared/base/prng.ts";
import { until } from "../../e2e/until.ts";
import type { LocalNode } from "../local_pool.ts";
import {
  assertServes,
  filePaths,
  keyPaths,
  problemsOf,
  run,
  succeed,
  type Trial,
  withFilledPool,
  write,
} from "./campaign.ts";

/** What a seed damaged, and what that took. */
export interface FlipReport {
  readonly tree: string;
  readonly remedy: "none" | "--renew" | "records reset";
}

/** Source: https://sqlite.org/fileformat2.html#b_tree_pages */
const [pageBytes, leafFlag] = [4_096, 8];
/** Every other seed strikes these, which have most of a real database's bytes. */
const recordTrees = /^catalog(_names|_point|_deleted)?$|register_row/;
/** The problems of a small pool on one machine. */
const usualProblems = /^(few_copies|single_zone|zone_needed)$/;

/** Runs a seed, which also selects a pool of one, two or three nodes. */
export function flipBit(
  seed: number,
  { file = "skyring.db", tree }: { readonly file?: string; readonly tree?: string } = {},
): Promise<FlipReport> {
  return withFilledPool({ nodes: 1 + seed % 3, seed }, async (trial) => {
    const { pool, prng } = trial;
    const victim = pool.node(prng.int(pool.nodes.length));
    const flipped = flipInTree(`${victim.folder}/${file}`, { prng, seed, tree });
    try {
      await Promise.all(pool.nodes.filter((node) => node !== victim).map((node) => node.start()));
      return { tree: flipped.tree, remedy: await recover(trial, victim) };
    } catch (cause) {
      throw new Error(`After a flip in ${victim.name}: ${JSON.stringify(flipped)}`, { cause });
    }
  });
}

async function recover(trial: Trial, victim: LocalNode): Promise<FlipReport["remedy"]> {
  const renewAfter = async (error: unknown) => {
    assert.match(messageOf(error), /--renew/);
    await victim.stop();
    await renew(trial, victim);
    await use(trial, victim);
    return "--renew" as const;
  };
  try {
    await victim.start();
  } catch (error) {
    return await renewAfter(error);
  }
  // SQLite may notice the damage only when it writes the row, and that ends the node.
  let failure: string | undefined;
  void victim.running.exited.then((code) => {
    if (code !== 1) return;
    failure = victim.log.findLast((line) => line.includes("node_failed"));
    victim.kill();
  });
  const used = await use(trial, victim).catch((error) => failure ? "none" : Promise.reject(error));
  return failure === undefined ? used : await renewAfter(failure);
}

/** Reads everything, follows the node's advice, writes, and waits for a healthy pool. */
async function use({ pool, model }: Trial, victim: LocalNode): Promise<FlipReport["remedy"]> {
  let remedy: FlipReport["remedy"] = "none";
  await until("a ready node", () => victim.report().refusal === undefined, {
    detail: () => `${victim.report().refusal}`,
  });
  for (const [path, body] of model) {
    const response = await victim.fetch(path);
    const text = await response.text();
    if (response.status !== 503) assert.equal(response.status === 404 ? undefined : text, body);
  }
  const { text } = await run(victim, "heal --read");
  assert.match(text, /nothing is lost|skyring records/);
  for (const { id } of (await victim.json("/api/records/unreadable")).items) {
    await succeed(victim, `records reset ${id}`);
    remedy = "records reset";
  }
  await assertServes(victim, model);
  for (const node of pool.nodes) await assertServes(node, model, keyPaths.slice(0, 2));
  // The same bodies, so that the model stays right if the node ends in the middle of a write.
  for (const path of filePaths.slice(0, 4)) await write(victim, model, [path, model.get(path)]);
  let problems: string[] = [];
  await until("a healthy pool", async () => {
    problems = (await problemsOf(victim)).filter((code) => !usualProblems.test(code));
    return problems.length === 0;
  }, { detail: () => `${problems}` });
  return remedy;
}

/** Follows the manual's steps for a damaged database. */
async function renew({ pool }: Trial, victim: LocalNode): Promise<void> {
  await victim.start(["--renew"]);
  const other = pool.nodes.find((node) => node !== victim);
  if (other === undefined) return;
  const [, id] = /skyring forget (\w+)/.exec(victim.log.join("\n")) ?? assert.fail("no advice");
  await until(
    "the old node's absence",
    () => !other.report().nodes.some((one) => one.id === id && !isGone(one.state)),
  );
  await succeed(other, `forget --force ${id}`);
}

/** Flips one bit of a cell. Consecutive seeds take turns through all trees that have rows. */
function flipInTree(
  path: string,
  { prng, seed, tree }: { readonly prng: Prng; readonly seed: number; readonly tree?: string },
) {
  const database = new DatabaseSync(path);
  const all = database.prepare("SELECT name, rootpage FROM sqlite_schema WHERE rootpage").all();
  database.close();
  const bytes = Buffer.from(Deno.readFileSync(path));
  const pageAt = (number: number) => bytes.subarray((number - 1) * pageBytes, number * pageBytes);
  const turn = Math.floor(seed / 3);
  const strikesAny = turn % 2 === 0 || !all.some(({ name }) => recordTrees.test(name));
  const trees = all.filter(({ name, rootpage }) =>
    cellsOf(pageAt(rootpage)).length > 0 &&
    (tree ? name === tree : strikesAny || recordTrees.test(name))
  );
  const { name, rootpage } = trees[Math.floor(turn / 2) % trees.length];
  let page = pageAt(rootpage);
  // A key in an interior page misleads the most searches.
  while ((page[0] & leafFlag) === 0 && prng.chance(0.8)) {
    page = pageAt(page.readUInt32BE(prng.pick([8, ...cellsOf(page)])));
  }
  const cells = cellsOf(page).sort((one, other) => one - other);
  const cell = prng.int(cells.length);
  const [start, end] = [cells[cell], cells[cell + 1] ?? pageBytes];
  const [at, bit] = [prng.int(end - start), 1 << prng.int(8)];
  const before = page.toString("latin1", start, Math.min(end, start + 60));
  page[start + at] ^= bit;
  Deno.writeFileSync(path, bytes);
  return { tree: name, at, bit, before };
}

function cellsOf(page: Buffer): number[] {
  const pointers = page[0] & leafFlag ? 8 : 12;
  return Array.from(
    { length: page.readUInt16BE(3) },
    (_, at) => page.readUInt16BE(pointers + 2 * at),
  );
}
