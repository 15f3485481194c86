// /ui/tab, and the scripts that make a browser tab a peer. The page has the same policy as all
// pages. The worker has its own: it may compile wasm (hashes, the cipher) and open WebSockets to
// this origin and to the nodes that are alive now.
//
// The worker's script is two lines: the list of those nodes, and an import of the rest. The address
// of the rest names its content, so browsers load it once and keep it for a year.

import { socketUrl } from "../../../../shared/peer/socket_address.ts";
import { workerPath } from "../../../../web/pages/base/frame.tsx";
import { TabPage } from "../../../../web/pages/pool/nodes/tab.tsx";
import type { Served } from "../../../../web/tab/messages.ts";
import { isProxied } from "../../../platform/net/addresses/loopback.ts";
import { isSecure } from "../../http/auth.ts";
import { gatewayHeader, readWord } from "../../app/gateway_word.ts";
import { bytesResponse } from "../../http/responses.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { nodesFor } from "../../rest/pool/tab_api.ts";
import {
  type BundleName,
  bundleNames,
  canSeed,
  decryptPath,
  offlinePath,
  requireScript,
  type TabScript,
} from "../../app/tab_bundle.ts";
import { compressed } from "../../app/page_answer.ts";
import { acceptsEncoding } from "../../http/compression.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { isNotModified } from "../../http/conditions.ts";

const paths: Readonly<Partial<Record<BundleName, string>>> = {
  "page.js": "/static/tab.js",
  "worker.js": "/static/tab-peer.js",
  "cipher.js": "/static/tab-cipher.js",
  "decrypt.js": decryptPath,
  "check.js": "/static/check.js",
  "offline.js": offlinePath,
};
/** Names in the list of suggestions; the user can type others. */
const namesMax = 200;

/** Adds the page. @throws never */
export function routeTabPage(app: App, ui: Ui): void {
  const { services } = ui;
  openTo(app, "seeder").get("/ui/tab", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const { items } = await services.pool.list({
        prefix: "",
        after: undefined,
        limit: namesMax,
        counted: false,
      });
      const address = addressOf("page.js");
      const names = items.map(({ name }) => name);
      return TabPage({ view: { script: address, names }, frame });
    }));
  for (const name of bundleNames) {
    const path = paths[name];
    if (path === undefined) continue;
    const isForFiles = path === offlinePath || path === decryptPath;
    openTo(app, isForFiles ? "member" : "seeder").get(path, ({ req }) => {
      const lasting = req.query("v") === requireScript(name).hash;
      return scriptResponse(requireScript(name), { request: req.raw, lasting });
    });
  }
  openTo(app, "seeder").get(workerPath, ({ req }) => {
    const reach = reachOf(services, req.raw.headers);
    const served: Served = { reach, cipher: addressOf("cipher.js") };
    const text = `import{start}from"${addressOf("worker.js")}";\nstart(${
      JSON.stringify(served)
    });\n`;
    const policy = workerPolicy(req.raw, { services, reach });
    return workerResponse(text, policy);
  });
}

/** The address of the script that checks proofs; undefined when nobody made it. @throws never */
export function checkAddress(): string | undefined {
  return canSeed() ? addressOf("check.js") : undefined;
}

function addressOf(name: BundleName): string {
  return `${paths[name]}?v=${requireScript(name).hash}`;
}

/** WebSockets of other nodes that the page of this request may open; none through a proxy. */
function reachOf(services: Services, headers: Headers): string[] {
  const proxied = headers.has(gatewayHeader) || isProxied(headers.keys());
  if (proxied) return [];
  const addresses = nodesFor(services, services.tabs).flatMap((node) => node.addresses);
  const urls = addresses.flatMap((address) => {
    const url = socketUrl(address);
    // A policy cannot name IPv6 addresses in brackets.
    return url === undefined || url.includes("[") ? [] : [url];
  });
  // An encrypted page cannot open a plain WebSocket, whatever the policy allows.
  const usable = urls.filter((url) => !isSecure(headers, services.config) || /^wss:/.test(url));
  return [...new Set(usable)];
}

function workerPolicy(
  request: Request,
  { services, reach }: { readonly services: Services; readonly reach: readonly string[] },
): string {
  const word = readWord(request.headers, services.config);
  const secure = isSecure(request.headers, services.config);
  const host = word === undefined ? new URL(request.url).host : new URL(word.origin).host;
  const encrypted = word === undefined ? secure : word.origin.startsWith("https:");
  // In some browsers, 'self' does not cover WebSockets of the same origin.
  const sources = ["'self'", `${encrypted ? "wss" : "ws"}://${host}`, ...reach];
  return "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; manifest-src 'self'; " +
    `connect-src ${[...new Set(sources)].join(" ")}`;
}

const headersOf = (cacheControl: string) => ({
  "content-type": "text/javascript; charset=utf-8",
  "cache-control": cacheControl,
  "cross-origin-resource-policy": "same-origin",
  // With its referrer, the node recognises the worker's requests as its own page's.
  "referrer-policy": "same-origin",
});

/** The worker's own lines. They are small, and change with the nodes that are alive. */
function workerResponse(text: string, policy: string): Response {
  const headers = { ...headersOf("private, no-store"), "content-security-policy": policy };
  return bytesResponse(new TextEncoder().encode(text), { status: 200, headers });
}

/** A script as the bundler made it; in brotli for browsers that accept it (secure origins). */
function scriptResponse(
  { plain, brotli, hash }: TabScript,
  { request, lasting }: { readonly request: Request; readonly lasting: boolean },
): Response {
  const etag = `W/"${hash}"`;
  const cacheControl = lasting ? "public, max-age=31536000, immutable" : "private, no-cache";
  const headers = { ...headersOf(cacheControl), vary: "Accept-Encoding", etag };
  if (isNotModified(request.headers, { etag })) return new Response(null, { status: 304, headers });
  if (acceptsEncoding(request.headers.get("accept-encoding"), "br")) {
    return bytesResponse(brotli, {
      status: 200,
      headers: { ...headers, "content-encoding": "br" },
    });
  }
  return compressed(plain, { request, status: 200, headers });
}
