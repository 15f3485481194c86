// Serves offline files, and a page that lists them whenever the dashboard is unreachable.
//
// It caches no response. The node embeds that page in this script, so an upgrade replaces both.

import { isFolderPage } from "../../shared/access/people/session_rules.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { OfflineStore } from "../tab/offline_store.ts";
import { filePath, fileResponse } from "./file_response.ts";
import { fetchCaller } from "./session.ts";

/** Defined by server/api/dashboard/files/offline_worker.ts. */
declare const offlinePage: { readonly html: string; readonly headers: Record<string, string> };

// TypeScript's library for workers conflicts with the one for pages, which the rest of web/ needs.
interface WorkerEvent extends Event {
  readonly request: Request;
  respondWith(response: Promise<Response>): void;
  waitUntil(work: Promise<unknown>): void;
}
declare const self: {
  readonly clients: { claim(): Promise<void> };
  skipWaiting(): Promise<void>;
  addEventListener(type: string, listener: (event: WorkerEvent) => void): void;
};

/** After this time without a page, the worker checks whether the node responds at all. */
const slowMs = 2_000;
const store = new OfflineStore();
/** The addresses that the browser is about to request again. That request is left to it. */
const redirected = new Set<string>();

self.addEventListener("install", () => self.skipWaiting());
self.addEventListener("activate", (event) => event.waitUntil(self.clients.claim()));
self.addEventListener("fetch", (event) => {
  const { request } = event;
  const url = new URL(request.url);
  if (request.method !== "GET" || url.origin !== location.origin) return;
  if (url.pathname === filePath) event.respondWith(fileResponse(request, store));
  else if (isDashboardPage(request, url)) event.respondWith(pageResponse(event));
  else if (isFilePage(request, url) && !redirected.delete(url.href)) {
    event.respondWith(filePageResponse(url));
  }
});

/**
 * A forwarded request can appear to come from this origin. So URLs that name a file are left to the
 * browser, unless the dashboard itself linked to them (see isOwnPage() on the node).
 */
function isDashboardPage({ destination, referrer }: Request, url: URL): boolean {
  if (destination !== "document" || !/^\/(ui\/[a-z]+)?$/.test(url.pathname)) return false;
  if (referrer !== "") return referrer.startsWith(`${location.origin}/`);
  return url.search === "" || isFolderPage(url);
}

function isFilePage({ destination }: Request, { pathname }: URL): boolean {
  return destination === "document" && pathname === "/ui/file";
}

/** Forwarding would hide where the request came from, so a redirect returns it to the browser. */
async function filePageResponse({ href }: URL): Promise<Response> {
  if (await fetchCaller() === undefined) return offlineResponse();
  redirected.add(href);
  return Response.redirect(href);
}

function offlineResponse(): Response {
  return new Response(offlinePage.html, { headers: offlinePage.headers });
}

async function pageResponse(event: WorkerEvent): Promise<Response> {
  const loading = fetch(event.request).catch(() => undefined);
  // The offline page links to this URL, so that a very slow node can still be opened.
  const shouldWait = new URL(event.request.url).search === "?wait";
  let response = await (shouldWait ? loading : Promise.race([loading, waitFor(slowMs)]));
  response ??= await Promise.race([loading, fetchCaller().then((caller) => caller && loading)]);
  if (response && (shouldWait || response.status < 500 || await fetchCaller())) return response;
  return offlineResponse();
}
