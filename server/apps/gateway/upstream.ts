// One request to one node. Unlike fetch, it announces the length of a stream, and tells whether the
// node was reached and whether the whole body was sent. That decides which requests may be repeated
// at another node. The client of node:http could do that too, but takes as long for a small file as
// the node does.
//
// A stream starts only after the node has consented (Expect: 100-continue). So a refusal comes
// before the body, and the client gets the reason.
//
// A kept connection may have been closed just now, which looks like a broken request. So only
// requests that may be repeated use one.

import type { Buffer } from "node:buffer";
import { validateHeaderName, validateHeaderValue } from "node:http";
import { assert } from "../../../shared/base/assert.ts";
import { messageOf } from "../../../shared/base/errors.ts";
import { gatewayGonePolls, gatewayPollTimeoutMs } from "../../../shared/base/limits.ts";
import { adoptPiece, freeBehind } from "../../platform/net/sockets/socket_buffers.ts";
import { AnswerBody } from "./answer_body.ts";
import { AnswerParser, type AnswerParts } from "./answer_parser.ts";
import type { ConnectionUser, NodeConnection } from "./node_connections.ts";
import type { KnownNode } from "./node_set.ts";

/** How long a body may stand still once its node misses polls: as long as those polls take. */
const stallMs = { quiet: gatewayPollTimeoutMs, gone: gatewayGonePolls * gatewayPollTimeoutMs };
const stallCheckMs = 100;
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
  readonly body: AnswerBody;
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
export function ask(node: KnownNode, request: UpstreamRequest): Promise<UpstreamAnswer> {
  return new Exchange(node, request).answer.promise;
}

class Exchange implements ConnectionUser, AnswerParts {
  readonly answer = Promise.withResolvers<UpstreamAnswer>();
  readonly #node: KnownNode;
  readonly #request: UpstreamRequest;
  readonly #isKept: boolean;
  readonly #parser: AnswerParser;
  readonly #connection: NodeConnection;
  #unwatch = (): void => undefined;
  #broken: Broken = "not_reached";
  #hasConsent = false;
  /** It has the head of its answer, or has failed. */
  #isSettled = false;
  #answered: UpstreamAnswer | undefined;
  /** Ends the wait of a stream for its socket. */
  #wake = (): void => undefined;

