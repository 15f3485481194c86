// Requests to one of several nodes. When a node cannot answer, the next one gets the same request.
//
// A change carries an Idempotency-Key, so that it counts once, whichever nodes get it. A POST has
// no such key: after a broken connection nobody knows whether it happened, and it is not repeated.

import { type LateResponse, lateType } from "../../shared/api/late_response.ts";
import { isReadByName, isUnaskedStale, staleRefusal } from "../../shared/api/stale_reads.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { toHex } from "../../shared/base/hash.ts";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { orAborted, waitFor } from "../../shared/peer/wait.ts";
import { errorOfAnswer, isProxyFailure, unreachable } from "./answer_error.ts";
import { type Candidate, NodeList, type NodeListOptions } from "./node_list.ts";
import { labelRequest } from "./pending_probe.ts";
import { livenessOf, type QuietWatch, startWatch } from "./quiet_watch.ts";
import { checkBeforeChange, noteRelease, type ReleaseNeed, tooOld } from "./release_check.ts";
import { BodyFailure, bytesIn, type Progress, sendBody, type SentBody } from "./sent_body.ts";
import { cutMsMin, isCutOff } from "./upload_window.ts";
import { redirect } from "./fetch_rules.ts";

/** How long a node may be silent before the next one is asked, in milliseconds. */
const readQuietMs = 30_000;
/** The node answers an upload only when the copies are on disk. */
const writeQuietMs = 120_000;
const retryAfterMsDefault = 1_000;
const retryAfterMsMax = 10_000;
/** A node that says "slow down" is working through a queue, so every caller waits this long. */
const overloadPatienceMs = 10 * 60_000;

/** Where requests go, and how long to try. */
export interface ConnectionOptions extends NodeListOptions {
  /** The secret of a user's key, or the admin token. */
  readonly token?: string | undefined;
  /** The tokens of nodes that have their own, by URL without a slash at the end. */
  readonly tokens?: Readonly<Record<string, string | undefined>> | undefined;
  /** How long to wait for nodes that are starting or busy. Default: 10 seconds. */
  readonly patienceMs?: number | undefined;
  /** Replaces the body of each upload, for example to limit its rate. */
  readonly wrapBody?: ((body: SentBody) => SentBody) | undefined;
  /** The default for the `stale` option of each call. */
  readonly stale?: boolean | undefined;
  /** Ends every request. */
  readonly signal?: AbortSignal | undefined;
}

/** What every method takes. */
export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
  /** Replaces the client's own. Milliseconds. */
  readonly patienceMs?: number | undefined;
  /** Lets a read by name return the last known version if no quorum responds. Default: false. */
  readonly stale?: boolean | undefined;
  /** Called before each wait for a busy pool. */
  readonly onWait?: ((reason: SkyringError) => void) | undefined;
}

/** One request. */
export interface Ask extends CallOptions {
  readonly headers?: Readonly<Record<string, string>>;
  /** Sent as JSON. */
  readonly json?: unknown;
  readonly body?: SentBody;
  readonly onSent?: Progress | undefined;
  /** How long the node may be silent before another one is asked. Milliseconds. */
  readonly quietMs?: number;
  /** The part of `quietMs` for which the node holds a long poll. */
  readonly heldMs?: number;
  /** Set for a read that may visit every block of a file, as any change may. */
  readonly mayBeSlow?: boolean;
  /** Waits also for nodes that do not answer at all: they answered just before. */
  readonly insists?: boolean;
  /** A POST that may arrive twice, because the second time changes nothing. */
  readonly isRepeatable?: boolean;
  /** It cleans up after an abort, so the signal of the client does not end it. */
  readonly isCleanup?: boolean;
  /** Nodes that have failed this caller. They are asked again only when there is no other. */
  readonly except?: readonly string[];
  /** How another request for the same change has failed before. */
  readonly doubt?: SkyringError;
  /**
   * Refuses the request unless all running nodes have this release, because a gateway or a failover
   * may bring it to any of them. The check costs one more request.
   */
  readonly needs?: ReleaseNeed | undefined;
}

