// Checks for ids and lineages in messages, and for values that older versions stored as CBOR
// (value_codec.ts). Each list and text has its limit.

import * as v from "valibot";
import { asLineage, asNodeId } from "../../base/ids.ts";
import {
  recentVersionsMax,
  registerContentBytesMax,
  requestMarkCharactersMax,
  requestMarksMax,
  valueBytesMax,
} from "../../base/limits.ts";
import type { Ballot, Stamp, Value } from "./value.ts";

/** A whole number of 0 or more that a double holds exactly. */
export const whole = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
/** A node id. The base58 text of a peer id has 52 characters. */
export const nodeIdText = v.pipe(
  v.string(),
  v.minLength(1),
  v.maxLength(128),
  v.transform(asNodeId),
);
/** 64 hex digits, or "" from a node without a roster. */
export const lineageText = v.pipe(
  v.string(),
  v.regex(/^(?:[0-9a-f]{64})?$/),
  v.transform(asLineage),
);

const ballotTuple = v.pipe(
  v.strictTuple([whole, whole, nodeIdText, whole]),
  v.transform(([epoch, round, node, boot]): Ballot => [epoch, round, node, boot]),
);
const stampTuple = v.pipe(
  v.strictTuple([whole, whole]),
  v.transform(([wallMs, counter]): Stamp => [wallMs, counter]),
);
const requestMark = v.pipe(v.string(), v.maxLength(requestMarkCharactersMax));
export const registerValue = v.pipe(
  v.strictObject({
    version: ballotTuple,
    n: whole,
    stamp: stampTuple,
    deleted: v.boolean(),
    recent: v.pipe(v.array(ballotTuple), v.maxLength(recentVersionsMax)),
    requests: v.exactOptional(v.pipe(v.array(requestMark), v.maxLength(requestMarksMax))),
    body: v.pipe(
      v.instance(Uint8Array),
      v.check((body) => body.byteLength <= valueBytesMax),
    ),
    content: v.exactOptional(v.pipe(
      v.instance(Uint8Array),
      v.check((content) => content.byteLength <= registerContentBytesMax),
    )),
  }),
  v.transform((value): Value => value),
);
