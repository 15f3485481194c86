// New nodes under data/ form exactly one pool, in whichever order they start.

import assert from "node:assert/strict";
import { waitFor } from "../../../shared/peer/wait.ts";
import { until } from "../../e2e/until.ts";
import { sampleOf } from "../../repetitions.ts";
import { simulatedTest } from "../../sim/world/simulate.ts";
import { LocalPool } from "../local_pool.ts";
import { logged, restartingOnRequest, underData, untilWhole } from "./local_nodes.ts";

/** For each node, in the order of their starts, the node that its --join names. */
type Joins = readonly (number | undefined)[];

const none = undefined;
/** Nodes that all have --join never found a pool, because theirs may exist elsewhere. */
const orders: Joins[] = [none, 1, 2].flatMap((first) =>
  [none, 0, 2].flatMap((second) => [none, 0, 1].map((third) => [first, second, third]))
).filter((joins) => joins.includes(none));
/** A joiner starts first; a founder starts between two joiners; two joiners name each other. */
const known: Joins[] = [[1, none], [2, none, 1], [none, 2, 1]];

async function emptyPool(): Promise<LocalPool> {
  return new LocalPool(await Deno.makeTempDir({ prefix: "skyring-order-" }), []);
}

const cases = [0, 5_000].flatMap((pauseMs) => orders.map((joins) => ({ joins, pauseMs })));
for (
  const { joins, pauseMs } of [
    ...known.map((joins) => ({ joins, pauseMs: 1_000 })),
    ...sampleOf(cases, 3),
  ]
) {
  const flags = joins.map((to) => to === none ? "no --join" : `--join n${to}`).join(", ");
  simulatedTest(`one pool forms from starts ${pauseMs} ms apart with ${flags}`, async () => {
    await using pool = await emptyPool();
    const nodes = joins.map(() => underData(pool, pool.define()));
    const starts = [];
    for (const [index, to] of joins.entries()) {
      starts.push(pool.node(index).start(to === none ? [] : [`--join=${pool.node(to).url}`]));
      if (pauseMs > 0) await waitFor(pauseMs);
    }
    await Promise.all(starts);
    await untilWhole(pool);
    const lineages = nodes.map((node) => node.report().status.roster.lineage);
    assert.equal(new Set(lineages).size, 1);
  });
}

simulatedTest("a new node founds no pool beside one that waits for another machine", async () => {
  await using pool = await emptyPool();
  await underData(pool, pool.define()).start(["--join=http://192.0.2.1:1"]);
  await underData(pool, pool.define()).start();
  await underData(pool, pool.define()).start();
  await waitFor(20_000);
  assert.deepEqual(pool.nodes.map((node) => node.look().nodes.length), [0, 0, 0]);
});

simulatedTest("members on new ports keep trying a --join whose node starts late", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const [late, second, third] = [pool.node(0), pool.node(1), pool.node(2)];
  await Promise.all(pool.nodes.map((node) => node.stop()));
  for (const [index, node] of pool.nodes.entries()) {
    node.overrides = { port: 9_000 + index, p2pPort: 9_100 + index };
  }
  await second.start(["--join=http://127.0.0.1:9000"]);
  await third.start(["--join=http://127.0.0.1:9001"]);
  await until("a majority", () => second.look().isReady && third.look().isReady);
  await waitFor(5_000);
  await late.start();
  await untilWhole(pool);
});

simulatedTest("generated names avoid those of the roster, and a chosen name stays", async () => {
  await using pool = await emptyPool();
  const unnamed = [pool.define(), pool.define(), pool.define()];
  for (const node of unnamed) node.omitted = ["--name"];
  const first = pool.node(0);
  await first.start();
  await pool.settled();
  const { name } = first.report().status;
  await Promise.all(unnamed.slice(1).map((node) => node.start([`--join=${first.url}`])));
  await using _restarts = restartingOnRequest(unnamed);
  const names = () => first.look().nodes.map((node) => node.name).sort();
  const expected = [name, `${name}-2`, `${name}-3`];
  await until("distinct names", () => names().join() === expected.join(), {
    detail: () => `${names()}`,
  });
  assert.deepEqual(logged(first, "name_taken"), []);

  const chosen = pool.define();
  chosen.omitted = ["--name"];
  await chosen.start([`--name=${name}`, `--join=${first.url}`]);
  await pool.settled();
  assert.deepEqual([chosen, first].flatMap((node) => logged(node, "name_taken")), []);
});

simulatedTest("new nodes on the network share their disk, and keep that at a restart", async () => {
  await using pool = await emptyPool();
  const [first, second] = [pool.define(), pool.define()].map((node) => underData(pool, node));
  const capacities = () => first.look().nodes.map(({ capacity }) => capacity);
  for (const node of pool.nodes) node.omitted = ["--host"];
  await first.start(["--host=0.0.0.0"]);
  await pool.settled();
  const [whole] = capacities();
  assert.ok(whole > 20 * 2 ** 30, `${whole} bytes`);
  await second.start(["--host=0.0.0.0"]);
  const isShared = () => capacities().filter((bytes) => bytes <= whole / 2).length === 2;
  await until("two shares", isShared);
  const shares = capacities();
  await first.stop();
  await first.start(["--host=0.0.0.0"]);
  await waitFor(15_000);
  assert.deepEqual(capacities(), shares);
});
