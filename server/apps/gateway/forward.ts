// Sends a client's request to a node. If that node dies, another one gets the request, unless that
// could do something twice.
//
//   not reached            any request goes to another node
//   GET and other reads    go to another node until headers arrive, also when the first one is
//                          only quiet; then see resumed_body.ts
//   files, sets, keys, S3  the same while the gateway holds their body; their key makes a change
//                          count once, however many nodes execute it
//   all else               fails, and says that nothing was stored or that nobody knows
//
// A refusal by a node that is starting or stopping counts as not reached. After a kept
// connection has broken, the same node may get the request again, over a new one. Before a request
// is refused, a node that has been slow or has closed a connection gets it as a last resort.

import { bytesResponse, piecesResponse } from "../../api/http/responses.ts";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { gatewayAnswerBytesMax } from "../../../shared/base/limits.ts";
import { isProxyOutage } from "../../../shared/peer/forwarded_headers.ts";
import { readSmall, requestKeyHeader } from "../../api/http/requests.ts";
import type { Log } from "../../platform/work/log.ts";
import type { AnswerBody } from "./answer_body.ts";
import type { HeldBodies } from "./held_body.ts";
import { isAmong } from "./listed_nodes.ts";
import type { KnownNode, NodeSet } from "./node_set.ts";
import { answerHeaders, requestHeaders } from "./passed_headers.ts";
import { mayBeAnswer } from "./named_content.ts";
import { loadBlock, pinnedDownload } from "./pinned_download.ts";
import { type Pin, pinOf } from "./resumed_body.ts";
import {
  ask,
  type UpstreamAnswer,
  type UpstreamBody,
  UpstreamFailure,
  type UpstreamRequest,
} from "./upstream.ts";

export interface ForwardOptions {
  readonly nodes: NodeSet;
  readonly bodies: HeldBodies;
  /** What the node learns about the visitor, sealed. */
  readonly word?: string | undefined;
  /** The names or IDs of nodes that get the request only as a last resort. */
  readonly avoided?: readonly string[] | undefined;
  readonly log: Log;
}

/** A request for whichever node answers. */
export interface Passage
  extends ForwardOptions, Omit<UpstreamRequest, "body" | "until" | "reuses"> {
  /** It changes nothing. */
  readonly safe: boolean;
  /** Any node does, not only the one that gets most requests. */
  readonly spread: boolean;
  /** It has a key that makes it count once, so that several nodes may get it. */
  readonly repeatable: boolean;
  /** The gateway checks its download, and continues it elsewhere. */
  readonly request?: Request;
}

type Carried = Passage & { readonly body: UpstreamBody };

const safeMethods: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS", "PROPFIND"]);
/**
 * Changes that count once, however often they come. Members of sets do by their content, and other
 * changes by their key. POST /api/files changes nothing.
 */
const repeatable =
  /^(PUT|PATCH|DELETE) \/api\/(files|sets|kv)\/|^PUT \/dav\/|^POST \/api\/(sets\/|(kv|files)$)/;
/**
 * Any node can serve bytes. All other requests stay at one node while it is well. There a new file
 * is in the list at once, and jobs, events and pages belong together.
 */
const spreadPath = /^\/(api\/(files|blocks|kv|sets)|dav|ipfs|s)\//;
/**
 * How many nodes are asked when they answer 503 with this code, here or in a document of S3. A node
 * that is cut off wrote nothing. S3 does not tell it from one that is starting or stopping.
 */
const askedMax: Readonly<Record<string, number>> = {
  not_ready: Infinity,
  stopped: Infinity,
  read_only: Infinity,
  no_quorum: 2,
  ServiceUnavailable: 3,
  SlowDown: 3,
};
/** More than the minority of the largest council. */
const readsAskedMax = 4;
const bodiless: ReadonlySet<number> = new Set([204, 205, 304]);

