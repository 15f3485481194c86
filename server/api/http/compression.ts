// Compresses listings and other generated JSON and XML with gzip. The decision uses only headers,
// so it also works in a gateway, for the responses of any node.
//
// Invariant: stored content is never compressed. Its ETag, digests and byte ranges refer to the
// stored bytes.

import type { IncomingMessage } from "node:http";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { isLoopback, isProxied } from "../../platform/net/addresses/loopback.ts";
import { addVary } from "./caching.ts";
import { fieldsOf, plainHeaders } from "./plain_headers.ts";
import { bytesResponse, piecesResponse, wholeBodyOf } from "./responses.ts";

/** The smallest body that is compressed. A smaller one fits in one packet anyway. */
const compressedBytesMin = 1_400;
const storedContentHeaders = ["etag", "accept-ranges", "content-disposition", "content-encoding"];

/** Whether an Accept-Encoding header allows an encoding. Source: RFC 9110, section 12.5.3 */
export function acceptsEncoding(
  header: string | null | undefined,
  encoding: "gzip" | "br",
): boolean {
  const named = new RegExp(`(^|,)\\s*${encoding}\\s*(;\\s*q=(?!0(\\.0*)?\\s*(,|$))|,|$)`, "i");
  return named.test(header ?? "");
}

/** Whether gzip is allowed and worthwhile. For a client on the same machine, it only costs time. */
export function shouldCompress(
  { method, headers: requested, socket }: IncomingMessage,
  { status, headers }: Response,
): boolean {
  const isLarge = method === "PROPFIND"
    ? status === 207 && Number(headers.get("content-length") ?? Infinity) >= compressedBytesMin
    // Skip a body of unknown length: it may be a live stream, which gzip would delay.
    : method === "GET" && status === 200 &&
      Number(headers.get("content-length")) >= compressedBytesMin;
  return isLarge && !storedContentHeaders.some((name) => headers.has(name)) &&
    /^application\/(json|xml)(;|$)/.test(headers.get("content-type") ?? "") &&
    acceptsEncoding(requested["accept-encoding"], "gzip") &&
    (!isLoopback(socket.remoteAddress ?? "") || isProxied(Object.keys(requested)));
}

/** The response with a gzip body. If the original body fails midway, so does this one. */
export async function compressResponse(response: Response): Promise<Response> {
  const { "content-length": _length, ...fields } = fieldsOf(response.headers);
  addVary(plainHeaders(fields), "Accept-Encoding");
  const head = {
    status: response.status,
    headers: { ...fields, "content-encoding": "gzip" },
  };
  const whole = wholeBodyOf(response);
  if (whole !== undefined) return bytesResponse(await promisify(gzip)(whole, { level: 3 }), head);
  return piecesResponse(response.body?.pipeThrough(new CompressionStream("gzip")) ?? null, head);
}
