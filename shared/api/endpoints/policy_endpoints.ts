// The operations that choose between copies and an erasure code.

import { httpJsonBytesMax } from "../../base/limits.ts";
import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { onOff, required } from "../parameters.ts";
import { policyBody, policyChangeAnswer, policyListAnswer } from "../policy_answers.ts";

const change = {
  access: "admin",
  query: {
    "dry-run": onOff("Returns the plan, and changes nothing"),
    force: onOff("Continues although the plan has warnings"),
  },
  gives: policyChangeAnswer,
  statuses: [200, 202],
} as const;
const setting = { ...change, body: policyBody, bodyBytesMax: httpJsonBytesMax };
const params = { folder: required(text, "The name of the folder or bucket") };

/** The operations, by their IDs. */
export const policyApi = declareApi("Storage policies", {
  listPolicies: {
    at: "GET /api/policies",
    summary: "Storage policies: which folders use copies and which use an erasure code",
    access: "admin",
    gives: policyListAnswer,
  },
  setPoolPolicy: {
    ...setting,
    at: "PUT /api/policies",
    summary: "Sets the storage policy of the pool, and converts its files",
  },
  unsetPoolPolicy: {
    ...change,
    at: "DELETE /api/policies",
    summary: "Unsets the pool's storage policy, and converts its files back to copies",
  },
  setFolderPolicy: {
    ...setting,
    at: "PUT /api/policies/*",
    summary: "Sets the storage policy of a folder or bucket, and converts its files",
    params,
  },
  unsetFolderPolicy: {
    ...change,
    at: "DELETE /api/policies/*",
    summary: "Unsets a folder's storage policy, so that the parent folder's policy applies",
    params,
  },
});
