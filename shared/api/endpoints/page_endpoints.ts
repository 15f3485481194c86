// The pages and forms that programs may also request, and the descriptions of the API.

import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { descriptionAnswer, loginAnswer } from "../node_answers.ts";
import { hexOfBytes, packageAnswer } from "../package_answers.ts";
import { optional, required } from "../parameters.ts";

/** The operations, by their IDs. */
export const pageApi = declareApi("Pages", {
  getDashboard: {
    at: "GET /",
    summary: "The dashboard",
    access: "admin",
    isUnparsed: true,
    // The login exchanges it for a cookie before any route runs.
    query: { token: optional(text, "A one-time login code, or the admin token") },
    answers: "text/html",
    statuses: [200, 303],
  },
  getLoginForm: {
    at: "GET /login",
    summary: "The login form",
    access: "public",
    isUnparsed: true,
    answers: "text/html",
  },
  logIn: {
    at: "POST /login",
    summary: "Logs in with `name`, `password` and any second factor's `code`, or with `token`",
    access: "public",
    isUnparsed: true,
    takes: "application/x-www-form-urlencoded",
    statuses: [303],
  },
  logOut: {
    at: "POST /logout",
    summary: "Logs out this browser's session",
    access: "public",
    isUnparsed: true,
    statuses: [303],
  },
  createLoginUrl: {
    at: "POST /api/logins",
    summary: "Creates a one-time dashboard login URL",
    access: "admin",
    gives: loginAnswer,
    statuses: [201],
  },
  getRingPicture: {
    at: "GET /api/ring.svg",
    summary: "A diagram of the ring",
    access: "admin",
    answers: "image/svg+xml",
  },
  getApiReference: {
    at: "GET /api/docs",
    summary: "This API reference as a web page",
    access: "admin",
    answers: "text/html",
  },
  getOpenApi: {
    at: "GET /api/openapi.json",
    summary: "This OpenAPI description",
    access: "member",
    gives: descriptionAnswer,
  },
  describePackage: {
    at: "GET /api/package",
    summary: "For update: this node's release, and the signed digest of its program",
    access: "member",
    query: { nonce: optional(hexOfBytes(16), "A random value, which the signature covers") },
    gives: packageAnswer,
  },
  getClientScript: {
    at: "GET /api/client/:name",
    summary: "The client library as a JavaScript module, for pages without a bundler",
    access: "public",
    params: { name: required(text, "`skyring.js`, or a file that it imports") },
    answers: "text/javascript",
    statuses: [200, 304],
  },
  getPackage: {
    at: "GET /api/package/:signature/skyring.tgz",
    summary: "This node's program as an npm archive. “Connect a device” shows the address",
    access: "public",
    params: { signature: required(text, "The signature in the address that the dashboard shows") },
    answers: "application/gzip",
  },
});
