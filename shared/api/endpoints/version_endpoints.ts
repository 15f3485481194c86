// The operations on the versions that a bucket keeps.

import { httpJsonBytesMax } from "../../base/limits.ts";
import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { fileAnswer } from "../file_answers.ts";
import { onOff, optional, pageParameters, required } from "../parameters.ts";
import { keptVersionListAnswer, lockChangeShape } from "../version_answers.ts";

const oneVersion = {
  name: required(text, "The file's name"),
  id: required(text, "The version's ID"),
};
const lockedVersion = { ...oneVersion, bypass: onOff("Overrides a retention in governance mode") };

/** The operations, by their IDs. */
export const versionApi = declareApi("Versions", {
  listKeptVersions: {
    at: "GET /api/versions",
    summary: "The kept versions of one file, or of all files with a prefix",
    access: "member",
    query: {
      name: optional(text, "Lists the versions of this file"),
      prefix: optional(text, "Lists the versions of all files whose names begin with this"),
      ...pageParameters,
    },
    gives: keptVersionListAnswer,
  },
  restoreKeptVersion: {
    at: "POST /api/versions",
    summary: "Restores a kept version as the current one",
    access: "member",
    query: oneVersion,
    gives: fileAnswer,
  },
  deleteKeptVersion: {
    at: "DELETE /api/versions",
    summary: "Removes a version or a delete marker; `bypass` overrides governance mode",
    access: "member",
    query: lockedVersion,
  },
  lockKeptVersion: {
    at: "PATCH /api/versions",
    summary: "Changes the retention or the legal hold of a version",
    access: "member",
    query: lockedVersion,
    body: lockChangeShape,
    bodyBytesMax: httpJsonBytesMax,
  },
});
