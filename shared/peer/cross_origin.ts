// Decides which requests pages of other origins may send to nodes, gateways and edge nodes (CORS).
//
// A page may send any request whose only possible credential is one that the page itself supplies:
// a bearer token, a key for WebDAV, or a link and its password. No response allows credentials. So
// a browser neither reveals the response to a request with a cookie or a cached login, nor passes
// its preflight.
// Source: Fetch, 3.3 (CORS protocol)

import { addressProofHeader } from "../api/pool_addresses.ts";
import { cdnVisitorHeader } from "./forwarded_headers.ts";

/** The parts of a request that the rule reads. */
export interface PageRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: Pick<Headers, "get" | "has">;
}

/** Clients read a node's release and clock from /health. */
const openPath = /^\/((api|ipfs|ipns|routing|s)\/|health$)/;
const drivePath = /^\/dav(\/|$)/;
const allowedMethods = "GET, HEAD, PUT, POST, PATCH, DELETE, " +
  "OPTIONS, PROPFIND, PROPPATCH, MKCOL, COPY, MOVE, LOCK, UNLOCK";
/** These need no credential, so only a node's network keeps strangers from them. */
const anonymousPath = /^\/api\/(address\/echo$|device-logins(\/poll)?$|package\/.*\.tgz$)/;
/** A node believes these from its own machine, where a browser may run too. */
const proxyHeader = /^(forwarded|x-forwarded-.*|x-real-ip)$/;

/** The longest that Firefox keeps the result of a preflight. */
const preflightSeconds = 86_400;

/** Whether a page of any origin may send this request, and read its response. */
export function isOpenToPages({ method, path, headers }: PageRequest): boolean {
  if (headers.has("cookie")) return false;
  // WebDAV has no POST, which is the only change that needs no preflight.
  if (drivePath.test(path)) return method !== "POST";
  if (!openPath.test(path) || anonymousPath.test(path)) return false;
  if (method !== "POST" || !path.startsWith("/s/")) return true;
  // A form needs no preflight, so its Authorization may have come from the browser's cache. The
  // only form that is not multipart exchanges a link's password for a cookie.
  const type = headers.get("content-type")?.split(";", 1)[0]?.trim().toLowerCase();
  return type === "application/json" ||
    type === "multipart/form-data" && !headers.has("authorization");
}

/** Whether a page's script has sent the request, and not an element that embeds or links to it. */
export function isFromScript(headers: PageRequest["headers"]): boolean {
  return headers.has("origin") || headers.get("sec-fetch-mode") === "cors";
}

/** Whether a browser asks for leave to send a request that is open to pages. */
export function isPreflight(request: PageRequest): boolean {
  return request.method === "OPTIONS" && request.headers.has("access-control-request-method") &&
    isOpenToPages(request);
}

/** The response to a preflight. It still needs shareWithPages(). */
export function preflightResponse({ headers }: PageRequest): Response {
  const allowed = (headers.get("access-control-request-headers") ?? "").toLowerCase().split(",")
    .map((name) => name.trim())
    .filter((name) => /^[\w-]+$/.test(name) && !dependsOnAddress(name));
  return new Response(null, {
    status: 204,
    headers: {
      "access-control-allow-methods": allowedMethods,
      "access-control-allow-headers": allowed.join(", "),
      "access-control-max-age": String(preflightSeconds),
    },
  });
}

/**
 * Lets any page read the response, if its request is open to pages. That does not depend on Origin,
 * so a cached response fits every page.
 */
export function shareWithPages(response: Response, request: PageRequest): Response {
  if (!isOpenToPages(request)) return response;
  const { headers } = response;
  if (headers.has("access-control-allow-origin")) return response;
  headers.set("access-control-allow-origin", "*");
  headers.set("access-control-expose-headers", "*");
  // The browser may have added a login of its own. No page must find that response in its cache.
  if (drivePath.test(request.path)) headers.set("cache-control", "no-store, no-transform");
  return response;
}

/** The parts of a platform's request that the rule reads. */
export function pageRequestOf({ method, url, headers }: Request): PageRequest {
  return { method, path: new URL(url).pathname, headers };
}

function dependsOnAddress(header: string): boolean {
  return proxyHeader.test(header) || cdnVisitorHeader.test(header) || header === addressProofHeader;
}
