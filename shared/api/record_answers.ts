// The responses about internal records that a node cannot read.

import * as v from "valibot";
import { answer, type Shaped, text, texts, time } from "./fields.ts";

/** Marks an item of a list. */
export const isUnreadable = v.optional(v.pipe(
  v.boolean(),
  v.description("Its internal record is unreadable; see /api/records/unreadable"),
));

/** An unreadable record. It has no stored values, since those may be secret. */
export const unreadableAnswer = answer(
  "UnreadableRecord",
  v.object({
    id: text,
    subject: v.pipe(text, v.description('What it describes, such as "bucket media"')),
    fields: v.pipe(texts, v.description("The unreadable fields; empty if the whole value is")),
    modifiedAt: time,
    effect: v.pipe(text, v.description("What a reset does")),
    obstacle: v.pipe(v.nullable(text), v.description("Why this node would refuse a reset")),
  }),
);

/** All unreadable records. */
export const unreadableListAnswer = answer(
  "UnreadableRecords",
  v.object({ items: v.array(unreadableAnswer) }),
);

export type UnreadableRow = Shaped<typeof unreadableAnswer>;
