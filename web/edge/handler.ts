// The request handler of every edge node. It uses only web standards.
//
// It sends each download to a node as a HEAD request, with the visitor's own credentials. The node
// decides on access, version, conditions and range, and supplies the headers. Only the content
// comes from the cache. All other requests, including those for archives, are forwarded.

import { Hono } from "hono/tiny";
import { encodingHeader, rawContentParameter } from "../../shared/api/edge_protocol.ts";
import { problemOf } from "../../shared/api/problem_document.ts";
import { hasCode, SkyringError } from "../../shared/base/errors.ts";
import { endToEndHeaders } from "../../shared/peer/forwarded_headers.ts";
import { wantsContent } from "../../shared/peer/link_request.ts";
import { type Download, readContent } from "./cached_content.ts";
import { cidIn, type FileSource, type FileVersion, httpSource } from "./file_source.ts";
import { isBucketPath } from "./public_paths.ts";
import { startBody } from "./response_body.ts";
import { SliceFills } from "./slice_fills.ts";
import { isRead, type NodeRequest, sendRead, sendWrite, type Upstream } from "./upstream.ts";

/** What the handler needs from its runtime for one request. */
export interface Runtime extends Pick<Download, "cache" | "digest" | "calls" | "waitUntil"> {
  /**
   * Whether a chunk of the body may be emptied once the next is read. That is safe only if the
   * runtime's server reads the body itself; any other reader gets copies.
   */
  readonly freesSentChunks: boolean;
  /** Aborts when the visitor leaves. */
  readonly signal?: AbortSignal;
}

/** The context of one request. */
export interface Visit extends Runtime, Upstream {
  /** The request's headers, as the node should receive them. */
  readonly headers: Headers;
  /** Replaces HTTP as the source of uncached content. */
  readonly sourceOf?: (file: FileVersion) => FileSource;
}

/** @throws {SkyringError} if no node can supply a response */
export type EdgeHandler = (request: Request, visit: Visit) => Promise<Response>;

/** Creates a handler. Its concurrent requests share their downloads from the pool. */
export function createEdgeHandler(): EdgeHandler {
  const fills = new SliceFills();
  const app = new Hono<{ Bindings: Visit }>();
  app.get("*", async ({ req: { raw }, env }, next) => {
    if (!isDownload(raw, env)) return await next();
    return await serveDownload(raw, { ...env, fills }) ?? await next();
  });
  app.all("*", ({ req, env }) => forward(req.raw, env));
  app.onError((error) => {
    throw error; // The caller logs it and chooses the response.
  });
  return async (request, visit) => await app.fetch(request, visit);
}

function isDownload(request: Request, { sourceOf }: Visit): boolean {
  const { pathname, searchParams } = new URL(request.url);
  if (request.method !== "GET" || searchParams.has("view")) return false;
  if (pathname.startsWith("/s/")) return wantsContent(request);
  if (isBucketPath(pathname)) return !searchParams.has("partNumber");
  // Such a path can lead to a symbolic link, whose content only a node can produce.
  if (pathname.startsWith("/ipfs/")) return sourceOf === undefined;
  return /^\/api\/files\/./.test(pathname);
}

/** Returns undefined if the node must produce the body, as for an error or a folder's page. */
async function serveDownload(
  request: Request,
  visit: Visit & Pick<Download, "fills">,
): Promise<Response | undefined> {
  const url = new URL(request.url);
  const question = nodeRequestOf(request, visit);
  const { response: head } = await sendRead(visit, { ...question, method: "HEAD" });
  if (head.status === 304) return relay(head, null);
  const hasPassword = /^basic /i.test(visit.headers.get("authorization") ?? "");
  if (head.status === 401 && hasPassword && url.pathname.startsWith("/s/")) return wrongPassword();
  const content = contentOf(head);
  if (content === undefined) return undefined;
  const { file, range } = content;
  const source = visit.sourceOf?.(file) ??
    httpSource({ ...visit, url, cid: file.cid, headers: question.headers });
  // The header can describe only the first block, which is read before it is sent. Source: RFC 9211
  let cacheStatus = "hit";
  const read: FileSource["read"] = (span, tried) => {
    cacheStatus = "fwd=miss";
    return source.read(span, tried);
  };
  try {
    const chunks = readContent({ ...visit, file, range, source: { ...source, read } });
    const body = await startBody(chunks, { ...visit, length: range.end - range.start });
    const response = relay(head, body);
    response.headers.append("cache-status", `skyring; ${cacheStatus}`);
    return response;
  } catch (error) {
    if (hasCode(error, "conflict")) return undefined;
    throw error;
  }
}

function contentOf({ ok, headers }: Response): Pick<Download, "file" | "range"> | undefined {
  const cid = cidIn(headers);
  const length = Number(headers.get("content-length"));
  if (!ok || cid === undefined || !(length > 0)) return undefined;
  const part = /^bytes (\d+)-\d+\/(\d+)$/.exec(headers.get("content-range") ?? "");
  const start = Number(part?.[1] ?? 0);
  return {
    file: { cid, size: Number(part?.[2] ?? length) },
    range: { start, end: start + length },
  };
}

/** Fetching the node's own error text would count the wrong password a second time. */
function wrongPassword(): Response {
  const text = "Cannot open link: the password is wrong";
  const error = new SkyringError("unauthorized", text, { data: { scheme: "Basic" } });
  const { json, status, headers } = problemOf(error);
  return new Response(json, { status, headers: { ...headers, "cache-control": "no-store" } });
}

async function forward(request: Request, visit: Visit): Promise<Response> {
  const question = nodeRequestOf(request, visit);
  const response = isRead(request.method)
    ? (await sendRead(visit, withRawContent(question))).response
    : await sendWrite(visit, { ...question, body: request.body });
  const isEmpty = request.method === "HEAD" || [204, 205, 304].includes(response.status);
  const relayed = relay(response, isEmpty ? null : response.body);
  const encoding = response.headers.get(encodingHeader);
  if (encoding !== null) relayed.headers.set("content-encoding", encoding);
  relayed.headers.delete(encodingHeader);
  return relayed;
}

/**
 * Deno 2.5 decompresses an object with a Content-Encoding, whatever the request accepts. Workers
 * pass it through, and would compress it twice if the header were hidden from them.
 */
function withRawContent(question: NodeRequest): NodeRequest {
  const { target } = question;
  if (!("Deno" in globalThis) || !isBucketPath(target.replace(/\?.*/, ""))) return question;
  return { ...question, target: target + (target.includes("?") ? "&" : "?") + rawContentParameter };
}

function nodeRequestOf({ method, url }: Request, visit: Visit): NodeRequest {
  const { pathname, search } = new URL(url);
  const headers = new Headers(visit.headers);
  // fetch() would decompress any other encoding, but keep the headers that describe it.
  headers.set("accept-encoding", "identity");
  return { method, target: pathname + search, headers, signal: visit.signal };
}

function relay({ status, headers }: Response, body: ReadableStream<Uint8Array> | null): Response {
  return new Response(body, { status, headers: endToEndHeaders(headers) });
}
