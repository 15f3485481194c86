// The answers about the versions that buckets keep, and what an import tells of one.

import * as v from "valibot";
import { isVersionId, retentionModes } from "../files/version_values.ts";
import { answer, bytes, cid, listOf, text, time } from "./fields.ts";
import { timeInput } from "./inputs.ts";

const retention = v.object({ mode: v.picklist(retentionModes), until: timeInput });

/** One kept version. */
export const keptVersionShape = v.object({
  name: text,
  id: text,
  isLatest: v.boolean(),
  writtenAt: time,
  cid: v.pipe(v.nullable(cid), v.description("null for a delete marker")),
  size: bytes,
  retention: v.nullable(retention),
  legalHold: v.boolean(),
  by: v.pipe(v.optional(text), v.description("The user who stored or deleted this version")),
});

/** The same as a type. */
export type KeptRow = v.InferOutput<typeof keptVersionShape>;

/** A page of versions, by name and then the newest first. */
export const keptVersionListAnswer = answer("KeptVersionList", listOf(keptVersionShape));

/** A change of a version's lock. `null` removes its retention. */
export const lockChangeShape = v.strictObject({
  retention: v.nullish(retention),
  legalHold: v.optional(v.boolean()),
});

/** The header of PUT /api/imports. It has JSON of `importedShape`, as base64url. */
export const importedHeader = "skyring-imported";

/** A version of another store, without its bytes. */
export const importedShape = v.strictObject({
  name: text,
  versionId: v.pipe(text, v.check((id) => isVersionId(id))),
  writtenAt: timeInput,
  isMarker: v.optional(v.boolean()),
  etag: v.optional(v.pipe(text, v.regex(/^[!#-~]{1,64}$/))),
  headers: v.optional(v.record(
    v.pipe(text, v.regex(/^[a-z0-9!#$%&'*+.^_`|~-]+$/)),
    v.pipe(text, v.regex(/^[\t -~\x80-\xff]*$/)),
  )),
  retention: v.optional(retention),
  legalHold: v.optional(v.boolean()),
});
