// An edge node with the admin token. It authenticates requests as a gateway does, and then routes
// them:
//
//   WebSocket on /    relayed to a node, so that browser tabs work here too
//   S3                forwarded as a gateway does it
//   all else          the edge handler, which gets uncached content from this process's libp2p peer

import type { Caller } from "../../../shared/access/people/rights.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { streamOf } from "../../../shared/peer/byte_stream.ts";
import type { LoginDesk } from "../../api/app/login.ts";
import { problemResponse, refuseTransferCoding } from "../../api/http/problems.ts";
import { platformResponse } from "../../api/http/responses.ts";
import { pageRequestOf, shareWithPages } from "../../../shared/peer/cross_origin.ts";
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
import { joinSockets } from "./socket_relay.ts";
import { createEdgeHandler, type EdgeHandler, type Runtime } from "../../../web/edge/handler.ts";
import { forbidCompression, forbidPlatformCache } from "../../../web/edge/response_body.ts";
import type { NodeChoice } from "../../../web/edge/upstream.ts";
import { withReleasedBody } from "./released_body.ts";

export interface EdgeOptions {
  readonly desk: LoginDesk;
  readonly domains: S3Domains;
  readonly nodes: NodeSet;
  readonly blocks: Pick<EdgeBlocks, "sourceOf">;
  readonly runtime: Runtime;
  readonly log: Log;
}

/** The handler of an edge node for Deno.serve(). */
export function serveEdge(options: EdgeOptions): Deno.ServeHandler<Deno.NetAddr> {
  const { desk, domains, nodes, log } = options;
  const end = createRequestEnd(log);
  const readTarget = targetReader({ encrypted: false });
  const handle = createEdgeHandler();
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
      answer: ({ caller }) =>
        answerAllowed(request, { ...options, client, upgrade, caller, handle }),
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
    if (!head.isS3) shareWithPages(finished, pageRequestOf(request));
    // The Cache-Control of an S3 object is its owner's, so it changes only where it must.
    const isKept = head.isS3 && !/gzip|br/.test(head.headers["accept-encoding"] ?? "");
    return forbidPlatformCache(isKept ? finished : forbidCompression(finished));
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
  readonly handle: EdgeHandler;
  /** Makes a WebSocket of this request, and the answer that opens it. */
  readonly upgrade: () => Deno.WebSocketUpgrade;
}

function answerAllowed(request: Request, visit: Visit): Response | Promise<Response> {
  const { pathname } = new URL(request.url);
  if (request.headers.get("upgrade")?.toLowerCase() === "websocket") {
    if (visit.caller.maySeed && pathname === "/") return joinSockets(visit.nodes, visit.upgrade);
    throw new SkyringError("forbidden", "Cannot open WebSocket: log in first");
  }
  const pass = (word: string | undefined, passed: Request) =>
    visit.handle(passed, {
      ...visit.runtime,
      nodes: choiceOf(visit.nodes),
      headers: new Headers(requestHeaders(passed.headers, word)),
      signal: passed.signal,
      sourceOf: visit.blocks.sourceOf,
    });
  return answerAtEntrance(request, { ...visit, cluster: null, pass });
}

function choiceOf(nodes: NodeSet): NodeChoice {
  return {
    origins: () => Array.from(nodes.candidates({ spread: false }), ({ base }) => base),
    markFailed(origin) {
      for (const node of nodes.all()) if (node.base === origin) nodes.failed(node);
    },
    isMonitored: true,
  };
}
