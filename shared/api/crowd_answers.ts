// What the page of a crowd link and a node exchange.
//
// Reports and orders describe state, not events, so a lost or repeated request does no harm. Two
// connected visitors are a pair. They know the pair's random id, but never each other's id.

import * as v from "valibot";
import { servedMax } from "../base/crowd_limits.ts";
import { answer, bytes, cid, count, type Shaped } from "./fields.ts";
import { countInput } from "./inputs.ts";

const id = v.pipe(v.string(), v.regex(/^[\w-]{16,36}$/));
/** A WebRTC session description. One with a few addresses has less than 1,000 characters. */
const description = v.pipe(v.string(), v.maxLength(4_096));

/** The answer to `?view=leaves`: the blocks of a file, in order. */
const leavesAnswer = answer(
  "LinkLeaves",
  v.object({ cid, leaves: v.array(v.object({ cid, size: bytes })) }),
);

/** The body of `?view=crowd`. */
export const crowdReportShape = v.object({
  /** Chosen at random by the page, and known only to the node. */
  visitor: id,
  /** Rises with each report, since two of them may overtake each other. */
  serial: countInput,
  cid,
  /** Leaves that are verified and stored, counted from the start of the file. */
  have: countInput,
  /** All bytes that have arrived, including those of an incomplete leaf. */
  received: countInput,
  /** Verified bytes, by source. */
  fromNode: countInput,
  fromNeighbours: countInput,
  parent: v.nullable(v.object({
    pair: id,
    /** Present until the parent's answer has arrived. */
    offer: v.optional(description),
    failure: v.optional(v.picklist(["unreachable", "lost", "corrupt", "slow"])),
  })),
  children: v.pipe(
    /** `answer` is present until the connection is open. */
    v.array(v.object({ pair: id, answer: v.optional(description) })),
    v.maxLength(servedMax),
  ),
  isLeaving: v.optional(v.boolean()),
});

/** The answer to `?view=crowd`. */
const crowdOrdersAnswer = answer(
  "CrowdOrders",
  v.object({
    /** null: download from the node. */
    parent: v.nullable(v.object({ pair: id, answer: v.optional(description) })),
    /** New children. */
    offers: v.array(v.object({ pair: id, offer: description })),
    /** Asks the visitor to check whether the node is this many times faster than its parent. */
    probe: v.optional(count),
  }),
);

/** See `leavesAnswer`. */
export type LeafList = Shaped<typeof leavesAnswer>;
/** See `crowdReportShape`. */
export type CrowdReport = Shaped<typeof crowdReportShape>;
/** See `crowdOrdersAnswer`. */
export type CrowdOrders = Shaped<typeof crowdOrdersAnswer>;
/** Why a visitor gave up its parent. */
export type ParentFailure = NonNullable<NonNullable<CrowdReport["parent"]>["failure"]>;
