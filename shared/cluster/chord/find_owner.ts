// A lookup over the network: it asks node after node, and notes the time of each answer. Nodes and
// browser tabs use it.

import { chordHopsMax } from "../../base/chord_limits.ts";
import type { NodeId } from "../../base/ids.ts";
import { goOn, startLookup } from "./lookup.ts";
import type { Contact } from "./member.ts";
import type { Route } from "./route.ts";

/** One question: who was asked, and how long the answer took. */
export interface Hop {
  readonly node: NodeId;
  readonly ms: number;
  readonly answered: boolean;
}

export interface Found {
  readonly hops: readonly Hop[];
  /** The first live node at or after the position; null if the lookup failed. */
  readonly owner: Contact | null;
  /** The last node before the position. */
  readonly before: Contact | null;
  /** Who keeps the content there, by the roster of the owner or of the node before it. */
  readonly keepers: readonly NodeId[];
}

export type OwnedRoute = Route & { readonly owners: readonly NodeId[] };

export interface LookupPorts {
  /** The answer of a node; null if it gave none. */
  readonly ask: (to: Contact, key: bigint) => Promise<OwnedRoute | null>;
  /** Ms; only differences count. */
  readonly now: () => number;
}

/** Looks up a position from the nodes that are known. @throws never */
export async function findOwner(
  key: bigint,
  known: readonly Contact[],
  { ask, now }: LookupPorts,
): Promise<Found> {
  const hops: Hop[] = [];
  let keepers: readonly NodeId[] = [];
  const askNode = async (node: Contact) => {
    if (node.peer === null) return null;
    const start = now();
    const answer = await ask(node, key);
    hops.push({ node: node.peer, ms: now() - start, answered: answer !== null });
    if (answer !== null && answer.owners.length > 0) keepers = answer.owners;
    return answer;
  };
  let lookup = startLookup(key, known);
  for (let [hop] = lookup.waiting; hop !== undefined; [hop] = lookup.waiting) {
    if (hops.length === chordHopsMax) break;
    lookup = goOn(lookup, await askNode(hop));
  }
  const { found, before } = lookup;
  // A node that has just joined may own the position before it has the roster.
  if (keepers.length === 0 && found !== null && before !== null) await askNode(before);
  return { hops, owner: found, before, keepers };
}
