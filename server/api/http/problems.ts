// Errors as HTTP responses.

import { problemKinds, problemOf } from "../../../shared/api/problem_document.ts";
import { type ErrorCode, SkyringError } from "../../../shared/base/errors.ts";
import { bytesResponse } from "./responses.ts";
import { causedBy } from "./request_end.ts";

/** The refusal of a method on a path that takes others. It becomes 405 with Allow. @throws never */
export function wrongMethod(method: string, allow: readonly string[]): SkyringError {
  const text = `Cannot ${method} here: this path supports ${allow.join(", ")}`;
  return new SkyringError("method_not_allowed", text, { data: { allow } });
}

/**
 * Returns 501 for any Transfer-Encoding other than `chunked`. The runtime decodes only that one, so
 * a file would be stored with the other codings still applied. Source: RFC 9112, 6.1
 */
export function refuseTransferCoding(header: string | null | undefined): Response | undefined {
  if (!header || /^([\s,]|identity\s*,)*chunked$/i.test(header)) return undefined;
  const text = "Cannot read body: the only supported Transfer-Encoding is chunked";
  return problemResponse(new SkyringError("bad_request", text), 501);
}

/** The HTTP status of an error code. @throws never */
export function statusOf(code: ErrorCode): number {
  return problemKinds[code].status;
}

/** The problem document of anything thrown, `application/problem+json`. @throws never */
export function problemResponse(thrown: unknown, status?: number): Response {
  const problem = problemOf(thrown, status);
  return causedBy(bytesResponse(new TextEncoder().encode(problem.json), problem), thrown);
}
