// The URLs of links and invitations. With --https-lan they use HTTP, because their recipients may
// not trust the pool CA yet. Every page that then asks for a password offers HTTPS first.

import type { TrustView } from "../../../web/pages/access/trust_steps.tsx";
import { isLoopback, isProxied } from "../../platform/net/loopback.ts";
import { hostName, type HttpConfig, placeOf } from "../http/auth.ts";
import { poolCaPath } from "../http/managed_https.ts";
import { peerOf } from "../http/plain_request.ts";
import { gatewayHeader, readWord, visitedOrigin } from "./gateway_word.ts";

/**
 * The path of a link or invitation, and the URLs at which people on other machines can open it.
 * Scripts use `address`, so only `poolAddress` introduces the mDNS name.
 */
export function shareableUrl(path: string, request: Request, config: HttpConfig) {
  const origin = readWord(request.headers, config)?.httpsOrigin ?? config.publicUrl ??
    guestOrigin(request, config) ?? config.lanUrl?.();
  const pool = poolOriginFor(request, config);
  return {
    ...placeOf(path, { publicUrl: pool?.needsMdns === false ? pool.url : origin ?? undefined }),
    ...pool && { poolAddress: new URL(path, pool.url).href },
  };
}

/** The pool's origin for this visitor's links. The mDNS name never replaces a gateway or proxy. */
export function poolOriginFor(request: Request, config: HttpConfig) {
  const { headers } = request;
  // A node with --https-lan sets X-Forwarded-Proto itself.
  const names = headers.keys().filter((name) => !config.poolCaFor || name !== "x-forwarded-proto");
  const isDirect = !headers.has(gatewayHeader) && !isProxied(names) &&
    !config.publicUrl?.startsWith("https:");
  const entry = config.publicUrl ?? visitedOrigin(request, config);
  const visit = isDirect ? { host: new URL(entry).hostname, peer: peerOf(request) } : undefined;
  return config.poolOrigin?.(visit);
}

/** The HTTP version of the visited HTTPS origin, if only devices with the pool CA can open that. */
export function guestOrigin(request: Request, config: HttpConfig): string | undefined {
  const { origin, protocol, hostname } = new URL(visitedOrigin(request, config));
  const advertised = readWord(request.headers, config)?.httpsOrigin ?? config.publicUrl;
  if (protocol !== "https:" || isLoopback(hostname)) return undefined;
  if (advertised?.startsWith("https:")) return undefined; // The admin has chosen HTTPS.
  const found = poolCaAt(origin, request, config);
  return found && new URL(found.ca.downloadUrl).origin;
}

/** How to continue at `path` over HTTPS; undefined unless the visitor uses --https-lan by HTTP. */
export function httpsOffer(
  path: string,
  request: Request,
  config: HttpConfig,
): TrustView | undefined {
  // The login form also reports errors, so an invalid Host must not throw here.
  if (!URL.canParse(`http://${request.headers.get("host")}`)) return undefined;
  const url = new URL(visitedOrigin(request, config));
  if (url.protocol !== "http:" || isLoopback(url.hostname)) return undefined;
  const found = poolCaAt(url.origin, request, config);
  const userAgent = request.headers.get("user-agent") ?? "";
  return found && { ...found, userAgent, path: path.slice(1) };
}

/**
 * Returns the HTTPS version of the URL `origin`, and the pool CA's fingerprint and download URL.
 * Returns undefined if this server has no certificate from the pool CA for that host.
 */
export function poolCaAt(origin: string, { headers }: Request, config: HttpConfig) {
  const { host, hostname, port, protocol } = new URL(origin);
  const gateway = readWord(headers, config);
  const fingerprint = gateway ? gateway.poolCa : ownPoolCa(host, headers, config);
  if (fingerprint === undefined) return undefined;
  const authority = `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`;
  const ca = { fingerprint, downloadUrl: `http://${authority}${poolCaPath}` };
  return { ca, url: new URL(`https://${authority}`).href };
}

/** The pool CA's fingerprint, if it certifies this server for `host` and no proxy is in front. */
export function ownPoolCa(host: string, headers: Headers, config: HttpConfig): string | undefined {
  return headers.has("x-forwarded-for") ? undefined : config.poolCaFor?.(hostName(host));
}
