// An upload link over HTTP: its page, one file by PUT, and the form of a browser without script.

import { visitApi } from "../../../shared/api/endpoints/visit_endpoints.ts";
import { isRefusal, SkyringError } from "../../../shared/base/errors.ts";
import { LinkUploadPage } from "../../../web/pages/access/link_upload.tsx";
import type { LinkUploads } from "../../engine/access/links/link_uploads.ts";
import { openLink } from "../../engine/access/links/open_link.ts";
import { baseOf } from "../../../shared/base/paths.ts";
import { formParts } from "../http/form_parts.ts";
import { parseParameters } from "../http/parameter_values.ts";
import { chunksOf, urlOf } from "../http/plain_request.ts";
import { statusOf } from "../http/problems.ts";
import { callerOf, contentLength } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { wantsPage } from "../../../shared/peer/link_request.ts";
import { type LinkVisit, visitorPage } from "./link_visit.ts";
import { inlineScript } from "../app/tab_bundle.ts";
import { freeSpaceIn } from "../app/free_space.ts";

/** Answers any request for an upload link. @throws {SkyringError} as LinkUploads.store() */
export async function answerUpload(visit: LinkVisit, uploads: LinkUploads): Promise<Response> {
  const { request, link, name } = visit;
  const { method, signal, headers } = request;
  if (method === "PUT") {
    const { mtime, type = headers.get("content-type") } = parseParameters(
      visitApi.uploadThroughLink.query,
      urlOf(request).searchParams,
    );
    const file = {
      name,
      mtime,
      type,
      bytes: chunksOf(request),
      contentLength: contentLength(headers),
      request: callerOf(request).request,
    };
    return jsonResponse({ size: await uploads.store({ link, signal, ...file }) }, { status: 201 });
  }
  if (name !== "") {
    throw new SkyringError("forbidden", "Cannot download: this link only accepts uploads");
  }
  if (method !== "POST") return await uploadPage(visit, { stored: [] });
  const stored: { name: string; size: number }[] = [];
  try {
    for await (const { filename: name, bytes } of formParts(request)) {
      // A browser sends an empty part if no file was chosen.
      if (!name) { for await (const _ of bytes); }
      else {
        const size = await uploads.store({ link, name, bytes, contentLength: undefined, signal });
        stored.push({ name, size });
      }
    }
  } catch (error) {
    if (!isRefusal(error) || !wantsPage(request)) throw error;
    return await uploadPage(visit, { stored, error });
  }
  if (wantsPage(request)) return await uploadPage(visit, { stored });
  return jsonResponse({ size: stored.reduce((sum, { size }) => sum + size, 0) }, { status: 201 });
}

async function uploadPage(
  { ports, link, root, request, services }: LinkVisit,
  { stored, error }: { stored: readonly { name: string; size: number }[]; error?: SkyringError },
): Promise<Response> {
  const { record } = request.method === "POST" ? await openLink(ports, link) : link;
  const allowance = (record?.bytesMax ?? 0) - (record?.bytes ?? 0);
  const free = await freeSpaceIn(services, record?.folder ?? "");
  const view = {
    folder: baseOf(record?.folder ?? ""),
    maker: record?.maker?.name ?? null,
    bytesLeft: Math.min(allowance, free.bytes),
    expiresAt: link.expiresAt,
    action: root,
    stored,
    refusal: error === undefined ? null : `${error.message}.`,
  };
  const script = inlineScript("link_upload.js");
  const html = LinkUploadPage({ script, view });
  return visitorPage(html, { script, status: error === undefined ? 200 : statusOf(error.code) });
}
