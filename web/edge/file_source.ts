// Reads one version of a file from the pool, at the visitor's URL and with their credentials.

import {
  blockListType,
  blockListView,
  type BlockPage,
  cidHeader,
  type Span,
} from "../../shared/api/edge_protocol.ts";
import { hasCode, SkyringError } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { isCid } from "../../shared/blocks/cid.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { chunkBytesMax } from "./edge_cache.ts";
import { discard, type NodeResponse, sendRead, type Upstream } from "./upstream.ts";

/** The pauses between attempts that deliver nothing. Together, they outlast a node's restart. */
const retryDelaysMs = [0, 0, 1_000, 2_000, 4_000, 8_000, 15_000];
const stallMsMax = 60_000;

/** One version of a file. */
export interface FileVersion {
  readonly cid: Cid;
  readonly size: number;
}

/** Bytes to read, and their CID if they are exactly one block. */
export interface SourceSpan extends Span {
  readonly cid?: Cid;
}

/** Where the content of one download comes from if it is not cached. */
export interface FileSource {
  /** Returns a page of the block list, or undefined if no node offers one. */
  list(page: number): Promise<BlockPage | undefined>;
  /**
   * Yields exactly these bytes, unverified. Each chunk is valid only until the next is requested.
   * It adds the nodes that it uses to `tried`, and prefers nodes that are not in it yet.
   */
  read(span: SourceSpan, tried: Set<string>): AsyncIterable<Uint8Array>;
}

interface HttpFile extends Upstream {
  readonly cid: Cid;
  readonly url: URL;
  readonly headers: Headers;
}

interface OpenedFile extends Omit<HttpFile, "url"> {
  /** The URLs that may lead to this version. The one that last did comes first. */
  urls: readonly URL[];
}

interface RangeRequest extends Span {
  readonly tried: Set<string>;
  /** Requests this page of the block list instead of content. */
  readonly page?: number;
}

/** The CID of the file in a node's response; undefined for pages, archives and other content. */
export function cidIn(headers: Headers): Cid | undefined {
  const text = headers.get(cidHeader) ?? headers.get("etag")?.slice(1, -1) ?? "";
  return isCid(text) ? text : undefined;
}

/** Reading throws `conflict` once the visitor can no longer download this version. */
export function httpSource({ url, ...rest }: HttpFile): FileSource {
  // The HTTP API still serves an overwritten version. Links and public buckets must not.
  const pinned = new URL(url);
  pinned.searchParams.set("version", rest.cid);
  const file = { ...rest, urls: url.pathname.startsWith("/api/files/") ? [url, pinned] : [url] };
  return {
    list: (page) => fetchPage(file, page),
    read: (span, tried) => readSpan(file, { ...span, tried }),
  };
}

async function fetchPage(file: OpenedFile, page: number): Promise<BlockPage | undefined> {
  const tried = new Set<string>();
  for (const delayMs of retryDelaysMs) {
    if (delayMs > 0) await waitFor(delayMs);
    // The range keeps a node that ignores the view from sending the whole file.
    const reply = await requestVersion(file, { start: 0, end: 1, tried, page });
    if (reply === "refused") return undefined;
    const list = await reply?.watch<BlockPage>(reply.response.json()).catch(() => undefined);
    if (list?.cid === file.cid) return list;
  }
  throw unavailable();
}

async function* readSpan(
  file: OpenedFile,
  { start, end, tried }: RangeRequest,
): AsyncGenerator<Uint8Array> {
  for (let failures = 0; start < end; failures++) {
    const delayMs = retryDelaysMs[failures];
    if (delayMs === undefined) throw unavailable();
    if (delayMs > 0) await waitFor(delayMs);
    const reply = await requestVersion(file, { start, end, tried });
    if (reply === "refused") throw changed();
    if (reply === undefined) continue;
    for await (const chunk of chunksUntilFailure(reply)) {
      start += chunk.length;
      failures = 0;
      yield chunk;
    }
    if (start < end) file.nodes.markFailed(reply.origin);
  }
}

/**
 * Asks every reachable node before it gives up, because one may be stale.
 * Returns undefined if none responds.
 */
async function requestVersion(
  file: OpenedFile,
  request: RangeRequest,
): Promise<NodeResponse | "refused" | undefined> {
  for (const url of file.urls) {
    const refusing = new Set<string>();
    const origins = () => file.nodes.origins().filter((origin) => !refusing.has(origin));
    for (;;) {
      const reply = await requestRange(
        { ...file, url, nodes: { ...file.nodes, origins } },
        request,
      );
      if (reply === undefined) break;
      if (cidIn(reply.response.headers) === file.cid && isReplyTo(request, reply.response)) {
        file.urls = [...new Set([url, ...file.urls])];
        return reply;
      }
      discard(reply.response);
      refusing.add(reply.origin);
    }
    if (refusing.size === 0) return undefined;
  }
  return "refused";
}

function isReplyTo({ start, end, page }: RangeRequest, { status, headers }: Response): boolean {
  if (page !== undefined) return status === 200 && headers.get("content-type") === blockListType;
  return headers.get("content-range")?.startsWith(`bytes ${start}-${end - 1}/`) ?? false;
}

/** Returns undefined after a transient failure. */
async function requestRange(
  file: HttpFile,
  { start, end, tried, page }: RangeRequest,
): Promise<NodeResponse | undefined> {
  // The node has already evaluated the visitor's conditions.
  const headers = new Headers([...file.headers].filter(([name]) => !name.startsWith("if-")));
  headers.set("range", `bytes=${start}-${end - 1}`);
  const url = new URL(file.url);
  if (page !== undefined) {
    url.searchParams.set("view", blockListView);
    url.searchParams.set("page", String(page));
  }
  const target = url.pathname + url.search;
  try {
    const reply = await sendRead(file, {
      method: "GET",
      target,
      headers,
      avoid: tried,
      stallMsMax,
    });
    tried.add(reply.origin);
    if (reply.response.status < 429) return reply;
    discard(reply.response);
  } catch (error) {
    if (!hasCode(error, "not_ready")) throw error;
  }
  return undefined;
}

/** Reuses one buffer, so that a long download creates no garbage. */
async function* chunksUntilFailure({ response, watch }: NodeResponse): AsyncGenerator<Uint8Array> {
  if (response.body === null) return;
  const reader = response.body.getReader({ mode: "byob" });
  let buffer = new ArrayBuffer(chunkBytesMax);
  try {
    for (;;) {
      const read = await watch(reader.read(new Uint8Array(buffer))).catch(() => undefined);
      if (read === undefined || read.done) return;
      buffer = read.value.buffer;
      yield read.value;
    }
  } finally {
    reader.cancel().catch(() => undefined);
  }
}

function changed(): SkyringError {
  const text = "Cannot continue the download: the file has changed, or access was revoked";
  return new SkyringError("conflict", text);
}

function unavailable(): SkyringError {
  const text = "Cannot read file: no node could send it";
  return new SkyringError("unavailable", text, { retriable: true });
}
