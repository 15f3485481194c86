// Answers of the S3 face: XML documents, and errors with the pool's own messages.

import { type ErrorCode, SkyringError } from "../../../shared/base/errors.ts";
import { bytesResponse, piecesResponse } from "../http/responses.ts";
import { type S3Code, S3Error } from "./s3_error.ts";
import { documentOf, text } from "../http/xml.ts";

const namespace = "http://s3.amazonaws.com/doc/2006-03-01/";

const codes: Partial<Record<ErrorCode, S3Code>> = {
  bad_name: "InvalidArgument",
  bad_request: "InvalidRequest",
  bad_setting: "InvalidArgument",
  busy: "SlowDown",
  record_damaged: "ServiceUnavailable",
  clock_off: "ServiceUnavailable",
  conflict: "InvalidBucketState",
  digest_mismatch: "BadDigest",
  exists: "PreconditionFailed",
  forbidden: "AccessDenied",
  full: "InsufficientStorage",
  metadata_full: "InsufficientStorage",
  no_quorum: "ServiceUnavailable",
  not_found: "NoSuchKey",
  not_ready: "ServiceUnavailable",
  outcome_unknown: "ServiceUnavailable",
  precondition_failed: "PreconditionFailed",
  range_unsatisfiable: "InvalidRange",
  read_only: "ServiceUnavailable",
  short_body: "IncompleteBody",
  stopped: "ServiceUnavailable",
  timeout: "ServiceUnavailable",
  too_few_copies: "ServiceUnavailable",
  too_large: "EntityTooLarge",
  unavailable: "ServiceUnavailable",
  unreachable: "ServiceUnavailable",
};

/** An XML document as an answer. @throws never */
export function xmlAnswer(
  name: string,
  inner: string,
  headers: Readonly<Record<string, string>> = {},
): Response {
  const bytes = documentOf(name, inner, namespace);
  return bytesResponse(bytes, {
    status: 200,
    headers: { "content-type": "application/xml", ...headers },
  });
}

/** An answer without content. @throws never */
export function emptyAnswer(
  status: number,
  headers: Readonly<Record<string, string>> = {},
): Response {
  if (status === 204) return piecesResponse(null, { status, headers });
  return bytesResponse(new Uint8Array(0), { status, headers });
}

/** Anything thrown as an error of S3. Bugs keep their message to the log. @throws never */
export function asS3Error(thrown: unknown): S3Error {
  if (thrown instanceof S3Error) return thrown;
  // A body that fails is the reason why the pool's push failed.
  if (thrown instanceof SkyringError) {
    const code = codes[thrown.code];
    // The pool's message has the file's CID, by which one who may only upload could read it.
    if (code === "PreconditionFailed") {
      return new S3Error(code, "Cannot change this object: a precondition failed");
    }
    if (code !== undefined) {
      const error = new S3Error(code, thrown.message);
      if (code === "SlowDown") {
        error.headers["retry-after"] = `${thrown.data["retryAfterSeconds"] ?? 1}`;
      }
      return error;
    }
  }
  return new S3Error("InternalError", "Internal error: see the node's log");
}

/** The document of an error. @throws never */
export function errorAnswer(
  { code, status, message, details, headers }: S3Error,
  { resource, requestId }: { readonly resource: string; readonly requestId: string },
): Response {
  const parts = [
    text("Code", code),
    text("Message", message),
    ...Object.entries(details).map(([name, value]) => text(name, value)),
    text("Resource", resource),
    text("RequestId", requestId),
  ];
  return bytesResponse(documentOf("Error", parts.join("")), {
    status,
    headers: { "content-type": "application/xml", ...headers },
  });
}
