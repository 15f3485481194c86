// The keys with which edge nodes report the addresses of their visitors.

import * as v from "valibot";
import { answer, text, time } from "./fields.ts";

/** The request for a new key. */
export const edgeKeyBody = v.object({
  name: v.pipe(
    text,
    v.regex(/^\P{C}{1,64}$/u, "expected 1 to 64 printable characters"),
    v.description("Where the edge node runs"),
  ),
});

/** A key, without its secret. */
export const edgeKeyAnswer = answer("EdgeKey", v.object({ id: text, name: text, createdAt: time }));

/** All keys. */
export const edgeKeyListAnswer = answer("EdgeKeys", v.object({ items: v.array(edgeKeyAnswer) }));

/** A key that has just been created. */
export const newEdgeKeyAnswer = answer(
  "NewEdgeKey",
  v.object({ id: text, key: v.pipe(text, v.description("The value for SKYRING_EDGE_KEY")) }),
);

export type EdgeKey = v.InferOutput<typeof edgeKeyAnswer>;
