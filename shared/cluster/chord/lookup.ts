// A lookup, hop by hop: whoever looks up asks each node itself. So it works from a member, from a
// newcomer and from a browser tab, and it can go round dead nodes.

import type { Contact } from "./member.ts";
import { type Route, routeNodesMax } from "./route.ts";

export interface Lookup {
  readonly key: bigint;
  /** Nodes to ask, the best first. */
  readonly waiting: readonly Contact[];
  readonly asked: ReadonlySet<bigint>;
  /** Those of them that gave no answer. */
  readonly silent: ReadonlySet<bigint>;
  /** The last live node before the key that is known, and the nodes that it named after the key. */
  readonly last: { readonly node: Contact; readonly after: readonly Contact[] } | null;
  /** The last node before the key; null until no other one is left there. */
  readonly before: Contact | null;
  /** A live node that follows the key. It is the owner once `waiting` is empty. */
  readonly found: Contact | null;
}

/** Nodes that one lookup keeps in mind: those of the last few answers. */
const waitingMax = 8 * routeNodesMax;

/** Starts with the nodes that the caller knows. @throws never */
export function startLookup(key: bigint, known: readonly Contact[]): Lookup {
  const waiting = known.filter(({ peer }) => peer !== null);
  return {
    key,
    waiting,
    asked: new Set(),
    silent: new Set(),
    last: null,
    before: null,
    found: null,
  };
}

/**
 * Goes on after the answer of the first waiting node, or null if it gave none. The lookup ends when
 * no node is waiting. It failed if none was found then.
 */
export function goOn(lookup: Lookup, answer: Route | null): Lookup {
  const [hop, ...rest] = lookup.waiting;
  if (hop === undefined) return lookup;
  const asked = new Set(lookup.asked).add(hop.position);
  const isNew = ({ position, peer }: Contact) => peer !== null && !asked.has(position);
  const others = rest.filter(isNew);
  if (answer === null) {
    const silent = new Set(lookup.silent).add(hop.position);
    return passKey({ ...lookup, asked, silent, waiting: others });
  }
  if (answer.owns) {
    const before = lookup.before ?? answer.predecessor;
    return { ...lookup, asked, waiting: [], before, found: hop };
  }
  // A node that follows the key but does not own it has a predecessor that follows it, too.
  if (lookup.before !== null) {
    return { ...lookup, asked, waiting: [answer.predecessor].filter(isNew), found: hop };
  }
  const next = answer.before.filter(isNew);
  if (answer.after.length > 0) {
    return passKey({ ...lookup, asked, waiting: next, last: { node: hop, after: answer.after } });
  }
  return { ...lookup, asked, waiting: [...next, ...others].slice(0, waitingMax) };
}

/**
 * When nobody is left before the key, the nodes after it are asked, also those that have helped.
 */
function passKey(lookup: Lookup): Lookup {
  const { last, silent, waiting, before } = lookup;
  if (last === null || waiting.length > 0 || before !== null) return lookup;
  const after = last.after.filter(({ position }) => !silent.has(position));
  return { ...lookup, asked: silent, before: last.node, waiting: after };
}
