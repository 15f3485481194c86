// Turns the chunks of a download into a response body that works on each runtime.

import { withFixedLength } from "../../shared/peer/byte_stream.ts";
import { type Bytes, free } from "./edge_cache.ts";

/**
 * Waits for the first chunk, so that an unreadable file gets an error status. A later error aborts
 * the connection.
 */
export async function startBody(
  chunks: AsyncGenerator<Bytes>,
  { length, freesSentChunks }: { readonly length: number; readonly freesSentChunks: boolean },
): Promise<ReadableStream<Uint8Array>> {
  const first = await chunks.next();
  let sent: Bytes | undefined;
  const stream = new ReadableStream<Uint8Array>({
    async pull(controller) {
      if (sent !== undefined && freesSentChunks) free(sent);
      const next = sent === undefined ? first : await chunks.next();
      if (next.done) return controller.close();
      sent = next.value;
      controller.enqueue(sent);
    },
    async cancel() {
      await chunks.return(undefined);
    },
  }, { highWaterMark: 0 });
  return withFixedLength(stream, length) ?? stream;
}

/**
 * Tells the platform not to compress a response. That would drop its length and weaken its ETag,
 * and clients verify downloads with both. Source: RFC 9111, 5.2.2.6
 */
export function forbidCompression(response: Response): Response {
  const control = response.headers.get("cache-control");
  if (response.status !== 101 && !control?.includes("no-transform")) {
    // Deno reads only the first line of this header, so append() would not work.
    response.headers.set("cache-control", control ? `${control}, no-transform` : "no-transform");
  }
  return response;
}
