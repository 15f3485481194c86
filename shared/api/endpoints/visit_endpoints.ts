// Declares the requests of visitors to a link. Browsers get errors as pages, so the handlers apply
// these declarations themselves. They ignore unknown parameters, which mail programs add to links.

import * as v from "valibot";
import { blockListView } from "../edge_protocol.ts";
import { bytesType, declareApi } from "../endpoint.ts";
import { text, whole } from "../fields.ts";
import { linkUploadAnswer } from "../link_answers.ts";
import { optional, pageLimitMax, required, withDefault } from "../parameters.ts";
import { blockListParameters, downloadParameter, thumbnailParameters } from "../read_parameters.ts";
import { mtimeParameter, typeParameter } from "../upload_parameters.ts";
import { blockParameters } from "./ipfs_endpoints.ts";

const params = {
  grant: required(text, "The part of the link's URL after /s/"),
  name: required(text, "A file's name within the link; empty for the link itself"),
};

/** The operations, by their IDs. */
export const visitApi = declareApi("Link visits", {
  visitLink: {
    at: "GET /s/*",
    summary:
      "The file that a link opens, its files as a ZIP archive, or the blocks of its data set",
    access: "public",
    isUnparsed: true,
    params,
    query: {
      download: downloadParameter,
      view: optional(
        v.picklist([
          "info",
          "list",
          "thumbnail",
          "preview",
          blockListView,
          "inner-block",
          "leaves",
        ]),
        "Returns this view of a file instead of its content; `list` lists a folder's files",
      ),
      ...thumbnailParameters,
      ...blockListParameters,
      ...blockParameters,
      limit: withDefault(whole(1, pageLimitMax), pageLimitMax, "The most files to list"),
      block: withDefault(text, "", "For an inner block: its CID"),
      offset: withDefault(whole(0, Number.MAX_SAFE_INTEGER), 0, "For an inner block: a byte below"),
      cursor: optional(text, "The next page of a folder"),
      from: withDefault(whole(0, 2 ** 31), 0, "The first row of a page of a sorted folder"),
      look: optional(text, "Shows a folder as a `list` or a `grid`"),
    },
    answers: bytesType,
    statuses: [200, 206, 304],
    head: true,
  },
  uploadThroughLink: {
    at: "PUT /s/*",
    summary: "Stores a file through an upload link",
    access: "public",
    isUnparsed: true,
    params,
    query: { mtime: mtimeParameter, type: typeParameter },
    takes: bytesType,
    gives: linkUploadAnswer,
    statuses: [201],
  },
  submitLinkForm: {
    at: "POST /s/*",
    summary: "Submits a form on a link's page; with view=crowd, reports a visitor's transfers",
    access: "public",
    isUnparsed: true,
    params,
    query: { view: optional(v.picklist(["crowd"]), "Marks a report of transfers") },
    takes: "application/x-www-form-urlencoded",
    statuses: [200, 303],
  },
});