/** Answers through a node. @throws as carry() */
export function forward(request: Request, options: ForwardOptions): Promise<Response> {
  const { method, signal } = request;
  const { pathname, search } = new URL(request.url);
  const safe = safeMethods.has(method);
  const isRepeatable = repeatable.test(`${method} ${pathname}`);
  const headers = requestHeaders(request.headers, options.word);
  if (isRepeatable) headers[requestKeyHeader] ??= `"${crypto.randomUUID()}"`;
  const path = pathname + search;
  const spread = safe && method !== "PROPFIND" && spreadPath.test(pathname);
  const asked = { request, method, path, headers, signal };
  return carry(request, { ...options, ...asked, safe, spread, repeatable: isRepeatable });
}

/**
 * Sends a request to one node after the other until one answers.
 * @throws {SkyringError} not_ready, unreachable, outcome_unknown
 */
export async function carry(
  source: Pick<Request, "body" | "headers">,
  passage: Passage,
): Promise<Response> {
  const { body, release } = await passage.bodies.take(source);
  try {
    return await askInTurn({ ...passage, body });
  } finally {
    release();
  }
}

async function askInTurn(passage: Carried): Promise<Response> {
  const { nodes, safe, spread, avoided } = passage;
  const tried = new Set(avoided && nodes.all().filter((node) => isAmong(node.listed, avoided)));
  /** The nodes that have refused the request, or have had it as a last resort. */
  const spent = new Set<KnownNode>();
  let refusal: Refusal | undefined;
  let refusals = 0;
  /** This node may have made the change without an answer, so a later refusal proves nothing. */
  let silent: Silence | undefined;
  for (let reuses = mayRepeat(passage);;) {
    const chosen = nodes.choose({ spread, except: tried });
    const node = chosen ?? await nodes.lastResort(spent);
    if (node === undefined) break;
    tried.add(node);
    spent.add(node);
    const leave = nodes.occupy(node);
    let hasAnswered = false;
    try {
      const answer = await askNode(passage, { node, reuses, isLast: chosen === undefined });
      hasAnswered = true;
      if (safe) refuseProxyOutage(answer);
      if (safe) await refuseOther(passage, answer);
      if (silent !== undefined && answer.status >= 300) {
        answer.body.drop();
        leave();
        break;
      }
      if (answer.status !== 503 || passage.body.kind === "stream") {
        return respond(passage, { node, answer, leave });
      }
      refusal = await refusalOf(passage, answer);
      leave();
      // A read changes nothing, and any node that is not cut off can confirm it.
      const isRead = safe && refusal.code === "no_quorum";
      if (++refusals >= (isRead ? readsAskedMax : askedMax[refusal.code] ?? 1)) break;
    } catch (error) {
      leave();
      if (passage.signal.aborted || !(error instanceof UpstreamFailure)) throw error;
      // The client's own body failed, which is not the node's fault.
      if (error.cause instanceof SkyringError) throw error.cause;
      reuses = false;
      if (error.isStale) tried.delete(node);
      else noteFailure(passage, { node, error });
      if (chosen !== undefined && !hasAnswered) spent.delete(node);
      if (error.broken === "not_reached") continue;
      if (!mayRepeat(passage)) throw brokenOff(passage, { node, error });
      if (!safe) silent ??= { node, error };
    }
  }
  if (silent !== undefined) throw brokenOff(passage, silent);
  if (refusal !== undefined) return refusal.response;
  throw new SkyringError(
    "not_ready",
    "Cannot serve the request: this gateway cannot reach any node of the pool",
    {
      retriable: true,
    },
  );
}

/** A 503 may come from a node that is starting, and counts as a refusal. @throws UpstreamFailure */
function refuseProxyOutage(answer: UpstreamAnswer): void {
  if (answer.status === 503 || !isProxyOutage(answer)) return;
  answer.body.drop();
  throw new UpstreamFailure("unanswered", new Error(`its proxy responded with ${answer.status}`));
}

/** @throws {UpstreamFailure} when the answer is not the requested content */
async function refuseOther(passage: Passage, answer: UpstreamAnswer): Promise<void> {
  const { request } = passage;
  if (request === undefined) return;
  let isTaken = false;
  try {
    isTaken = await mayBeAnswer(request, answer, (cid) => loadBlock({ ...passage, request }, cid));
  } finally {
    if (!isTaken) answer.body.drop();
  }
  if (isTaken) return;
  throw new UpstreamFailure("unanswered", new Error("it sent different content"));
}

