// Replaces a gateway's 503 by a page when a browser asks for one and no node is ready.

import { NoNodePage } from "../../../web/pages/pool/orders/no_node.tsx";
import { stampForms } from "../../api/app/form_stamps.ts";
import type { ClusterWord } from "../../api/app/gateway_word.ts";
import { lonePage, wantsHtml } from "../../api/app/login.ts";

const reloadSeconds = 5;

/** Whether this response would show a browser's user nothing but a problem document. */
export function needsNoNodePage(request: Request, { status, headers }: Response): boolean {
  return status === 503 && request.method === "GET" && wantsHtml(request) &&
    headers.get("content-type")?.startsWith("text/html") !== true;
}

/** The page, which reloads itself. `cluster` is null unless the visitor may start processes. */
export function noNodePage(
  request: Request,
  { isCluster, cluster }: { readonly isCluster: boolean; readonly cluster: ClusterWord | null },
): Response {
  const { processes = null, refusal = null } = cluster ?? {};
  const html = stampForms(String(NoNodePage({ isCluster, processes, refusal })), request);
  const page = lonePage(html, 503);
  page.headers.set("refresh", String(reloadSeconds));
  page.headers.set("retry-after", String(reloadSeconds));
  return page;
}