  constructor(node: KnownNode, request: UpstreamRequest) {
    const { body, signal, until } = request;
    this.#node = node;
    this.#request = request;
    this.#isKept = request.reuses && hasItsLength(request);
    this.#parser = new AnswerParser(request.method, this);
    const head = headOf(request, { host: node.connections.host, isKept: this.#isKept });
    this.#connection = node.connections.take(this, { reuses: this.#isKept });
    const { socket, idleSince } = this.#connection;
    if (idleSince !== undefined) this.reached();
    this.#unwatch = onAbort([signal, node[until.headers]], (reason) => this.#fail(reason));
    if (this.#isSettled) return;
    socket.cork();
    socket.write(head, "latin1");
    if (body.kind === "held") socket.write(body.bytes);
    socket.uncork();
  }

  reached(): void {
    this.#broken = this.#request.body.kind === "stream" ? "body_unsent" : "unanswered";
  }

  take(bytes: Buffer): void {
    const hadHead = this.#isSettled;
    try {
      this.#parser.take(bytes);
    } catch (error) {
      return this.#fail(error);
    }
    const answered = this.#answered;
    if (answered === undefined) return;
    if (this.#parser.isDone) {
      // Bytes that are not sent yet would be taken for the next request.
      const isClean = this.#parser.mayKeep && this.#connection.socket.writableLength === 0;
      if (this.#isKept && isClean) this.#node.connections.keep(this.#connection);
      else this.#cut();
      answered.body.end();
    } else if (!hadHead) {
      const { until, signal } = this.#request;
      follow(answered.body, { node: this.#node, until: until.bytes(answered), left: signal });
    }
  }

  ended(error: Error | undefined): void {
    if (error === undefined && this.#parser.mayEnd) this.#answered?.body.end();
    const isStale = this.#connection.idleSince !== undefined;
    this.#fail(error ?? new Error("it closed the connection"), isStale);
  }

  consent(): void {
    const { body } = this.#request;
    if (body.kind !== "stream" || this.#hasConsent) return;
    this.#hasConsent = true;
    this.#send(body.stream).catch((error) => this.#isSettled || this.#fail(error));
  }

  head(status: number, headers: Headers): void {
    const { socket } = this.#connection;
    const body = new AnswerBody({
      pause: () => socket.pause(),
      resume: () => socket.resume(),
      cut: () => this.#cut(),
    });
    this.#settle();
    this.answer.resolve(this.#answered = { status, headers, body });
  }

  piece(bytes: Uint8Array): void {
    adoptPiece(bytes);
    this.#answered?.body.add(bytes);
  }

  #settle(): void {
    if (this.#isSettled) return;
    this.#isSettled = true;
    this.#unwatch();
    this.#wake();
    const { body } = this.#request;
    // If the node was not reached, another one may get the stream.
    if (body.kind !== "stream" || this.#hasConsent || this.#broken === "not_reached") return;
    body.stream.cancel().catch(() => undefined); // nobody needs its bytes
  }

  #fail(cause: unknown, isStale = false): void {
    this.#cut();
    if (this.#isSettled) return this.#answered?.body.end(messageOf(cause));
    this.#settle();
    this.answer.reject(new UpstreamFailure(this.#broken, cause, isStale));
  }

  #cut(): void {
    this.#connection.user = undefined;
    this.#connection.socket.destroy();
  }

  async #send(stream: ReadableStream<Uint8Array>): Promise<void> {
    const { socket } = this.#connection;
    const isChunked = this.#request.headers["content-length"] === undefined;
    const reader = stream.getReader();
    socket.on("drain", () => this.#wake());
    try {
      for (;;) {
        const { done, value } = await reader.read();
        if (this.#isSettled) return;
        if (done) break;
        if (value.length === 0) continue;
        socket.cork();
        if (isChunked) socket.write(`${value.length.toString(16)}\r\n`);
        socket.write(value, (error) => error ?? freeBehind(value));
        if (isChunked) socket.write("\r\n");
        socket.uncork();
        if (socket.writableNeedDrain) await new Promise<void>((resolve) => this.#wake = resolve);
        if (this.#isSettled) return;
      }
      this.#broken = "unanswered";
      if (isChunked) socket.write("0\r\n\r\n");
    } finally {
      reader.cancel().catch(() => undefined); // the error is already known
    }
  }
}

/** @throws {TypeError} when a header could end its line */
function headOf(
  { method, path, headers, body }: UpstreamRequest,
  { host, isKept }: { readonly host: string; readonly isKept: boolean },
): string {
  assert(/^[\w-]+$/.test(method) && /^[\x21-\xff]*$/.test(path), "a parser has read the request");
  let head = `${method} ${path || "/"} HTTP/1.1\r\n`;
  if (headers["host"] === undefined) head += `host: ${host}\r\n`;
  for (const name in headers) {
    const value = headers[name] ?? "";
    validateHeaderName(name);
    validateHeaderValue(name, value);
    head += `${name}: ${value}\r\n`;
  }
  if (body.kind === "stream") head += "expect: 100-continue\r\n";
  if (headers["content-length"] === undefined) {
    if (body.kind === "stream") head += "transfer-encoding: chunked\r\n";
    else if (body.kind === "held") head += `content-length: ${body.bytes.length}\r\n`;
    else if (/^(PUT|POST|PATCH)$/.test(method)) head += "content-length: 0\r\n";
  }
  return isKept ? `${head}\r\n` : `${head}connection: close\r\n\r\n`;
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
  body: AnswerBody,
  { node, until, left }: {
    readonly node: KnownNode;
    readonly until: "quiet" | "gone";
    readonly left: AbortSignal;
  },
): void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let unwatch = (): void => undefined;
  const lookSoon = () => void (timer = setTimeout(look, stallCheckMs));
  const look = () => {
    unwatch();
    if (!node[until].aborted) unwatch = onAbort([node[until]], lookSoon);
    else if (body.waitedMs >= stallMs[until]) body.drop("the node is gone");
    else lookSoon();
  };
  look();
  const unlisten = onAbort([left], () => body.drop("its client disconnected"));
  body.onEnd(() => {
    clearTimeout(timer);
    unwatch();
    unlisten();
  });
}
