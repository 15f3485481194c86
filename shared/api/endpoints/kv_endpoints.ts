// The operations on the key-value store.

import * as v from "valibot";
import { httpJsonBytesMax, valueBytesMax } from "../../base/limits.ts";
import { bytesType, declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { keyAnswer, keyListAnswer } from "../key_answers.ts";
import { onOff, pageParameters, required, withDefault } from "../parameters.ts";

/** The body of POST: a key with a text. */
const newKey = v.strictObject({ key: v.string(), value: v.string() });
/** JSON may write a byte as six characters. */
const newKeyBytesMax = httpJsonBytesMax + 6 * valueBytesMax;
const params = {
  key: { ...required(text, "The key, which may contain slashes"), isOneSegment: true as const },
};

/** The operations, by their IDs. */
export const kvApi = declareApi("Key-value store", {
  listKeys: {
    at: "GET /api/kv",
    summary: "Keys",
    access: "admin",
    query: {
      prefix: withDefault(text, "", "Selects the keys that begin with this"),
      ...pageParameters,
    },
    gives: keyListAnswer,
  },
  createKey: {
    at: "POST /api/kv",
    summary: "Creates a key with a text value",
    access: "admin",
    body: newKey,
    bodyBytesMax: newKeyBytesMax,
    gives: keyAnswer,
    statuses: [201],
  },
  getKey: {
    at: "GET /api/kv/*",
    summary: "A key's value",
    access: "admin",
    params,
    query: { stale: onOff("Returns the last known value if a quorum does not respond") },
    answers: bytesType,
    statuses: [200, 304],
    head: true,
  },
  setKey: {
    at: "PUT /api/kv/*",
    summary: "Sets a key's value",
    access: "admin",
    params,
    takes: bytesType,
    gives: keyAnswer,
    statuses: [200, 201],
  },
  deleteKey: {
    at: "DELETE /api/kv/*",
    summary: "Deletes a key",
    access: "admin",
    params,
  },
});
