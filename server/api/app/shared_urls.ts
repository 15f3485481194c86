// Collects a request's facts for chooseOrigins(), and formats its choice for pages and the API.

import { chooseOrigins, type Origins, withScheme } from "../../../shared/access/address/origins.ts";
import { reachOf } from "../../../shared/access/address/reach.ts";
import type { Caller } from "../../../shared/access/people/rights.ts";
import type { PoolCaView, TrustView } from "../../../web/pages/access/trust_steps.tsx";
import type { LinkAddress } from "../../../web/pages/base/file_view.ts";
import { isProxied } from "../../platform/net/addresses/loopback.ts";
import { hostName, type HttpConfig, placeOf } from "../http/auth.ts";
import { poolCaPath } from "../http/managed_https.ts";
import { peerOf } from "../http/plain_request.ts";
import { gatewayHeader, readWord, visitedOrigin } from "./gateway_word.ts";

/** A list of links needs the same origins for every row. */
const chosen = new WeakMap<Request, Origins>();

/** The origins to hand out in response to a request. */
export function originsFor(request: Request, config: HttpConfig): Origins {
  const known = chosen.get(request);
  if (known !== undefined) return known;
  const gateway = readWord(request.headers, config);
  const origins = chooseOrigins({
    visited: visitedOrigin(request, config),
    advertised: gateway?.httpsOrigin ?? URL.parse(config.publicUrl ?? "")?.origin,
    node: URL.parse(config.nodeUrl?.() ?? "")?.origin,
    hasLanHttps: config.hasLanHttps === true,
    port: gateway === undefined ? config.port : undefined,
    pool: poolOriginFor(request, config),
    fingerprintAt: (origin) => fingerprintAt(origin, request, config),
  });
  chosen.set(request, origins);
  return origins;
}

/** A link or invitation as the dashboard shows it. */
export function linkAddress(
  path: string,
  request: Request,
  { config, caller }: { readonly config: HttpConfig; readonly caller: Caller },
): LinkAddress {
  const { link, linkFallback, isConfigured } = originsFor(request, config);
  return {
    url: new URL(path, link.url).href,
    reach: link.reach,
    isConfigured,
    isAdmin: caller.role === "admin",
    fallbackUrl: linkFallback && new URL(path, linkFallback).href,
  };
}

/** A link or invitation as the API returns it. `poolAddress` is what the dashboard shows. */
export function linkFields(
  path: string,
  request: Request,
  config: HttpConfig,
): { url: string; address?: string; poolAddress?: string } {
  const { link, script, outside } = originsFor(request, config);
  const hasPoolAddress = poolOriginFor(request, config) !== undefined;
  // Other choices depend on Host, which a proxy may have replaced. The client's own URL is safer.
  const replacesVisited = link.url === script && script !== visitedOrigin(request, config);
  return {
    ...placeOf(path, { publicUrl: script ?? outside }),
    ...(hasPoolAddress || replacesVisited) && { poolAddress: new URL(path, link.url).href },
  };
}

/** The pool CA that clients of an origin must trust, if any. */
export function poolCaOf(
  { url, fingerprint }: { readonly url: string; readonly fingerprint?: string | undefined },
): PoolCaView | undefined {
  if (fingerprint === undefined) return undefined;
  return { fingerprint, downloadUrl: withScheme(url, "http") + poolCaPath };
}

/** The pool's origin for this visitor's links. The mDNS name never replaces a gateway or proxy. */
function poolOriginFor(request: Request, config: HttpConfig) {
  const { headers } = request;
  // A node with --https-lan sets X-Forwarded-Proto itself.
  const names = headers.keys().filter((name) => !config.poolCaFor || name !== "x-forwarded-proto");
  const isDirect = !headers.has(gatewayHeader) && !isProxied(names) &&
    !config.publicUrl?.startsWith("https:");
  const entry = config.publicUrl ?? visitedOrigin(request, config);
  const visit = isDirect ? { host: new URL(entry).hostname, peer: peerOf(request) } : undefined;
  return config.poolOrigin?.(visit);
}

/** How to continue at `path` over HTTPS; undefined unless the visitor uses --https-lan by HTTP. */
export function httpsOffer(
  path: string,
  request: Request,
  config: HttpConfig,
): TrustView | undefined {
  // The login form also reports errors, so an invalid Host must not throw here.
  if (!URL.canParse(`http://${request.headers.get("host")}`)) return undefined;
  const url = visitedOrigin(request, config);
  if (!url.startsWith("http:") || reachOf(url) === "machine") return undefined;
  const ca = poolCaOf({ url, fingerprint: fingerprintAt(url, request, config) });
  const userAgent = request.headers.get("user-agent") ?? "";
  return ca && { ca, url: `${withScheme(url, "https")}/`, userAgent, path: path.slice(1) };
}

function fingerprintAt(
  origin: string,
  { headers }: Request,
  config: HttpConfig,
): string | undefined {
  const gateway = readWord(headers, config);
  return gateway ? gateway.poolCa : ownPoolCa(new URL(origin).host, headers, config);
}

/** The pool CA's fingerprint, if it certifies this server for `host` and no proxy is in front. */
export function ownPoolCa(host: string, headers: Headers, config: HttpConfig): string | undefined {
  return headers.has("x-forwarded-for") ? undefined : config.poolCaFor?.(hostName(host));
}
