// /api/blocks: one block's raw bytes by CID, and the list of what this node still wants. HEAD only
// asks the members who has the block.

import * as v from "valibot";
import { SkyringError } from "../../../shared/base/errors.ts";
import { isOn } from "../../../shared/api/fields.ts";
import { wantedListAnswer } from "../../../shared/api/ring_answers.ts";
import { type App, pageQuery, route } from "../app/routes.ts";
import { lasting } from "../http/caching.ts";
import { etagOf, isNotModified } from "../http/conditions.ts";
import { knownDigest } from "../http/digests.ts";
import { dispositionOf } from "../../../shared/files/media_types.ts";
import { encodeCursor, pageOf, parseCid, refuseServiceWorker } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import type { Services } from "../app/services.ts";

/** Type of a block's bytes, as the IPFS trustless gateway names it. */
export const rawBlockType = "application/vnd.ipld.raw";

/** Adds the routes. */
export function routeBlocks(app: App, services: Services): void {
  const { wanted } = services;
  route(app, "GET /api/blocks", {
    summary: "Blocks that this node still has to fetch",
    query: { state: v.literal("wanted"), ...pageQuery },
    gives: wantedListAnswer,
    handle: (context) => {
      const { url } = context.req.raw;
      if (new URL(url).searchParams.get("state") !== "wanted") {
        throw new SkyringError("bad_setting", "Cannot list blocks: expected state=wanted");
      }
      const { limit, after } = pageOf(url);
      const page = wanted(after, limit);
      return jsonResponse({ items: page.items, next: encodeCursor(page.next) });
    },
  });
  route(app, "GET /api/blocks/:cid", {
    summary: "The content of one block; with `quick`, HEAD is faster but may miss the block",
    access: "member",
    query: { quick: isOn },
    answers: "application/vnd.ipld.raw",
    statuses: [200, 304],
    head: true,
    handle: async (context) => {
      const request = context.req.raw;
      refuseServiceWorker(request.headers);
      const cid = parseCid(context.req.param("cid"));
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
          isQuick: context.req.query("quick") === "1",
        });
        if (held.length > 0) return new Response(null, { headers });
        throw new SkyringError("not_found", `Cannot find block ${cid}: no node has it`);
      }
      const bytes = await services.pool.block(cid, request.signal);
      const digest = knownDigest(cid);
      if (digest !== undefined) headers["repr-digest"] = digest;
      headers["content-length"] = String(bytes.length);
      return new Response(new Uint8Array(bytes), { headers });
    },
  });
}
