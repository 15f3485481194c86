// A Chord ring in one process, event by event, for lessons and simulations. Its members are those
// of real nodes, but they read each other's state at once. Notifications wait in a queue until
// the caller delivers them.

import { Acquaintances } from "./acquaintances.ts";
import { asNodeId } from "../../base/ids.ts";
import { goOn, startLookup } from "./lookup.ts";
import {
  consider,
  type Contact,
  foundRing,
  joinRing,
  type Member,
  type Neighbours,
  nodeToRead,
  predecessorToCheck,
  rectify,
  stabilise,
} from "./member.ts";
import { type Fingers, fingerStart, noFingers, routeTo, setFinger } from "./route.ts";

export interface LocalRing {
  readonly circle: bigint;
  readonly members: Map<bigint, Member>;
  /** Finger tables; members without one have only their successors. */
  readonly fingers: Map<bigint, Fingers>;
  readonly notifications: { readonly to: bigint; readonly from: Contact }[];
  /** What each member remembers of the others. */
  readonly memories: Map<bigint, Acquaintances>;
  /** True if a question to a live member gets no answer: a false suspicion. */
  readonly isUnheard: () => boolean;
}

/** A contact of the simulator. @throws never */
export function contactAt(position: bigint): Contact {
  return { position, peer: asNodeId(`node-${position}`), addresses: [] };
}

/** A ring whose members have the right pointers: r + 1 of them, or any other number. */
export function idealRing(
  positions: readonly bigint[],
  { circle, successors, isUnheard = () => false }: {
    readonly circle: bigint;
    readonly successors: number;
    readonly isUnheard?: () => boolean;
  },
): LocalRing {
  const contacts = positions.toSorted((a, b) => a < b ? -1 : 1).map(contactAt);
  const members = new Map(contacts.map((self, index) => {
    const from = (offset: number) =>
      contacts[(index + offset + contacts.length) % contacts.length] ?? self;
    const alone = foundRing(self, { circle, successors });
    const list = Array.from({ length: successors }, (_, offset) => from(offset + 1));
    const isWhole = contacts.length > successors;
    const member = isWhole ? { ...alone, successors: list, predecessor: from(-1) } : alone;
    return [self.position, member];
  }));
  return { circle, members, fingers: new Map(), notifications: [], memories: new Map(), isUnheard };
}

/** What the question of a member to a node brings. */
function ask(ring: LocalRing, contact: Contact, by: Member): Neighbours | null {
  const member = contact.peer === null ? undefined : ring.members.get(contact.position);
  const isLost = by.self.position !== contact.position && ring.isUnheard();
  const answer = member === undefined || isLost ? null : member;
  const memory = memoryOf(ring, by);
  if (member === undefined || answer === null) {
    memory.lose(contact);
    return null;
  }
  memory.meet(member);
  const theirs = memoryOf(ring, member);
  theirs.add(by.self);
  const missed = theirs.missedBy({ ...by, successors: [member.self] });
  if (missed !== null) memory.add(missed);
  return answer;
}

/** What a member remembers of the others. @throws never */
export function memoryOf({ memories }: LocalRing, { self: { position } }: Member): Acquaintances {
  const memory = memories.get(position) ?? new Acquaintances();
  memories.set(position, memory);
  return memory;
}

/** One event: the next half of a member's stabilisation. @throws never */
export function stabiliseOnce(ring: LocalRing, member: Member): Member {
  const { member: after, notify } = stabilise(member, ask(ring, nodeToRead(member), member));
  ring.members.set(member.self.position, after);
  if (notify !== null) ring.notifications.push({ to: notify.position, from: member.self });
  return after;
}

/** One event: delivers a notification. @throws never */
export function deliver(ring: LocalRing, index: number): void {
  const [notification] = ring.notifications.splice(index, 1);
  const member = notification && ring.members.get(notification.to);
  if (notification === undefined || member === undefined) return;
  const { from } = notification;
  memoryOf(ring, member).add(from);
  const doubted = predecessorToCheck(member, from);
  const lives = doubted !== null && ask(ring, doubted, member) !== null;
  ring.members.set(member.self.position, rectify(member, { from, lives }));
}

