// Lets one HTTP server accept both plain and TLS connections, by the first byte that a client
// sends. Existing clients need the plain port, and it must speak TLS too: after HSTS, a browser
// turns an old link to http://name:8080 into https://name:8080.

import type { Server } from "node:http";
import type { Socket } from "node:net";
import { nextTick } from "node:process";
import { createSecureContext, createServer, type SecureContext, type TlsOptions } from "node:tls";
import type { TlsPair } from "../../engine/access/https/pem.ts";
import { endpointsOf } from "./http_sockets.ts";

/** The first byte of a TLS handshake. No HTTP method begins with it. Source: RFC 8446, 5.1 */
const handshakeRecord = 22;

/**
 * Makes an HTTP server accept TLS too. Call it before adding any `connection` listener. A renewed
 * certificate applies only to new connections, so running transfers continue.
 * @returns a function that closes the connections that have not reached the HTTP parser
 */
export function acceptTls(
  server: Server,
  { pairFor, hasTwoCertificates, timeoutMs }: {
    /** The certificate for a host name; a client that connects by IP address sends none. */
    readonly pairFor: (name?: string) => TlsPair | undefined;
    readonly hasTwoCertificates: boolean;
    readonly timeoutMs: number;
  },
): () => void {
  const httpListeners = server.listeners("connection");
  const pending = new Map<string, Socket>();
  const serveHttp = (socket: Socket) => {
    pending.delete(endpointsOf(socket));
    for (const listener of httpListeners) listener.call(server, socket);
  };
  const contexts = new WeakMap<TlsPair, SecureContext>();
  const SNICallback: TlsOptions["SNICallback"] = (name, done) => {
    const pair = pairFor(name);
    if (pair !== undefined && !contexts.has(pair)) contexts.set(pair, createSecureContext(pair));
    done(null, pair && contexts.get(pair));
  };
  const byName = hasTwoCertificates ? { SNICallback } : {};
  const tls = createServer({ ALPNProtocols: ["http/1.1"], ...byName }, (socket) => {
    server.emit("secureConnection", socket);
    serveHttp(socket);
  });
  tls.on("tlsClientError", (_error, socket) => socket.destroy());
  let installed: TlsPair | undefined;
  const serveTls = (socket: Socket) => {
    const current = pairFor();
    if (current === undefined || socket.destroyed) return void socket.destroy();
    if (current !== installed) tls.setSecureContext(current);
    installed = current;
    tls.emit("connection", socket);
  };
  server.removeAllListeners("connection").on("connection", (socket: Socket) => {
    const key = endpointsOf(socket);
    const closeIfPending = () => void (pending.get(key) === socket && socket.destroy());
    const timer = setTimeout(closeIfPending, timeoutMs);
    pending.set(key, socket);
    socket.once("end", closeIfPending).once("close", () => {
      clearTimeout(timer);
      pending.delete(key);
    });
    socket.once("data", (bytes: Uint8Array) => {
      if (bytes[0] === handshakeRecord) {
        socket.pause().unshift(bytes);
        // The TLS server reads buffered bytes in a nextTick callback. Call it from nextTick too, so
        // that no socket read runs in between and reorders the handshake.
        return nextTick(serveTls, socket);
      }
      serveHttp(socket);
      // The HTTP parser reads directly from the operating system, bypassing the stream's buffer.
      // Give it the first bytes now: after unshift(), later bytes could reach it before them.
      socket.emit("data", bytes);
    });
  });
  return () => pending.forEach((socket) => socket.destroy());
}
