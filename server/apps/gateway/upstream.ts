// One request to one node over node:http. Unlike fetch, it announces the length of a stream, and
// tells whether the node was reached and whether the whole body was sent. That decides which
// requests may be repeated at another node.
//
// A stream starts only after the node has consented (Expect: 100-continue). So a refusal comes
// before the body, and the client gets the reason.
//
// A kept connection may have been closed just now, which looks like a broken request. So only
// requests that may be repeated use one.

import { type ClientRequest, type IncomingMessage, request as httpRequest } from "node:http";
import { urlToHttpOptions } from "node:url";
import { messageOf } from "../../../shared/base/errors.ts";
import { gatewayGonePolls, gatewayPollTimeoutMs } from "../../../shared/base/limits.ts";
import { firstOf } from "../../api/http/adapter.ts";
import { bodyChunks } from "../../api/http/body_chunks.ts";
import { plainHeaders } from "../../api/http/plain_headers.ts";
import { connectToNode } from "../../platform/net/node_socket.ts";
import { freeBehind } from "../../platform/net/socket_buffers.ts";
import type { KnownNode } from "./node_set.ts";

const timerMsMax = 2 ** 31 - 1;
/** How long a body may stand still once its node misses polls: as long as those polls take. */
const stallMs = { quiet: gatewayPollTimeoutMs, gone: gatewayGonePolls * gatewayPollTimeoutMs };
const stallCheckMs = 100;
/** Since when the reader of an answer waits for the node; no entry while it is busy itself. */
const waitingSince = new WeakMap<IncomingMessage, number>();
const places = new WeakMap<KnownNode, ReturnType<typeof urlToHttpOptions>>();
/** What waits for a signal. A set costs far less than the listeners of the signal itself. */
const abortActions = new WeakMap<AbortSignal, Set<() => void>>();

/** A body that can be sent again, a body that cannot, or none. */
export type UpstreamBody =
  | { readonly kind: "none" }
  | { readonly kind: "held"; readonly bytes: Uint8Array }
  | { readonly kind: "stream"; readonly stream: ReadableStream<Uint8Array> };

export interface UpstreamRequest {
  readonly method: string;
  /** The path with its query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: UpstreamBody;
  /** Whether it may use a kept connection. */
  readonly reuses: boolean;
  /** How long to wait. A read that another node can do moves on sooner. */
  readonly until: {
    readonly headers: "quiet" | "gone";
    readonly bytes: (answer: UpstreamAnswer) => "quiet" | "gone";
  };
  readonly signal: AbortSignal;
}

export interface UpstreamAnswer {
  readonly status: number;
  readonly headers: Headers;
  readonly message: IncomingMessage;
}

/** How far a broken request came at most. */
export type Broken = "not_reached" | "body_unsent" | "unanswered";

/** A request that a node did not answer; `broken` tells how far it came. */
export class UpstreamFailure extends Error {
  override readonly name = "UpstreamFailure";
  readonly broken: Broken;
  /** A kept connection has ended. The node itself may be well. */
  readonly isStale: boolean;

  constructor(broken: Broken, cause: unknown, isStale = false) {
    super(messageOf(cause), { cause });
    this.broken = broken;
    this.isStale = isStale;
  }
}

/**
 * Sends a request and resolves with the answer's headers. `until` says how long it waits: as long
 * as the node answers polls, or shorter. @throws {UpstreamFailure}
 */
export function ask(node: KnownNode, options: UpstreamRequest): Promise<UpstreamAnswer> {
  const { body } = options;
  const request = requestTo(node, options);
  // Deno would repeat a request on a kept connection by itself, and hide that it may have happened.
  const isReused = request.reusedSocket;
  request.reusedSocket = false;
  const progress: { broken: Broken } = { broken: "not_reached" };
  return new Promise((resolve, reject) => {
    const fail = (cause: unknown, isStale = false) => {
      finish();
      request.destroy();
      reject(new UpstreamFailure(progress.broken, cause, isStale));
    };
    const broke = (cause?: Error) => fail(cause ?? new Error("it closed the connection"), isReused);
    let unwatch = (): void => undefined;
    const finish = () => {
      unwatch();
      request.off("close", broke);
    };
    request.on("error", broke);
    request.on("close", broke);
    unwatch = onAbort([options.signal, node[options.until.headers]], fail);
    if (request.destroyed) return;
    request.on("response", (message: IncomingMessage) => {
      finish();
      // Deno 2.5 never sets it, so every body would count as cut off.
      message.once("end", () => message.complete = true);
      const status = message.statusCode ?? 502;
      const answer = { status, headers: plainHeaders({}), message };
      const { rawHeaders } = message;
      for (let at = 0; at < rawHeaders.length; at += 2) {
        answer.headers.append(rawHeaders[at] ?? "", rawHeaders[at + 1] ?? "");
      }
      follow(message, request, { node, until: options.until.bytes(answer), left: options.signal });
      resolve(answer);
    });
    sendBody(request, { body, progress }).catch(fail);
  });
}

