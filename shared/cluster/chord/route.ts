// How a member helps a lookup: with itself, with the nodes that follow the key, or with the nodes
// it knows that lie closest before the key. Fingers make this fast: finger i is the node that
// follows the position 2^i after the member's own. They may be wrong for a while, and lookups still
// work. Source: Stoica and others, Chord, SIGCOMM 2001, 4.3.

import type { Contact, Member } from "./member.ts";
import { isBetween } from "./position.ts";

/** Finger i at index i; null while it is not known. */
export type Fingers = readonly (Contact | null)[];

/** A member's answer to "who owns this position?". */
export interface Route {
  /** True if the answering member owns the position: it lies after its predecessor. */
  readonly owns: boolean;
  /** Nodes between the member and the position, the closest to the position first. */
  readonly before: readonly Contact[];
  /** Successors of the member that follow the position: the owner if all of `before` are dead. */
  readonly after: readonly Contact[];
  /** The member's predecessor: the owner, if the member was wrongly taken for it. */
  readonly predecessor: Contact;
}

/** Nodes in one answer: enough to pass over some dead ones. */
export const routeNodesMax = 4;

/** The member's answer for a position. @throws never */
export function routeTo(key: bigint, member: Member, fingers: Fingers): Route {
  const { self, predecessor, successors } = member;
  const isAfter = (from: Contact, to: Contact) =>
    key === to.position || isBetween(key, { from: from.position, to: to.position });
  if (isAfter(predecessor, self)) return { owns: true, before: [], after: [], predecessor };
  const after = successors.filter((one) => one.peer !== null && isAfter(self, one));
  const before = closestBefore(key, member, fingers);
  return { owns: false, before, after: after.slice(0, routeNodesMax), predecessor };
}

/** Known nodes between the member and the key, closest to the key first. */
function closestBefore(key: bigint, member: Member, fingers: Fingers): readonly Contact[] {
  const { self, successors, predecessor } = member;
  const arc = { from: self.position, to: key };
  const found = new Map<bigint, Contact>();
  let last: Contact | null = null;
  for (const contact of [...fingers, ...successors, predecessor]) {
    if (contact === null || contact === last || contact.peer === null) continue;
    last = contact;
    if (isBetween(contact.position, arc)) found.set(contact.position, contact);
  }
  const before = (position: bigint) => (key - position + member.circle) % member.circle;
  return [...found.values()]
    .sort((left, right) => before(left.position) < before(right.position) ? -1 : 1)
    .slice(0, routeNodesMax);
}

/** The successor that follows a position, if the list reaches that far. @throws never */
export function successorAt(key: bigint, { self, successors }: Member): Contact | undefined {
  return successors.find(({ peer, position }) =>
    peer !== null &&
    (position === key || isBetween(key, { from: self.position, to: position }))
  );
}

/** No finger is known yet. @throws never */
export function noFingers(circle: bigint): Fingers {
  return Array.from({ length: (circle - 1n).toString(2).length }, () => null);
}

/** The position that finger `index` follows. @throws never */
export function fingerStart({ self, circle }: Member, index: number): bigint {
  return (self.position + 2n ** BigInt(index)) % circle;
}

/** Whether a key is where one of the fingers of the node at `of` starts. */
export function isFingerStart(
  key: bigint,
  { of, circle }: { readonly of: bigint; readonly circle: Member["circle"] },
): boolean {
  const distance = (key - of + circle) % circle;
  return distance > 0n && (distance & (distance - 1n)) === 0n;
}

/**
 * Sets finger `index`, and the fingers after it that must be the same node.
 * @returns the fingers, and the next one to look up; 0 after the last
 */
export function setFinger(
  member: Member,
  fingers: Fingers,
  { index, contact }: { readonly index: number; readonly contact: Contact },
): { readonly fingers: Fingers; readonly next: number } {
  const arc = { from: member.self.position, to: contact.position };
  const next = fingers.findIndex((_, later) => {
    const start = fingerStart(member, later);
    return later > index && start !== contact.position && !isBetween(start, arc);
  });
  const end = next < 0 ? fingers.length : next;
  const changed = fingers.map((old, at) => at >= index && at < end ? contact : old);
  return { fingers: changed, next: end === fingers.length ? 0 : end };
}

/** Without a node that did not answer: fingers are only a help. @throws never */
export function dropFinger(fingers: Fingers, lost: Contact): Fingers {
  const isKnown = fingers.some((finger) => finger?.position === lost.position);
  return isKnown
    ? fingers.map((finger) => finger?.position === lost.position ? null : finger)
    : fingers;
}
