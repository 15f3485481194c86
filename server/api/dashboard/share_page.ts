// Shows people a page behind a share link. Programs, and the page's own picture, get the bytes from
// the same address (shares.ts).

import type { Cid } from "../../../shared/base/ids.ts";
import { SharedListPage, SharePage } from "../../../web/pages/share_page.tsx";
import { decodeSegments, nameFromPath } from "../http/requests.ts";
import { textResponse } from "../http/responses.ts";
import { hasSession } from "../http/session.ts";
import type { App } from "../rest/routes.ts";
import type { Services } from "../rest/services.ts";
import { archiveOf, readSharedFiles } from "../rest/shared_files.ts";
import { openGrant, sharePath } from "../rest/share_grant.ts";
import { isShareVisit } from "../rest/shares.ts";
import { styleSheet } from "./static_files.ts";
import { canSeed } from "./tab_bundle.ts";
import { previewKind } from "./ui_preview.ts";

/** Adds the route, which must come before that of the bytes. @throws never */
export function routeSharePage(app: App, services: Services): void {
  const { shareKey, pool, now } = services;
  app.get("/s/*", async ({ req }, next) => {
    const { pathname } = new URL(req.url);
    const isList = pathname.endsWith("/");
    if (!isList && !isShareVisit(req.raw)) return await next();
    const [text = ""] = decodeSegments(req.url, 1);
    const name = nameFromPath(req.url, 2);
    const key = shareKey();
    const { cid, expiresAt } = openGrant(text, { name, key, now: now() });
    const { signal } = req.raw;
    const download = `${pathname}?download=1`;
    if (isList) {
      const files = await readSharedFiles(cid, pool, signal);
      const title = name.slice(0, -1);
      if (!isShareVisit(req.raw)) return archiveOf(files, { pool, name: title, signal });
      const links = files.map((file) => ({
        ...file,
        href: sharePath({ ...file, expiresAt }, key),
      }));
      return pageOf(
        SharedListPage({ style: styleSheet.text, title, links, expiresAt, download }),
      );
    }
    const { info: { size } } = await pool.openCid(cid, signal);
    const view = {
      name,
      size,
      cid,
      expiresAt,
      preview: previewKind(name, size),
      bytes: `${pathname}?raw=1`,
      download,
      seeds: await nameToSeed(services, { request: req.raw, name, cid }),
    };
    return pageOf(SharePage({ style: styleSheet.text, view }));
  });
}

function pageOf(html: unknown): Response {
  return textResponse(String(html), {
    type: "text/html; charset=utf-8",
    headers: {
      "content-security-policy": `default-src 'none'; style-src '${styleSheet.source}'; ` +
        "img-src 'self'; media-src 'self'; base-uri 'none'; form-action 'none'; " +
        "frame-ancestors 'none'; object-src 'none'",
      "x-frame-options": "DENY",
      "cache-control": "private, no-store",
      "referrer-policy": "no-referrer",
      vary: "Sec-Fetch-Dest",
    },
  });
}

/** The file's full name for visitors who may seed it; null for strangers, and if it has changed. */
async function nameToSeed(
  services: Services,
  { request, name, cid }: { readonly request: Request; readonly name: string; readonly cid: Cid },
): Promise<string | null> {
  const { config: { token }, now, pool } = services;
  if (!canSeed() || !hasSession(request.headers, { token, now: now() })) return null;
  const words = name.split(/\s+/);
  const { items } = await pool.list({
    prefix: "",
    words,
    after: undefined,
    limit: 100,
    counted: false,
  });
  return items.find((file) => file.cid === cid)?.name ?? null;
}
