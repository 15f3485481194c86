// How pages and their parts are sent: with one strict policy, gzip, and a weak tag of the content.
// Open pages ask for a part every two seconds, and an unchanged part costs only a 304.
//
// The policy allows no inline script, style attribute or eval. User files are shown in frames whose
// own headers sandbox them.

import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";
import { acceptsEncoding } from "../http/compression.ts";
import { poolCaPath } from "../http/managed_https.ts";
import { bytesResponse } from "../http/responses.ts";
import { isNotModified } from "../http/conditions.ts";
import { sentParameters, stampForms } from "./form_stamps.ts";

const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; " +
  "media-src 'self'; connect-src 'self'; frame-src 'self'; form-action 'self'; base-uri 'none'; " +
  "manifest-src 'self'; frame-ancestors 'none'; object-src 'none'";
/** Below it compression saves less than it costs. */
const gzipBytesMin = 860;

/** HTML for this request, or 304 when the client has it already. @throws as isNotModified() */
export function uiResponse(
  html: string,
  options: { readonly request: Request; readonly status?: number },
): Response {
  const { request, status = 200 } = options;
  const stamped = stampForms(html, request);
  const bytes = new TextEncoder().encode(stamped);
  // The time at which a list was read must not make an unchanged list look new.
  const content = stamped.replace(/ name="asOf" value="\d+"/, "");
  const tag = `W/"${createHash("sha256").update(content).digest("base64url").slice(0, 22)}"`;
  const showsResult = request.method === "POST" ||
    new URL(request.url).searchParams.has(sentParameters.receipt);
  const headers: Record<string, string> = {
    "content-type": "text/html; charset=utf-8",
    "content-security-policy": policy,
    "x-frame-options": "DENY",
    // Forms need their Origin header, which `no-referrer` would turn into `null`.
    "referrer-policy": "same-origin",
    vary: "Accept-Encoding, HX-Request",
    // The result of a form may be a new secret or link. Without a tag, no cache stores it.
    ...(status === 200 && !showsResult ? { etag: tag } : {}),
  };
  const cached = request.method === "GET" && status === 200 &&
    isNotModified(request.headers, { etag: tag });
  if (cached) return new Response(null, { status: 304, headers });
  return compressed(bytes, { request, status, headers });
}

/** Lets a page's script test whether the browser trusts the server at `trust.url`. */
export function allowHttpsProbe(
  page: Response,
  trust: { readonly url: string } | undefined,
): Response {
  if (trust === undefined) return page;
  const strict = page.headers.get("content-security-policy") ?? "";
  const sources = `connect-src 'self' ${new URL(poolCaPath, trust.url)}`;
  page.headers.set("content-security-policy", strict.replace("connect-src 'self'", sources));
  return page;
}

/** A whole body, compressed if the client accepts it. @throws never */
export function compressed(
  bytes: Uint8Array,
  options: {
    readonly request: Request;
    readonly status: number;
    readonly headers: Readonly<Record<string, string>>;
  },
): Response {
  const { request, status, headers } = options;
  if (
    bytes.length < gzipBytesMin || !acceptsEncoding(request.headers.get("accept-encoding"), "gzip")
  ) {
    return bytesResponse(bytes, { status, headers });
  }
  const packed = gzipSync(bytes, { level: 5 });
  return bytesResponse(packed, { status, headers: { ...headers, "content-encoding": "gzip" } });
}

/** 303 to an address of this node, after a form. @throws never */
export function seeOther(location: string): Response {
  // Two slashes would lead to another host, and browsers ignore tabs and line ends between them.
  const local = /^\/(?![/\\])[\x21-\x7e]*$/.test(location) ? location : "/";
  return new Response(null, {
    status: 303,
    headers: { location: local, "referrer-policy": "same-origin" },
  });
}
