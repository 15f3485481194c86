// /api/links: creates, lists and ends links.

import * as v from "valibot";
import type { Shaped } from "../../../shared/api/fields.ts";
import { linkAnswer, linkKinds, linkListAnswer } from "../../../shared/api/link_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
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
const linkBody = v.strictObject({
  kind: v.optional(v.picklist(linkKinds), "files"),
  names: v.optional(names),
  name: v.optional(v.pipe(v.string(), v.description("A single name, instead of `names`"))),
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
  for (const path of ["links", "shares"] as const) {
    route(app, `POST /api/${path}`, {
      summary: path === "links"
        ? "Creates a link that shares files, shares a folder, or accepts uploads"
        : "Another name for /api/links",
      access: "member",
      body: linkBody,
      gives: linkAnswer,
      statuses: [201],
      handle: async ({ req: { raw } }) => {
        const { name, names, expires, ...wish } = await readJson(raw, linkBody);
        if ((name === undefined) === (names === undefined)) {
          throw new SkyringError("bad_setting", "Cannot use body: expected either names or name");
        }
        const link = await createLink(ports, {
          wish: { ...wish, names: names ?? [name ?? ""], expiresAt: timeOf(expires) },
          maker: linkMakerOf(services, raw.signal),
        });
        const fixed = wish.kind === "files" && !wish.follow && { cid: link.subject };
        return jsonResponse({ ...answerOf(link, raw, services), ...fixed }, created(link));
      },
    });
  }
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
