// The nodes that a member has met on the ring. If faults have split the ring, one of them leads
// back to the others, also when no other list of members exists.

import { acquaintanceFailuresMax, acquaintancesMax } from "../../base/chord_limits.ts";
import type { Contact, Member, Neighbours } from "./member.ts";
import { isBetween } from "./position.ts";

/** Contacts that were met last, with their failures to answer since then. Methods never throw. */
export class Acquaintances {
  readonly #met = new Map<bigint, { readonly contact: Contact; readonly failures: number }>();

  /** Keeps a node that answered, and those that its answer names. */
  meet({ self, predecessor, successors }: Neighbours): void {
    for (const contact of [...successors, predecessor]) this.hear(contact);
    this.add(self);
  }

  /** Keeps a node that another one named, unless it is known. */
  hear(contact: Contact): void {
    if (!this.#met.has(contact.position)) this.add(contact);
  }

  /** Keeps a node that itself was heard now. */
  add(contact: Contact): void {
    if (contact.peer === null) return;
    this.#met.delete(contact.position);
    this.#met.set(contact.position, { contact, failures: 0 });
    const [oldest] = this.#met.keys();
    if (this.#met.size > acquaintancesMax && oldest !== undefined) this.#met.delete(oldest);
  }

  /**
   * Counts a missing answer. A node that may only have been slow gets some more questions. Then it
   * counts as dead until it is heard itself, because others may still name it.
   */
  lose({ position }: Contact): void {
    const known = this.#met.get(position);
    if (known === undefined) return;
    const failures = known.failures + 1;
    this.#met.delete(position);
    this.#met.set(position, { ...known, failures });
  }

  /** The one that was heard of longest ago, for a question whether it knows of more nodes. */
  oldest(): Contact | null {
    for (const { contact, failures } of this.#met.values()) {
      if (failures < acquaintanceFailuresMax) return contact;
    }
    return null;
  }

  /**
   * A node that seems to lie between the member and its successor: the one with the fewest
   * failures, then the nearest. Null if the ring is right.
   */
  missedBy({ self, successors: [next = self], circle }: Member): Contact | null {
    const arc = { from: self.position, to: next.position };
    const distance = ({ position }: Contact) => (position - self.position + circle) % circle;
    let best: { readonly contact: Contact; readonly failures: number } | null = null;
    for (const one of this.#met.values()) {
      if (one.failures >= acquaintanceFailuresMax) continue;
      if (!isBetween(one.contact.position, arc)) continue;
      const isBetter = best === null || one.failures < best.failures ||
        (one.failures === best.failures && distance(one.contact) < distance(best.contact));
      if (isBetter) best = one;
    }
    return best?.contact ?? null;
  }
}
