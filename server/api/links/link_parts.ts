// /s/parts/<grant>: uploads in parts through an upload link, with the requests of /api/parts.

import type { Context } from "hono";
import { linkUploadAnswer } from "../../../shared/api/link_answers.ts";
import {
  partAnswer,
  partsList,
  partsWish,
  partUploadAnswer,
} from "../../../shared/api/part_answers.ts";
import type { LinkUploads } from "../../engine/access/links/link_uploads.ts";
import type { OpenLink } from "../../engine/access/links/open_link.ts";
import { type App, bytesType, route, routeAction } from "../app/routes.ts";
import type { Connection } from "../http/http_sockets.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { cidsIn, partIn, partParams, sliceIn, sliceQuery } from "../rest/parts.ts";
import { attributesIn } from "../rest/file_push.ts";
import { urlOf } from "../http/plain_request.ts";
import { text } from "../../../shared/api/fields.ts";

/** Adds the routes. `open` checks the grant of a request, and the link's password. */
export function routeLinkParts(
  app: App,
  { uploads, open }: {
    readonly uploads: LinkUploads;
    readonly open: (context: Context<{ Bindings: Connection }>) => Promise<OpenLink>;
  },
): void {
  route(app, "POST /s/parts/:grant", {
    summary: "Starts a multipart upload through an upload link; the size is required",
    access: "public",
    body: partsWish,
    gives: partUploadAnswer,
    handle: async (context) => {
      const [link, { raw }] = [await open(context), context.req];
      const wish = { ...await readJson(raw, partsWish), signal: raw.signal };
      return jsonResponse(await uploads.begin(link, wish));
    },
  });
  route(app, "PUT /s/parts/:grant/:id/:number", {
    summary: "Stores one part through an upload link",
    access: "public",
    params: partParams,
    takes: bytesType,
    gives: partAnswer,
    handle: async (context) => {
      const [link, { id, number }] = [await open(context), context.req.param()];
      return jsonResponse(await uploads.put(link, { id, ...partIn(context.req.raw, number) }));
    },
  });
  route(app, "PATCH /s/parts/:grant/:id/:number", {
    summary: "Starts a part, or appends to it, through an upload link",
    access: "public",
    params: partParams,
    query: sliceQuery,
    takes: bytesType,
    gives: partAnswer,
    handle: async (context) => {
      const [link, { id, number }] = [await open(context), context.req.param()];
      return jsonResponse(await uploads.put(link, { id, ...sliceIn(context.req.raw, number) }));
    },
  });
  route(app, "POST /s/parts/:grant/:id", {
    summary: "Completes an upload through an upload link",
    access: "public",
    query: { mtime: text },
    body: partsList,
    gives: linkUploadAnswer,
    statuses: [201],
    handle: async (context) => {
      const [link, { req }] = [await open(context), context];
      const { mtime } = attributesIn(urlOf(req.raw).searchParams);
      const asked = { id: req.param("id"), cids: await cidsIn(req.raw), signal: req.raw.signal };
      return jsonResponse(await uploads.complete(link, { ...asked, mtime }), { status: 201 });
    },
  });
  routeAction(app, "DELETE /s/parts/:grant/:id", {
    summary: "Cancels an upload through an upload link",
    access: "public",
    handle: async (context) => uploads.abort(await open(context), context.req.param("id")),
  });
}
