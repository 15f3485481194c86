// The answers about browser tabs that hold blocks.

import * as v from "valibot";
import { answer, bytes, cid, count, listOf, text, texts, time } from "./fields.ts";

/** The tabs that are connected to a node. */
export const tabListAnswer = answer(
  "TabList",
  listOf(v.object({ id: text, address: text, since: time, given: bytes, taken: bytes })),
);

/** Blocks with the fewest copies. */
export const rareBlocksAnswer = answer(
  "RareBlocks",
  v.object({
    items: v.array(
      v.object({ cid, size: bytes, copies: count, wanted: count, coded: v.optional(v.boolean()) }),
    ),
  }),
);

/** What admits a tab, and the nodes that it can dial. */
export const ticketAnswer = answer(
  "Ticket",
  v.object({
    ticket: text,
    expiresAt: time,
    group: text,
    nodes: v.array(v.object({ id: text, name: text, addresses: texts })),
  }),
);

/** Whom a ticket admits. */
export const ticketBody = v.strictObject({ peer: v.pipe(v.string(), v.maxLength(128)) });
