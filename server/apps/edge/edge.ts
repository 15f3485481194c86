// An edge node: an entry to the pool near its users, for hosts that offer one HTTP port and no
// disk. It checks who may do what, as a gateway does.
//
//   GET of a file     a node tells the present version; the blocks come from memory or the pool
//   WebSocket on /    joined with one to a node, so that browser tabs work here, too
//   S3                passed on as a gateway does it
//   all else          a node answers
//
// It decides nothing and stores nothing, so it may end at any time.

import type { Caller } from "../../../shared/access/people/rights.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { parseCid } from "../../../shared/blocks/cid.ts";
import { streamOf } from "../../../shared/peer/byte_stream.ts";
import type { LoginDesk } from "../../api/app/login.ts";
import { problemResponse, refuseTransferCoding } from "../../api/http/problems.ts";
import { platformResponse } from "../../api/http/responses.ts";
import { hasDateCondition } from "../../api/http/conditions.ts";
import { wantsContent } from "../../api/links/link_request.ts";
import { sendFile } from "../../api/rest/file_pull.ts";
import { answerAtFront } from "../../api/app/front.ts";
import { createRequestEnd } from "../../api/http/request_end.ts";
import { targetReader } from "../../api/http/target.ts";
import { type S3Domains, s3RouteOf } from "../../api/http/s3_routing.ts";
import type { Log } from "../../platform/work/log.ts";
import type { NodeSet } from "../gateway/node_set.ts";
import { requestHeaders } from "../gateway/passed_headers.ts";
import { answerAtEntrance } from "../gateway/entrance.ts";
import { createS3Forward } from "../gateway/forward_s3.ts";
import { HeldBodies } from "../gateway/held_body.ts";
import type { EdgeBlocks } from "./edge_blocks.ts";
import { askNode, joinSockets, type NodeQuestion } from "./edge_relay.ts";
import { withReleasedBody } from "./released_body.ts";

export interface EdgeOptions {
  readonly desk: LoginDesk;
  readonly domains: S3Domains;
  readonly nodes: NodeSet;
  readonly blocks: Pick<EdgeBlocks, "load" | "read">;
  readonly log: Log;
}

/** Headers that sendFile() makes itself. */
const ownHeaders = ["accept-ranges", "content-length", "etag", "repr-digest"];
/** They concern the client's copy, and not the question which version is present. */
const conditions = ["range", "if-range", "if-match", "if-none-match", "if-modified-since"];

/** The handler of an edge node for Deno.serve(). */
export function serveEdge(options: EdgeOptions): Deno.ServeHandler<Deno.NetAddr> {
  const { desk, domains, nodes, log } = options;
  const end = createRequestEnd(log);
  const readTarget = targetReader({ encrypted: false });
  const bodies = new HeldBodies();
  const s3 = createS3Forward({ nodes, bodies, log }, {
    ...desk.config,
    ...domains,
  });
  const answer = (
    came: Request,
    visit: Pick<Visit, "client"> & { readonly signal: AbortSignal; readonly head: Head },
  ) => {
    const { method, url, body } = came;
    const { client, signal } = visit;
    const { target, headers, isS3 } = visit.head;
    const refusal = refuseTransferCoding(headers["transfer-encoding"]);
    if (refusal !== undefined) return refusal;
    if (isS3) {
      const sent = body && streamOf(clientBytes(body));
      return s3({ method, target, headers: Object.entries(headers), body: sent, signal })
        .then(withReleasedBody);
    }
    const read = readTarget(target, headers.host);
    if (!read.ok) return problemResponse(new SkyringError(read.code, read.detail));
    const request = new Request(new URL(url).origin + read.url.pathname + read.url.search, {
      method,
      headers,
      body,
      signal,
    });
    const upgrade = () => Deno.upgradeWebSocket(came);
    return answerAtFront(request, {
      desk,
      connection: undefined,
      answer: ({ caller }) => answerAllowed(request, { ...options, client, upgrade, caller }),
    });
  };
  return async (request, { remoteAddr, completed }) => {
    // The request's own signal also aborts after a success, and Deno warns of that.
    const left = new AbortController();
    completed.catch(() => left.abort());
    const { method, url } = request;
    const head = headOf(request, domains);
    const client = remoteAddr.hostname;
    const response = await answer(request, { client, head, signal: left.signal });
    const finished = platformResponse(end.finish({ method, url }, response, left.signal.aborted));
    // The Cache-Control of an S3 object is its owner's, so it changes only where it must.
    const isKept = head.isS3 && !/gzip|br/.test(head.headers["accept-encoding"] ?? "");
    return isKept ? finished : uncompressed(finished);
  };
}