/** Sends requests to a pool. All methods throw SkyringError, or the reason of an abort. */
export interface Connection extends Pick<ConnectionOptions, "patienceMs" | "signal"> {
  /** The node that answered last, or the first one. */
  readonly base: string;
  /** The number of nodes. */
  readonly count: number;
  /** The node that gave this answer. */
  baseOf(answer: Response): string;
  /** Resolves with the headers of a successful answer. */
  ask(method: string, path: string, options?: Ask): Promise<Response>;
  /** The same with the whole content. If it breaks off, another node is asked. */
  askWhole(method: string, path: string, options?: Ask): Promise<WholeAnswer>;
  /** The same with the answer's JSON object. */
  askJson(method: string, path: string, options?: Ask): Promise<JsonAnswer>;
}

/** An answer whose content has come. */
export interface WholeAnswer {
  readonly response: Response;
  readonly bytes: Uint8Array;
}

/** A JSON object and its headers. */
export interface JsonAnswer {
  readonly value: Readonly<Record<string, unknown>>;
  readonly headers: Headers;
}

/** A connection to the nodes at `urls`. @throws {SkyringError} bad_setting, for a bad URL */
export function connect(
  urls: readonly string[] | NodeList,
  options: ConnectionOptions,
): Connection {
  const nodes = urls instanceof NodeList ? urls : new NodeList(urls, options);
  const askWith = async (asked: Ask, more: Pick<Request, "method" | "path" | "isWhole">) => {
    const signal = bothOf(asked.isCleanup ? undefined : options.signal, asked.signal);
    try {
      if (asked.needs) await checkPool(asked.needs, { ...asked, signal });
      return await askAny(nodes, { ...options, ...defined(asked), ...more, signal });
    } finally {
      asked.body?.end();
    }
  };
  const askWhole = (method: string, path: string, asked: Ask = {}) =>
    askWith(asked, { method, path, isWhole: true });
  const askJson = async (method: string, path: string, asked?: Ask): Promise<JsonAnswer> => {
    const { response, bytes } = await askWhole(method, path, asked);
    const text = new TextDecoder().decode(bytes);
    return { value: objectOf(text, response.url), headers: response.headers };
  };
  const checkPool = async (need: ReleaseNeed, { signal, patienceMs, onWait }: CallOptions) => {
    const { value } = await askJson("GET", "/api/status", { signal, patienceMs, onWait });
    const refusal = tooOld(String(value["oldestVersion"]), need);
    if (refusal) throw refusal;
  };
  return {
    get base() {
      return nodes.base;
    },
    get count() {
      return nodes.all.length;
    },
    patienceMs: options.patienceMs,
    signal: options.signal,
    baseOf: (response) => livenessOf.get(response)?.monitor?.base ?? "",
    ask: async (method, path, asked = {}) =>
      (await askWith(asked, { method, path, isWhole: false })).response,
    askWhole,
    askJson,
  };
}

type Request = Ask & ConnectionOptions & {
  readonly method: string;
  readonly path: string;
  /** Whether the content belongs to the attempt, and not only the headers. */
  readonly isWhole: boolean;
};

/** Without the options that are undefined, which would hide the client's own. */
function defined(ask: Ask): Ask {
  return Object.fromEntries(Object.entries(ask).filter(([, value]) => value !== undefined));
}

/** A signal that aborts with either. */
export function bothOf(one?: AbortSignal, other?: AbortSignal): AbortSignal | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  if (typeof AbortSignal.any === "function") return AbortSignal.any([one, other]);
  // A fallback for Safari before 17.4, which lacks AbortSignal.any(). Some iPhones stay on iOS 16.
  const either = new AbortController();
  for (const source of [one, other]) {
    if (source.aborted) return source;
    source.addEventListener("abort", () => either.abort(source.reason), { signal: either.signal });
  }
  return either.signal;
}

