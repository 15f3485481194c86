import assert from "node:assert/strict";
import { foundRing, type Member } from "../../../../../shared/cluster/chord/member.ts";
import { isBetween, positionOf } from "../../../../../shared/cluster/chord/position.ts";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { principals } from "../../../../sim/chord_invariants.ts";
import {
  contactAt,
  deliver,
  idealRing,
  isIdeal,
  join,
  type LocalRing,
  playRound,
  stabiliseOnce,
} from "../../../../../shared/cluster/chord/local_ring.ts";

interface Pointers {
  readonly succ: readonly number[];
  readonly pred: number;
}

interface TracedEvent {
  readonly op: string;
  readonly node: number;
  readonly via?: number;
  readonly from?: number;
  readonly next?: number | null;
  readonly after?: Pointers;
  readonly principals: readonly number[];
}

interface Trace {
  readonly idSpace: number;
  readonly r: number;
  readonly start: Readonly<Record<string, Pointers>>;
  readonly events: readonly TracedEvent[];
  readonly roundsToIdeal: number;
  readonly final: Readonly<Record<string, Pointers>>;
}

const file = new URL("../../../../golden/chord_traces.json", import.meta.url);
const { traces }: { traces: readonly Trace[] } = JSON.parse(Deno.readTextFileSync(file));

function pointersOf(member: Member | undefined): Pointers | undefined {
  return member && {
    succ: member.successors.map(({ position }) => Number(position)),
    pred: Number(member.predecessor.position),
  };
}

function memberAt(ring: LocalRing, position: number): Member {
  const member = ring.members.get(BigInt(position));
  assert.ok(member, `${position} is a member`);
  return member;
}

function replay(ring: LocalRing, event: TracedEvent): void {
  const { op, node, via = node } = event;
  if (op === "fail") ring.members.delete(BigInt(node));
  if (op === "join") assert.ok(join(ring, BigInt(node), memberAt(ring, via)));
  if (op === "rectify") {
    const index = ring.notifications.findIndex(({ to, from }) =>
      Number(to) === node && Number(from.position) === event.from
    );
    assert.ok(index >= 0, "the notification was sent");
    deliver(ring, index);
  }
  if (!op.startsWith("stabilize")) return;
  const isSecond = memberAt(ring, node).candidate !== null;
  assert.equal(isSecond, op === "stabilizeFromPredecessor");
  const { candidate } = stabiliseOnce(ring, memberAt(ring, node));
  if (!isSecond) assert.equal(candidate && Number(candidate.position), event.next);
}

for (const [index, trace] of traces.entries()) {
  Deno.test(`members do what trace ${index} of correct Chord says`, () => {
    const start = Object.keys(trace.start).map(BigInt);
    const ring = idealRing(start, { circle: BigInt(trace.idSpace), successors: trace.r });
    for (const event of trace.events) {
      replay(ring, event);
      if (event.after) {
        assert.deepEqual(pointersOf(ring.members.get(BigInt(event.node))), event.after);
      }
      assert.deepEqual(principals(ring).map(Number).sort((a, b) => a - b), event.principals);
    }
    for (let round = 0; round < 2 * trace.roundsToIdeal; round++) playRound(ring);
    assert.ok(isIdeal(ring));
    for (const [position, pointers] of Object.entries(trace.final)) {
      assert.deepEqual(pointersOf(memberAt(ring, Number(position))), pointers);
    }
  });
}

Deno.test("a ring grows from one node, and shrinks to one", () => {
  const ring = idealRing([3n], { circle: 16n, successors: 3 });
  for (const position of [9n, 12n, 5n, 1n, 7n]) {
    const before = [...ring.members.values()].find((member) => join(ring, position, member));
    assert.ok(before, `${position} finds its place`);
    for (let round = 0; round < 4; round++) playRound(ring);
    assert.ok(isIdeal(ring), `the ring of ${ring.members.size} is right`);
  }
  for (const position of [1n, 12n, 3n, 7n, 9n]) {
    ring.members.delete(position);
    for (let round = 0; round < 6; round++) playRound(ring);
    assert.ok(isIdeal(ring), `the ring of ${ring.members.size} is right`);
  }
  assert.equal(foundRing(contactAt(5n), { circle: 16n, successors: 3 }).successors.length, 3);
});

Deno.test("isBetween() is true inside an arc, not at its ends", () => {
  for (let from = 0n; from < 8n; from++) {
    for (let to = 0n; to < 8n; to++) {
      const inside = new Set<bigint>();
      for (let at = (from + 1n) % 8n; at !== to; at = (at + 1n) % 8n) inside.add(at);
      for (let at = 0n; at < 8n; at++) assert.equal(isBetween(at, { from, to }), inside.has(at));
    }
  }
});

Deno.test("positionOf() is the SHA-256 of a peer id", () => {
  const digest = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
  assert.equal(positionOf(asNodeId("abc")), BigInt(`0x${digest}`));
});
