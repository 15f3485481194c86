// What the visitors of a link request. Their browsers get errors as pages.

import { bytesType, declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { linkUploadAnswer } from "../link_answers.ts";
import { optional, required } from "../parameters.ts";
import { mtimeParameter } from "../upload_parameters.ts";

const params = {
  grant: required(text, "The part of the link's URL after /s/"),
  name: required(text, "A file's name within the link; empty for the link itself"),
};

/** The operations, by their IDs. */
export const visitApi = declareApi("Link visits", {
  visitLink: {
    at: "GET /s/*",
    summary: "The file that a link opens, or its files as a ZIP archive",
    access: "public",
    isUnparsed: true,
    params,
    query: {
      download: optional(text, "With any value, asks browsers to save the file"),
      cursor: optional(text, "The next page of a folder"),
      view: optional(text, "Returns a thumbnail, a preview or a block list instead"),
      page: optional(text, "The page of a block list, from 0"),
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
    query: { mtime: mtimeParameter },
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
    query: { view: optional(text, "`crowd` for a report of transfers") },
    takes: "application/x-www-form-urlencoded",
    statuses: [200, 303],
  },
});