async function askAny(nodes: NodeList, given: Request): Promise<WholeAnswer> {
  const [startedAt, patienceMs] = [performance.now(), given.patienceMs ?? 10_000];
  const request = withKey(withStaleQuery(given));
  let doubt = given.doubt && mayHaveHappened(given.doubt) ? given.doubt : undefined;
  for (;;) {
    let last: Failure | undefined;
    // A search for another node that finds none must not use up the time for a retry.
    let failedAt = performance.now();
    for await (const node of nodes.candidates(request.except ?? [], request.signal)) {
      const answer = await refusalBefore(request, node) ?? await askOne(request, { node, nodes });
      if ("response" in answer) return answer;
      failedAt = performance.now();
      if (!mayRepeat(request, answer.error)) throw settled(answer.error, doubt);
      if (!isRead(request) && mayHaveHappened(answer.error)) doubt = answer.error;
      // A node that asks to wait says more than one that is not there.
      last = last?.waitMs !== undefined && answer.waitMs === undefined ? last : answer;
    }
    const { error, waitMs } = last ?? {
      error: nodes.stranger === undefined ? notInPool(nodes.base) : unproven(nodes.stranger),
      // A node that is starting has no proof yet.
      waitMs: request.insists || nodes.stranger ? retryAfterMsDefault : undefined,
    };
    const allowedMs = Math.max(patienceMs, error.data["isOverloaded"] ? overloadPatienceMs : 0);
    if (waitMs === undefined || failedAt + waitMs > startedAt + allowedMs) {
      throw settled(error, doubt);
    }
    request.onWait?.(error);
    await waitFor(waitMs, request.signal);
    request.signal?.throwIfAborted();
  }
}

/** A request that another node did not finish; `waitMs` when it asked to come back. */
interface Failure {
  readonly error: SkyringError;
  readonly waitMs: number | undefined;
}

/** The failure of a change that this node is too old for. */
async function refusalBefore(request: Request, node: Candidate): Promise<Failure | undefined> {
  if (isRead(request)) return undefined;
  const error = await checkBeforeChange(node.monitor, request);
  return error && { error, waitMs: undefined };
}

