// Connects node:http with a fetch-style handler. It is our own because no library held all of
// these:
// - a body that fails after the headers breaks the connection and never ends cleanly;
// - an upload is read only as fast as the handler takes it, and "100 Continue" waits for that too;
// - an answer in the middle of an upload reaches the client.
//
// Invariants: one IncomingMessage gets exactly one answer. When the client leaves, the request's
// signal aborts and the answer's body is cancelled.

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { SkyringError } from "../../../shared/base/errors.ts";
import {
  httpIdleTimeoutMs,
  httpLingerBytesMax,
  httpLingerMs,
  KiB,
} from "../../../shared/base/limits.ts";
import { shareWithPages } from "../../../shared/peer/cross_origin.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import { discardPiece } from "../../platform/net/sockets/socket_buffers.ts";
import type { Log } from "../../platform/work/log.ts";
import { bodyChunks, type Chunks } from "./body_chunks.ts";
import { compressResponse, shouldCompress } from "./compression.ts";
import { lateFormatOf, withHeartbeat } from "./heartbeat.ts";
import type { Connection, HttpSocket } from "./http_sockets.ts";
import { fieldsOf, plainHeaders } from "./plain_headers.ts";
import { plainRequest } from "./plain_request.ts";
import { problemResponse, refuseTransferCoding } from "./problems.ts";
import { headersAsSent, type RawRequest, type S3Handler } from "./raw_request.ts";
import { pageRequestIn, type S3Domains, s3RouteOf } from "./s3_routing.ts";
import { piecesOf, wholeBodyOf } from "./responses.ts";
import { linkOf } from "./http_shares.ts";
import { MemoryShare, type RequestMemory } from "./request_memory.ts";
import { type TargetReader, targetReader } from "./target.ts";
import { loggedOf, type RequestEnd } from "./request_end.ts";
import { UploadKeepalive } from "./upload_keepalive.ts";
import { interceptForHttps, type ManagedHttps } from "./managed_https.ts";
import { nextTurn } from "../../platform/work/clock.ts";

/** With cached blocks and a fast client nothing waits. After this time, other work may run. */
const turnMs = 10;
/**
 * The largest socket write to a remote client. The inactivity timeout sees only completed writes,
 * so writing a whole block at once would make a slow download look stalled.
 */
const remoteWriteBytesMax = 128 * KiB;
/**
 * The largest write to a TLS socket. Deno allocates a buffer for its ciphertext, and malloc would
 * map new pages for each one that comes close to 128 KiB (permissions.ts).
 */
const tlsWriteBytesMax = 96 * KiB;

/** Answers one request. If it throws, the answer is `internal`. */
export type FetchHandler = (request: Request, connection: Connection) => Promise<Response>;

export interface ListenerOptions {
  /** Answers the requests for S3; without it, they are like all others. */
  readonly s3?: { readonly answer: S3Handler; readonly domains: S3Domains } | undefined;
  readonly log: Log;
  readonly end: RequestEnd;
  readonly https?: ManagedHttps | undefined;
  readonly memory?: RequestMemory | undefined;
  /** Sent as Skyring-Version with answers that have none. */
  readonly version?: string | undefined;
  readonly connectionOf: (socket: Socket) => HttpSocket;
  /** Whether the server stops. Then no connection is kept for another request. */
  readonly isStopping: () => boolean;
  /** Called when bytes of a body have left: their buffer may be reused. */
  readonly onWritten?: ((bytes: Uint8Array) => void) | undefined;
  /** See body_chunks.ts; for tests. */
  readonly bodyWindowMs?: number;
  /** Overrides the interval at which waiting uploads are kept alive; for tests. */
  readonly keepaliveMs?: number;
  /** Limits the size of each write to any client; for tests. */
  readonly writeBytesMax?: number;
}

interface Listener extends ListenerOptions {
  readonly handler: FetchHandler;
  readonly readTarget: Readonly<Record<"plain" | "tls", TargetReader>>;
  readonly keepalive: UploadKeepalive;
}

