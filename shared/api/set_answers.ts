// The answers about file sets.

import * as v from "valibot";
import { answer, count, listOf, text, time } from "./fields.ts";

const hex = v.pipe(text, v.regex(/^0x([0-9a-f]{2})*$/));

const set = {
  id: text,
  setCount: count,
  present: count,
  modifiedAt: time,
  root: v.pipe(v.nullable(hex), v.description("null while members are missing")),
};

const proof = v.object({ proof: v.array(hex), index: count, treeSize: count });

/** A set with its missing members. */
export const setAnswer = answer("Set", v.object({ ...set, missing: v.array(count) }));

/** A page of sets. */
export const setListAnswer = answer("SetList", listOf(v.object(set)));

/** A member with its Merkle proof. */
export const memberAnswer = answer("Member", v.object({ file: hex, proof }));

/** The leaf hash of a new member. */
export const addedAnswer = answer("Added", v.object({ success: v.boolean(), hash: hex }));

/** How many members were added. */
export const addedManyAnswer = answer(
  "AddedMany",
  v.object({ success: v.boolean(), added: count }),
);

/** Many members. Without an index, each follows the one before. */
export const batchBody = v.array(v.object({
  index: v.optional(v.number()),
  content: v.string(),
  setCount: v.optional(v.number()),
}));
