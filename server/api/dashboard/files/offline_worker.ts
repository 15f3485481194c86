// Serves the service worker for offline files, with its page embedded. It needs no login, so that
// browsers get upgrades even after a session has ended. Any path outside /ui/ could be a bucket's.

import { createHash } from "node:crypto";
import { OfflinePage } from "../../../../web/pages/files/offline.tsx";
import { compressed } from "../../app/page_answer.ts";
import { type App, openTo } from "../../app/routes.ts";
import { styleHash } from "../../app/static_files.ts";
import { requireScript } from "../../app/tab_bundle.ts";
import { isNotModified } from "../../http/conditions.ts";

let worker: { readonly bytes: Uint8Array; readonly etag: string } | undefined;

/** Adds the route. */
export function routeOfflineWorker(app: App): void {
  openTo(app, "public").get("/ui/offline/worker.js", ({ req: { raw: request } }) => {
    const { bytes, etag } = worker ??= buildWorker();
    const headers = {
      "content-type": "text/javascript; charset=utf-8",
      "content-security-policy": "default-src 'none'; connect-src 'self'",
      "cache-control": "no-cache",
      "referrer-policy": "same-origin",
      "service-worker-allowed": "/",
      vary: "Accept-Encoding",
      etag,
    };
    return isNotModified(request.headers, { etag })
      ? new Response(null, { status: 304, headers })
      : compressed(bytes, { request, status: 200, headers });
  });
}

function buildWorker(): NonNullable<typeof worker> {
  const hashOf = (text: string) => createHash("sha256").update(text).digest("base64");
  const script = new TextDecoder().decode(requireScript("offline.js").plain);
  const headers = {
    "content-type": "text/html; charset=utf-8",
    "content-security-policy": `default-src 'none'; script-src 'sha256-${hashOf(script)}'; ` +
      `style-src '${styleHash}'; connect-src 'self'; media-src 'self'; worker-src 'self'; ` +
      "img-src data:; base-uri 'none'; frame-ancestors 'none'",
    "cache-control": "no-store",
    "referrer-policy": "same-origin",
  };
  const page = JSON.stringify({ html: String(OfflinePage({ script })), headers });
  const code = new TextDecoder().decode(requireScript("service_worker.js").plain);
  const text = `const offlinePage = ${page};\n${code}`;
  return { bytes: new TextEncoder().encode(text), etag: `W/"${hashOf(text)}"` };
}
