// The HTTP port: a node:http server with every limit set. The libp2p listener of
// server/platform/net takes its `upgrade` events (`Upgrade: websocket` on `/`).
//
// Why node:http: unlike Deno.serve, it limits headers and connections and closes half-open
// requests. requestTimeout stays off, because an upload may take hours. body_chunks.ts cuts off
// slow bodies, the inactivity timeout silent sockets, and headersTimeout slow headers. None of
// them counts time in which the client waits for the server.

import { createServer, type IncomingMessage, type Server } from "node:http";
import { createServer as createTlsServer, type Server as TlsServer } from "node:https";
import type { Socket } from "node:net";
import { pendingHeader } from "../../../shared/api/pending_request.ts";
import {
  httpHeaderBytesMax,
  httpHeadersTimeoutMs,
  httpIdleTimeoutMs,
  httpLingerMs,
  KiB,
  timeoutRecheckMs,
} from "../../../shared/base/limits.ts";
import type { Log } from "../../platform/work/log.ts";
import { type HttpSocket, keepSockets } from "./http_sockets.ts";
import { createListener, type FetchHandler, type ListenerOptions } from "./adapter.ts";
import { createRequestEnd, type RequestEnd } from "./request_end.ts";
import type { RequestMemory } from "./request_memory.ts";
import { ServedCertificate, type TlsSource } from "./served_certificate.ts";
import { type ManagedHttps, markAsRemote } from "./managed_https.ts";
import { managePorts } from "./server_ports.ts";

/** The number of checks for overdue headers per timeout period. Each wakes an idle node. */
const headerChecks = 4;

/** Parser errors that have an HTTP status of their own. */
const clientErrors: ReadonlyMap<string, readonly [status: string, text: string]> = new Map([
  ["ERR_HTTP_REQUEST_TIMEOUT", ["408 Request Timeout", ""]],
  ["HPE_HEADER_OVERFLOW", [
    "431 Request Header Fields Too Large",
    `Cannot read the request: its URL and headers exceed ${httpHeaderBytesMax / KiB} KiB\n`,
  ]],
]);

/** A running or startable server; the listener for upgrades uses `node`. */
export interface HttpServer {
  readonly node: Server;
  /** Counts and logs its answers. */
  readonly end: RequestEnd;
  readonly certificate: ServedCertificate | undefined;
  readonly https: ManagedHttps | undefined;
  readonly memory: RequestMemory | undefined;
  /** Whether a request whose method and path match, as in "GET /path", awaits its response. */
  isAnswering(route: RegExp): boolean;
  /** Listens; resolves with the port in use. @throws {SkyringError} conflict: port in use */
  start(): Promise<number>;
  /** Stops accepting, waits a moment for running answers, then closes the rest. */
  stop(): Promise<void>;
}

/** Limits that tests make smaller. */
interface HttpLimits {
  readonly idleMs: number;
  readonly headersMs: number;
  readonly bodyWindowMs: number;
  readonly writeBytesMax: number;
  readonly keepaliveMs: number;
  readonly connectionsMax: number;
}

export interface HttpServerOptions {
  readonly host: string;
  /** 0 takes any free port. */
  readonly port: number;
  readonly log: Log;
  readonly s3?: ListenerOptions["s3"];
  /** Sent as Skyring-Version with answers that the handler did not make. */
  readonly version?: string | undefined;
  /** Called when bytes of a body have left. */
  readonly onWritten?: (bytes: Uint8Array) => void | undefined;
  /** Serves only TLS, with a certificate from files. */
  readonly tls?: TlsSource | undefined;
  /** Serves both plain HTTP and TLS, with a certificate from the pool. */
  readonly https?: ManagedHttps | undefined;
  /** The budget from which requests take their shares. Without one, none waits. */
  readonly memory?: RequestMemory | undefined;
  /** The addresses and ranges whose connections start with a PROXY protocol header. */
  readonly proxyProtocol?: readonly string[] | undefined;
  /** How long running responses may continue after stop(). */
  readonly stopGraceMs?: number;
  /** Other limits, for tests. */
  readonly limits?: Partial<HttpLimits>;
}

