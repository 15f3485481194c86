// The operations on groups, and on the folders that users share.

import * as v from "valibot";
import { httpJsonBytesMax } from "../../base/limits.ts";
import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { required } from "../parameters.ts";
import {
  groupAnswer,
  groupChangeShape,
  groupListAnswer,
  rightShape,
  sharingAnswer,
} from "../people_answers.ts";

const sharingBody = v.strictObject({ isOn: v.boolean() });

/** The operations, by their IDs. */
export const sharingApi = declareApi("Sharing", {
  listGroups: {
    at: "GET /api/groups",
    summary: "All groups",
    access: "admin",
    gives: groupListAnswer,
  },
  changeGroup: {
    at: "PATCH /api/groups/:name",
    summary: "Creates a group, or changes its members or permissions",
    access: "admin",
    params: { name: required(text, "The group's name") },
    body: groupChangeShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: groupAnswer,
  },
  removeGroup: {
    at: "DELETE /api/groups/:name",
    summary: "Removes a group",
    access: "admin",
    params: { name: required(text, "The group's name") },
  },
  changePermission: {
    at: "PUT /api/rights",
    summary: "Shares a folder with a user or a group, or revokes that access",
    access: "member",
    body: rightShape,
    bodyBytesMax: httpJsonBytesMax,
  },
  getSharing: {
    at: "GET /api/sharing",
    summary: "Whether members may share, and whom the caller can share with",
    access: "member",
    gives: sharingAnswer,
  },
  setSharing: {
    at: "PUT /api/sharing",
    summary: "Allows or forbids new shares by members",
    access: "admin",
    body: sharingBody,
    bodyBytesMax: httpJsonBytesMax,
  },
});
