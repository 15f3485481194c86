// The answers about keys with small values.

import * as v from "valibot";
import { answer, bytes, listOf, text, time } from "./fields.ts";

const etag = v.pipe(text, v.description("The version in quotes, for If-Match"));

/** A key without its value. */
export const keyAnswer = answer(
  "Key",
  v.object({
    key: text,
    type: text,
    size: bytes,
    modifiedAt: time,
    etag: v.nullable(etag),
  }),
);

/** A page of keys. */
export const keyListAnswer = answer("KeyList", listOf(keyAnswer));
