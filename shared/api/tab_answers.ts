// The answers about browser tabs that hold blocks.

import * as v from "valibot";
import { tabCheckedCidsMax } from "../base/tab_limits.ts";
import { answer, bytes, cid, count, listOf, text, texts, time, whole } from "./fields.ts";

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

/** The blocks of a tab that files need and no online node has. */
export const missingBlocksAnswer = answer(
  "MissingBlocks",
  v.object({
    cids: v.array(cid),
    isComplete: v.pipe(v.boolean(), v.description("True if no node is offline or lacks a block")),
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

const blockCount = whole(0, 2 ** 32);

/** What a tab reports about itself. */
export const tabReportBody = v.strictObject({
  ...ticketBody.entries,
  blocks: blockCount,
  sent: v.optional(blockCount),
  lastCopies: v.optional(blockCount),
});

/** The blocks that a tab asks about. */
export const missingBlocksBody = v.strictObject({
  cids: v.pipe(v.array(v.pipe(v.string(), v.maxLength(128))), v.maxLength(tabCheckedCidsMax)),
});
