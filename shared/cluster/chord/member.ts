// The Chord ring, as one member keeps it. Each function is one event of the protocol: the member
// reads at most one other node and changes only its own state. Callers carry out the reading.
//
//   predecessor ── self ── successors[0] ── successors[1] ── ... exactly r of them
//
// The operations are those that Pamela Zave proved correct (Reasoning about Identifier Spaces: How
// to Make Chord Correct, IEEE TSE 43(12), 2017). Her proof needs r + 1 members. Smaller rings
// work too: then a list comes round to its own node, and ends there. Never fill a list in another
// way, and never take a node into it without that node's own list: both break the ring.

import type { NodeId } from "../../base/ids.ts";
import { isBetween } from "./position.ts";

/** A place on the ring, and the node there. */
export interface Contact {
  readonly position: bigint;
  /** Null for a placeholder, which fills a list and counts as dead. */
  readonly peer: NodeId | null;
  /** Multiaddrs under which the node may be reached. */
  readonly addresses: readonly string[];
}

/** What a member tells others about itself. */
export interface Neighbours {
  readonly self: Contact;
  readonly predecessor: Contact;
  /** The next nodes clockwise, nearest first; always the same number. */
  readonly successors: readonly Contact[];
}

/** The state of a member. */
export interface Member extends Neighbours {
  /** The number of positions on the circle. */
  readonly circle: bigint;
  /** A node that may lie before the first successor. The next stabilisation asks it. */
  readonly candidate: Contact | null;
}

/** The state after a stabilisation, and the node that must hear of this one, if it is finished. */
export interface Stabilised {
  readonly member: Member;
  readonly notify: Contact | null;
}

/** The first member of a ring: it is its own successor. @throws never */
export function foundRing(
  self: Contact,
  { circle, successors }: { readonly circle: bigint; readonly successors: number },
): Member {
  const alone = { circle, self, predecessor: self, successors: [self], candidate: null };
  return { ...alone, successors: fill(alone, [self], successors) };
}

/**
 * Joins behind `before`, which a lookup found. Nobody is told: the others learn of the new member
 * when it stabilises.
 * @returns undefined if the place is no longer right: look it up again
 */
export function joinRing(
  self: Contact,
  { circle, successors, before }: {
    readonly circle: bigint;
    readonly successors: number;
    readonly before: Neighbours;
  },
): Member | undefined {
  const [next = before.self] = before.successors;
  const arc = { from: before.self.position, to: next.position };
  if (!isBetween(self.position, arc)) return undefined;
  const list = fill({ circle, self }, before.successors, successors);
  return { circle, self, predecessor: before.self, successors: list, candidate: null };
}

/** The node whose state the next stabilisation reads. @throws never */
export function nodeToRead({ candidate, successors, self }: Member): Contact {
  return candidate ?? successors[0] ?? self;
}

/**
 * One stabilisation, with the answer of nodeToRead(), or null if it gave none. A candidate that is
 * found makes another stabilisation due.
 */
export function stabilise(member: Member, answer: Neighbours | null): Stabilised {
  return member.candidate === null
    ? followSuccessor(member, answer)
    : followCandidate({ ...member, candidate: null }, answer);
}

function followSuccessor(member: Member, answer: Neighbours | null): Stabilised {
  if (answer === null) {
    const successors = fill(member, member.successors.slice(1), member.successors.length);
    return finished({ ...member, successors });
  }
  const next = adopt(member, answer);
  const found = consider(next, answer.predecessor);
  return found.candidate === null ? finished(next) : { member: found, notify: null };
}

function followCandidate(member: Member, answer: Neighbours | null): Stabilised {
  return finished(answer === null ? member : adopt(member, answer));
}

function finished(member: Member): Stabilised {
  return { member, notify: member.successors[0] ?? null };
}

/**
 * Makes a node the candidate if it lies before the first successor. The node may be known from
 * anywhere. This merges rings that a fault has split, and costs nothing when the ring is right.
 */
export function consider(member: Member, contact: Contact): Member {
  const { self, successors: [next = self], candidate } = member;
  const arc = { from: self.position, to: next.position };
  const isNearer = contact.peer !== null && isBetween(contact.position, arc);
  return candidate === null && isNearer ? { ...member, candidate: contact } : member;
}

/** The predecessor that must be asked whether it lives, before rectify(); null if none must be. */
export function predecessorToCheck(member: Member, from: Contact): Contact | null {
  const { self, predecessor } = member;
  if (from.position === predecessor.position) return null;
  const arc = { from: predecessor.position, to: self.position };
  return isBetween(from.position, arc) ? null : predecessor;
}

/** Takes a notification: `from` has this member as its successor. */
export function rectify(
  member: Member,
  { from, lives }: { readonly from: Contact; readonly lives: boolean },
): Member {
  return lives ? member : { ...member, predecessor: from };
}

function adopt(member: Member, { self: head, successors }: Neighbours): Member {
  const length = member.successors.length;
  return { ...member, successors: fill(member, [head, ...successors].slice(0, length), length) };
}

/**
 * A list of exactly `length` entries. A small ring comes round to the member itself: there the list
 * ends, and placeholders follow. A member that knows no other node is alone, its own successor.
 */
function fill(
  { self, circle }: Pick<Member, "self" | "circle">,
  entries: readonly Contact[],
  length: number,
): readonly Contact[] {
  const list: Contact[] = [];
  let reached = -1n;
  for (const entry of entries.every(({ peer }) => peer === null) ? [self] : entries) {
    const distance = (entry.position - self.position - 1n + circle) % circle;
    list.push(distance > reached ? entry : self);
    if (distance <= reached || entry.position === self.position) break;
    reached = distance;
  }
  while (list.length < length) {
    const last = list.at(-1) ?? self;
    list.push({ position: (last.position + 1n) % circle, peer: null, addresses: [] });
  }
  return list;
}
