// Turns the chunks of a download into a response body that works on each runtime.

import { assert } from "../../shared/base/assert.ts";
import type { Bytes, Part } from "./edge_cache.ts";

/**
 * Waits for the first chunk, so that an unreadable file gets an error status. A later error aborts
 * the connection.
 */
export async function startBody(
  chunks: AsyncGenerator<Part>,
  { length, freesSentChunks }: { readonly length: number; readonly freesSentChunks: boolean },
): Promise<ReadableStream<Uint8Array>> {
  const first = await chunks.next();
  // Workers drop the Content-Length of any other stream.
  const FixedLengthStream = Reflect.get(globalThis, "FixedLengthStream");
  if (FixedLengthStream !== undefined) {
    const { readable, writable }: TransformStream<Bytes, Bytes> = new FixedLengthStream(length);
    void writeParts(writable, { first, rest: chunks });
    return readable;
  }
  let hasStarted = false;
  return new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        const next = hasStarted ? await chunks.next() : first;
        hasStarted = true;
        if (next.done) return controller.close();
        assert(next.value instanceof Uint8Array, "only Workers get cache entries as streams");
        controller.enqueue(freesSentChunks ? next.value : next.value.slice());
      },
      async cancel() {
        await chunks.return(undefined);
      },
    },
    { highWaterMark: 0 },
  );
}

/** A stream that fails aborts the response, because it is unknown how much of it was sent. */
async function writeParts(
  writable: WritableStream<Bytes>,
  { first, rest }: { readonly first: IteratorResult<Part>; readonly rest: AsyncGenerator<Part> },
): Promise<void> {
  try {
    for (let next = first; !next.done; next = await rest.next()) {
      if (next.value instanceof Uint8Array) {
        const writer = writable.getWriter();
        await writer.write(next.value).finally(() => writer.releaseLock());
      } else await next.value.body.pipeTo(writable, { preventClose: true });
    }
    await writable.close();
  } catch (error) {
    await Promise.allSettled([writable.abort(error), rest.return(undefined)]);
  }
}

/**
 * Tells the platform not to compress a response. That would drop its length and weaken its ETag,
 * and clients verify downloads with both. Source: RFC 9111, 5.2.2.6
 */
export function forbidCompression(response: Response): Response {
  const control = response.headers.get("cache-control");
  if (!control?.includes("no-transform")) {
    // Deno reads only the first line of this header, so append() would not work.
    response.headers.set("cache-control", control ? `${control}, no-transform` : "no-transform");
  }
  return response;
}

/**
 * Keeps Deno Deploy's CDN from storing a response. It would obey an object's Cache-Control, and
 * serve the object without asking a node, even after its deletion.
 */
export function forbidPlatformCache(response: Response): Response {
  response.headers.set("deno-cdn-cache-control", "no-store");
  return response;
}