/** Sends a request to one node, and records the result in the list. */
async function askOne(
  request: Request,
  { node, nodes }: { readonly node: Candidate; readonly nodes: NodeList },
): Promise<WholeAnswer | Failure> {
  const { monitor, monitor: { base } } = node;
  const quietMs = request.quietMs ?? (isRead(request) ? readQuietMs : request.body && writeQuietMs);
  // A request's timeout is normally extended while the node reports that it is still working. But
  // a node with a hung disk reports that too. Extend a read's timeout only if no other node is left
  // to try, so that reads fail over instead of hanging.
  const label = !isRead(request) || node.isLast ? labelRequest(base) : undefined;
  const refresh = nodes.refreshHeaders();
  const headers = { ...acceptLate(request), ...request.headers, ...label?.headers, ...refresh };
  const token = request.tokens?.[node.tokenBase] ?? request.token;
  const liveness = { isPending: label?.isPending, monitor };
  const watch = startWatch(quietMs, request.signal, { ...liveness, heldMs: request.heldMs });
  const [startedAt, refreshedAt] = [performance.now(), refresh && Date.now()];
  // A large body that was cut off would be cut off again. Its sender tries a smaller one.
  const isTooSlow = (): boolean =>
    (request.body?.size ?? 0) > MiB && performance.now() - startedAt >= cutMsMin;
  const onPiece = (): void => {
    watch.touch();
    monitor.markAlive();
  };
  try {
    const mayFailOver = nodes.all.length > 1;
    let response = await send({ ...request, headers, token }, { base, watch, mayFailOver });
    monitor.markAlive();
    const outdated = tooOld(noteRelease(monitor, response), request.needs);
    // A change that was made, or may have been, keeps its own result.
    if (outdated && response.status < 500 && (isRead(request) || !response.ok)) {
      await response.body?.cancel();
      return { error: outdated, waitMs: undefined };
    }
    // A downloaded file may have any type, so the type alone is not enough.
    if (acceptLate(request) && response.headers.get("content-type") === lateType) {
      response = unwrapLate(await readBody(response, onPiece));
    }
    if (response.ok && isUnaskedStale(request, response.headers)) {
      await response.body?.cancel();
      return { error: staleRefusal(nameIn(request.path)), waitMs: retryAfterMsDefault };
    }
    if (response.ok) {
      const bytes = request.isWhole ? await readBody(response, onPiece) : new Uint8Array();
      livenessOf.set(response, liveness);
      nodes.answered(node, { headers: response.headers, refreshedAt });
      return { response, bytes };
    }
    const error = errorOfAnswer(response.status, await response.text());
    if (mayBeForeign(response) && await orAborted(nodes.isReplaced(base), request.signal)) {
      return { error: notInPool(base), waitMs: undefined };
    }
    const after = response.headers.get("retry-after");
    const usualMs = isProxyFailure(response.status) && !isTooSlow()
      ? retryAfterMsDefault
      : undefined;
    return { error, waitMs: after === null ? usualMs : waitOf(after) };
  } catch (cause) {
    request.signal?.throwIfAborted();
    if (cause instanceof BodyFailure) throw cause.cause;
    monitor.markFailed();
    const { reason } = watch.signal;
    const error = reason instanceof SkyringError ? reason : unreachable(base, cause);
    // A node that has responded before is probably still there after one broken connection.
    const isReset = monitor.release !== undefined && isCutOff(error);
    const mayPass = (request.insists || isReset) && !isTooSlow();
    return { error, waitMs: mayPass ? retryAfterMsDefault : undefined };
  } finally {
    watch.end();
  }
}

/** The header that lets a node keep a long request alive. Uploads have their own means. */
function acceptLate(request: Request): { readonly accept: string } | undefined {
  const { isWhole, body, mayBeSlow = !isRead(request) } = request;
  return isWhole && body === undefined && mayBeSlow ? { accept: `${lateType}, */*` } : undefined;
}

function unwrapLate(bytes: Uint8Array): Response {
  const { body, ...head }: LateResponse = JSON.parse(new TextDecoder().decode(bytes));
  return new Response(body || null, head);
}

function notInPool(base: string): SkyringError {
  const text = `Cannot reach ${base}: no node of this pool responds there`;
  return new SkyringError("unreachable", text, { data: { base, refused: true }, retriable: true });
}

function unproven(base: string): SkyringError {
  const text = `Cannot use ${base}: the server there cannot prove that it belongs to your pool. ` +
    "If the pool was rebuilt, or a gateway has taken that address, log in again";
  const data = { base, refused: true, isStranger: true };
  return new SkyringError("unreachable", text, { data, retriable: true });
}

/** Whether a refusal may come from another pool or program that has taken over the address. */
function mayBeForeign({ status, headers }: Response): boolean {
  return status === 401 || (status === 404 && !headers.has("skyring-version"));
}

/** Reads a whole body. Each piece counts as progress, so a slow connection does not time out. */
async function readBody(response: Response, onPiece: () => void): Promise<Uint8Array> {
  // Read a small body with arrayBuffer(), which has less overhead per response than a stream.
  const isSmall = Number(response.headers.get("content-length") ?? Infinity) <= 16 * KiB;
  if (isSmall || response.body === null) return new Uint8Array(await response.arrayBuffer());
  return await bytesIn(response.body, onPiece);
}

