// What the campaigns of flipped bits and of rollbacks share: their seeds, a pool with some of
// everything, and a model of what clients have written to it.

import assert from "node:assert/strict";
import { createPrng, type Prng } from "../../../shared/base/prng.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { until } from "../../e2e/until.ts";
import { testToken } from "../../http/token_fetch.ts";
import { simulate } from "../../sim/world/simulate.ts";
import { type LocalNode, LocalPool, type SavedPool } from "../local_pool.ts";
import { runVerb } from "../local_verbs.ts";

/** The last acknowledged body of each path; undefined once it is deleted. */
export type Model = Map<string, string | undefined>;

/** One seed of a campaign. */
export interface Trial {
  readonly pool: LocalPool;
  readonly prng: Prng;
  readonly model: Model;
}

export const filePaths = Array.from({ length: 40 }, (_, at) => `/api/files/team/${at}.txt`);
export const keyPaths = Array.from({ length: 8 }, (_, at) => `/api/kv/key${at}`);

const filledPools = new Map<number, { saved: SavedPool; model: Model }>();

/** Runs a trial on a copy of a filled pool, whose nodes have not started. */
export async function withFilledPool<Result>(
  { nodes, seed }: { readonly nodes: number; readonly seed: number },
  play: (trial: Trial) => Promise<Result>,
): Promise<Result> {
  const filled = filledPools.get(nodes) ?? await simulate(nodes, () => fillPool(nodes));
  filledPools.set(nodes, filled);
  return await simulate(seed, async () => {
    await using pool = LocalPool.restore(filled.saved, seed);
    try {
      return await play({ pool, prng: createPrng(seed), model: new Map(filled.model) });
    } catch (cause) {
      throw new Error(`Seed ${seed} failed with ${nodes} nodes\n${pool.logs(8)}`, { cause });
    }
  });
}

async function fillPool(nodes: number): Promise<{ saved: SavedPool; model: Model }> {
  // With more copies than voters, even a small value is stored in a block.
  await using pool = await LocalPool.form({ nodes, flags: nodes < 3 ? ["--replicas=1"] : [] });
  const [node, model] = [pool.node(0), new Map()];
  for (const line of ["bucket media --create --versioning on", "user add ann"]) {
    await succeed(node, line);
  }
  for (const path of [...filePaths, ...keyPaths]) await write(node, model, [path, `first ${path}`]);
  await write(node, model, ["/api/files/media/large", "large ".repeat(20_000)]);
  for (const path of filePaths.slice(-3)) await write(node, model, [path, undefined]);
  await pool.settled();
  await waitFor(15_000);
  return { saved: await pool.save(), model };
}

/** Runs a command line through a node. */
export function run(node: LocalNode, line: string): ReturnType<typeof runVerb> {
  const stop = new AbortController();
  const timer = setTimeout(() => stop.abort(), 600_000);
  return runVerb(line.split(" "), { url: node.url, token: testToken, folder: node.folder, stop })
    .finally(() => clearTimeout(timer));
}

/** Runs a command line that must succeed. */
export async function succeed(node: LocalNode, line: string): Promise<void> {
  const { code, text } = await run(node, line);
  assert.equal(code, 0, `${line}: ${text}`);
}

/** Sends a request until the node no longer answers "try again" or "this may be incomplete". */
export function ask(node: LocalNode, path: string, init?: RequestInit) {
  let last = "";
  return until(`an answer to ${path} from ${node.name}`, async () => {
    const response = await node.fetch(path, init);
    last = await response.text();
    const isFinal = response.status !== 503 && !response.headers.has("skyring-stale");
    return isFinal && { status: response.status, text: last };
  }, { detail: () => last });
}

/** Stores a body, or deletes the path. */
export async function write(
  node: LocalNode,
  model: Model,
  [path, body]: readonly [string, string | undefined],
): Promise<void> {
  const init = body === undefined ? { method: "DELETE" } : { method: "PUT", body };
  const { status, text } = await ask(node, path, init);
  assert.ok(status < 300, `${init.method} ${path}: ${status} ${text}`);
  model.set(path, body);
}

/** Asserts that a node serves and lists exactly what the model has. */
export async function assertServes(
  node: LocalNode,
  model: Model,
  paths: Iterable<string> = model.keys(),
): Promise<void> {
  const { text } = await ask(node, "/api/files?prefix=team/&copies=0");
  assert.deepEqual(
    JSON.parse(text).items.map(({ name }) => `/api/files/${name}`),
    filePaths.filter((path) => model.get(path) !== undefined).sort(),
  );
  for (const path of paths) {
    const { status, text } = await ask(node, path);
    assert.equal(
      status === 404 ? undefined : text,
      model.get(path),
      `${path} through ${node.name}`,
    );
  }
}

/** The codes of the problems that a node reports, apart from mere notes. */
export async function problemsOf(node: LocalNode): Promise<string[]> {
  const { problems } = JSON.parse((await ask(node, "/api/health")).text);
  return problems.filter(({ severity }) => severity !== "info").map(({ code }) => code);
}
