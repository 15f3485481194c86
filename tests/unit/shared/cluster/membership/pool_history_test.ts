// Incidents: one for each absence with what followed, and files that push nothing out.

import assert from "node:assert/strict";
import {
  type FinishedRepair,
  type Incident,
  PoolHistory,
} from "../../../../../shared/cluster/membership/pool_history.ts";
import { idEnding } from "../../../../../shared/base/ids.ts";
import type { Liveness } from "../../../../../shared/cluster/membership/status.ts";

const start = 1_700_000_040_000;

/** Looks once a second, from `from` until `to` seconds after the start. */
function pass(history: PoolHistory, span: readonly [from: number, to: number], pool: {
  readonly nodes: Readonly<Record<string, Liveness | "leaving">>;
  readonly short?: number;
  readonly revocations?: number;
  readonly repair?: FinishedRepair;
}) {
  for (let second = span[0]; second < span[1]; second++) {
    history.look({
      now: start + second * 1_000,
      revocations: pool.revocations ?? 0,
      nodes: Object.entries(pool.nodes).map(([id, state]) => ({
        id,
        name: `node-${id}`,
        isLeaving: state === "leaving",
        state: state === "leaving" ? "alive" : state,
      })),
      copies: { least: pool.short === undefined ? 3 : 2 },
      repair: pool.repair,
    });
  }
}

const kinds = (history: PoolHistory) => history.incidents().map(({ kind }) => kind);

Deno.test("PoolHistory makes one incident of a death, the expulsion and the repair", () => {
  const three = { a: "alive", c: "alive", d: "alive" } as const;
  const history = new PoolHistory();
  pass(history, [0, 10], { nodes: { ...three, b: "alive" } });
  assert.deepEqual(kinds(history), [], "members from before the start did not join now");
  pass(history, [10, 13], { nodes: { ...three, b: "suspect" } });
  assert.equal(history.silentSince("b"), start + 10_000);
  pass(history, [13, 52], { nodes: { ...three, b: "dead" }, short: 1_331 });
  pass(history, [52, 72], { nodes: three, short: 900 });
  const repair = { blocks: 1_331, ms: 20_000, at: start + 72_000 };
  pass(history, [72, 74], { nodes: three, repair });
  const incident: Incident = {
    kind: "away",
    name: "node-b",
    from: start + 10_000,
    until: start + 52_000,
    expelledAt: start + 52_000,
    repaired: repair,
  };
  assert.deepEqual(history.incidents(), [incident]);
  assert.deepEqual(history.minutes().map(({ least }) => least), [2, 2]);
  assert.deepEqual(history.minutes()[0]?.went, ["node-b"]);
});

Deno.test("PoolHistory does not give a removal the repair of an earlier outage", () => {
  const history = new PoolHistory();
  const two = { a: "alive", b: "alive" } as const;
  pass(history, [0, 40], { nodes: { ...two, c: "dead" }, short: 13 });
  pass(history, [40, 45], { nodes: two, repair: { blocks: 13, ms: 1, at: start - 1 } });
  const [incident] = history.incidents();
  assert.ok(incident?.kind === "away");
  assert.deepEqual([incident.expelledAt, incident.repaired], [start + 40_000, null]);
});

Deno.test("PoolHistory leaves short silences out, and tells who came and who left", () => {
  const history = new PoolHistory();
  pass(history, [0, 2], { nodes: { a: "alive" } });
  pass(history, [2, 6], { nodes: { a: "suspect" } });
  const [a, b] = ["a", "b"].map((id) => (
    { id, name: id, state: "alive" as const, isLeaving: false }
  ));
  assert.ok(a !== undefined && b !== undefined);
  history.look({ now: start + 6_000, nodes: [a, b], copies: null });
  pass(history, [7, 8], { nodes: { a: "alive", b: "alive" } });
  pass(history, [8, 22], { nodes: { a: "alive", b: "leaving" } });
  pass(history, [22, 24], { nodes: { a: "alive" } });
  assert.deepEqual(history.incidents(), [
    { kind: "left", name: "node-b", from: start + 8_000, until: start + 22_000 },
    { kind: "joined", name: "node-b", from: start + 6_000 },
  ]);
});

Deno.test("PoolHistory replaces the end of a node's ID once it knows the name", () => {
  const history = new PoolHistory();
  const first = { id: "a", name: "a", state: "alive" as const, isLeaving: false };
  history.look({ now: start, nodes: [first], copies: null });
  const id = "12D3KooW3cAf9p9v";
  for (const [second, name] of [idEnding(id), "attic", idEnding(id)].entries()) {
    const nodes = [first, { ...first, id, name }];
    history.look({ now: start + 1_000 * (second + 1), nodes, copies: null });
  }
  assert.deepEqual(history.incidents().map(({ name }) => name), ["attic"]);
  assert.deepEqual(history.minutes().flatMap(({ came }) => came), ["attic"]);
});

Deno.test("PoolHistory counts files by folder, and keeps news of nodes beside them", () => {
  const history = new PoolHistory();
  pass(history, [0, 1], { nodes: { a: "alive" } });
  pass(history, [1, 2], { nodes: { a: "alive", b: "alive" } });
  for (let at = 0; at < 5_000; at++) {
    history.file(`photos/${at % 2}/${at}.jpg`, { deleted: false, now: start + at });
  }
  for (let at = 0; at < 500; at++) {
    history.file(`${at}/file`, { deleted: true, now: start + 6_000 });
  }
  assert.ok(kinds(history).includes("joined"));
  assert.ok(history.incidents().length <= 101);
  history.file("last/a", { deleted: false, now: start + 9_000 });
  history.file("last/b", { deleted: false, now: start + 9_001 });
  history.file("last/b", { deleted: false, now: start + 9_002 });
  history.file("last/", { deleted: false, now: start + 9_002 });
  const [last] = history.incidents();
  assert.ok(last?.kind === "files");
  assert.deepEqual([last.folder, last.name, last.count], ["last/", "last/b", 2]);
});

Deno.test("PoolHistory tells a revoked node from one that leaves afterwards", () => {
  const history = new PoolHistory();
  pass(history, [0, 2], { nodes: { a: "alive", b: "alive", c: "alive" }, revocations: 1 });
  pass(history, [2, 4], { nodes: { a: "alive", b: "alive" }, revocations: 2 });
  pass(history, [4, 6], { nodes: { a: "alive" }, revocations: 2 });
  assert.deepEqual(kinds(history), ["left", "revoked"]);
});
