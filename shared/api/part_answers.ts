// Uploads in parts: what a client asks for, and what it is told.

import * as v from "valibot";
import { MiB } from "../base/limits.ts";
import { answer, bytes, cid, count, text } from "./fields.ts";
import { sizeInput } from "./inputs.ts";

/** Proxies and tunnels commonly allow 20 to 100 MB. A larger file is sent in parts of this size. */
export const partBytesUsual = 16 * MiB;
/** The name of a part's record has five digits. */
export const partsMax = 99_999;

/** The ranges that one request may take from the replaced version. They must fit in a URL. */
export const keptRangesMax = 64;

/** The body that begins an upload. */
export const partsWish = v.strictObject({
  name: text,
  size: v.optional(sizeInput),
  // Parts that end between two blocks give the CID that the whole file would get.
  partBytes: v.optional(
    v.pipe(sizeInput, v.minValue(MiB), v.multipleOf(MiB, "expected whole MiB")),
    partBytesUsual,
  ),
  key: v.optional(v.pipe(
    text,
    v.maxLength(255),
    v.description("Repeating the request with the same key returns the same upload"),
  )),
});

/** The body that completes an upload: the CIDs of all its parts, in order. */
export const partsList = v.strictObject({
  parts: v.pipe(v.array(text), v.minLength(1), v.maxLength(partsMax)),
});

/** A part that is stored. The first has the number 1. */
export const partAnswer = answer("Part", v.object({ number: count, cid, size: bytes }));

/** An unfinished upload. */
export const partUploadAnswer = answer(
  "PartUpload",
  v.object({
    id: text,
    partBytes: bytes,
    chunkBytes: bytes,
    parts: v.array(partAnswer),
    base: v.optional(
      v.pipe(
        v.object({ cid, size: bytes }),
        v.description("The file's current version, whose unchanged byte ranges a part can reuse"),
      ),
    ),
  }),
);

/** The longest list of parts: each CID has quotes and a comma, and room for spaces. */
export const partsListBytesMax = partsMax * 80;
