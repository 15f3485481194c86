// /api/files: the routes, and the small changes. Uploads are in file_push.ts, downloads in
// file_pull.ts, lists and views in file_views.ts.

import { blockListView } from "../../../../shared/api/edge_protocol.ts";
import { fileApi } from "../../../../shared/api/endpoints/file_endpoints.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { allowed, checkOldName } from "../../../../shared/base/name.ts";
import { keepEmptiedFolders } from "../../../engine/access/links/shared_folders.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import { etagOf } from "../../http/conditions.ts";
import { poolAsked } from "./asked_pool.ts";
import { pullFile } from "./file_pull.ts";
import { pushFile } from "./file_push.ts";
import { createCopiesKnown } from "./copies_known.ts";
import { listFiles, listPast, viewFile } from "./file_views.ts";
import { callerOf, checkedName } from "../../http/requests.ts";
import { jsonResponse, staleHeader } from "../../http/responses.ts";
import type { Services } from "../../app/services.ts";
import { unlessLocked } from "./lock_condition.ts";
import { renameCondition } from "./rename_condition.ts";
import { isThumbnailView, thumbnailResponse } from "./thumbnail.ts";
import { requireCurrent } from "../../../engine/files/pool_reads.ts";
import { assertNotSplit } from "../../../engine/jobs/folders/split_folders.ts";

/** Adds the routes. */
export function routeFiles(app: App, services: Services): void {
  const { pool, own, caller, thumbnails } = services;
  const copiesKnown = createCopiesKnown(services);
  serve(app, fileApi.listFiles, async ({ query }) => {
    const { at, prefix } = query;
    if (at === undefined) {
      return await listFiles(query, { pool, own, caller, known: copiesKnown() });
    }
    await assertNotSplit({ own, caller }, prefix);
    return await listPast(query, { at, past: services.undoFor(caller).at(at) });
  });
  serve(app, fileApi.findFiles, async ({ query, body }) => {
    const { names } = body;
    const { items, stale } = await pool.find(names);
    const isAsked = query.stale ?? services.config.staleReads ?? false;
    requireCurrent({ name: "these files", stale }, { stale: isAsked });
    const unreadableBlocks = items.length > 0 ? judgeUnreadableBlocks(services) : undefined;
    return jsonResponse({ items, unreadableBlocks }, { headers: staleHeader({ stale }) });
  });
  serve(app, fileApi.uploadFile, (asked) => pushFile(asked, services));
  // The framework routes HEAD to GET.
  serve(app, fileApi.getFile, ({ params, query, request }) => {
    const name = checkedName(params.name, checkOldName);
    const pool = poolAsked(services, { request, query });
    const { view } = query;
    if (isThumbnailView(view)) {
      return pool.open(name).then((file) =>
        thumbnailResponse(file, { request, query, thumbnails })
      );
    }
    return view === undefined || view === blockListView
      ? pullFile(name, { request, pool, query })
      : viewFile(name, { request, pool, query, known: copiesKnown() });
  });
  serve(app, fileApi.deleteFile, async ({ params, query, request }) => {
    const name = checkedName(params.name, checkOldName);
    const { moved, to, operation, save } = query;
    const movedTo = to && allowed(checkOldName(to));
    const reason = moved ? { renamed: { to: movedTo }, isMarker: true } : { mayBeSave: save };
    await unlessLocked({ request, now: services.now }, async ({ condition }) => {
      await renameCondition(request, services)?.(name);
      await pool.remove(name, { ...callerOf(request), operation, condition, ...reason });
    });
    await keepEmptiedFolders(services, name);
  });
  serve(app, fileApi.setFileCopies, async ({ params, body, request }) => {
    const name = checkedName(params.name, checkOldName);
    const { replicas, need } = body;
    if ((replicas ?? need) === undefined) {
      throw new SkyringError("bad_request", "Cannot change file: expected 'replicas' or 'need'");
    }
    const info = await pool.setReplicas(name, replicas, { ...callerOf(request), need });
    return jsonResponse(info, { headers: { etag: etagOf(info.cid) } });
  });
}

/** Whether health reports unreadable blocks, and whether an offline member may have them. */
function judgeUnreadableBlocks({ health, nodes }: Services): "lost" | "offline" | undefined {
  const problem = health.recentReport().problems.find(({ code }) => code === "blocks_unavailable");
  if (problem === undefined) return undefined;
  // The problem also names expelled nodes, for which the pool no longer waits.
  const members = new Set(nodes().map(({ id }) => id));
  return problem.nodes.some(({ id }) => members.has(id)) ? "offline" : "lost";
}
