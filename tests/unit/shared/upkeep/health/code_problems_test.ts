import assert from "node:assert/strict";
import { healthOf } from "../../../../../shared/upkeep/health/health.ts";
import { layoutOf } from "../../../../../shared/upkeep/health/layout.ts";
import { type Changes, MiB, poolOf, withCode } from "./sample_pool.ts";

function reportOf(
  names: string,
  { code = "4+2", folder = "", ...changes }: Changes & { code?: string; folder?: string } = {},
) {
  return healthOf(withCode(poolOf(names, changes), code, folder));
}

Deno.test("a pool with a code is well, and has the room of that code", () => {
  const { status, summary, room } = reportOf("a b c d e f");
  assert.deepEqual(
    [status, summary],
    ["ok", "Every block has all its copies or shards. Any one node can be offline."],
  );
  assert.deepEqual(room, { used: 0, free: 4 * 270 * MiB, copies: 3, need: 4, limitedBy: null });
  assert.equal(reportOf("a b c d e f", { folder: "films/" }).room.need, undefined);
});

Deno.test("a pool with fewer members than its code has shards says what that costs", () => {
  const [problem] = reportOf("a b c d e", { folder: "films/" }).problems;
  assert.deepEqual(
    [problem?.code, problem?.message],
    [
      "code_too_wide",
      "Erasure code 4+2, used in films/, needs 6 nodes, but the pool has 5. The affected files " +
      "can survive the loss of " +
      "only 1 node.",
    ],
  );
  assert.match(reportOf("a b c").summary, /has 3\. New files are stored as copies/);
  const count = { blocks: [0, 10, 0, 0], short: 0, narrow: { blocks: 10, nodes: 6 } } as const;
  const { summary, room } = reportOf("a b c d", { count });
  assert.match(summary, /lost if any node fails, and new files are stored as copies/);
  assert.equal(room.need, undefined);
});

Deno.test("a zone with more shards than the code can lose is a problem", () => {
  const zone = { zone: "cellar" };
  const codesOf = (code: string) =>
    reportOf("a b c d e f", { code, of: { a: zone, b: zone } }).problems
      .filter(({ code }) => code === "zone_breaks_code").map(({ message }) => message);
  assert.deepEqual(codesOf("4+2"), []);
  assert.deepEqual(codesOf("5+1"), [
    "Erasure code 5+1, the pool's default, can lose 1 shard per block, but zone cellar stores " +
    "more than that for 100 % of the blocks. If that zone fails, the affected files are lost.",
  ]);
});

Deno.test("a full node is a problem if its shards can only go to a zone that has enough", () => {
  const of = { b: { zone: "a" }, c: { phase: { phase: "full", since: 0, because: "" } } };
  const messagesOf = (names: string) => {
    const facts = withCode(poolOf(names, { of }), "2+1");
    const layout = layoutOf({ members: facts.members, placement: 3 }, 3);
    return healthOf({ ...facts, codes: [{ ...facts.codes[0], layout }] }).problems
      .filter(({ code }) => code === "zone_breaks_code").map(({ message }) => message);
  };
  assert.match(messagesOf("a b c d").join(), /zone a may store more than that, because c is full/);
  assert.deepEqual(messagesOf("a b c d e"), []);
});

Deno.test("leaves whose shards have foreign points are short, and not unreadable", () => {
  const problemsOf = (foreign: number) =>
    reportOf("a b c d e f", { count: { blocks: [10, 0, 0, 0], short: 10, foreign } }).problems
      .map(({ code }) => code);
  assert.deepEqual(problemsOf(10), ["copies_missing"]);
  assert.deepEqual(problemsOf(9), ["blocks_unavailable", "copies_missing"]);
});
