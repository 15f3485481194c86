// The address at which people reach the pool.

import * as v from "valibot";
import { answer, text, texts } from "./fields.ts";
import { adviceList } from "./health_answers.ts";

/** A URL, or NAME.local to change the mDNS name. Null removes the URL. */
export const addressBody = v.object({ address: v.nullable(v.pipe(text, v.maxLength(300))) });

/** The pool's addresses. */
export const addressAnswer = answer(
  "PoolAddress",
  v.object({
    customUrl: v.nullable(v.pipe(text, v.description("Set by an admin, and preferred in links"))),
    lanUrl: v.nullable(v.pipe(text, v.description("Resolves by mDNS on the local network"))),
    answering: v.pipe(texts, v.description("The nodes that answer the mDNS name")),
    standby: v.pipe(texts, v.description("The nodes that can take it over")),
    advice: adviceList,
  }),
);

export type AddressStatus = v.InferOutput<typeof addressAnswer>;

/** How a request arrived at a node. */
export const echoAnswer = answer(
  "AddressEcho",
  v.object({
    proof: v.pipe(text, v.description("Lets another node recognize its own pool")),
    origin: v.pipe(text, v.description("The origin that the visitor seems to have used")),
    seesVisitor: v.pipe(
      v.nullable(v.boolean()),
      v.description("False if a proxy hides the visitor's address; null if it may"),
    ),
  }),
);

/** One result of checking network access. */
export interface AddressFinding {
  readonly state: "passed" | "failed" | "pending" | "unknown";
  readonly text: string;
}