function send(request: Request, { base, watch, mayFailOver }: {
  readonly base: string;
  readonly watch: QuietWatch;
  readonly mayFailOver: boolean;
}): Promise<Response> {
  const { method, path, json, body, onSent, token } = request;
  const headers = {
    ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
    ...(json === undefined ? {} : { "content-type": "application/json" }),
    ...request.headers,
  };
  // A browser would keep whole files in its cache, and mix parts of answers.
  const rules = { redirect, cache: "no-store" } as const;
  const init = { method, headers, signal: watch.signal, ...rules };
  if (body === undefined) {
    const text = json === undefined ? null : JSON.stringify(json);
    // Deno resends a request if a reused connection breaks, unless its body is a Blob. A node that
    // crashed after handling the request would then seem to have refused it.
    const isOnce = mayFailOver && method === "POST" && request.isRepeatable !== true;
    return fetch(base + path, { ...init, body: isOnce ? new Blob([text ?? ""]) : text });
  }
  const onProgress: Progress = (state) => {
    watch.touch();
    onSent?.(state);
  };
  return sendBody(base + path, { ...init, content: request.wrapBody?.(body) ?? body, onProgress });
}

function isRead({ method }: Request): boolean {
  return method === "GET" || method === "HEAD";
}

function withStaleQuery(request: Request): Request {
  const { path, stale } = request;
  if (!stale || !path.startsWith("/api/") || !isRead(request) && !isReadByName(request)) {
    return request;
  }
  return { ...request, path: `${path}${path.includes("?") ? "&" : "?"}stale=1` };
}

function nameIn(path: string): string {
  return decodeURIComponent(/^\/api\/\w+\/([^?]+)/.exec(path)?.[1] ?? "these files");
}

function withKey(request: Request): Request {
  if (isRead(request) || request.method === "POST") return request;
  return { ...request, headers: { ...newRequestKey(), ...request.headers } };
}

/** The header by which a change counts once, however often it is sent. */
export function newRequestKey(): Record<string, string> {
  return { "idempotency-key": `"${toHex(crypto.getRandomValues(new Uint8Array(16)))}"` };
}

function mayRepeat({ method, body, isRepeatable }: Request, error: SkyringError): boolean {
  if (body?.isSpent === true) return false;
  if (!error.retriable) return error.code === "node_too_old";
  if (method !== "POST" || isRepeatable === true) return true;
  return error.code === "busy" || error.data["refused"] === true;
}

/** Whether a node may have made the change, though it did not say so. */
export function mayHaveHappened({ code, data }: SkyringError): boolean {
  // 502 is a proxy's word for a connection that broke.
  return ["outcome_unknown", "timeout", "internal"].includes(code) || data["status"] === 502 ||
    (code === "unreachable" && data["refused"] !== true);
}

/**
 * The error of a change. Nodes recognise a repeated request only until many others have followed.
 * So after a doubt, a node that refuses the condition may do so because of this very change.
 */
function settled(error: SkyringError, doubt: SkyringError | undefined): SkyringError {
  const claimsNothing = [
    "precondition_failed",
    "exists",
    "not_found",
    "no_quorum",
    "busy",
    "node_too_old",
    // The change may have replaced the credential.
    "unauthorized",
  ];
  // A node that has crashed since refuses connections, which says nothing about the change.
  if (doubt !== undefined && error.data["refused"] === true) return doubt;
  if (doubt === undefined || !claimsNothing.includes(error.code)) return error;
  const text = `Cannot tell whether the change was made: ${doubt.message}`;
  return new SkyringError("outcome_unknown", text, { data: error.data, cause: error });
}

function waitOf(retryAfter: string): number {
  const seconds = Number(retryAfter);
  return Number.isFinite(seconds) && seconds >= 0
    ? Math.min(retryAfterMsMax, seconds * 1_000)
    : retryAfterMsDefault;
}

function objectOf(text: string, url: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = text === "" ? {} : JSON.parse(text);
    if (typeof value === "object" && value !== null) return value as Record<string, unknown>;
  } catch {
    // not JSON: the error below says so
  }
  throw new SkyringError("bad_message", `Cannot read the response from ${url}: it is not JSON`);
}
