// Requests that are signed as those to S3 are. A signature covers what was on the wire, so their
// handler gets that, and nothing of it is parsed before. The signature is their only authority: the
// rules of Host, Origin, cookie and token do not apply.

import type { IncomingMessage } from "node:http";

/** A request as it came: header names in lower case, values as Latin-1. */
export interface RawRequest {
  readonly method: string;
  /** Path and query, undecoded. */
  readonly target: string;
  readonly headers: readonly (readonly [name: string, value: string])[];
  readonly body: ReadableStream<Uint8Array> | null;
  readonly signal: AbortSignal;
}

/** Answers a signed request. Never throws. */
export type SignedHandler = (request: RawRequest) => Promise<Response>;

const signedQuery = /[?&](X-Amz-Algorithm|X-Amz-Signature|AWSAccessKeyId)=/;

/** Whether a request is signed, or asks for a page whether it may send such a one. @throws never */
export function isSigned(
  { method, url = "", headers }: Pick<IncomingMessage, "method" | "url" | "headers">,
): boolean {
  if (signedQuery.test(url)) return true;
  if (method !== "OPTIONS") return headers.authorization?.startsWith("AWS") === true;
  const asked = headers["access-control-request-headers"];
  return headers.origin !== undefined && /\bauthorization\b|\bx-amz-/i.test(String(asked ?? ""));
}

/** Names and values in the order in which they came. @throws never */
export function headersAsSent({ rawHeaders }: IncomingMessage): [string, string][] {
  const pairs: [string, string][] = [];
  for (let index = 0; index + 1 < rawHeaders.length; index += 2) {
    pairs.push([(rawHeaders[index] ?? "").toLowerCase(), rawHeaders[index + 1] ?? ""]);
  }
  return pairs;
}
