// The operations on certificates, the admin token and lost machines.

import { httpJsonBytesMax } from "../../base/limits.ts";
import { tokenBody, tokenChangeAnswer } from "../access_answers.ts";
import {
  certificateActionShape,
  certificateAnswer,
  certificateRequestShape,
  certificatesAnswer,
} from "../certificate_answers.ts";
import { declareApi } from "../endpoint.ts";
import {
  decisionBody,
  revocationAnswer,
  revocationPlanAnswer,
  revokeBody,
} from "../revocation_answers.ts";

/** The operations, by their IDs. */
export const securityApi = declareApi("Security", {
  requestCertificate: {
    at: "POST /api/certificates",
    summary: "Obtains or renews a gateway's HTTPS certificate; requires the admin token",
    access: "admin",
    refusalOf: ({ kind }) =>
      // The response contains a private key. Only gateways need it, and they use the admin token.
      kind === "token" ? undefined : "Access denied: this requires the admin token",
    body: certificateRequestShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: certificateAnswer,
  },
  listCertificates: {
    at: "GET /api/certificates",
    summary: "Lists the HTTPS certificates and the pool CA",
    access: "admin",
    gives: certificatesAnswer,
  },
  changeCertificates: {
    at: "POST /api/certificates/actions",
    summary: "Starts renewing the HTTPS certificates, or upgrades or replaces the pool CA",
    access: "admin",
    body: certificateActionShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: certificatesAnswer,
  },
  changeToken: {
    at: "PUT /api/token",
    summary: "Gives all nodes a new admin token, and revokes the old ones",
    access: "admin",
    body: tokenBody,
    bodyBytesMax: httpJsonBytesMax,
    gives: tokenChangeAnswer,
  },
  revokeMachines: {
    at: "POST /api/revocation",
    summary: "Shuts out machines, and replaces the pool secret and the admin token",
    access: "admin",
    body: revokeBody,
    bodyBytesMax: httpJsonBytesMax,
    gives: revocationPlanAnswer,
  },
  getRevocation: {
    at: "GET /api/revocation",
    summary: "The paused links and keys, and the open steps, of the latest revocation",
    access: "member",
    gives: revocationAnswer,
  },
  decideOnRevocation: {
    at: "POST /api/revocation/decisions",
    summary: "Keeps or discards a paused link or key, or marks a step as done",
    access: "member",
    body: decisionBody,
    bodyBytesMax: httpJsonBytesMax,
  },
});