function noteFailure({ log, nodes }: Passage, { node, error }: Silence): void {
  log.warn("gateway_request_failed", { node: node.base, error: messageOf(error) });
  nodes.failed(node);
}

function askNode(
  passage: Carried,
  { node, reuses, isLast }: {
    readonly node: KnownNode;
    readonly reuses: boolean;
    readonly isLast: boolean;
  },
): Promise<UpstreamAnswer> {
  return ask(node, {
    ...passage,
    reuses,
    until: {
      headers: mayRepeat(passage) && !isLast ? "quiet" : "gone",
      // A download that another node can continue moves on soon; others wait longer.
      bytes: (answer) => pinnedBy(passage, answer) === undefined ? "gone" : "quiet",
    },
  });
}

/** Whether another node may get the same change while the result of the first is unknown. */
function mayRepeat({ body, safe, repeatable }: Carried): boolean {
  return body.kind !== "stream" && (safe || repeatable);
}

interface Silence {
  readonly node: KnownNode;
  readonly error: UpstreamFailure;
}

function brokenOff({ method, path }: Passage, { node, error }: Silence): SkyringError {
  const data = { node: node.base };
  const what = `${method} ${path.split("?", 1)[0]}`;
  return error.broken === "body_unsent"
    ? new SkyringError(
      "unreachable",
      `Cannot finish ${what}: the connection to node ${node.base} was interrupted; nothing ` +
        "was stored",
      { data, cause: error, retriable: true },
    )
    : new SkyringError(
      "outcome_unknown",
      `Cannot tell whether ${what} succeeded: the connection to node ${node.base} was lost ` +
        "before the node responded",
      { data, cause: error },
    );
}

interface Refusal {
  readonly response: Response;
  readonly code: string;
}

/** Reads a 503 as a whole, with its code. */
async function refusalOf({ method }: Passage, answer: UpstreamAnswer): Promise<Refusal> {
  const headers = answerHeaders(answer.headers);
  // The bytes of a page are compressed, and pass as they are.
  const bytes = await readSmall({ body: answer.body }, gatewayAnswerBytesMax)
    .catch((error) => {
      delete headers["content-encoding"];
      return new TextEncoder().encode(messageOf(error));
    });
  // A node that is still starting answers without a problem document.
  const [, code = "not_ready"] = /(?:"code":"|<Code>)(\w+)/.exec(new TextDecoder().decode(bytes)) ??
    [];
  const head = { status: 503, headers };
  const response = method === "HEAD" ? piecesResponse(null, head) : bytesResponse(bytes, head);
  return { response, code };
}

function respond(
  passage: Passage,
  from: { readonly node: KnownNode; readonly answer: UpstreamAnswer; readonly leave: () => void },
): Response {
  const { method, request } = passage;
  const { answer, node, leave } = from;
  const headers = answerHeaders(answer.headers);
  const { status } = answer;
  if (method === "HEAD" || bodiless.has(status)) {
    answer.body.drop();
    leave();
    return piecesResponse(null, { status, headers });
  }
  const pin = pinnedBy(passage, answer);
  const bytes = request === undefined || pin === undefined || pin.start === pin.end
    ? answer.body
    : pinnedDownload({ ...passage, request }, { answer, node, pin });
  answer.body.onEnd(leave);
  const isEventStream = headers["content-type"] === "text/event-stream" && pin === undefined &&
    headers["content-length"] === undefined;
  return piecesResponse(isEventStream ? endingCleanly(answer.body) : bytes, { status, headers });
}

/**
 * Ends an event stream normally when its node fails. The client discards an incomplete event and
 * reconnects, whereas an aborted response would be reported as a failure of the gateway.
 */
function endingCleanly(body: AnswerBody): AsyncIterableIterator<Uint8Array> {
  // Not a generator: its return() would wait for the pending read, and so keep the stream open.
  return {
    next: () => body.next().catch(() => ({ done: true, value: undefined })),
    return: () => body.return(),
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}

function pinnedBy({ request }: Passage, answer: UpstreamAnswer): Pin | undefined {
  return request?.method === "GET" ? pinOf(request, answer) : undefined;
}
