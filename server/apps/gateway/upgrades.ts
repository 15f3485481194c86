// WebSocket upgrades (libp2p peers and tabs) through the gateway. Once a node has accepted the
// upgrade, the gateway joins the client's socket with one to that node. It waits for this, because
// the client could otherwise send another request unchecked.
//
// A page must belong to the gateway or to a node: the gateway checks its Origin and replaces it by
// the node's. Peers then prove the pool secret or a ticket to the node, so the gateway needs none.

import type { IncomingMessage, Server } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { connectionsMax } from "../../../shared/base/connection_limits.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { Places } from "../../../shared/base/places.ts";
import { checkAccess, type HttpConfig } from "../../api/http/auth.ts";
import { headersAsSent } from "../../api/http/raw_request.ts";
import { isLoopback, isProxied } from "../../platform/net/addresses/loopback.ts";
import { connectToNode } from "../../platform/net/sockets/node_socket.ts";
import type { KnownNode, NodeSet } from "./node_set.ts";
import { requestHeaders } from "./passed_headers.ts";

export interface UpgradeOptions {
  readonly nodes: NodeSet;
  /** Whether the gateway may be reached under a host name. */
  readonly isOwnHost: (host: string) => boolean;
  /** Lower, for tests. */
  readonly connectionsMax?: number;
}

const path = "/";

/** Handles the upgrades of `server` until the caller calls the returned function. @throws never */
export function joinUpgrades(server: Server, options: UpgradeOptions): () => void {
  const open = new Set<Duplex>();
  // The node sees one address for all of them, so the gateway itself shares the places fairly.
  const places = new Places<Duplex>(options.connectionsMax ?? connectionsMax);
  const onUpgrade = (incoming: IncomingMessage, socket: Duplex, head: Uint8Array) => {
    open.add(socket);
    socket.on("close", () => {
      open.delete(socket);
      places.leave(socket);
    });
    socket.on("error", () => socket.destroy());
    const victim = places.enter(socket, incoming.socket.remoteAddress ?? "");
    victim?.destroy();
    if (victim === socket) return;
    const status = refusalOf(incoming, options);
    if (status !== undefined) return refuse(socket, status);
    void join(incoming, { socket, head, options });
  };
  server.on("upgrade", onUpgrade);
  return () => {
    server.off("upgrade", onUpgrade);
    for (const socket of open) socket.destroy();
  };
}

/** Whether a server with these settings responds under a host name. */
export function isAllowedHost(host: string, config: HttpConfig): boolean {
  if (!URL.canParse(`http://${host}`)) return false;
  const url = new URL(`http://${host}/health`);
  try {
    const headers = new Headers({ host });
    checkAccess({ method: "GET", url, headers, now: 0 }, config);
    return true;
  } catch (error) {
    if (error instanceof SkyringError) return false;
    throw error;
  }
}

function refusalOf(incoming: IncomingMessage, options: UpgradeOptions): string | undefined {
  const { headers, url } = incoming;
  if (url !== path) return "404 Not Found";
  const host = headers.host ?? "";
  if (!options.isOwnHost(host)) return "403 Forbidden";
  const { origin } = headers;
  if (origin === undefined || options.nodes.hasOrigin(origin)) return undefined;
  return [`http://${host}`, `https://${host}`].includes(origin) ? undefined : "403 Forbidden";
}

/** Whether the client is surely on this machine. An attacker can make other names point here. */
function isLocal({ headers, socket }: IncomingMessage): boolean {
  return isLoopback(socket.remoteAddress ?? "") && !isProxied(Object.keys(headers)) &&
    isLoopback(URL.parse(`http://${headers.host}`)?.hostname ?? "");
}

async function join(
  incoming: IncomingMessage,
  to: {
    readonly socket: Duplex;
    readonly head: Uint8Array;
    readonly options: UpgradeOptions;
  },
): Promise<void> {
  const { socket, options: { nodes } } = to;
  for (const node of nodes.candidates({ spread: true })) {
    const upstream = await dial(node);
    if (upstream === undefined) {
      nodes.failed(node);
      continue;
    }
    const leave = nodes.occupy(node);
    let isRefused = false;
    upstream.on("close", () => {
      leave();
      if (!isRefused) socket.destroy();
    });
    socket.on("close", () => upstream.destroy());
    if (socket.destroyed) return void upstream.destroy();
    upstream.once("data", (answer: Uint8Array) => {
      if (!new TextDecoder().decode(answer.subarray(0, 13)).startsWith("HTTP/1.1 101 ")) {
        isRefused = true;
        upstream.destroy();
        return refuse(socket, "503 Service Unavailable");
      }
      socket.write(answer);
      if (to.head.length > 0) upstream.write(to.head);
      upstream.pipe(socket);
      socket.pipe(upstream);
    });
    upstream.write(headOf(incoming, node));
    return;
  }
  refuse(socket, "503 Service Unavailable");
}

function dial(node: KnownNode): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const { gone } = node;
    if (gone.aborted) return resolve(undefined);
    const socket = connectToNode(node.base);
    const fail = () => {
      socket.destroy();
      resolve(undefined);
    };
    // Whether joined or not, a connection ends when its node is gone.
    gone.addEventListener("abort", fail);
    socket.once("close", () => gone.removeEventListener("abort", fail));
    socket.once(
      node.base.startsWith("https:") ? "secureConnect" : "connect",
      () => resolve(socket),
    );
    socket.on("error", fail);
  });
}

/** The request for the node. Header values hold no line break, because the parser refuses them. */
function headOf(incoming: IncomingMessage, node: KnownNode): string {
  const url = new URL(node.base);
  const given = new Headers(headersAsSent(incoming));
  // The node must not take a remote client for a local one.
  const mark = isLocal(incoming) ? {} : { forwarded: "for=unknown" };
  const lines = Object.entries({ ...requestHeaders(given), ...mark })
    .map(([name, value]) => `${name}: ${value}\r\n`);
  const origin = given.has("origin") ? `Origin: ${url.origin}\r\n` : "";
  return `GET ${path} HTTP/1.1\r\nHost: ${url.host}\r\nConnection: Upgrade\r\n` +
    `Upgrade: websocket\r\n${origin}${lines.join("")}\r\n`;
}

function refuse(socket: Duplex, status: string): void {
  const answer = `HTTP/1.1 ${status}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`;
  socket.end(answer, () => socket.destroy());
}
