// Register values as CBOR maps, which nodes stored before the first release.

import * as v from "valibot";
import { asNodeId } from "../../base/ids.ts";
import {
  recentVersionsMax,
  registerContentBytesMax,
  requestMarkCharactersMax,
  requestMarksMax,
  valueBytesMax,
} from "../../base/limits.ts";

const whole = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const nodeId = v.pipe(v.string(), v.minLength(1), v.maxLength(128), v.transform(asNodeId));
const ballot = v.strictTuple([whole, whole, nodeId, whole]);
const requestMark = v.pipe(v.string(), v.maxLength(requestMarkCharactersMax));

/** The schema of a decoded map. Its output is a `Value`. */
export const registerValue = v.strictObject({
  version: ballot,
  n: whole,
  stamp: v.strictTuple([whole, whole]),
  deleted: v.boolean(),
  recent: v.pipe(v.array(ballot), v.maxLength(recentVersionsMax)),
  requests: v.exactOptional(v.pipe(v.array(requestMark), v.maxLength(requestMarksMax))),
  body: v.pipe(v.instance(Uint8Array), v.maxLength(valueBytesMax)),
  content: v.exactOptional(v.pipe(v.instance(Uint8Array), v.maxLength(registerContentBytesMax))),
});
