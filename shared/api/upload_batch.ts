// Several small uploads in one request, POST /api/uploads. Its body is one line of JSON that lists
// the files, and then their bytes, one file after another:
//
//   {"files":[{"name":"a.txt","size":2},{"name":"b.txt","size":3}]}\n  aa  bbb

import * as v from "valibot";
import { MiB } from "../base/limits.ts";
import { answer, count, text } from "./fields.ts";
import { fileAnswer } from "./file_answers.ts";
import { sizeInput } from "./inputs.ts";

/** The files of a batch are stored at the same time, and share the syncs of the disks. */
export const batchFilesMax = 64;
/** A node reads a whole batch before it stores any file of it. */
export const batchBytesMax = 4 * MiB;

/** With this header, an upload's name must not be blank, nor pair a file with a folder. */
export const plainNameHeader = "skyring-plain-name";

const fields = v.optional(v.record(v.string(), v.string()), {});

/** The first line. `query` and `headers` are those of PUT /api/files/{name}. */
export const batchList = v.strictObject({
  files: v.pipe(
    v.array(v.strictObject({
      name: v.string(),
      size: sizeInput,
      query: fields,
      headers: fields,
    })),
    v.maxLength(batchFilesMax),
  ),
});

/** One file of the first line. */
export type BatchedFile = v.InferOutput<typeof batchList>["files"][number];

/** What a PUT of each file would have answered, in the order of the request. */
export const uploadsAnswer = answer(
  "Uploads",
  v.object({
    items: v.array(v.object({
      status: count,
      file: v.optional(fileAnswer),
      problem: v.optional(v.looseObject({ code: text, detail: text })),
    })),
  }),
);
