// An edge node without the admin token. It limits what visitors may request, prepares their headers
// for a node, and runs the handler.

import { edgeKeyHeader, visitorHeader } from "../../shared/api/edge_protocol.ts";
import { problemOf } from "../../shared/api/problem_document.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import {
  isPreflight,
  pageRequestOf,
  preflightResponse,
  shareWithPages,
} from "../../shared/peer/cross_origin.ts";
import { headersForNode } from "../../shared/peer/forwarded_headers.ts";
import { wantsPage } from "../../shared/peer/link_request.ts";
import type { EdgeSettings } from "./edge_settings.ts";
import { createEdgeHandler, type Runtime } from "./handler.ts";
import { audienceOf } from "./public_paths.ts";
import { forbidCompression, forbidPlatformCache } from "./response_body.ts";
import { fixedNodes } from "./upstream.ts";
import type { Warn } from "./warnings.ts";

/** `address` is the visitor's IP address. @throws {SkyringError} */
export type PublicEdge = (
  request: Request,
  runtime: Runtime & { readonly address: string | undefined },
) => Promise<Response>;

/** Creates the edge node. It contacts no node before its first request. */
export function createPublicEdge(settings: EdgeSettings, warn: Warn): PublicEdge {
  const handle = createEdgeHandler();
  const nodes = fixedNodes(settings.nodes, warn);
  const respond: PublicEdge = async (request, runtime) => {
    const url = new URL(request.url);
    if (url.pathname === "/health") return Response.json({ ok: true });
    const audience = audienceOf(request);
    if (audience === undefined || audience === "api" && !settings.servesApi) {
      const served = `links${settings.servesApi ? ", the HTTP API, WebDAV" : ""} and public files`;
      const text = `Cannot serve this request: this edge node serves only ${served}`;
      throw new SkyringError("forbidden", text);
    }
    const headers = visitorHeaders(request);
    const isPassword = audience === "link" && /^basic /i.test(headers.get("authorization") ?? "");
    if (!isPassword && !settings.servesApi) headers.delete("authorization");
    if (audience === "link" && settings.key && runtime.address) {
      headers.set(edgeKeyHeader, settings.key);
      headers.set(visitorHeader, runtime.address);
    }
    const isHttps = url.protocol === "https:" ||
      request.headers.get("x-forwarded-proto") === "https";
    // Without this header, a node on the same machine would treat every visitor as local.
    headers.set("x-forwarded-proto", isHttps ? "https" : "http");
    const response = await handle(request, { ...runtime, nodes, headers });
    adaptCookies(response.headers, { isHttps });
    return forbidPlatformCache(forbidCompression(response));
  };
  return async (request, runtime) => {
    const ofPage = pageRequestOf(request);
    const response = isPreflight(ofPage)
      ? preflightResponse(ofPage)
      : await respond(request, runtime);
    return shareWithPages(response, ofPage);
  };
}

/** The response to an error: one sentence for a person, or a problem document for a program. */
export function failureResponse(error: unknown, request: Request): Response {
  const { json, detail, status, headers } = problemOf(error);
  headers["cache-control"] = "no-store";
  if (!wantsPage(request)) {
    return shareWithPages(new Response(json, { status, headers }), pageRequestOf(request));
  }
  headers["content-type"] = "text/plain; charset=utf-8";
  return new Response(`${detail}.\n`, { status, headers });
}

function visitorHeaders(request: Request): Headers {
  const { host } = new URL(request.url);
  const headers = new Headers(headersForNode(request.headers, host));
  headers.delete(edgeKeyHeader);
  headers.delete(visitorHeader);
  // A relayed proof would let the visitor pose as the node.
  headers.delete("skyring-challenge");
  // The node does not know this host. It gets only a foreign origin, and judges changes by that.
  const origin = request.headers.get("origin");
  if (origin !== null && URL.parse(origin)?.host !== host) headers.set("origin", origin);
  const passes = headers.get("cookie")?.split(/;\s*/)
    .filter((cookie) => cookie.startsWith("skyring-link-"));
  if (passes?.length) headers.set("cookie", passes.join("; "));
  else headers.delete("cookie");
  return headers;
}

/** The node marks cookies for its own connection, which may differ from the visitor's. */
function adaptCookies(headers: Headers, { isHttps }: { readonly isHttps: boolean }): void {
  const cookies = headers.getSetCookie();
  headers.delete("set-cookie");
  for (const cookie of cookies) {
    headers.append("set-cookie", cookie.replace("; Secure", "") + (isHttps ? "; Secure" : ""));
  }
}
