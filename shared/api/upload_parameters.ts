// The parameters that all ways of uploading a file have in common.

import * as v from "valibot";
import { needMax } from "../base/code_limits.ts";
import { chunkBytesDefault, chunkBytesLarge, replicasMax } from "../base/limits.ts";
import { timeMax } from "../base/times.ts";
import { modeMax } from "../files/file_attributes.ts";
import { isMediaType } from "../files/stored_types.ts";
import { text, whole } from "./fields.ts";
import { operationId, optional } from "./parameters.ts";

const chunkSizes = {
  "256KiB": chunkBytesDefault,
  "1MiB": chunkBytesLarge,
  [String(chunkBytesDefault)]: chunkBytesDefault,
  [String(chunkBytesLarge)]: chunkBytesLarge,
};
const modeExpected = "expected octal digits such as 100644";

/** How many copies or shards the blocks get. */
export const formParameters = {
  replicas: optional(whole(1, replicasMax), "The number of copies, or m+1 for the code k+m"),
  need: optional(whole(1, needMax), "The k of the erasure code k+m; 1 for copies"),
};

/** A file's date, which may be before 1970. */
export const mtimeParameter = optional(
  v.pipe(
    text,
    v.transform((given) => given === "" ? NaN : Number(given)),
    v.check(
      (ms) => Number.isInteger(ms) && Math.abs(ms) <= timeMax,
      "expected milliseconds since 1970",
    ),
  ),
  "The file's modification time, in ms since the epoch",
);

/** The media type to store with a file. */
export const typeParameter = optional(
  v.pipe(text, v.check(isMediaType, "expected a media type such as image/png")),
  "The file's media type. By default, the Content-Type of a PUT",
);

/** The query of an upload. Clients send all of it with both the first and the last request. */
export const uploadParameters = {
  ...formParameters,
  "chunk-size": optional(
    v.pipe(
      v.picklist(Object.keys(chunkSizes), "expected 256KiB or 1MiB"),
      v.transform((size) => chunkSizes[size]),
    ),
    "The size of the file's blocks",
  ),
  mtime: mtimeParameter,
  type: typeParameter,
  mode: optional(
    v.pipe(
      text,
      v.regex(/^[0-7]{1,6}$/, modeExpected),
      v.transform((digits) => parseInt(digits, 8)),
      v.maxValue(modeMax, modeExpected),
    ),
    "The file's type and permission bits, in octal",
  ),
  operation: optional(operationId, "An ID by which the client can recognize or undo this change"),
};

/** The values of that query. */
export type UploadQuery = v.InferOutput<v.ObjectSchema<typeof uploadParameters, undefined>>;
