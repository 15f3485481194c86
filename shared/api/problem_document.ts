// Errors as RFC 9457 problems: the one table from error codes to HTTP statuses and titles. A
// SkyringError sends its code, message and data to the client. Any other error is a bug: the client
// sees only `internal`, and the log has the details.

import { type ErrorCode, SkyringError } from "../base/errors.ts";
import { jsonText } from "../base/well_formed.ts";

interface ProblemKind {
  readonly status: number;
  readonly title: string;
  readonly retryAfterSeconds?: number;
}

/** The status and title of each error code. */
export const problemKinds: Readonly<Record<ErrorCode, ProblemKind>> = {
  bad_request: { status: 400, title: "Malformed request" },
  bad_name: { status: 422, title: "Invalid name" },
  bad_cid: { status: 400, title: "Unsupported CID" },
  bad_setting: { status: 422, title: "Invalid value" },
  bad_block: { status: 422, title: "Bytes do not match their CID" },
  cannot_decrypt: { status: 422, title: "Cannot decrypt" },
  bad_proof: { status: 502, title: "Wrong proof" },
  bad_message: { status: 400, title: "Malformed message" },
  short_body: { status: 400, title: "Body ended early" },
  digest_mismatch: { status: 400, title: "Digest does not match" },
  unauthorized: { status: 401, title: "Token required" },
  forbidden: { status: 403, title: "Not allowed" },
  not_found: { status: 404, title: "Not found" },
  method_not_allowed: { status: 405, title: "Method not allowed" },
  exists: { status: 412, title: "Already exists" },
  precondition_failed: { status: 412, title: "Precondition failed" },
  conflict: { status: 409, title: "Conflict" },
  bad_hex: { status: 400, title: "Not hex" },
  set_unknown: { status: 404, title: "Unknown set" },
  set_incomplete: { status: 409, title: "Members are missing" },
  set_count_mismatch: { status: 409, title: "Member count does not match" },
  set_index_taken: { status: 409, title: "Index taken" },
  set_index_out_of_range: { status: 422, title: "Index out of range" },
  too_large: { status: 413, title: "Too large" },
  range_unsatisfiable: { status: 416, title: "Range outside the file" },
  cursor_expired: { status: 410, title: "List again" },
  busy: { status: 429, title: "Busy", retryAfterSeconds: 1 },
  no_quorum: { status: 503, title: "No quorum", retryAfterSeconds: 2 },
  outcome_unknown: { status: 503, title: "Outcome unknown", retryAfterSeconds: 2 },
  too_few_copies: { status: 503, title: "Too few copies", retryAfterSeconds: 5 },
  read_only: { status: 503, title: "Read-only", retryAfterSeconds: 5 },
  not_ready: { status: 503, title: "Not ready", retryAfterSeconds: 2 },
  record_damaged: { status: 503, title: "Damaged record", retryAfterSeconds: 1 },
  clock_off: { status: 503, title: "Clock off", retryAfterSeconds: 5 },
  unavailable: { status: 504, title: "Nodes with the data did not respond" },
  full: { status: 507, title: "Full" },
  metadata_full: { status: 507, title: "Metadata limit reached" },
  disk_failed: { status: 500, title: "Disk failed" },
  corrupt: { status: 500, title: "Corrupt data" },
  locked: { status: 409, title: "Locked" },
  copied_identity: { status: 409, title: "Copied identity" },
  restored_disk: { status: 409, title: "Restored data folder" },
  node_too_old: { status: 409, title: "Node too old" },
  not_admitted: { status: 403, title: "Not admitted" },
  unreachable: { status: 504, title: "Cannot reach node" },
  timeout: { status: 504, title: "Timed out" },
  stopped: { status: 503, title: "Stopping", retryAfterSeconds: 5 },
  internal: { status: 500, title: "Internal error" },
};

/** The parts of an `application/problem+json` response. */
export interface Problem {
  readonly status: number;
  readonly headers: Record<string, string>;
  readonly json: string;
  readonly detail: string;
}

/** The data fields of a SkyringError become members beside the five of RFC 9457. */
export function problemOf(thrown: unknown, status?: number): Problem {
  const error = thrown instanceof SkyringError
    ? thrown
    : new SkyringError("internal", "Internal error: see the node's log");
  const kind = problemKinds[error.code];
  const used = status ?? kind.status;
  const problem = {
    ...error.data,
    type: `urn:skyring:problem:${error.code.replaceAll("_", "-")}`,
    title: kind.title,
    status: used,
    detail: error.message,
    code: error.code,
  };
  const headers: Record<string, string> = { "content-type": "application/problem+json" };
  const { allow, retryAfterSeconds = kind.retryAfterSeconds } = error.data;
  if (retryAfterSeconds !== undefined) headers["retry-after"] = `${retryAfterSeconds}`;
  if (used === 405 && Array.isArray(allow)) headers["allow"] = allow.join(", ");
  if (used === 401) {
    headers["www-authenticate"] = `${error.data["scheme"] ?? "Bearer"} realm="skyring"`;
  }
  return { status: used, headers, json: jsonText(problem), detail: error.message };
}
