// The operations on the keys of S3 clients and of edge nodes.

import * as v from "valibot";
import { httpJsonBytesMax } from "../../base/limits.ts";
import { accessKeyAnswer, accessKeyListAnswer } from "../access_answers.ts";
import { edgeKeyBody, edgeKeyListAnswer, newEdgeKeyAnswer } from "../edge_answers.ts";
import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { fractionalTime } from "../inputs.ts";
import { pageParameters, required } from "../parameters.ts";
import { keyGrantsField } from "../people_answers.ts";

/**
 * A wish for a key: `expires` in ms since the epoch; without a bucket it opens all. With `id` and
 * `secret`, that key is stored.
 */
const accessBody = v.strictObject({
  id: v.optional(v.string()),
  secret: v.optional(v.string()),
  bucket: v.nullish(v.string()),
  buckets: v.optional(v.array(v.string())),
  rights: v.optional(v.picklist(["read", "write", "admin"]), "write"),
  grants: v.optional(keyGrantsField),
  label: v.optional(v.string()),
  expires: v.nullish(fractionalTime),
});

/** The operations, by their IDs. */
export const accessKeyApi = declareApi("Access keys", {
  listAccessKeys: {
    at: "GET /api/access",
    summary: "Active access keys",
    access: "admin",
    query: pageParameters,
    gives: accessKeyListAnswer,
  },
  createAccessKey: {
    at: "POST /api/access",
    summary: "Creates an access key for S3 clients",
    access: "admin",
    body: accessBody,
    bodyBytesMax: httpJsonBytesMax,
    gives: accessKeyAnswer,
    statuses: [201],
  },
  revokeAccessKey: {
    at: "DELETE /api/access/:id",
    summary: "Revokes an access key",
    access: "admin",
    params: { id: required(text, "The key's ID") },
  },
  listEdgeKeys: {
    at: "GET /api/edge-keys",
    summary: "The edge keys, without their secrets",
    access: "admin",
    gives: edgeKeyListAnswer,
  },
  createEdgeKey: {
    at: "POST /api/edge-keys",
    summary: "Creates a key with which an edge node can report the addresses of its visitors",
    access: "admin",
    body: edgeKeyBody,
    bodyBytesMax: httpJsonBytesMax,
    gives: newEdgeKeyAnswer,
    statuses: [201],
  },
  revokeEdgeKey: {
    at: "DELETE /api/edge-keys/:id",
    summary: "Revokes an edge key",
    access: "admin",
    params: { id: required(text, "The key's ID") },
  },
});
