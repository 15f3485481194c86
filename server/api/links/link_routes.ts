// /api/links: creates, lists and ends links. /api/shares creates a plain one, as it did before
// links had records.

import * as v from "valibot";
import type { Shaped } from "../../../shared/api/fields.ts";
import { shareAnswer } from "../../../shared/api/file_answers.ts";
import { linkAnswer, linkKinds, linkListAnswer } from "../../../shared/api/link_answers.ts";
import { counted } from "../../../shared/base/words.ts";
import { sizeInput } from "../../../shared/api/inputs.ts";
import {
  changeExpiry,
  endLink,
  linksToFiles,
  type ListedLink,
  listLinks,
} from "../../engine/access/links/link_list.ts";
import { createLink } from "../../engine/access/links/new_links.ts";
import { sharedFilesMax } from "../../engine/access/links/picked_files.ts";
import { linkFields } from "../app/shared_urls.ts";
import { encodeCursor, pageOf, readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { staleHeader } from "../rest/file_pull.ts";
import { type App, pageQuery, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { linkMakerOf, linkPortsOf, ownerOf } from "./link_ports.ts";

/** Milliseconds since the epoch, or a date and time of ISO 8601. */
const expires = v.union([v.number(), v.string()]);
/** A slash ends the names of folders. */
const names = v.pipe(v.array(v.string()), v.minLength(1), v.maxLength(sharedFilesMax));
const shareBody = v.union([
  v.strictObject({ name: v.string(), expires }),
  v.strictObject({ names, expires }),
]);
const linkBody = v.strictObject({
  kind: v.optional(v.picklist(linkKinds), "files"),
  names,
  expires,
  password: v.optional(v.string()),
  bytesMax: v.optional(v.pipe(sizeInput, v.minValue(1))),
  crowd: v.optional(v.boolean()),
  follow: v.optional(v.boolean()),
});
const findBody = v.strictObject({ names });
const changeBody = v.strictObject({ expires });

/** Adds the routes. */
export function routeLinks(app: App, services: Services): void {
  const ports = linkPortsOf(services);
  const create = ({ expires, ...wish }: v.InferOutput<typeof linkBody>, { signal }: Request) =>
    createLink(ports, {
      wish: { ...wish, expiresAt: timeOf(expires) },
      maker: linkMakerOf(services, signal),
    });
  route(app, "POST /api/shares", {
    summary: `Creates a link to the current versions of at most ${counted(sharedFilesMax, "file")}`,
    access: "member",
    body: shareBody,
    gives: shareAnswer,
    statuses: [201],
    handle: async ({ req: { raw } }) => {
      const body = await readJson(raw, shareBody);
      const names = "names" in body ? body.names : [body.name];
      const link = await create({ kind: "files", names, expires: body.expires }, raw);
      const { id, url, subject: cid, expiresAt: expires } = link;
      const place = linkFields(url, raw, services.config);
      return jsonResponse({ ...place, id, cid, expires }, created(link));
    },
  });
  route(app, "POST /api/links", {
    summary: "Creates a link that shares files, shares a folder, or accepts uploads",
    access: "member",
    body: linkBody,
    gives: linkAnswer,
    statuses: [201],
    handle: async ({ req: { raw } }) => {
      const link = await create(await readJson(raw, linkBody), raw);
      return jsonResponse(answerOf(link, raw, services), created(link));
    },
  });
  routeExistingLinks(app, services);
}

function routeExistingLinks(app: App, services: Services): void {
  const ports = linkPortsOf(services);
  route(app, "GET /api/links", {
    summary: "Active links, ordered by initial expiry",
    access: "member",
    query: pageQuery,
    gives: linkListAnswer,
    handle: async ({ req }) => {
      const asked = { ...pageOf(req.url), ...ownerOf(services) };
      const { items, next, stale } = await listLinks(ports, asked);
      const page = {
        items: items.map((one) => answerOf(one, req.raw, services)),
        next: encodeCursor(next),
      };
      return jsonResponse(page, { headers: staleHeader({ stale }) });
    },
  });
  route(app, "POST /api/links/find", {
    summary: "The active links to some current or deleted files",
    access: "member",
    body: findBody,
    gives: linkListAnswer,
    handle: async ({ req }) => {
      const links = await linksToFiles(ports, {
        ...ownerOf(services),
        ...await readJson(req.raw, findBody),
      });
      return jsonResponse({
        items: links.map((one) => answerOf(one, req.raw, services)),
        next: null,
      });
    },
  });
  route(app, "PATCH /api/links/:id", {
    summary: "Changes when a link expires",
    access: "member",
    body: changeBody,
    gives: linkAnswer,
    handle: async ({ req }) => {
      const request = { link: req.param("id"), signal: req.raw.signal, ...ownerOf(services) };
      const expiresAt = timeOf((await readJson(req.raw, changeBody)).expires);
      const link = await changeExpiry(ports, { ...request, expiresAt });
      return jsonResponse(answerOf(link, req.raw, services));
    },
  });
  routeAction(app, "DELETE /api/links/:id", {
    summary: "Revokes a link. The part of its URL after /s/ also works as its ID",
    access: "member",
    handle: async ({ req }) => {
      const link = req.param("id");
      await endLink(ports, { link, signal: req.raw.signal, ...ownerOf(services) });
    },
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
  const { id, kind, names, files, bytes, bytesMax = null, hasPassword, createdAt } = link;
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
    ...link.isFileDeleted && { isFileDeleted: true },
    ...link.lacksAccess && { lacksAccess: true },
    crowd: link.crowd ?? false,
    createdBy: link.maker?.name ?? null,
    createdAt,
    expires: link.expiresAt,
  };
}