interface Head {
  /** Path and query, as they came. */
  readonly target: string;
  readonly headers: Readonly<Record<string, string>> & { readonly host: string };
  readonly isS3: boolean;
}

function headOf({ method, url, headers: came }: Request, domains: S3Domains): Head {
  const [, host = "", target = "/"] = /^https?:\/\/([^/]*)(.*)$/s.exec(url) ?? [];
  // HTTP/2 has no Host header, but a signature covers one.
  const headers = { host, ...Object.fromEntries(came) };
  return { target, headers, isS3: s3RouteOf({ method, url, headers }, domains) !== undefined };
}

/**
 * Deno.serve() of Deno 2.5 compresses text, and then drops the length and weakens the ETag. Clients
 * check downloads by both. Source: RFC 9111, 5.2.2.6
 */
function uncompressed(response: Response): Response {
  const control = response.headers.get("cache-control");
  if (response.status !== 101 && !control?.includes("no-transform")) {
    // Not append(): Deno reads only the first line of this header.
    response.headers.set("cache-control", control ? `${control}, no-transform` : "no-transform");
  }
  return response;
}

/** With this error, a body that breaks off counts as the fault of the client and not of a node. */
async function* clientBytes(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  try {
    yield* body;
  } catch (cause) {
    throw new SkyringError("short_body", "Cannot read body: it ended early", { cause });
  }
}

interface Visit extends EdgeOptions {
  /** The visitor's address. */
  readonly client: string;
  readonly caller: Caller;
  /** Makes a WebSocket of this request, and the answer that opens it. */
  readonly upgrade: () => Deno.WebSocketUpgrade;
}

function answerAllowed(request: Request, visit: Visit): Response | Promise<Response> {
  const { pathname, search } = new URL(request.url);
  if (request.headers.get("upgrade")?.toLowerCase() === "websocket") {
    if (visit.caller.maySeed && pathname === "/") return joinSockets(visit.nodes, visit.upgrade);
    throw new SkyringError("forbidden", "Cannot open WebSocket: log in first");
  }
  const pass = async (word: string | undefined, { method, headers, body, signal }: Request) => {
    const passed = requestHeaders(headers, word);
    const asked = { method, path: pathname + search, headers: passed, body, signal };
    return await fileAnswer(request, asked, visit) ?? await askNode(visit.nodes, asked);
  };
  return answerAtEntrance(request, { ...visit, cluster: null, pass });
}

/** The bytes of a file; undefined for all other requests, and when a node must say why not. */
async function fileAnswer(
  request: Request,
  asked: NodeQuestion,
  { nodes, blocks }: EdgeOptions,
): Promise<Response | undefined> {
  // Only a node knows what a date says about the versions of a file.
  if (hasDateCondition(request.headers)) return undefined;
  const isFile = /^\/(api\/files|s)\/[^?]/.test(asked.path) && !/[?&]view=/.test(asked.path);
  if (request.method !== "GET" || !isFile) return undefined;
  // The node makes the pages and archives of a link. Its answer to HEAD would hide a page.
  if (asked.path.startsWith("/s/") && !wantsContent(request)) return undefined;
  const headers = Object.fromEntries(
    Object.entries(asked.headers).filter(([name]) => !conditions.includes(name)),
  );
  const present = await askNode(nodes, { ...asked, method: "HEAD", headers });
  const root = parseCid((present.headers.get("etag") ?? "").replaceAll('"', ""));
  const size = Number(present.headers.get("content-length") ?? NaN);
  if (present.status !== 200 || !root.ok || Number.isNaN(size)) return undefined;
  const info = {
    name: asked.path,
    cid: root.cid,
    size,
    stale: present.headers.has("skyring-stale"),
  };
  for (const name of ownHeaders) present.headers.delete(name);
  const response = await sendFile({
    info,
    load: () => blocks.load(root.cid),
    read: (range, signal) => blocks.read({ root: root.cid, size, ...range }, signal),
  }, { request, headers: Object.fromEntries(present.headers) });
  return withReleasedBody(response);
}
