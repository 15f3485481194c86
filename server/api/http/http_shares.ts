// Connects HTTP requests with the memory budget (request_memory.ts).

import type { IncomingMessage } from "node:http";
import type { Requester } from "../../../shared/access/memory/memory_budget.ts";
import { type RequestHead, transferNeedOf } from "../../../shared/access/memory/request_shares.ts";
import type { RawRequest } from "./raw_request.ts";
import type { ClientLink, MemoryShare } from "./request_memory.ts";
import { wholeBodyOf } from "./responses.ts";

/** The connection of a request, as the budget sees it. */
export function linkOf(incoming: IncomingMessage): ClientLink {
  return {
    movedIfWaiting() {
      const { bytesRead, bytesWritten, writableLength } = incoming.socket;
      // body_chunks.ts pauses a body as soon as its reader falls behind.
      const awaitsBody = !incoming.complete && incoming.readableFlowing === true;
      const isWaiting = awaitsBody || writableLength > 0;
      return isWaiting ? bytesRead + bytesWritten - writableLength : undefined;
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
