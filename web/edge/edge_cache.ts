// The cache of an edge node, and its implementation over the Cache API.
//
// A key is derived from the entry's content, so an entry never becomes stale. No URL of the edge
// node leads to an entry: a visitor gets one only after a node has authorized the download.

import type { Span } from "../../shared/api/edge_protocol.ts";
import { KiB, MiB } from "../../shared/base/limits.ts";
import type { Warn } from "./warnings.ts";

/** The size of the chunks in which content is copied. Each visitor holds one or two in memory. */
export const chunkBytesMax = 256 * KiB;
const keepSeconds = 7 * 24 * 3_600;

/** Bytes that can be freed, because no other thread shares their buffer. */
export type Bytes = Uint8Array<ArrayBuffer>;

/** A whole entry. Workers can send it without running JavaScript, in half the CPU time. */
export interface EntryStream {
  readonly body: ReadableStream<Bytes>;
  readonly length: number;
}

/** The next part of a download. Its bytes may be freed once the next part is requested. */
export type Part = Bytes | EntryStream;

/** No method throws: a cache that fails only costs bandwidth. */
export interface EdgeCache {
  /** Blocks are grouped into entries of about this size. A single block's key is its CID. */
  readonly sliceBytes: number;
  /**
   * Yields an entry from `start` on, and less if it is missing or gets evicted. Chunks may continue
   * beyond `end`. Only an entry that matches the span exactly can come as a stream.
   */
  read(key: string, span: Span): AsyncIterable<Part> | Iterable<Part>;
  has(key: string): Promise<boolean>;
  /** Stores a copy. `position` is the number of bytes that precede it in the current download. */
  put(key: string, entry: { readonly bytes: Bytes; readonly position: number }): Promise<void>;
  delete(key: string): Promise<void>;
}

/** The platform's cache, with keys below `origin`. */
export function platformCache(origin: string, warn: Warn): EdgeCache {
  let opening: Promise<Cache> | undefined;
  const call = async <T>(key: string, use: (cache: Cache, url: string) => Promise<T>) => {
    try {
      opening ??= caches.open("skyring");
      return await use(await opening, `${origin}/.skyring/${key}`);
    } catch (error) {
      opening = undefined;
      warn("Cannot use the cache", error);
      return undefined;
    }
  };
  const match = (key: string) => call(key, (cache, url) => cache.match(url));
  return {
    // With an entry for each block, a large file would exceed a platform's limit on calls.
    sliceBytes: 4 * MiB,
    async *read(key, { start, end }) {
      const entry = await match(key);
      if (!entry?.body) return;
      const isWhole = start === 0 && entry.headers.get("content-length") === String(end);
      if (isWhole && isWorker()) yield { body: entry.body, length: end };
      else yield* chunksFrom(entry.body, { offset: start, warn });
    },
    async has(key) {
      const body = (await match(key))?.body;
      body?.cancel().catch(() => undefined);
      return Boolean(body);
    },
    put(key, { bytes }) {
      const headers = { "cache-control": `public, max-age=${keepSeconds}` };
      // A Response would copy the bytes, and leave the copy to the garbage collector. But Workers
      // would not know the length of a stream.
      const body = isWorker() ? bytes : new ReadableStream<Bytes>({
        start(controller) {
          controller.enqueue(bytes);
          controller.close();
        },
      });
      return call(key, (cache, url) => cache.put(url, new Response(body, { headers })));
    },
    async delete(key) {
      await call(key, (cache, url) => cache.delete(url));
    },
  };
}

/** Frees a buffer now. The garbage collector would let dozens of MiB pile up first. */
export function free({ buffer }: Bytes): void {
  if (buffer.byteLength > 0) buffer.transfer(0);
}

/** Yields the bytes as one part of a download, and then frees them. */
export function* yieldAndFree(bytes: Bytes): Generator<Bytes> {
  try {
    yield bytes;
  } finally {
    free(bytes);
  }
}

function isWorker(): boolean {
  return "FixedLengthStream" in globalThis;
}

async function* chunksFrom(
  body: ReadableStream<Bytes>,
  { offset, warn }: { readonly offset: number; readonly warn: Warn },
): AsyncGenerator<Bytes> {
  let reader: ReadableStreamBYOBReader | undefined;
  try {
    reader = body.getReader({ mode: "byob" });
    for (let skip = offset;;) {
      // Without `min`, most of each buffer could stay unused. The last read may be shorter.
      const read = await reader.read(new Uint8Array(chunkBytesMax), { min: chunkBytesMax });
      if (!read.value?.length) return;
      const { length } = read.value;
      if (skip < length) yield* yieldAndFree(read.value.subarray(skip));
      else free(read.value);
      skip = Math.max(0, skip - length);
    }
  } catch (error) {
    warn("Cannot read from the cache", error);
  } finally {
    (reader ?? body).cancel().catch(() => undefined);
  }
}