/** By node:http alone, since node:https asks for rights that a gateway does not have. */
function requestTo(node: KnownNode, options: UpstreamRequest): ClientRequest {
  const { path, method, body } = options;
  const place = places.get(node) ?? urlToHttpOptions(new URL(node.base.replace(/^https/, "http")));
  places.set(node, place);
  const isKept = options.reuses && hasItsLength(options);
  return httpRequest({
    hostname: place.hostname,
    port: place.port,
    // As a part of a URL, the path would lose the dot segments that a signature covers.
    path,
    method,
    headers: body.kind === "stream"
      ? { ...options.headers, expect: "100-continue" }
      : options.headers,
    agent: isKept ? node.connections : undefined,
    createConnection: isKept ? undefined : () => connectToNode(node.base),
  });
}

/** With another length, the node would take the next client's request for a part of this body. */
function hasItsLength({ body, headers }: UpstreamRequest): boolean {
  const bytes = body.kind === "held" ? body.bytes.length : 0;
  return body.kind !== "stream" && (headers["content-length"] ?? "0") === String(bytes);
}

/**
 * Calls `action` when a signal aborts. AbortSignal.any() would leave a trace of each request in the
 * node's signals. @returns a function that stops listening
 */
function onAbort(signals: readonly AbortSignal[], action: (reason: unknown) => void): () => void {
  const abort = () => action(signals.find(({ aborted }) => aborted)?.reason);
  if (signals.some(({ aborted }) => aborted)) abort();
  else for (const signal of signals) actionsOf(signal).add(abort);
  return () => signals.forEach((signal) => abortActions.get(signal)?.delete(abort));
}

function actionsOf(signal: AbortSignal): Set<() => void> {
  const known = abortActions.get(signal);
  if (known !== undefined) return known;
  const actions = new Set<() => void>();
  abortActions.set(signal, actions);
  signal.addEventListener("abort", () => actions.forEach((action) => action()));
  return actions;
}

/**
 * Stops the answer's body when its client leaves, or when its node misses polls and sends no bytes
 * either. Polls alone prove nothing: a download that fills the line makes them late.
 */
function follow(
  message: IncomingMessage,
  request: ClientRequest,
  { node, until, left }: {
    readonly node: KnownNode;
    readonly until: "quiet" | "gone";
    readonly left: AbortSignal;
  },
): void {
  message.on("error", () => request.destroy()); // its reader gets the error
  const abort = () => {
    message.destroy(new Error("Cannot go on: the node is gone"));
    request.destroy();
  };
  let timer: ReturnType<typeof setTimeout> | undefined;
  let unwatch = (): void => undefined;
  const lookSoon = () => void (timer = setTimeout(look, stallCheckMs));
  const look = () => {
    unwatch();
    const waitedMs = performance.now() - (waitingSince.get(message) ?? Infinity);
    if (!node[until].aborted) unwatch = onAbort([node[until]], lookSoon);
    else if (waitedMs >= stallMs[until]) abort();
    else if (!message.complete && !message.destroyed) lookSoon();
  };
  look();
  const unlisten = onAbort([left], abort);
  message.once("close", () => {
    clearTimeout(timer);
    unwatch();
    unlisten();
  });
}

/** Ends the use of an answer. If all of it has come, its connection is kept. @throws never */
export function dropAnswer(message: IncomingMessage): void {
  if (message.complete) message.resume();
  else message.destroy();
}

async function sendBody(
  request: ClientRequest,
  given: {
    readonly body: UpstreamBody;
    readonly progress: { broken: Broken };
  },
): Promise<void> {
  const { body, progress } = given;
  const reached = connected(request);
  if (body.kind !== "stream") {
    request.end(body.kind === "held" ? body.bytes : undefined);
    await reached;
    progress.broken = "unanswered";
    return;
  }
  let answered = false;
  request.once("response", () => answered = true);
  const consented = firstOf(request, ["continue", "response", "close"]);
  request.flushHeaders();
  await reached;
  progress.broken = "body_unsent";
  await consented;
  const reader = body.stream.getReader();
  try {
    while (!answered && !request.destroyed) {
      const { done, value } = await reader.read();
      if (done) {
        progress.broken = "unanswered";
        request.end();
        return;
      }
      const written = (error?: Error | null) => {
        if (!error) freeBehind(value);
      };
      if (!request.write(value, written)) await firstOf(request, ["drain", "response", "close"]);
    }
  } finally {
    reader.cancel().catch(() => undefined); // the error is already known
  }
}

function connected(request: ClientRequest): Promise<void> {
  return new Promise((resolve) => {
    request.once("close", resolve);
    request.once("socket", (socket) => {
      if (!socket.connecting) resolve();
      else socket.once("connect", () => resolve());
    });
  });
}

/** The bytes of a body, read on demand. @throws {SkyringError} short_body */
export async function* bytesOf(message: IncomingMessage): AsyncGenerator<Uint8Array> {
  try {
    waitingSince.set(message, performance.now());
    // follow() ends a silent answer.
    for await (const chunk of bodyChunks(message, { bodyWindowMs: timerMsMax })) {
      waitingSince.delete(message);
      yield chunk;
      waitingSince.set(message, performance.now());
    }
  } finally {
    dropAnswer(message);
  }
}
