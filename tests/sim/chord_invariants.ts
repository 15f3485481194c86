// The inductive invariant of Chord, and what follows from it. Source: Zave, IEEE TSE 43(12), 2017.
// A circle here has at most 32 positions, so a set of positions is one integer.

import type { Member } from "../../shared/cluster/chord/member.ts";
import { isBetween } from "../../shared/cluster/chord/position.ts";
import type { LocalRing } from "../../shared/cluster/chord/local_ring.ts";

type Positions = number;

const skippedBy = new WeakMap<Member, Positions>();
const arcs = new Map<string, Positions>();

const bit = (position: bigint | number): Positions => 1 << Number(position);

/** Positions strictly between two others. */
function arcOf(from: bigint, to: bigint, circle: bigint): Positions {
  const key = `${from} ${to} ${circle}`;
  let arc = arcs.get(key);
  if (arc === undefined) {
    arc = 0;
    for (let at = 0n; at < circle; at++) if (isBetween(at, { from, to })) arc |= bit(at);
    arcs.set(key, arc);
  }
  return arc;
}

function skipped(member: Member): Positions {
  let positions = skippedBy.get(member);
  if (positions === undefined) {
    const list = [member.self, ...member.successors];
    positions = list.slice(1).reduce((sum, next, index) => {
      return sum | arcOf(list[index]?.position ?? 0n, next.position, member.circle);
    }, 0);
    skippedBy.set(member, positions);
  }
  return positions;
}

/** Members that no member's list skips. @throws never */
export function principals({ members }: LocalRing): readonly bigint[] {
  let all = 0;
  for (const member of members.values()) all |= skipped(member);
  return [...members.keys()].filter((position) => (all & bit(position)) === 0);
}

/** The first entry of a member's list that lives. @throws never */
export function bestSuccessor({ members }: LocalRing, member: Member): Member | undefined {
  for (const { position, peer } of member.successors) {
    const next = peer === null ? undefined : members.get(position);
    if (next !== undefined) return next;
  }
  return undefined;
}

/** What is wrong with a ring; undefined if it holds the invariant. @throws never */
export function violation(ring: LocalRing): string | undefined {
  const [first] = ring.members.values();
  if (first === undefined) return "nobody is left";
  const main = principals(ring);
  if (main.length <= first.successors.length) return `only ${main.length} principals`;
  for (const member of ring.members.values()) {
    const fault = listFault(member);
    if (fault !== undefined) return fault;
    if (bestSuccessor(ring, member) === undefined) return `${member.self.position} is cut off`;
  }
  return cycleFault(ring, main);
}

const listFaults = new WeakMap<readonly unknown[], string | null>();

function listFault({ self, successors }: Member): string | undefined {
  const known = listFaults.get(successors);
  if (known !== undefined) return known ?? undefined;
  const list = [self, ...successors].map(({ position }) => position);
  // In ring order, the way round passes the circle's start at most once.
  const descents = [...list, self.position].filter((at, index) =>
    index > 0 && at <= (list[index - 1] ?? 0n)
  );
  const fault = descents.length === 1 ? null : `${self.position} has a disordered list: ${list}`;
  listFaults.set(successors, fault);
  return fault ?? undefined;
}

/** There is one cycle in ring order, everybody reaches it, and all principals lie on it. */
function cycleFault(ring: LocalRing, main: readonly bigint[]): string | undefined {
  const cycle = cycleOf(ring);
  const missing = main.find((position) => !cycle.includes(position));
  if (missing !== undefined) return `principal ${missing} is not on the ring`;
  const descents = cycle.filter((at, index) => at <= (cycle.at(index - 1) ?? 0n));
  if (descents.length > 1) return `the ring is disordered: ${cycle}`;
  const reaching = new Set(cycle);
  for (const start of ring.members.values()) {
    const path: bigint[] = [];
    let member: Member | undefined = start;
    while (member !== undefined && !reaching.has(member.self.position)) {
      if (path.includes(member.self.position)) return `there is a second ring: ${path}`;
      path.push(member.self.position);
      member = bestSuccessor(ring, member);
    }
    for (const position of path) reaching.add(position);
  }
  return undefined;
}

/** The cycle that the first member reaches by best successors. */
function cycleOf(ring: LocalRing): readonly bigint[] {
  const path: bigint[] = [];
  let [member]: Iterable<Member | undefined> = ring.members.values();
  while (member !== undefined) {
    const start = path.indexOf(member.self.position);
    if (start >= 0) return path.slice(start);
    path.push(member.self.position);
    member = bestSuccessor(ring, member);
  }
  return [];
}
