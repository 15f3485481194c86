// The sockets of the HTTP server. Each has a place among a limited number, is busy or idle, and has
// an error listener as long as it lives. node:http removes its own listener when a socket becomes a
// WebSocket, and an error without a listener ends the process.

import type { Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { requestIdHeader } from "../../../shared/api/pending_request.ts";
import { connectionsMax as peerConnectionsMax } from "../../../shared/base/connection_limits.ts";
import { httpConnectionsMax } from "../../../shared/base/limits.ts";
import { Places } from "../../../shared/base/places.ts";
import type { Log } from "../../platform/work/log.ts";
import { addBackpressure } from "../../platform/net/sockets/tls_backpressure.ts";

/** node:http keeps reading requests while they wait, so a longer queue closes its connection. */
const pendingResponsesMax = 16;

/** Facts about the socket that the request does not hold. */
export interface Connection {
  readonly remoteAddress: string;
  readonly encrypted: boolean;
  /** Called when a request has shown a valid token, so that its connection keeps its place. */
  readonly trust?: () => void;
}

/** What the server knows of one connection. */
export interface HttpSocket extends Connection {
  /** Whether the connection has completed a TLS handshake. */
  encrypted: boolean;
  readonly trust: () => void;
  /** Registers a request. It closes the connection if too many responses are pending. */
  begin(answer: ServerResponse): void;
  /** A request has its answer, or never gets one. */
  end(answer: ServerResponse): void;
  /** Whether a request waits for its answer, or for the rest of it. `route` tests "GET /path". */
  isAnswered(route?: RegExp): boolean;
  /** Whether the server is still working on this request, and not waiting for the client. */
  isWorkingOn(requestId: string): boolean;
  /** The socket has closed or becomes a WebSocket, which the limits of libp2p count. */
  release(): void;
  close(): void;
}

/** All connections of a server. */
interface HttpSockets extends Pick<HttpSocket, "isWorkingOn"> {
  connectionOf(socket: Socket): HttpSocket;
  isAnswering(route: RegExp): boolean;
}

/** Manages all sockets of `node`, and finds what it knows of one. @throws never */
export function keepSockets(
  node: Server,
  options: {
    readonly log: Log;
    readonly encrypted: boolean;
    /** For tests. */
    readonly connectionsMax?: number;
  },
): HttpSockets {
  const { log, encrypted, connectionsMax = httpConnectionsMax } = options;
  const places = new Places<HttpSocket>(connectionsMax);
  const known = new WeakMap<Socket, HttpSocket>();
  /** By address: TLS has a socket of its own around that of the connection. */
  const open = new Map<string, HttpSocket>();
  const keep = (socket: Socket): HttpSocket => {
    const answers = new Set<ServerResponse>();
    const own: HttpSocket = {
      remoteAddress: socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, "") ?? "",
      encrypted,
      begin(answer) {
        if (answers.size === 0) places.setBusy(own, true);
        answers.add(answer);
        if (answers.size > pendingResponsesMax) socket.destroy();
      },
      end(answer) {
        answers.delete(answer);
        if (answers.size === 0) places.setBusy(own, false);
      },
      isAnswered: (route) =>
        answers.values().some(({ req }) => route?.test(`${req.method} ${req.url}`) ?? true),
      isWorkingOn: (requestId) =>
        answers.values().some(({ req, writableLength }) =>
          req.headers[requestIdHeader] === requestId && writableLength === 0
        ),
      trust: () => places.trust(own),
      release: () => places.leave(own),
      close: () => socket.destroy(),
    };
    socket.once("close", () => {
      // node:http forgets the answers that still wait for an earlier one.
      for (const answer of answers) if (answer.socket === null) answer.destroy().emit("close");
    });
    known.set(socket, own);
    return own;
  };
  // Up to this limit, the code below chooses what to close. Above it, node:http refuses.
  node.maxConnections = connectionsMax + peerConnectionsMax;
  const hear = (socket: Socket) =>
    void socket.on("error", (error) => log.debug("http_socket_error", { error }));
  node.on("secureConnection", (socket: Socket) => {
    hear(socket);
    addBackpressure(socket);
    const own = open.get(endpointsOf(socket));
    if (own === undefined) return;
    own.encrypted = true;
    known.set(socket, own);
  });
  node.on("connection", (socket: Socket) => {
    hear(socket);
    const key = endpointsOf(socket);
    const own = keep(socket);
    open.set(key, own);
    socket.once("close", () => {
      open.delete(key);
      own.release();
    });
    const victim = places.enter(own, own.remoteAddress);
    if (victim === undefined) return;
    log.warn("http_no_place", { closed: victim.remoteAddress, for: key });
    victim.close();
  });
  return {
    connectionOf: (socket) => known.get(socket) ?? keep(socket),
    isAnswering: (route) => open.values().some((each) => each.isAnswered(route)),
    isWorkingOn: (requestId) => open.values().some((each) => each.isWorkingOn(requestId)),
  };
}

/** Identifies a TCP connection. A TLS socket has the same endpoints as the socket that it wraps. */
export function endpointsOf(socket: Socket): string {
  return `${socket.remoteAddress} ${socket.remotePort} ${socket.localAddress} ${socket.localPort}`;
}
