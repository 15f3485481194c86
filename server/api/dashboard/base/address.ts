// The address under which other people reach a path of this pool.

import { isLoopback } from "../../../platform/net/loopback.ts";
import { readWord } from "../../app/gateway_word.ts";
import { guestOrigin, poolCaAt, poolOriginFor } from "../../app/shared_urls.ts";
import type { Ui } from "./page_routes.ts";

/** The URL of a path for others. If it needs mDNS, `fallbackUrl` names this node instead. */
export function linkTo(path: string, request: Request, ui: Ui) {
  const server = serverLink(path, request, ui);
  const pool = poolOriginFor(request, ui.services.config);
  return {
    ...server,
    ...pool && { url: new URL(path, pool.url).href, isLocal: false },
    fallbackUrl: pool?.needsMdns ? server.url : undefined,
  };
}

/** The URL of this node or gateway. It uses HTTPS if the pool CA has certified its host. */
export function serverAddress(request: Request, ui: Ui) {
  const link = serverLink("/", request, ui);
  return { ...link, ca: undefined, ...poolCaAt(link.url, request, ui.services.config) };
}

/**
 * The URL for programs that store a key, and `browserUrl` for people. Programs get the mDNS name
 * only with HTTPS, because on another network anyone could answer it and receive the key.
 */
export function deviceAddress(request: Request, ui: Ui) {
  const { config } = ui.services;
  const [server, link] = [serverAddress(request, ui), linkTo("/", request, ui)];
  const needsMdns = link.fallbackUrl !== undefined;
  // This server's certificate says nothing about a proxy or gateway at another address.
  const { host, port } = new URL(link.url);
  const sharesCa = needsMdns || host === new URL(server.url).host ||
    port === String(config.port) && readWord(request.headers, config) === undefined;
  const pool = { ...link, ca: undefined, ...sharesCa ? poolCaAt(link.url, request, config) : {} };
  const isSafe = pool.url.startsWith("https:") || !needsMdns && server.url.startsWith("http:");
  const chosen = isSafe ? pool : server;
  return {
    ...chosen,
    // A device that cannot resolve the pool's name must still be able to download the CA.
    ca: needsMdns ? server.ca ?? chosen.ca : chosen.ca,
    browserUrl: needsMdns ? pool.url : chosen.url,
    fallbackUrl: needsMdns ? server.url : undefined,
  };
}

/** The URL of a path at this server. If the visitor's own host is local, the node's may not be. */
function serverLink(path: string, request: Request, { services }: Ui) {
  const word = readWord(request.headers, services.config);
  const seen = guestOrigin(request, services.config) ?? word?.origin ?? request.url;
  const own = word?.httpsOrigin ?? services.config.publicUrl ?? services.status().http;
  const pool = poolOriginFor(request, services.config);
  const isPoolName = pool?.needsMdns && new URL(pool.url).hostname === new URL(seen).hostname;
  const origins = own === null ? [seen] : isPoolName ? [own] : [seen, own];
  const isLocal = (origin: string) => isLoopback(new URL(origin).hostname);
  const open = origins.find((origin) => !isLocal(origin));
  const start = word?.cluster ? "cluster" as const : "node" as const;
  return { url: new URL(path, open ?? seen).href, isLocal: open === undefined, start };
}
