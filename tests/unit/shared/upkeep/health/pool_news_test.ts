import assert from "node:assert/strict";
import { type PoolLook, PoolNews } from "../../../../../shared/upkeep/health/pool_news.ts";
import {
  type Problem,
  problem,
  type ProblemCode,
} from "../../../../../shared/upkeep/health/problem.ts";

type Node = PoolLook["nodes"][number];

function node(name: string, over: Partial<Node> = {}): Node {
  const phase = { phase: "seeding", since: 0, because: "" } as const;
  return { id: `12D3KooW-${name}-0123456789`, name, state: "alive", phase, ...over };
}

const [attic, desk] = [node("attic"), node("desk")];
const about = (code: ProblemCode, ...nodes: Node[]) =>
  problem(code, { message: `${code}.`, action: "Act.", nodes });

/** A watcher whose looks are one second apart. @returns the texts of some equal looks */
function watcher() {
  const news = new PoolNews();
  let now = 0;
  return (seconds: number, nodes: Node[], problems: Problem[] = [], isReady = true) =>
    Array.from({ length: seconds }, () => {
      now += 1_000;
      return news.of({ now, isReady, nodes, health: { summary: "Fine.", problems } });
    }).flat().map(({ text }) => text);
}

Deno.test("PoolNews lists the members once, and then names those that join and leave", () => {
  const look = watcher();
  assert.deepEqual(look(2, [attic], [], false), []);
  assert.deepEqual(look(2, [desk, attic]), ["The pool has 2 nodes: attic and desk."]);
  const nameless = node("shed", { name: "23456789" });
  assert.deepEqual(look(2, [attic, desk, nameless]), []);
  assert.deepEqual(look(2, [attic, desk, node("shed")]), ["shed joined the pool."]);
  look(1, [attic, desk, node("shed", { phase: { phase: "leaving", since: 0, because: "" } })]);
  assert.deepEqual(look(2, [attic, desk]), ["shed left the pool."]);
});

Deno.test("PoolNews tells a lasting fault once, and its end", () => {
  const look = watcher();
  assert.deepEqual(look(9, [attic], [about("few_copies")]), [], "a small pool is no news");
  look(1, [attic, desk]);
  const [off, down] = [[attic, node("desk", { state: "dead" })], about("node_down", desk)];
  assert.deepEqual([...look(2, off, [down]), ...look(9, [attic, desk])], [], "a short silence");
  assert.deepEqual(look(60, off, [down]), ["node_down. Act."]);
  const missing = about("copies_missing");
  assert.deepEqual(look(9, [attic, desk], [missing]), ["desk is online.", "copies_missing. Act."]);
  assert.deepEqual(look(9, [attic, desk], [about("counting")]), []);
  assert.deepEqual(look(9, [attic, desk], [missing]), []);
  assert.deepEqual(look(60, [attic, desk]), [
    "The earlier problems are resolved. Current state: Fine.",
  ]);
});
