// Requests for S3 (s3_routing.ts). A signature covers what was on the wire, so their handler gets
// that, and nothing of it is parsed before. The rules of Origin, cookie and token do not apply.

import type { IncomingMessage } from "node:http";
import type { MemoryShare } from "./request_memory.ts";

/** A request as it came: header names in lower case, values as Latin-1. */
export interface RawRequest {
  readonly method: string;
  /** Path and query, undecoded. */
  readonly target: string;
  readonly headers: readonly (readonly [name: string, value: string])[];
  readonly body: AsyncIterable<Uint8Array> | null;
  readonly signal: AbortSignal;
  /** Whether it came to this process over TLS. */
  readonly isEncrypted?: boolean;
  /** The IP address of the client or its proxy. */
  readonly peer?: string;
  readonly share?: MemoryShare | undefined;
}

/** Answers a request for S3. It does not throw. */
export type S3Handler = (request: RawRequest) => Promise<Response>;

/** Names and values in the order in which they came. @throws never */
export function headersAsSent({ rawHeaders }: IncomingMessage): [string, string][] {
  const pairs: [string, string][] = [];
  for (let index = 0; index + 1 < rawHeaders.length; index += 2) {
    pairs.push([(rawHeaders[index] ?? "").toLowerCase(), rawHeaders[index + 1] ?? ""]);
  }
  return pairs;
}