/** The `request` (and `checkContinue`) listener that feeds `handler`. @throws never */
export function createListener(
  handler: FetchHandler,
  options: ListenerOptions,
): (incoming: IncomingMessage, outgoing: ServerResponse, expectsContinue?: boolean) => void {
  const keepalive = new UploadKeepalive(options.keepaliveMs);
  const readTarget = {
    plain: targetReader({ encrypted: false }),
    tls: targetReader({ encrypted: true }),
  };
  const listener = { ...options, handler, keepalive, readTarget };
  return (incoming, outgoing, expectsContinue = false) => {
    const connection = options.connectionOf(incoming.socket);
    const share = options.memory && new MemoryShare(options.memory, linkOf(incoming));
    const holdsBody = expectsContinue;
    const exchange: Exchange = { incoming, outgoing, connection, share, holdsBody, parts: 2 };
    connection.begin(outgoing);
    // This event comes once for each answer.
    outgoing.on("close", () => {
      connection.end(outgoing);
      if (!outgoing.writableFinished) exchange.left?.abort(clientLeft());
      share?.abandon();
      endPart(exchange);
    });
    // node:http gives a response the socket once all earlier responses have been sent. Waiting for
    // that keeps pipelined requests in order, and only one of their responses in memory.
    if (outgoing.socket === null) outgoing.once("socket", () => void answer(exchange, listener));
    else void answer(exchange, listener);
  };
}

/** As in the platform's own Request. Source: Fetch, forbidden methods */
const refusedMethods: ReadonlySet<string> = new Set(["CONNECT", "TRACE", "TRACK"]);

const checkPaths: ReadonlySet<string> = new Set(["/health", "/ready"]);

interface Exchange {
  readonly incoming: IncomingMessage;
  readonly outgoing: ServerResponse;
  readonly connection: HttpSocket;
  /** The handler takes it as soon as it knows who asks. */
  readonly share: MemoryShare | undefined;
  /** How many of its two parts still use memory: the handler, and the socket's unsent bytes. */
  parts: number;
  /** The client waits for "100 Continue" before it sends its body. */
  holdsBody: boolean;
  /** Tells that the client has left; made for code that asks. */
  left?: AbortController;
  /** S3 has its own rules for other origins. */
  isS3?: true;
}

function endPart(exchange: Exchange): void {
  if (--exchange.parts === 0) exchange.share?.release();
}

function clientLeft(): SkyringError {
  return new SkyringError("stopped", "Cannot continue: the client closed the connection");
}

function signalOf(exchange: Exchange): AbortSignal {
  const { outgoing } = exchange;
  exchange.left ??= new AbortController();
  if (outgoing.destroyed && !outgoing.writableFinished) exchange.left.abort(clientLeft());
  return exchange.left.signal;
}

/** Never throws. */
async function answer(exchange: Exchange, listener: Listener): Promise<void> {
  const { incoming, outgoing } = exchange;
  try {
    const responding = responseTo(exchange, listener)
      .then((response) => listener.end.finish(incoming, response, outgoing.destroyed));
    const format = lateFormatOf(incoming);
    const plain =
      await (format
        ? withHeartbeat(responding, { format, signal: signalOf(exchange) })
        : responding);
    const response = shouldCompress(incoming, plain) ? await compressResponse(plain) : plain;
    if (!exchange.isS3) {
      shareWithPages(response, pageRequestIn(incoming));
    }
    await send(response, exchange, listener);
  } catch (error) {
    listener.log.error("http_answer_failed", { ...loggedOf(incoming), error });
    outgoing.destroy();
  } finally {
    endPart(exchange);
  }
}

async function responseTo(exchange: Exchange, listener: Listener): Promise<Response> {
  const { incoming, connection } = exchange;
  const [{ s3, https }, { encrypted }] = [listener, connection];
  // HTTP/1.0 needs no Host, and load balancers' checks omit it. Source: RFC 9112, 3.3
  if (incoming.httpVersion === "1.0") incoming.headers.host ??= ownHostOf(incoming);
  const refusal = refuseHeaders(incoming);
  if (refusal !== undefined) return refusal;
  const intercepted = https && await interceptForHttps(exchange, { https, encrypted });
  if (intercepted !== undefined) return intercepted;
  const route = s3 && s3RouteOf(incoming, s3.domains);
  if (s3 !== undefined && route !== undefined) {
    exchange.isS3 = true;
    const response = await s3.answer(rawRequest(exchange, listener));
    if (route === "signed" && response.ok && incoming.method !== "OPTIONS") connection.trust();
    return response;
  }
  try {
    return await listener.handler(readRequest(exchange, listener), connection);
  } catch (error) {
    return problemResponse(error);
  }
}

