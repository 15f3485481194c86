import assert from "node:assert/strict";
import { type PoolLook, PoolNews } from "../../../../../shared/upkeep/health/pool_news.ts";
import { type Problem, problem } from "../../../../../shared/upkeep/health/problem.ts";
import type { ProblemCode } from "../../../../../shared/upkeep/health/problem_kinds.ts";
import { healthOf } from "../../../../../shared/upkeep/health/health.ts";
import { dead, OutageFollower, removed, short } from "./outage_follower.ts";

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

Deno.test("PoolNews tells each stage of an outage once, instead of its problems", () => {
  const [news, pool] = [new PoolNews(), new OutageFollower("a b c d")];
  const look = (seconds: number, ...moment: Parameters<OutageFollower["see"]>) =>
    Array.from({ length: seconds }, () => {
      pool.see(...moment);
      const { facts, outage } = pool;
      assert.ok(facts);
      const health = healthOf(facts);
      return news.of({ now: facts.now, isReady: true, nodes: facts.members, health, outage });
    }).flat().map(({ text }) => text);
  look(1, "a b c d");
  assert.deepEqual([...look(2, "a b c d", { of: { d: dead } }), ...look(9, "a b c d")], []);
  assert.deepEqual(look(30, "a b c d", { of: { d: dead }, count: short(8) }), [
    "Waiting: d is offline. Repair starts in 30 s. Check its process, power and network connection.",
  ]);
  assert.deepEqual(look(9, "a b c", { ...removed("d"), count: short(6) }), [
    "Repairing: Recreating copies: 2 of 8 blocks. d was removed from the pool.",
  ]);
  assert.deepEqual(look(700, "a b c", removed("d")), [
    "Healed: Every file has 3 copies again. d was removed from the pool. The missing copies of " +
    "8 blocks were recreated in 9 s.",
  ]);
});

Deno.test("PoolNews does not end a fault with a standing warning", () => {
  const news = new PoolNews();
  const standing = about("single_zone");
  const texts = Array.from({ length: 20 }, (_, second) => {
    const problems = second < 10 ? [about("disk_full", attic), standing] : [standing];
    const health = { summary: problems[0].message, problems };
    return news.of({ now: second * 1_000, isReady: true, nodes: [attic], health });
  }).flat().map(({ text }) => text);
  assert.deepEqual(texts, ["disk_full. Act.", "The earlier problems are resolved."]);
});
