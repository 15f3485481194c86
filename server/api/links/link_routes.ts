// /api/links: creates, lists and ends links.

import { linkApi } from "../../../shared/api/endpoints/link_endpoints.ts";
import type { Shaped } from "../../../shared/api/fields.ts";
import type { linkAnswer } from "../../../shared/api/link_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import {
  changeExpiry,
  endLink,
  linksToFiles,
  type ListedLink,
  listLinks,
} from "../../engine/access/links/link_list.ts";
import { createLink } from "../../engine/access/links/new_links.ts";
import { serve } from "../app/serve.ts";
import { linkFields } from "../app/shared_urls.ts";
import { encodeCursor, pageIn } from "../http/requests.ts";
import { jsonResponse, staleHeader } from "../http/responses.ts";
import type { App } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { linkMakerOf, linkPortsOf } from "./link_ports.ts";
import { isPermanent } from "../../../shared/api/data_set_urls.ts";

/** Adds the routes. */
export function routeLinks(app: App, services: Services): void {
  const ports = linkPortsOf(services);
  for (const endpoint of [linkApi.createLink, linkApi.createShare]) {
    serve(app, endpoint, async ({ body: { name, names, expires, ...wish }, request }) => {
      if ((name === undefined) === (names === undefined)) {
        throw new SkyringError("bad_setting", "Cannot use body: expected either names or name");
      }
      const link = await createLink(ports, {
        wish: {
          ...wish,
          names: names ?? [name ?? ""],
          expiresAt: expires === "never" ? expires : timeOf(expires),
        },
        maker: linkMakerOf(services, request.signal),
      });
      const fixed = link.kind === "files" && !wish.follow && { cid: link.subject };
      return jsonResponse({ ...answerOf(link, request, services), ...fixed }, created(link));
    });
  }
  routeExistingLinks(app, services);
}

function routeExistingLinks(app: App, services: Services): void {
  const { caller } = services;
  const ports = linkPortsOf(services);
  serve(app, linkApi.listLinks, async ({ query, request }) => {
    const { items, next, stale } = await listLinks(ports, {
      ...pageIn(query),
      caller,
      onlyPermanent: query.permanent,
    });
    const page = {
      items: items.map((one) => answerOf(one, request, services)),
      next: encodeCursor(next),
    };
    return jsonResponse(page, { headers: staleHeader({ stale }) });
  });
  serve(app, linkApi.findLinks, async ({ body, request }) => {
    const links = await linksToFiles(ports, { ...body, caller });
    return jsonResponse({
      items: links.map((one) => answerOf(one, request, services)),
      next: null,
    });
  });
  serve(app, linkApi.setLinkExpiry, async ({ params, body, request }) => {
    const change = { link: params.id, signal: request.signal, caller };
    const expiresAt = timeOf(body.expires);
    const link = await changeExpiry(ports, { ...change, expiresAt });
    return jsonResponse(answerOf(link, request, services));
  });
  serve(app, linkApi.revokeLink, async ({ params, request }) => {
    await endLink(ports, { link: params.id, signal: request.signal, caller });
  });
}

function timeOf(given: number | string): number {
  return typeof given === "number" ? given : Date.parse(given);
}

function created({ url }: ListedLink): { status: number; headers: Record<string, string> } {
  return { status: 201, headers: { location: url } };
}

function answerOf(
  link: ListedLink,
  request: Request,
  { config }: Services,
): Shaped<typeof linkAnswer> {
  const { id, kind, names, files, bytes, bytesMax = null, hasPassword, createdAt, pausedBy } = link;
  return {
    id,
    kind,
    ...link.url === "" ? { url: "" } : linkFields(link.url, request, config),
    names,
    files,
    bytes,
    bytesMax,
    hasPassword,
    follow: link.fileId !== undefined,
    ...link.pause && { isFolderDeleted: true },
    ...pausedBy === "file-deleted" && { isFileDeleted: true },
    ...pausedBy === "no-access" && { lacksAccess: true },
    ...pausedBy && { pausedBy },
    crowd: link.crowd ?? false,
    ...link.dataSet && { cid: link.dataSet, isDataSet: true },
    ...isPermanent(link.expiresAt) && { isPermanent: true },
    createdBy: link.maker?.name ?? link.publisher ?? null,
    createdAt,
    expires: link.expiresAt,
  };
}
