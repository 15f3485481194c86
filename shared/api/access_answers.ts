// The answers about access keys for S3.

import * as v from "valibot";
import { answer, listOf, text, time } from "./fields.ts";

/** A new key. Only this answer has its secret. */
export const accessKeyAnswer = answer(
  "AccessKey",
  v.object({ id: text, secret: text, endpoint: text }),
);

/** A page of the keys that work. */
export const accessKeyListAnswer = answer(
  "AccessKeyList",
  listOf(v.object({
    id: text,
    bucket: v.nullable(text),
    rights: v.picklist(["read", "write"]),
    expires: v.nullable(time),
    madeAt: time,
  })),
);
