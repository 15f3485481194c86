// The answers that show why a pool is slow: its running transfers, and timings of its nodes.

import * as v from "valibot";
import { transferShape } from "../access/memory/transfer.ts";
import { answer, count, type Shaped, text, texts } from "./fields.ts";

/** The running transfers of all nodes, the oldest first. */
export const transfersAnswer = answer(
  "Transfers",
  v.object({
    items: v.array(v.object({ node: text, ...transferShape.entries })),
    omitted: v.pipe(count, v.description("Further transfers, beyond the limit for each node")),
    unanswered: v.pipe(texts, v.description("Online nodes that have not listed their transfers")),
  }),
);

/** See `transfersAnswer`. */
export type TransferList = Shaped<typeof transfersAnswer>;

/** One measurement of each online node. */
export const timingsAnswer = answer(
  "Timings",
  v.object({
    items: v.array(v.object({
      node: text,
      syncMs: v.pipe(v.nullable(v.number()), v.description("A write of 4 KiB and its fsync")),
      blockMs: v.pipe(
        v.nullable(v.number()),
        v.description("Sending it 256 KiB; null for the node that measures"),
      ),
      error: v.pipe(v.nullable(text), v.description("Why it could not be measured")),
    })),
  }),
);