/** A server for `handler`, not yet listening. @throws {SkyringError} bad_setting */
export function createHttpServer(handler: FetchHandler, options: HttpServerOptions): HttpServer {
  const { limits = {}, log, s3, version, onWritten, https, memory } = options;
  const certificate = options.tls && new ServedCertificate(options.tls, log);
  const encrypted = certificate !== undefined;
  const headersTimeout = limits.headersMs ?? httpHeadersTimeoutMs;
  const settings = {
    connectionsCheckingInterval: Math.ceil(headersTimeout / headerChecks),
    headersTimeout,
    requestTimeout: 0,
    // The inactivity timeout is enough. Another one would start and stop a timer for each request.
    keepAliveTimeout: 0,
    maxHeaderSize: httpHeaderBytesMax,
    // Two Host headers are then one wrong value, and not the first of them.
    joinDuplicateHeaders: true,
    // The listener refuses such requests. Refusals by node:http would not count as pending.
    requireHostHeader: false,
    // Clients may offer another protocol, such as h2c. The server ignores the offer.
    shouldUpgradeCallback: (incoming: IncomingMessage) => {
      const { headers, socket } = incoming;
      if (https?.publicPorts.includes(socket.localPort ?? 0)) {
        if (!connectionOf(socket).encrypted) return false;
        markAsRemote(incoming);
      }
      const taken = headers.upgrade?.toLowerCase() === "websocket" &&
        node.listenerCount("upgrade") > 0;
      if (taken) connectionOf(socket).release();
      return taken;
    },
  };
  const node: Server = certificate === undefined ? createServer(settings) : createTlsServer({
    ...settings,
    ...certificate.pair,
    handshakeTimeout: settings.headersTimeout,
  }) as unknown as Server;
  const ports = managePorts(node, options);
  skipLateHeaderChecks(node);
  certificate?.onRenewed((pair) => (node as TlsServer).setSecureContext(pair));
  node.once("listening", () => certificate && node.once("close", certificate.follow()));
  const { connectionOf, isWorkingOn, isAnswering } = keepSockets(node, {
    log,
    encrypted,
    ...limits,
  });
  const { idleMs = httpIdleTimeoutMs } = limits;
  node.setTimeout(
    idleMs,
    (socket) => closeIfIdle(socket, { connection: connectionOf(socket), idleMs }),
  );
  const isStopping = () => !node.listening;
  const end = createRequestEnd(log);
  const given = { log, end, s3, version, https, memory, onWritten, connectionOf, isStopping };
  const serve = createListener(handler, { ...given, ...limits });
  node.on("request", (incoming, outgoing) => {
    const probed = incoming.url === "/health" && incoming.headers[pendingHeader];
    if (probed && isWorkingOn(String(probed))) outgoing.setHeader(pendingHeader, "true");
    serve(incoming, outgoing);
  });
  node.on("checkContinue", (incoming, outgoing) => serve(incoming, outgoing, true));
  // Without a listener, node:http sends 417 itself, and that response would not count as pending.
  node.on("checkExpectation", (incoming, outgoing) => serve(incoming, outgoing));
  node.on("clientError", (error, duplex) => {
    const socket = duplex as Socket;
    const connection = connectionOf(socket);
    const code = String(Reflect.get(error, "code"));
    log.debug("http_client_error", { error });
    // If the client has sent nothing yet, close the connection without a 408 response. The client
    // would mistake that response for the answer to its first request.
    if (socket.bytesRead === 0) socket.destroy();
    else rejectRequest(socket, { code, connection, version });
  });
  return { node, end, certificate, https, memory, isAnswering, ...ports };
}

/** Closes a socket after its inactivity timeout, unless the client is waiting for a response. */
function closeIfIdle(
  socket: Socket,
  { connection, idleMs }: { readonly connection: HttpSocket; readonly idleMs: number },
): void {
  if (connection.isAnswered() && socket.writableLength === 0) {
    // TCP keep-alive detects a client that vanishes during the wait, and preserves NAT mappings.
    return void socket.setKeepAlive(true, httpIdleTimeoutMs).setTimeout(idleMs);
  }
  const transferred = () => socket.bytesRead + socket.bytesWritten - socket.writableLength;
  const before = transferred();
  setTimeout(() => transferred() === before && socket.destroy(), timeoutRecheckMs).unref();
}

/**
 * Keeps requests from timing out because this process was paused or overloaded while their headers
 * waited in the socket. node:http reads `headersTimeout` once in each periodic timeout check. This
 * function makes the property return 0 (no timeout) whenever a check runs late.
 */
function skipLateHeaderChecks(node: Server): void {
  const { headersTimeout } = node;
  const lateMs = headersTimeout / headerChecks + timeoutRecheckMs;
  let checkedAt = performance.now();
  Object.defineProperty(node, "headersTimeout", {
    get() {
      const previous = checkedAt;
      checkedAt = performance.now();
      return checkedAt - previous > lateMs ? 0 : headersTimeout;
    },
  });
}

/** Responds to a request that the HTTP parser rejected with `code`, and closes its socket. */
function rejectRequest(
  socket: Socket,
  { code, connection, version }: {
    readonly code: string;
    readonly connection: HttpSocket;
    readonly version: string | undefined;
  },
): void {
  // Send no error once a response has started, since the client would read it as body data.
  if (!socket.writable || connection.isAnswered()) return void socket.destroy();
  const [status, text] = clientErrors.get(code) ?? ["400 Bad Request", ""];
  const known = version === undefined ? "" : `Skyring-Version: ${version}\r\n`;
  const answer = `HTTP/1.1 ${status}\r\nConnection: close\r\n${known}` +
    `Content-Type: text/plain\r\nContent-Length: ${text.length}\r\n\r\n${text}`;
  // Destroyed after the write, because a half-open client would keep the socket.
  socket.end(answer, () => socket.destroy());
  // Also close the socket on a timer: during a TLS handshake, the write above never completes.
  const late = setTimeout(() => socket.destroy(), httpLingerMs);
  socket.once("close", () => clearTimeout(late));
}
