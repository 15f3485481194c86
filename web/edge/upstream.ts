// Sends an edge node's requests to the pool, and fails over between nodes.
//
// A slow response alone is no failure: an archive or a long poll can take minutes. When a node is
// silent, a request for its /health decides whether to keep waiting.

import { SkyringError } from "../../shared/base/errors.ts";
import { isProxyOutage } from "../../shared/peer/forwarded_headers.ts";
import type { Warn } from "./warnings.ts";

const silenceMsMax = 5_000;
const probeMsMax = 10_000;

/** The nodes that an edge node can use. */
export interface NodeChoice {
  /** Their origins, best first. The order is stable, because each node counts guesses itself. */
  origins(): readonly string[];
  markFailed(origin: string, error?: unknown): void;
  /** True if failed nodes are detected in the background, so that a write needs no probe. */
  readonly isMonitored: boolean;
}

/** Counts the fetch and cache calls of one visitor's request, which some platforms limit. */
export interface CallBudget {
  left: number;
}

/** The way to the pool for one visitor's request. */
export interface Upstream {
  readonly nodes: NodeChoice;
  readonly calls: CallBudget;
}

export interface NodeRequest {
  readonly method: string;
  /** The path and the query. */
  readonly target: string;
  readonly headers: Headers;
  readonly body?: ReadableStream<Uint8Array> | null;
  readonly signal?: AbortSignal | undefined;
  /** Limits each wait for a node whose /health still responds, as it does if its disk hangs. */
  readonly stallMsMax?: number;
  /** Nodes to try last, because they have already failed for this content. */
  readonly avoid?: ReadonlySet<string>;
}

export interface NodeResponse {
  readonly response: Response;
  readonly origin: string;
  /** Waits for a read of the body, and aborts the response if its node stops responding. */
  watch<T>(reading: Promise<T>): Promise<T>;
}

/** A fixed list of nodes, in which one that fails moves to the end. */
export function fixedNodes(origins: readonly string[], warn?: Warn): NodeChoice {
  const order = new Set(origins);
  return {
    origins: () => [...order],
    markFailed(origin, error = "it stopped responding") {
      warn?.(`Cannot reach ${origin}`, error);
      if (order.delete(origin)) order.add(origin);
    },
    isMonitored: false,
  };
}

/** Whether a request changes nothing and has no body, so that it can be repeated. */
export function isRead(method: string): boolean {
  return method === "GET" || method === "HEAD" || method === "OPTIONS";
}

/** Sends a read to each node until one can serve it. @throws {SkyringError} not_ready */
export async function sendRead(upstream: Upstream, request: NodeRequest): Promise<NodeResponse> {
  const rank = (origin: string) => Number(request.avoid?.has(origin) ?? false);
  let last: NodeResponse | undefined;
  for (const origin of upstream.nodes.origins().toSorted((one, other) => rank(one) - rank(other))) {
    const stop = new AbortController();
    const signal = request.signal ? AbortSignal.any([request.signal, stop.signal]) : stop.signal;
    const watch = <T>(work: Promise<T>) =>
      abortIfDead(work, { ...request, upstream, origin, stop });
    try {
      const response = await watch(send(upstream, { ...request, origin, signal, body: null }));
      discard(last?.response);
      last = { response, origin, watch };
      if (response.status < 502) break;
      noteOutage(upstream, last);
    } catch (error) {
      request.signal?.throwIfAborted();
      upstream.nodes.markFailed(origin, stop.signal.aborted ? undefined : error);
    }
  }
  if (last === undefined) throw noNode();
  return last;
}

/** Sends a write, at most once. @throws {SkyringError} not_ready, outcome_unknown */
export async function sendWrite(upstream: Upstream, request: NodeRequest): Promise<Response> {
  const { nodes } = upstream;
  for (const origin of nodes.origins()) {
    if (!nodes.isMonitored && !await isAlive(upstream, origin)) {
      nodes.markFailed(origin);
      continue;
    }
    try {
      const response = await send(upstream, { ...request, origin });
      noteOutage(upstream, { response, origin });
      return response;
    } catch (cause) {
      request.signal?.throwIfAborted();
      // An interrupted upload causes the same error as a failed node.
      if (!request.body) nodes.markFailed(origin);
      const text = `Cannot tell whether the ${request.method} request succeeded: ` +
        "the connection to the node was interrupted";
      throw new SkyringError("outcome_unknown", text, { cause });
    }
  }
  throw noNode();
}

/** Releases the connection of a response whose body is not needed. */
export function discard(response: Response | undefined): void {
  response?.body?.cancel().catch(() => undefined);
}

function noteOutage({ nodes }: Upstream, { response, origin }: Omit<NodeResponse, "watch">): void {
  if (!isProxyOutage(response)) return;
  nodes.markFailed(origin, `a proxy responded with ${response.status}`);
}

function send(
  { calls }: Upstream,
  { origin, target, method, headers, body = null, signal }: NodeRequest & {
    readonly origin: string;
  },
): Promise<Response> {
  calls.left--;
  // A platform's own HTTP cache must not answer in place of the node.
  const rules = { redirect: "manual", cache: "no-store" } as const;
  return fetch(origin + target, { ...rules, method, headers, body, signal: signal ?? null });
}

async function abortIfDead<T>(
  work: Promise<T>,
  { upstream, origin, stop, stallMsMax = Infinity }: Pick<NodeRequest, "stallMsMax"> & {
    readonly upstream: Upstream;
    readonly origin: string;
    readonly stop: AbortController;
  },
): Promise<T> {
  const deadline = Date.now() + stallMsMax;
  let isPending = true;
  const check = async () => {
    const responds = Date.now() < deadline && await isAlive(upstream, origin);
    if (!isPending) return;
    if (responds) timer = setTimeout(check, silenceMsMax);
    else stop.abort();
  };
  let timer = setTimeout(check, silenceMsMax);
  try {
    return await work;
  } finally {
    isPending = false;
    clearTimeout(timer);
  }
}

async function isAlive(upstream: Upstream, origin: string): Promise<boolean> {
  const probe = { origin, method: "GET", target: "/health", headers: new Headers() };
  try {
    const response = await send(upstream, { ...probe, signal: AbortSignal.timeout(probeMsMax) });
    await response.arrayBuffer();
    return response.status < 500;
  } catch {
    return false;
  }
}

function noNode(): SkyringError {
  const text = "Cannot serve the request: no node of the pool can be reached";
  return new SkyringError("not_ready", text, { retriable: true });
}
