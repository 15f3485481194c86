// /api/blocks: one block's raw bytes by CID, and the list of what this node still wants. HEAD only
// asks the members who has the block.

import { blockApi } from "../../../../shared/api/endpoints/block_endpoints.ts";
import { only } from "../../../../shared/base/bytes.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import { lasting } from "../../http/caching.ts";
import { etagOf, isNotModified } from "../../http/conditions.ts";
import { knownDigest } from "../../http/digests.ts";
import { dispositionOf } from "../../../../shared/files/media_types.ts";
import { encodeCursor, pageIn, parseCid, refuseServiceWorker } from "../../http/requests.ts";
import { jsonResponse, piecesResponse } from "../../http/responses.ts";
import type { Services } from "../../app/services.ts";

/** Type of a block's bytes, as the IPFS trustless gateway names it. */
export const rawBlockType = "application/vnd.ipld.raw";

/** Adds the routes. */
export function routeBlocks(app: App, services: Services): void {
  const { wanted } = services;
  serve(app, blockApi.listWantedBlocks, ({ query }) => {
    const { limit, after } = pageIn(query);
    const page = wanted(after, limit);
    return jsonResponse({ items: page.items, next: encodeCursor(page.next) });
  });
  serve(app, blockApi.getBlock, async ({ params, query, request }) => {
    refuseServiceWorker(request.headers);
    const cid = parseCid(params.cid);
    const headers: Record<string, string> = {
      "content-type": rawBlockType,
      "content-disposition": dispositionOf("attachment", `${cid}.bin`),
      ...lasting({ open: false }),
      etag: etagOf(cid),
      "x-content-type-options": "nosniff",
    };
    if (isNotModified(request.headers, { etag: etagOf(cid) })) {
      const kept = { ...lasting({ open: false }), etag: etagOf(cid) };
      return new Response(null, { status: 304, headers: kept });
    }
    if (request.method === "HEAD") {
      const [held = []] = await services.holders([cid], {
        isQuick: query.quick,
      });
      if (held.length > 0) return new Response(null, { headers });
      throw new SkyringError("not_found", `Cannot find block ${cid}: no node has it`);
    }
    const bytes = await services.pool.block(cid, request.signal, { isSentOnce: true });
    const digest = knownDigest(cid);
    if (digest !== undefined) headers["repr-digest"] = digest;
    headers["content-length"] = String(bytes.length);
    return piecesResponse(only(bytes), { status: 200, headers });
  });
}
