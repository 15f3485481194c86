import assert from "node:assert/strict";
import { asNodeId, type NodeId } from "../../../../../../shared/base/ids.ts";
import type { Roster } from "../../../../../../shared/cluster/ring/roster.ts";
import {
  type OpinionPorts,
  opinionsOf,
} from "../../../../../../server/engine/cluster/membership/opinions.ts";

const ids = ["a", "b", "c", "d", "e"].map((name) => asNodeId(name));
const self = ids[3] as NodeId;
const graceMs = 15_000;

/** Node `d` of five, at a given time, with its beliefs about the others. */
function judge(
  options: { readonly graceMs?: number; readonly zones?: number; readonly from?: number } = {
    graceMs,
  },
) {
  const members = ids.slice(options.from);
  const deadSince = new Map<NodeId, number>();
  const awaySince = new Map<NodeId, number>();
  const clock = { now: 0 };
  const netmap: OpinionPorts["netmap"] = {
    roster: () =>
      ({
        council: members,
        members: members.map((id, index) => ({ id, zone: `${index % (options.zones ?? 1)}` })),
      }) as unknown as Roster,
    alive: () => ids.filter((id) => !deadSince.has(id)),
    stateOf: (id) => deadSince.has(id) ? "dead" : awaySince.has(id) ? "left" : "alive",
    profileOf: () => undefined,
  };
  const opinions = opinionsOf({
    netmap,
    self,
    absences: {
      countedMs: (id) => clock.now - (deadSince.get(id) ?? awaySince.get(id) ?? clock.now),
    },
    connected: () => ids,
    graceMs: () => options.graceMs,
    awayMs: () => 7 * 86_400_000,
    now: () => clock.now,
  });
  /** Asks every half second, as consensus does. @returns who is overdue at the end */
  const pass = (ms: number) => {
    let overdue: readonly NodeId[] = [];
    for (const end = clock.now + ms; clock.now < end;) {
      clock.now += 500;
      overdue = opinions.overdue(clock.now);
    }
    return overdue;
  };
  return { clock, deadSince, awaySince, pass, opinions };
}

Deno.test("alive() leaves out dead members, though a connection outlives them", () => {
  const { deadSince, opinions } = judge();
  const [first, ...others] = ids;
  deadSince.set(first as NodeId, 0);
  assert.deepEqual(new Set(opinions.alive()), new Set(others));
});

Deno.test("overdue() names members that are dead for longer than the grace", () => {
  const { clock, deadSince, pass } = judge();
  pass(20_000);
  deadSince.set(ids[0] as NodeId, clock.now);
  assert.deepEqual(pass(graceMs - 500), []);
  assert.deepEqual(pass(1_000), [ids[0]]);
});

Deno.test("overdue() names nobody on the small side of a cut, nor just after the cut", () => {
  const { clock, deadSince, pass } = judge();
  pass(20_000);
  // Connections to the other side look open all the time: `connected` names everybody.
  for (const id of ids.slice(0, 3)) deadSince.set(id, clock.now);
  assert.deepEqual(pass(60_000), []);
  deadSince.delete(ids[0] as NodeId);
  deadSince.delete(ids[2] as NodeId);
  assert.deepEqual(pass(graceMs - 1_000), [], "b may answer in a moment, too");
  assert.deepEqual(pass(2_000), [ids[1]], "heard by nobody for the whole grace");
});

Deno.test("overdue() waits longer for another machine, and for one that said goodbye", () => {
  const [first] = ids;
  for (const [zones, waitMs] of [[1, 30_000], [2, 600_000]] as const) {
    const { clock, deadSince, pass } = judge({ zones });
    pass(waitMs + 10_000);
    deadSince.set(first as NodeId, clock.now);
    assert.deepEqual(pass(waitMs - 500), []);
    assert.deepEqual(pass(1_000), [first]);
  }
  const { clock, awaySince, pass } = judge();
  awaySince.set(first as NodeId, clock.now);
  clock.now += 7 * 86_400_000 - 60_000;
  assert.deepEqual(pass(60_000), []);
  assert.deepEqual(pass(1_000), [first]);
});

Deno.test("overdue() applies a grace of several days ten minutes after a start", () => {
  const { deadSince, pass } = judge({ graceMs: 4 * 86_400_000 });
  deadSince.set(ids[0] as NodeId, -5 * 86_400_000);
  assert.deepEqual(pass(600_000), []);
  assert.deepEqual(pass(500), [ids[0]]);
});

Deno.test("overdue() waits for the third of three machines as long as for a stopped one", () => {
  const third = ids[4] as NodeId;
  const { clock, deadSince, pass } = judge({ zones: 3, from: 2 });
  deadSince.set(third, 0);
  assert.deepEqual(pass(3_600_000), []);
  clock.now += 7 * 86_400_000;
  assert.deepEqual(pass(500), [third]);
  for (const options of [{ zones: 3, from: 1 }, { zones: 3, from: 2, graceMs }, { from: 2 }]) {
    const other = judge(options);
    other.deadSince.set(third, 0);
    assert.deepEqual(other.pass(700_000), [third]);
  }
});

Deno.test("removalInMs() runs out when overdue() names the member", () => {
  const last = ids[4] as NodeId;
  for (const options of [{ graceMs }, { zones: 1 }, { zones: 2 }]) {
    const { clock, deadSince, pass, opinions } = judge(options);
    pass(2_000);
    deadSince.set(last, clock.now - 5_000);
    assert.deepEqual(pass(opinions.removalInMs(last) - 500), []);
    assert.deepEqual(pass(1_000), [last]);
    assert.equal(opinions.removalInMs(last), 0);
  }
  const { awaySince, opinions } = judge();
  awaySince.set(last, 0);
  assert.equal(opinions.removalInMs(last), 7 * 86_400_000);
  assert.equal(judge({ zones: 3, from: 2 }).opinions.removalInMs(last), 7 * 86_400_000);
});
