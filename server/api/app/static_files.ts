// /static: style, scripts and icon, from our own files and the htmx package, held in memory with
// their hashes. An address with the right hash never changes, so browsers cache it for long.

import { createHash } from "node:crypto";
import htmx from "htmx.org/dist/htmx.min.js" with { type: "text" };
import eventStream from "htmx.org/dist/ext/hx-sse.min.js" with { type: "text" };
import failures from "../../../web/static/failures.js" with { type: "text" };
import fileField from "../../../web/static/file_field.js" with { type: "text" };
import find from "../../../web/static/find.js" with { type: "text" };
import icon from "../../../web/static/icon.svg" with { type: "text" };
import keptFrames from "../../../web/static/kept_frames.js" with { type: "text" };
import list from "../../../web/static/list.js" with { type: "text" };
import live from "../../../web/static/live.js" with { type: "text" };
import offlineLoader from "../../../web/static/offline_loader.js" with { type: "text" };
import httpsSwitch from "../../../web/static/https_switch.js" with { type: "text" };
import offlineLogout from "../../../web/static/offline_logout.js" with { type: "text" };
import photos from "../../../web/static/photos.js" with { type: "text" };
import poolState from "../../../web/static/pool_state.js" with { type: "text" };
import rowMenu from "../../../web/static/row_menu.js" with { type: "text" };
import seed from "../../../web/static/seed.js" with { type: "text" };
import slider from "../../../web/static/slider.js" with { type: "text" };
import times from "../../../web/static/times.js" with { type: "text" };
import videoFrame from "../../../web/static/video_frame.js" with { type: "text" };
import visit from "../../../web/static/visit.js" with { type: "text" };
import { styleSheet as style } from "../../../web/pages/base/style_sheet.ts";
import upload from "../../../web/static/upload.js" with { type: "text" };
import type { FrameView } from "../../../web/pages/base/frame.tsx";
import { SkyringError } from "../../../shared/base/errors.ts";
import { type App, openTo } from "./routes.ts";
import { compressed } from "./page_answer.ts";
import { canSeed, offlineAddress, senderScript } from "./tab_bundle.ts";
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

/** The script of the grid of pictures, for a page that contains it. */
export const viewerScript: string = `${videoFrame}\n${photos}`;

const fixedAssets: ReadonlyMap<string, Asset> = new Map([
  ["style.css", asset(style, "text/css; charset=utf-8")],
  // One script, because htmx could otherwise start before its extension is there.
  ["htmx.js", asset(`${withoutMap(htmx)}\n${withoutMap(eventStream)}`, script)],
  ["live.js", asset(`${failures}\n${live}\n${poolState}`, script)],
  ["icon.svg", asset(icon, "image/svg+xml")],
  ["home-icon.png", asset(homeIconPng, "image/png")],
  ["skyring.webmanifest", asset(webManifest, "application/manifest+json")],
]);

/** files.js contains a built script, so it changes once if the build ends after the start. */
let filesScript: { readonly isComplete: boolean; readonly asset: Asset } | undefined;

/** Allows the inlined style sheet in a Content-Security-Policy. */
export const styleHash = `sha256-${createHash("sha256").update(style).digest("base64")}`;

/** Allows the login form's inline script in a Content-Security-Policy. */
export const loginScriptHash = `sha256-${
  createHash("sha256").update(offlineLogout + httpsSwitch).digest("base64")
}`;

/** The script that moves a browser to HTTPS, for a page that contains it. */
export const httpsSwitchScript: string = httpsSwitch;

/** The script that shows times in the visitor's zone, for such a page. */
export const timesScript: string = times;

/** Addresses for a page's head, in the order in which the scripts run. */
export function assetAddresses(): FrameView["assets"] {
  return {
    style: addressOf("style.css"),
    scripts: ["htmx.js", "live.js", "files.js"].map(addressOf),
    homeIcon: addressOf("home-icon.png"),
    manifest: addressOf("skyring.webmanifest"),
    offline: offlineAddress(),
  };
}

/** Adds the route. @throws never */
export function routeStatic(app: App): void {
  openTo(app, "member").get("/static/:name", (context) => {
    const found = findAsset(context.req.param("name"));
    if (found === undefined) throw new SkyringError("not_found", "Cannot find that file");
    const request = context.req.raw;
    const known = context.req.query("v") === found.hash;
    const etag = `W/"${found.hash}"`;
    const headers = {
      "content-type": found.type,
      "cache-control": known ? "public, max-age=31536000, immutable" : "no-cache",
      "cross-origin-resource-policy": "same-origin",
      vary: "Accept-Encoding",
      etag,
    };
    if (isNotModified(request.headers, { etag })) {
      return new Response(null, { status: 304, headers });
    }
    return compressed(found.bytes, { request, status: 200, headers });
  });
}

function findAsset(name: string): Asset | undefined {
  if (name !== "files.js") return fixedAssets.get(name);
  const isComplete = canSeed();
  if (filesScript?.isComplete !== isComplete) {
    filesScript = { isComplete, asset: joinPageScripts() };
  }
  return filesScript.asset;
}

/** All pages need these, and one file costs one request. */
function joinPageScripts(): Asset {
  return asset(
    [fileField, find, list, rowMenu, senderScript(), upload, keptFrames, viewerScript, seed]
      .concat(slider, times, visit, httpsSwitch, offlineLoader).join("\n"),
    script,
  );
}

function asset(content: string | Uint8Array, type: string): Asset {
  const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
  return { bytes, type, hash: createHash("sha256").update(bytes).digest("hex").slice(0, 16) };
}

function addressOf(name: string): string {
  return `/static/${name}?v=${findAsset(name)?.hash ?? ""}`;
}