/** One event: a node joins behind `before`. @returns whether it could */
export function join(ring: LocalRing, position: bigint, before: Member): boolean {
  const member = joinRing(contactAt(position), {
    circle: ring.circle,
    successors: before.successors.length,
    before,
  });
  if (member === undefined) return false;
  ring.members.set(position, member);
  ring.memories.delete(position);
  ring.fingers.delete(position);
  memoryOf(ring, member).meet(before);
  return true;
}

/**
 * Where members learn of nodes that their neighbours do not name: nowhere, from what they remember
 * of the ring, or from a list of all members.
 */
export type Help = "none" | "memory" | "members";

/** Every member in turn stabilises until it is finished. Then all notifications arrive. */
export function playRound(ring: LocalRing, help: Help = "none"): void {
  for (const position of [...ring.members.keys()].sort((a, b) => a < b ? -1 : 1)) {
    let member = ring.members.get(position);
    if (member === undefined) continue;
    const hint = hintFor(ring, member, help);
    // The hint may name a dead node. The member asks its successor in any case.
    if (hint !== null) member = stabiliseOnce(ring, consider(member, hint));
    do member = stabiliseOnce(ring, member); while (member.candidate !== null);
  }
  while (ring.notifications.length > 0) deliver(ring, 0);
}

function hintFor(ring: LocalRing, member: Member, help: Help): Contact | null {
  if (help === "none") return null;
  const memory = help === "memory" ? memoryOf(ring, member) : new Acquaintances();
  if (help === "members") { for (const { self } of ring.members.values()) memory.add(self); }
  const oldest = help === "memory" ? memory.oldest() : null;
  if (oldest !== null) ask(ring, oldest, member);
  return memory.missedBy(member);
}

/** True if every pointer is what it must be when nothing changes. @throws never */
export function isIdeal({ members }: LocalRing): boolean {
  const order = [...members.values()].sort((a, b) => a.self.position < b.self.position ? -1 : 1);
  const at = (index: number) => order[(index + order.length) % order.length]?.self.position;
  return order.every(({ successors, predecessor }, index) => {
    const wanted = Math.min(successors.length, order.length);
    return predecessor.position === at(index - 1) &&
      successors.slice(0, wanted).every(({ position }, step) => position === at(index + step + 1));
  });
}

export interface LocalLookup {
  /** The nodes that were asked, the first one included. */
  readonly hops: readonly { readonly position: bigint; readonly answered: boolean }[];
  /** Null if the lookup failed. */
  readonly owner: Contact | null;
  /** The last node before the key. */
  readonly before: Contact | null;
}

/** Looks up a key from a member, hop by hop. @throws never */
export function lookUp(ring: LocalRing, key: bigint, from: Member): LocalLookup {
  const hops: { position: bigint; answered: boolean }[] = [];
  let lookup = startLookup(key, [from.self]);
  for (let [hop] = lookup.waiting; hop !== undefined; [hop] = lookup.waiting) {
    const member = ring.members.get(hop.position);
    hops.push({ position: hop.position, answered: member !== undefined });
    lookup = goOn(
      lookup,
      member === undefined ? null : routeTo(key, member, fingersOf(ring, member)),
    );
  }
  return { hops, owner: lookup.found, before: lookup.before };
}

/** The fingers of a member. @throws never */
export function fingersOf({ fingers }: LocalRing, { self, circle }: Member): Fingers {
  return fingers.get(self.position) ?? noFingers(circle);
}

/** One event: looks up a finger. @returns the index of the finger that is next */
export function fixFinger(ring: LocalRing, member: Member, index: number): number {
  const { owner } = lookUp(ring, fingerStart(member, index), member);
  if (owner === null) return index;
  const set = setFinger(member, fingersOf(ring, member), { index, contact: owner });
  ring.fingers.set(member.self.position, set.fingers);
  return set.next;
}
