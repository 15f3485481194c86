// Connects HTTP requests with the memory budget (request_memory.ts).

import type { IncomingMessage } from "node:http";
import type { Requester } from "../../../shared/access/memory/memory_budget.ts";
import { type RequestHead, transferNeedOf } from "../../../shared/access/memory/request_shares.ts";
import type { SkyringError } from "../../../shared/base/errors.ts";
import { urlOf } from "./plain_request.ts";
import { problemResponse } from "./problems.ts";
import type { RawRequest } from "./raw_request.ts";
import type { ClientLink, MemoryShare } from "./request_memory.ts";
import { textResponse, wholeBodyOf } from "./responses.ts";

/** The connection of a request, as the budget sees it. */
export function linkOf(incoming: IncomingMessage): ClientLink {
  return {
    moved() {
      const { bytesRead, bytesWritten, writableLength } = incoming.socket;
      return bytesRead + bytesWritten - writableLength;
    },
    isWaiting() {
      // body_chunks.ts pauses a body as soon as its reader falls behind.
      const awaitsBody = !incoming.complete && incoming.readableFlowing === true;
      return awaitsBody || incoming.socket.writableLength > 0;
    },
    cut: () => void incoming.socket.destroy(),
  };
}

/** Takes the share of a request for S3. @throws {SkyringError} busy */
export function takeS3Share(
  { method, headers, share }: RawRequest,
  who: Requester,
): Promise<void> | undefined {
  const header = (name: string) => headers.find(([given]) => given === name)?.[1];
  return share?.take(who, transferNeedOf(headOf(method, header)));
}

/**
 * Refuses a read whose response has turned out larger than its share, such as a page of very long
 * names, if the budget has no room for it. @throws {SkyringError} busy
 */
export function coverResponse(
  response: Response,
  { method, share }: { readonly method: string; readonly share?: MemoryShare | undefined },
): Response {
  if (method === "GET") share?.cover(wholeBodyOf(response)?.length ?? 0);
  return response;
}

/** WebDAV clients know only 503 as a reason to retry. A browser reloads a page by itself. */
export function slowDown(error: SkyringError, request: Request): Response {
  const { method, headers } = request;
  if (/^\/dav(\/|$)/.test(urlOf(request).pathname)) return problemResponse(error, 503);
  if (!headers.has("upgrade-insecure-requests")) return problemResponse(error);
  const seconds = String(error.data["retryAfterSeconds"]);
  return textResponse(error.message, {
    type: "text/plain; charset=utf-8",
    status: 429,
    headers: { "retry-after": seconds, ...method === "GET" && { refresh: seconds } },
  });
}

/** What a request's headers say about its size. `header` takes a name in lower case. */
export function headOf(
  method: string,
  header: (name: string) => string | null | undefined,
): RequestHead {
  // The adapter never reads the body of these methods.
  if (method === "GET" || method === "HEAD") return { method, bodyBytes: 0, contentType: "" };
  // A copy in S3 has no body, but may read and store an object of any size.
  const isOpen = header("transfer-encoding") || header("x-amz-copy-source");
  const bodyBytes = isOpen ? undefined : Number(header("content-length")) || 0;
  return { method, bodyBytes, contentType: header("content-type") ?? "" };
}
