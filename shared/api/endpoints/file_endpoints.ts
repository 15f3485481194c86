// The operations that store, read, list and delete files.

import * as v from "valibot";
import { needMax } from "../../base/code_limits.ts";
import {
  httpJsonBytesMax,
  namesAtOnceMax,
  namesJsonBytesMax,
  replicasMax,
} from "../../base/limits.ts";
import { blockListView } from "../edge_protocol.ts";
import { bytesType, declareApi } from "../endpoint.ts";
import { answer, text, whole } from "../fields.ts";
import {
  blockMapShape,
  fileAnswer,
  fileListAnswer,
  foundFilesAnswer,
  versionsShape,
} from "../file_answers.ts";
import {
  onOff,
  operationId,
  optional,
  pageParameters,
  required,
  staleParameter,
  withDefault,
} from "../parameters.ts";
import {
  atParameter,
  blockListParameters,
  downloadParameter,
  thumbnailParameters,
} from "../read_parameters.ts";
import { uploadsAnswer } from "../upload_batch.ts";
import { uploadParameters } from "../upload_parameters.ts";

/** The body of PATCH. */
const patchBody = v.strictObject({
  replicas: v.optional(whole(1, replicasMax)),
  need: v.optional(whole(1, needMax)),
});
/** The body of POST: names to find. */
const findBody = v.strictObject({
  names: v.pipe(v.array(v.string()), v.maxLength(namesAtOnceMax)),
});

const params = { name: required(text, "The file's name, which may contain slashes") };
const copies = optional(
  v.picklist(["1", "true", "0", "false", "estimate"], "expected 1, true, 0, false or estimate"),
  "Whether to count the copies; `estimate` limits that work for `view=info`",
);

const views = ["info", "blocks", "versions", "thumbnail", "preview", blockListView] as const;
const downloadQuery = {
  view: optional(
    v.picklist(views, "expected info, versions, blocks, thumbnail or preview"),
    "Returns this view instead of the content",
  ),
  ...thumbnailParameters,
  ...blockListParameters,
  copies,
  version: optional(text, "Selects the version with this CID"),
  "version-id": optional(text, "Selects the kept version with this ID"),
  at: atParameter,
  download: downloadParameter,
  stale: staleParameter,
  ...pageParameters,
};

/** The operations, by their IDs. */
export const fileApi = declareApi("Files", {
  listFiles: {
    at: "GET /api/files",
    summary: "Names",
    access: "member",
    query: {
      prefix: withDefault(text, "", "Selects the names that begin with this"),
      delimiter: optional(
        v.picklist(["/"], "expected /"),
        "Lists one level: names with another slash after the prefix appear only as `folders`",
      ),
      words: withDefault(text, "", "Selects the names that contain all of these words"),
      copies,
      at: atParameter,
      ...pageParameters,
    },
    gives: fileListAnswer,
  },
  findFiles: {
    at: "POST /api/files",
    summary: "Looks up several files by name",
    access: "member",
    query: { stale: staleParameter },
    body: findBody,
    bodyBytesMax: namesJsonBytesMax,
    gives: foundFilesAnswer,
  },
  uploadFile: {
    at: "PUT /api/files/*",
    summary: "Uploads a file, or assigns a name to content that is already stored",
    access: "member",
    params,
    query: {
      ...uploadParameters,
      from: optional(text, "The CID of stored content, instead of a body"),
      formerly: optional(text, "With `from`: the file that is renamed"),
      move: onOff("With `formerly`: removes the old name in the same step"),
      like: optional(text, "With `from`: the file that is copied"),
    },
    takes: bytesType,
    gives: fileAnswer,
    statuses: [200, 201],
  },
  getFile: {
    at: "GET /api/files/*",
    summary:
      "Downloads a file; `view` returns its metadata, versions, blocks, thumbnail or preview",
    access: "member",
    params,
    query: downloadQuery,
    answers: bytesType,
    views: [fileAnswer, answer("FileVersions", versionsShape), answer("BlockMap", blockMapShape)],
    statuses: [200, 206, 304],
    head: true,
  },
  deleteFile: {
    at: "DELETE /api/files/*",
    summary: "Moves a file to the trash; `moved` skips the trash if `to` names an identical file",
    access: "member",
    params,
    query: {
      moved: onOff("Records the deletion as the end of a rename"),
      to: optional(text, "With `moved`: the file's new name"),
      operation: optional(
        operationId,
        "An ID by which POST /api/trash/undo can undo this deletion",
      ),
      save: onOff(
        "Lets a file that you write there within 30 seconds keep this one's ID and versions",
      ),
    },
  },
  setFileCopies: {
    at: "PATCH /api/files/*",
    summary: "Changes how many copies a file has, or its erasure code",
    access: "member",
    params,
    body: patchBody,
    bodyBytesMax: httpJsonBytesMax,
    gives: fileAnswer,
  },
  uploadFiles: {
    at: "POST /api/uploads",
    summary: "Uploads several small files: a JSON line that lists them, followed by their contents",
    access: "member",
    takes: bytesType,
    gives: uploadsAnswer,
  },
  importVersion: {
    at: "PUT /api/imports",
    summary: "Imports an S3 object version, with its metadata in the Skyring-Imported header",
    access: "admin",
    takes: bytesType,
  },
});
