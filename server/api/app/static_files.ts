// /static: style, scripts and icon, from our own files and the htmx package, held in memory with
// their hashes. An address with the right hash never changes, so browsers cache it for long.

import { createHash } from "node:crypto";
import htmx from "htmx.org/dist/htmx.min.js" with { type: "text" };
import eventStream from "htmx.org/dist/ext/hx-sse.min.js" with { type: "text" };
import icon from "../../../web/static/icon.svg" with { type: "text" };
import { styleSheet as style } from "../../../web/pages/base/style_sheet.ts";
import type { FrameView } from "../../../web/pages/base/frame.tsx";
import { loginScriptPath } from "../../../shared/access/people/session_rules.ts";
import { pageApi } from "../../../shared/api/endpoints/page_endpoints.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { type App, openTo } from "./routes.ts";
import { serve } from "./serve.ts";
import { compressed } from "./page_answer.ts";
import {
  canSeed,
  offlineAddress,
  readTabBundle,
  requireScript,
  type TabScript,
} from "./tab_bundle.ts";
import { isNotModified } from "../http/conditions.ts";
import { homeIconPng, webManifest } from "./web_manifest.ts";

interface Asset {
  readonly bytes: Uint8Array;
  readonly type: string;
  readonly hash: string;
}

const script = "text/javascript; charset=utf-8";
// Source map comments would make browsers ask for files that do not exist here.
const withoutMap = (text: string) => text.replace(/\n?\/\/# sourceMappingURL=.*\s*$/, "\n");

const fixedAssets: ReadonlyMap<string, Asset> = new Map([
  ["style.css", asset(style, "text/css; charset=utf-8")],
  // One script, because htmx could otherwise start before its extension is there.
  ["htmx.js", asset(`${withoutMap(htmx)}\n${withoutMap(eventStream)}`, script)],
  ["icon.svg", asset(icon, "image/svg+xml")],
  ["home-icon.png", asset(homeIconPng, "image/png")],
  ["skyring.webmanifest", asset(webManifest, "application/manifest+json")],
]);

/** Allows the inlined style sheet in a Content-Security-Policy. */
export const styleHash = `sha256-${createHash("sha256").update(style).digest("base64")}`;

/** Addresses for a page's head, in the order in which the scripts run. */
export function assetAddresses(): FrameView["assets"] {
  return {
    style: addressOf("style.css"),
    scripts: (canSeed() ? ["htmx.js", "dashboard.js"] : ["htmx.js"]).map(addressOf),
    homeIcon: addressOf("home-icon.png"),
    manifest: addressOf("skyring.webmanifest"),
    offline: offlineAddress(),
  };
}

/** Adds the routes. @throws never */
export function routeStatic(app: App): void {
  openTo(app, "member").get("/static/:name", ({ req }) => {
    const found = findAsset(req.param("name"));
    if (found === undefined) throw new SkyringError("not_found", "Cannot find that file");
    return assetResponse(found, req.raw);
  });
  // The login form does not contain its script, because an edge node shows it but reads no files.
  openTo(app, "public").get(
    loginScriptPath,
    ({ req }) => assetResponse(builtAsset(requireScript("login.js")), req.raw),
  );
  serve(
    app,
    pageApi.getClientScript,
    ({ params: { name }, request }) =>
      assetResponse(builtAsset(requireScript(`library/${name}`)), request),
  );
}

function assetResponse({ bytes, type, hash }: Asset, request: Request): Response {
  const isKnown = new URL(request.url).searchParams.get("v") === hash;
  const etag = `W/"${hash}"`;
  const headers = {
    "content-type": type,
    "cache-control": isKnown ? "public, max-age=31536000, immutable" : "no-cache",
    "cross-origin-resource-policy": "same-origin",
    vary: "Accept-Encoding",
    etag,
  };
  return isNotModified(request.headers, { etag })
    ? new Response(null, { status: 304, headers })
    : compressed(bytes, { request, status: 200, headers });
}

function findAsset(name: string): Asset | undefined {
  const built = name === "dashboard.js" ? readTabBundle()?.get(name) : undefined;
  return built ? builtAsset(built) : fixedAssets.get(name);
}

function builtAsset({ plain, hash }: TabScript): Asset {
  return { bytes: plain, type: script, hash };
}

function asset(content: string | Uint8Array, type: string): Asset {
  const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
  return { bytes, type, hash: createHash("sha256").update(bytes).digest("hex").slice(0, 16) };
}

function addressOf(name: string): string {
  return `/static/${name}?v=${findAsset(name)?.hash ?? ""}`;
}
