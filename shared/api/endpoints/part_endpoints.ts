// The operations that upload a large file in several requests, with a key or through a link.

import { httpJsonBytesMax } from "../../base/limits.ts";
import { bytesType, declareApi } from "../endpoint.ts";
import { text, whole } from "../fields.ts";
import { fileAnswer } from "../file_answers.ts";
import { linkUploadAnswer } from "../link_answers.ts";
import { optional, required } from "../parameters.ts";
import {
  partAnswer,
  partsList,
  partsListBytesMax,
  partsMax,
  partsWish,
  partUploadAnswer,
} from "../part_answers.ts";
import { mtimeParameter, typeParameter, uploadParameters } from "../upload_parameters.ts";

const params = { id: required(text, "The upload's ID") };
const partParams = { ...params, number: required(whole(1, partsMax), "The part's number") };
const after = optional(
  text,
  "The part's CID from the previous response, if there was one",
);
const grant = required(text, "The part of the link's URL after /s/");
/** The handler checks the link before it reads the body. */
const takes = "application/json";

/** The operations, by their IDs. */
export const partApi = declareApi("Uploads in parts", {
  startUpload: {
    at: "POST /api/parts",
    summary: "Starts a multipart upload, or returns the unfinished one with the same `key`",
    access: "member",
    query: uploadParameters,
    body: partsWish,
    bodyBytesMax: httpJsonBytesMax,
    gives: partUploadAnswer,
  },
  getUpload: {
    at: "GET /api/parts/:id",
    summary: "An unfinished upload, and the parts received so far",
    access: "member",
    params,
    gives: partUploadAnswer,
  },
  putPart: {
    at: "PUT /api/parts/:id/:number",
    summary: "Stores one part of an upload",
    access: "member",
    params: partParams,
    takes: bytesType,
    gives: partAnswer,
  },
  appendToPart: {
    at: "PATCH /api/parts/:id/:number",
    summary: "Starts or appends to a part, optionally reusing byte ranges of the current version",
    access: "member",
    params: partParams,
    query: {
      after,
      base: optional(text, "With `keep`: the CID of the file's current version"),
      keep: optional(text, "The ranges of the part to copy from `base`, such as 0-1023,4096-8191"),
    },
    takes: bytesType,
    gives: partAnswer,
  },
  completeUpload: {
    at: "POST /api/parts/:id",
    summary: "Completes an upload: its parts become the file",
    access: "member",
    params,
    query: uploadParameters,
    body: partsList,
    bodyBytesMax: partsListBytesMax,
    gives: fileAnswer,
    statuses: [200, 201],
  },
  cancelUpload: {
    at: "DELETE /api/parts/:id",
    summary: "Cancels an upload, and deletes its parts",
    access: "member",
    params,
  },
  startLinkUpload: {
    at: "POST /s/parts/:grant",
    summary: "Starts a multipart upload through an upload link; the size is required",
    access: "public",
    params: { grant },
    query: { mtime: mtimeParameter, type: typeParameter },
    body: partsWish,
    bodyBytesMax: httpJsonBytesMax,
    takes,
    gives: partUploadAnswer,
  },
  putLinkPart: {
    at: "PUT /s/parts/:grant/:id/:number",
    summary: "Stores one part through an upload link",
    access: "public",
    params: { grant, ...partParams },
    takes: bytesType,
    gives: partAnswer,
  },
  appendToLinkPart: {
    at: "PATCH /s/parts/:grant/:id/:number",
    summary: "Starts a part, or appends to it, through an upload link",
    access: "public",
    params: { grant, ...partParams },
    query: { after },
    takes: bytesType,
    gives: partAnswer,
  },
  completeLinkUpload: {
    at: "POST /s/parts/:grant/:id",
    summary: "Completes an upload through an upload link",
    access: "public",
    params: { grant, ...params },
    query: { mtime: mtimeParameter, type: typeParameter },
    body: partsList,
    bodyBytesMax: partsListBytesMax,
    takes,
    gives: linkUploadAnswer,
    statuses: [201],
  },
  cancelLinkUpload: {
    at: "DELETE /s/parts/:grant/:id",
    summary: "Cancels an upload through an upload link",
    access: "public",
    params: { grant, ...params },
  },
});