/** The response to headers that no route can serve. Source: RFC 9112, 3.2; RFC 9110, 10.1.1 */
function refuseHeaders({ headers, httpVersion }: IncomingMessage): Response | undefined {
  const { host, expect = "100-continue" } = headers;
  if (host === undefined) {
    return problemResponse(new SkyringError("bad_request", "Cannot read Host: it is missing"));
  }
  if (httpVersion === "1.1" && !/\b100-continue\b/i.test(expect)) {
    const text = "Cannot meet Expect: the only supported value is 100-continue";
    return problemResponse(new SkyringError("bad_request", text), 417);
  }
  return refuseTransferCoding(headers["transfer-encoding"]);
}

function ownHostOf({ socket: { localAddress = "", localPort = 0 } }: IncomingMessage): string {
  const address = localAddress.replace(/^::ffff:(?=\d+\.)|%.*/gi, "");
  return `${address.includes(":") ? `[${address}]` : address}:${localPort}`;
}

function rawRequest(exchange: Exchange, listener: Listener): RawRequest {
  const { method = "GET", url: target = "" } = exchange.incoming;
  const headers = headersAsSent(exchange.incoming);
  const [body, signal] = [bodyOf(exchange, listener), signalOf(exchange)];
  const { share, connection: { encrypted: isEncrypted, remoteAddress: peer } } = exchange;
  return { method, target, headers, body, signal, isEncrypted, peer, share };
}

/** The body of a request; null for methods without one. */
function bodyOf(exchange: Exchange, { bodyWindowMs, keepalive }: Listener): Chunks | null {
  const { incoming, outgoing } = exchange;
  if (incoming.method === "GET" || incoming.method === "HEAD" || !hasBody(incoming)) return null;
  const onFirstRead = () => {
    if (!exchange.holdsBody || outgoing.headersSent) return;
    exchange.holdsBody = false;
    outgoing.writeContinue();
  };
  return keepalive.wrap(bodyChunks(incoming, { onFirstRead, bodyWindowMs }), exchange);
}

/** @throws {SkyringError} bad_request, bad_name */
function readRequest(exchange: Exchange, listener: Listener): Request {
  const { method = "GET", url = "", headers } = exchange.incoming;
  const readTarget = listener.readTarget[exchange.connection.encrypted ? "tls" : "plain"];
  const target = readTarget(method === "OPTIONS" && url === "*" ? "/" : url, headers.host);
  if (!target.ok) throw new SkyringError(target.code, target.detail);
  if (refusedMethods.has(method)) {
    throw new SkyringError("bad_request", `Cannot serve ${method} requests`);
  }
  // HAProxy's checks use OPTIONS unless they name a method.
  const isCheck = method === "OPTIONS" && checkPaths.has(target.url.pathname) && !headers.origin;
  return plainRequest({
    target: target.url,
    peer: exchange.connection.remoteAddress,
    method: isCheck ? "GET" : method,
    headers: plainHeaders(headers),
    chunks: bodyOf(exchange, listener),
    signal: () => signalOf(exchange),
    share: exchange.share,
  });
}

function hasBody({ headers }: IncomingMessage): boolean {
  if (headers["transfer-encoding"] !== undefined) return true;
  return headers["content-length"] !== undefined && headers["content-length"] !== "0";
}

/** Clients close idle connections before this node does, so that no request meets a closed one. */
const keepAlive = `timeout=${httpIdleTimeoutMs / 2_000}`;

async function send(
  response: Response,
  exchange: Exchange,
  { log, version, onWritten, isStopping, writeBytesMax }: Listener,
): Promise<void> {
  const { incoming, outgoing } = exchange;
  if (outgoing.destroyed) {
    await response.body?.cancel();
    return;
  }
  // The rest of the body may still come, or never, and would look like the next request.
  const closes = exchange.holdsBody || (hasBody(incoming) && !incoming.complete);
  const fields = fieldsOf(response.headers);
  if (version !== undefined) fields["skyring-version"] ??= version;
  if (closes || isStopping()) fields.connection = "close";
  else fields["keep-alive"] = keepAlive;
  const length = closes ? NaN : Number(fields["content-length"] ?? NaN);
  outgoing.writeHead(response.status, fields);
  const whole = wholeBodyOf(response);
  const bytes = whole?.length ?? Number(fields["content-length"] ?? NaN);
  if (bytes >= 0) exchange.share?.settle(bytes, { isWhole: whole !== undefined });
  try {
    if (whole !== undefined && !closes) {
      return void outgoing.end(incoming.method === "HEAD" ? undefined : whole);
    }
    const pieces = piecesOf(response);
    if (pieces === null && !closes) return void outgoing.end();
    if (pieces === null || incoming.method === "HEAD") await pieces?.return?.();
    else {
      const sliceBytes = writeBytesMax ?? writeBytesMaxOf(exchange.connection);
      await pump(pieces, { outgoing, onWritten, length, sliceBytes });
    }
    if (!outgoing.destroyed) await end(exchange, closes);
  } catch (error) {
    if (!outgoing.destroyed) log.warn("http_body_failed", { ...loggedOf(incoming), error });
    outgoing.destroy();
    incoming.socket.destroy();
  }
}

