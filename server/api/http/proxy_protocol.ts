// Gives a connection from a TCP proxy or tunnel its visitor's address, before the server sees it.
// Limits on guesses and connections then apply to each visitor, instead of to all of them together.
//
// The header is required, never detected. If it were optional, a visitor could send one through a
// tunnel that does not, and claim any address.

import { Buffer } from "node:buffer";
import { isIP, type Server, type Socket } from "node:net";
import { nextTick } from "node:process";
import { Server as TlsServer } from "node:tls";
import { parseProxyHeader } from "../../../shared/access/address/proxy_header.ts";
import { isInRanges } from "../../platform/net/addresses/address_ranges.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import type { Log } from "../../platform/work/log.ts";
import { endpointsOf } from "./http_sockets.ts";

interface ProxyOptions {
  /** The addresses and ranges of --proxy-protocol. */
  readonly proxies: readonly string[];
  /** The ports of --https. If there are any, the header is required only there. */
  readonly publicPorts: readonly number[];
  readonly timeoutMs: number;
  readonly log: Log;
}

/**
 * Requires the PROXY protocol from `proxies`. Call it after adding all `connection` listeners.
 * @returns a function that closes the connections whose header has not arrived
 */
export function acceptProxyProtocol(server: Server, options: ProxyOptions): () => void {
  const listeners = server.listeners("connection");
  const serve = (socket: Socket) => listeners.forEach((listener) => listener.call(server, socket));
  const pending = new Set<Socket>();
  /** Visitors' addresses by real endpoints, for the TLS socket that will wrap a connection. */
  const sources = new Map<string, string>();
  const applySource = (socket: Socket) => {
    const value = sources.get(endpointsOf(socket));
    if (value !== undefined) Object.defineProperty(socket, "remoteAddress", { value });
  };
  server.prependListener("secureConnection", applySource);
  server.removeAllListeners("connection").on("connection", (socket: Socket) => {
    if (!isFromProxy(socket, options)) return serve(socket);
    const endpoints = endpointsOf(socket);
    pending.add(socket);
    socket.once("close", () => {
      pending.delete(socket);
      sources.delete(endpoints);
    });
    readHeader(socket, options, (source, rest) => {
      pending.delete(socket);
      // A client on the proxy's own machine must not gain the trust of one on this machine.
      if (isIP(source) !== 0 && !isLoopback(source)) sources.set(endpoints, source);
      applySource(socket);
      // TLS and HTTP need different handovers of bytes that were already read: see acceptTls().
      if (server instanceof TlsServer) {
        socket.pause().unshift(rest);
        return nextTick(serve, socket);
      }
      serve(socket);
      if (rest.length > 0 && !socket.destroyed) socket.emit("data", rest);
    });
  });
  return () => pending.forEach((socket) => socket.destroy());
}

function isFromProxy(
  { remoteAddress = "", localAddress, localPort = 0 }: Socket,
  { proxies, publicPorts }: ProxyOptions,
): boolean {
  // The command line and other local programs use --port, and send no header.
  const isLocal = isLoopback(remoteAddress) || remoteAddress === localAddress;
  const needsHeader = publicPorts.length > 0 ? publicPorts.includes(localPort) : !isLocal;
  return needsHeader && isInRanges(remoteAddress, proxies);
}

/** Calls `onHeader` with the source ("" if none) and the remaining bytes, or closes the socket. */
function readHeader(
  socket: Socket,
  { timeoutMs, log }: ProxyOptions,
  onHeader: (source: string, rest: Uint8Array) => void,
): void {
  const close = () => void socket.destroy();
  const timer = setTimeout(close, timeoutMs);
  let received = Buffer.alloc(0);
  const onData = (chunk: Uint8Array): void => {
    received = Buffer.concat([received, chunk]);
    const header = parseProxyHeader(received);
    if (header === "incomplete") return;
    if (header === "invalid") {
      const why = "--proxy-protocol lists this address, but it sent no valid PROXY header";
      log.warn("proxy_header_invalid", { address: socket.remoteAddress, why });
      return close();
    }
    clearTimeout(timer);
    socket.off("data", onData).off("end", close);
    onHeader(header.source ?? "", received.subarray(header.bytes));
  };
  socket.on("data", onData).on("end", close).on("error", close);
  socket.once("close", () => clearTimeout(timer));
}
