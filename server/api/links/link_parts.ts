// /s/parts/<grant>: uploads in parts through an upload link, with the requests of /api/parts.

import { partApi } from "../../../shared/api/endpoints/part_endpoints.ts";
import { partsList, partsListBytesMax, partsWish } from "../../../shared/api/part_answers.ts";
import type { LinkUploads } from "../../engine/access/links/link_uploads.ts";
import type { OpenLink } from "../../engine/access/links/open_link.ts";
import type { App } from "../app/routes.ts";
import { serve } from "../app/serve.ts";
import type { Connection } from "../http/http_sockets.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { partIn } from "../rest/files/parts.ts";

interface LinkRequest {
  readonly params: { readonly grant: string };
  readonly request: Request;
  readonly connection: Connection;
}

/** Adds the routes. `open` checks the grant of a request, and the link's password. */
export function routeLinkParts(
  app: App,
  { uploads, open }: {
    readonly uploads: LinkUploads;
    readonly open: (asked: LinkRequest) => Promise<OpenLink>;
  },
): void {
  serve(app, partApi.startLinkUpload, async (asked) => {
    const link = await open(asked);
    const wish = { ...await readJson(asked.request, partsWish), signal: asked.request.signal };
    return jsonResponse(await uploads.begin(link, wish));
  });
  serve(app, partApi.putLinkPart, async (asked) => {
    const [link, { id, number }] = [await open(asked), asked.params];
    return jsonResponse(await uploads.put(link, { id, ...partIn(asked.request, number) }));
  });
  serve(app, partApi.appendToLinkPart, async (asked) => {
    const [link, { id, number }] = [await open(asked), asked.params];
    const slice = { ...partIn(asked.request, number), after: asked.query.after };
    return jsonResponse(await uploads.put(link, { id, ...slice }));
  });
  serve(app, partApi.completeLinkUpload, async (asked) => {
    const link = await open(asked);
    const { params: { id }, query, request } = asked;
    const { parts: cids } = await readJson(request, partsList, partsListBytesMax);
    const done = await uploads.complete(link, { id, cids, signal: request.signal, ...query });
    return jsonResponse(done, { status: 201 });
  });
  serve(
    app,
    partApi.cancelLinkUpload,
    async (asked) => uploads.abort(await open(asked), asked.params.id),
  );
}