function writeBytesMaxOf({ encrypted, remoteAddress }: Connection): number {
  if (encrypted) return tlsWriteBytesMax;
  return isLoopback(remoteAddress) ? Infinity : remoteWriteBytesMax;
}

/**
 * Writes with back-pressure; rejects when the source fails, cancels it when the client leaves. An
 * answer of a known length ends with its last bytes. Otherwise the client could send its next
 * request before the end, and over TLS Deno sometimes loses that one.
 */
async function pump(
  pieces: AsyncIterator<Uint8Array>,
  { outgoing, onWritten, length, sliceBytes }: Pick<ListenerOptions, "onWritten"> & {
    readonly outgoing: ServerResponse;
    readonly length: number;
    readonly sliceBytes: number;
  },
): Promise<void> {
  const gone = () => {
    pieces.return?.().catch(() => undefined); // a failed source is already reported by next()
  };
  outgoing.once("close", gone);
  // The headers do not wait for a first block that must be fetched, unless they are the last bytes.
  const flush = length === 0 ? undefined : setTimeout(() => outgoing.flushHeaders(), 0);
  let left = length;
  let turnedAt = performance.now();
  try {
    for (;;) {
      const { done, value } = await pieces.next();
      if (outgoing.destroyed) return;
      if (done) break;
      // In Deno, writing zero bytes to a TLS socket fails or never completes.
      if (value.length === 0) continue;
      clearTimeout(flush);
      const written = (error?: Error | null) => {
        if (!error) onWritten?.(value);
      };
      let rest = value;
      for (; rest.length > sliceBytes; rest = rest.subarray(sliceBytes)) {
        const slice = rest.subarray(0, sliceBytes);
        if (!outgoing.write(slice)) await firstOf(outgoing, ["drain", "close"]);
        if (outgoing.destroyed) return;
      }
      left -= value.length;
      if (left === 0) {
        await pieces.next(); // the source may still fail
        return void outgoing.end(rest, () => written());
      }
      if (!outgoing.write(rest, written)) await firstOf(outgoing, ["drain", "close"]);
      if (performance.now() - turnedAt > turnMs) {
        await nextTurn();
        turnedAt = performance.now();
      }
      if (outgoing.destroyed) return;
    }
  } finally {
    clearTimeout(flush);
    outgoing.off("close", gone);
    if (outgoing.destroyed) gone();
  }
}

/** Resolves with the first of these events. @throws never */
function firstOf(
  source: ServerResponse,
  events: readonly string[],
): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      for (const event of events) source.off(event, done);
      resolve();
    };
    for (const event of events) source.on(event, done);
  });
}

/** Ends an answer. If that closes the connection, the client may read the answer first. */
async function end({ incoming, outgoing }: Exchange, closes: boolean): Promise<void> {
  if (closes) {
    // The client may still be sending its body.
    outgoing.flushHeaders();
    await linger(incoming);
  }
  outgoing.end();
}

/**
 * Reads on for a moment after an early answer. Closing with unread bytes resets the connection, and
 * the client might never see the answer.
 */
function linger(incoming: IncomingMessage): Promise<void> {
  if (incoming.complete || incoming.socket.destroyed) return Promise.resolve();
  return new Promise((resolve) => {
    let bytes = 0;
    const stop = () => {
      clearTimeout(timer);
      incoming.off("data", count);
      resolve();
    };
    const isUnread = incoming.listenerCount("data") === 0;
    const count = (chunk: Uint8Array) => {
      bytes += chunk.length;
      // Hundreds of refused uploads make garbage faster than it is collected.
      if (isUnread) discardPiece(chunk);
      if (bytes > httpLingerBytesMax) stop();
    };
    const timer = setTimeout(stop, httpLingerMs);
    incoming.on("data", count);
    incoming.once("end", stop);
    incoming.once("close", stop);
    incoming.resume();
  });
}
