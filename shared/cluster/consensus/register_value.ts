// Checks for numbers, ids and lineages in messages.

import * as v from "valibot";
import { asLineage, asNodeId } from "../../base/ids.ts";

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
