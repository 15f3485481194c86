// The answers about the ring and the blocks on it.

import * as v from "valibot";
import { answer, anyObject, cid, count, listOf, share, text, texts } from "./fields.ts";

const hop = v.object({ node: text, ms: v.number(), answered: v.boolean() });

const place = { slot: count, owners: texts, path: v.array(hop), node: v.nullable(text) };

const contentPlace = v.object({ ...place, cid, replicas: count, holders: texts });

/** Who owns which slots. */
export const ringShape = v.object({
  epoch: count,
  slotCount: count,
  chord: v.nullable(anyObject),
  nodes: v.array(v.object({
    id: text,
    name: text,
    /** SHA-256 of the peer id, hex: the place on the Chord ring. */
    position: text,
    tokens: count,
    predecessor: v.nullable(text),
    successor: v.nullable(text),
  })),
  /** Zones with their share of all copies and of the capacity. A `tooSmall` one fills first. */
  zones: v.array(v.object({ zone: text, share, fair: share, tooSmall: v.boolean() })),
  /** Slots [from, to] have these owners, nearest first. */
  slots: v.array(v.object({ from: count, to: count, owners: texts })),
});

/** The answer of /api/ring?walk=1: the nodes in their order, and where the ring breaks. */
export const walkShape = v.object({
  steps: v.array(hop),
  broken: v.nullable(v.object({ at: text, next: v.nullable(text), reason: text })),
});

/** The ring, or with `walk` the way around it. */
export const ringAnswer = answer("Ring", v.union([ringShape, walkShape]));

/** Where a key belongs, and the way there. */
export const lookupAnswer = answer(
  "Lookup",
  v.object({
    ...place,
    key: text,
    kind: v.picklist(["block", "file"]),
    content: v.nullable(contentPlace),
  }),
);

/** Blocks that a node still has to fetch. */
export const wantedListAnswer = answer("WantedList", listOf(v.object({ cid })));

/** Providers of content, as Delegated Routing V1 writes them. */
export const providersAnswer = answer(
  "Providers",
  v.object({
    Providers: v.array(v.object({ Schema: text, ID: text, Addrs: texts, Protocols: texts })),
  }),
);
