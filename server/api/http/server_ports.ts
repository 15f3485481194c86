// Opens and closes the ports of an HTTP server. The public ports of --https hand their connections
// to the same server, so all ports share its limits, timeouts and WebSocket handling.

import { once } from "node:events";
import type { Server as HttpServer } from "node:http";
import { type AddressInfo, createServer, type Server } from "node:net";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { httpStopGraceMs } from "../../../shared/base/limits.ts";
import { lowPortAdvice, lowPortsEnd } from "../../platform/net/sockets/bind_check.ts";
import type { Log } from "../../platform/work/log.ts";
import type { TlsPair } from "../../engine/access/https/pem.ts";
import { certificatesOf, type ManagedHttps } from "./managed_https.ts";
import { acceptProxyProtocol } from "./proxy_protocol.ts";
import { acceptTls } from "./tls_detection.ts";

interface PortOptions {
  readonly host: string;
  readonly port: number;
  readonly log: Log;
  readonly https?: ManagedHttps | undefined;
  readonly stopGraceMs?: number;
  readonly proxyProtocol?: readonly string[] | undefined;
}

/**
 * Returns functions that open and close all ports of an HTTP server. Call managePorts() before
 * adding any `connection` listener to the server.
 */
export function managePorts(
  node: HttpServer,
  options: PortOptions,
): { start(): Promise<number>; stop(): Promise<void> } {
  const { https, log, proxyProtocol: proxies = [], stopGraceMs = httpStopGraceMs } = options;
  const timeoutMs = node.headersTimeout;
  let closeProxied: (() => void) | undefined;
  const closePending = https &&
    acceptTls(node, {
      pairFor: (name = "") => pairFor(https, name.toLowerCase()),
      hasTwoCertificates: https.lanCertificate !== undefined,
      timeoutMs,
    });
  const servers: Server[] = [node];
  const listenPublicly = async (host: string, port: number) => {
    const server = createServer({ allowHalfOpen: true, noDelay: true });
    server.on("connection", (socket) => node.emit("connection", socket));
    server.maxConnections = node.maxConnections;
    servers.push(server);
    await listen(server, { host, port, log });
  };
  return {
    async start() {
      for (const certificate of certificatesOf(https)) await certificate.load();
      if (proxies.length > 0) {
        const publicPorts = https?.configuredPorts ?? [];
        closeProxied ??= acceptProxyProtocol(node, { proxies, publicPorts, timeoutMs, log });
      }
      const mainPort = await listen(node, options);
      for (const port of https?.publicPorts ?? []) {
        if (https?.publicHost !== undefined) await listenPublicly(https.publicHost, port);
        // Listen on "::" for both IPv6 and IPv4. On a machine without IPv6, fall back to IPv4.
        else await listenPublicly("::", port).catch(() => listenPublicly("0.0.0.0", port));
      }
      return mainPort;
    },
    async stop() {
      if (!node.listening) return;
      const timer = setTimeout(() => node.closeAllConnections(), stopGraceMs);
      const closed = servers.map((server) => new Promise((resolve) => server.close(resolve)));
      closePending?.();
      closeProxied?.();
      node.closeIdleConnections();
      await Promise.all(closed);
      clearTimeout(timer);
    },
  };
}

function pairFor({ certificate, lanCertificate }: ManagedHttps, name: string): TlsPair | undefined {
  return certificate.covers(name) ? certificate.pair : lanCertificate?.pair ?? certificate.pair;
}

async function listen(server: Server, { host, port, log }: PortOptions): Promise<number> {
  await once(server.listen(port, host), "listening").catch((cause) => {
    const reason = cause.code === "EACCES" && port < lowPortsEnd
      ? `permission denied. ${lowPortAdvice(port)}`
      : messageOf(cause);
    const message = `Cannot listen on ${host}:${port}: ${reason}`;
    throw new SkyringError("conflict", message, { data: { host, port }, cause });
  });
  server.on("error", (error) => log.error("http_server_error", { error }));
  return (server.address() as AddressInfo).port;
}
