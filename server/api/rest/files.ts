// /api/files: the routes, and the small changes. Uploads are in file_push.ts, downloads in
// file_pull.ts, lists and views in file_views.ts.

import * as v from "valibot";
import { blockListView } from "../../../shared/api/edge_protocol.ts";
import { needMax } from "../../../shared/base/code_limits.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { nameBytesMax, namesAtOnceMax, replicasMax } from "../../../shared/base/limits.ts";
import { allowed, checkOldName } from "../../../shared/base/name.ts";
import { fileAnswer, fileListAnswer, foundFilesAnswer } from "../../../shared/api/file_answers.ts";
import { isOn, text, time, whole } from "../../../shared/api/fields.ts";
import { type App, bytesType, pageQuery, route, routeAction } from "../app/routes.ts";
import { etagOf, writeCondition } from "../http/conditions.ts";
import { poolAsked, timeAsked } from "./asked_pool.ts";
import { pullFile, staleHeader } from "./file_pull.ts";
import { formQuery, pushFile } from "./file_push.ts";
import { createCopiesKnown } from "./copies_known.ts";
import { listFiles, listPast, viewFile } from "./file_views.ts";
import { urlOf } from "../http/plain_request.ts";
import { callerOf, nameFromPath, operationIn, readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import type { Services } from "../app/services.ts";
import { renameCondition } from "./rename_condition.ts";
import { isThumbnailView, thumbnailResponse } from "./thumbnail.ts";
import { asksStale } from "../../../shared/api/stale_reads.ts";
import { keepEmptiedFolders } from "../../engine/access/links/shared_folders.ts";
import { requireCurrent } from "../../engine/files/pool_reads.ts";
import { assertNotSplit } from "../../engine/jobs/folders/split_folders.ts";

/** The query of GET for one file. */
const downloadQuery = {
  view: v.picklist(["info", "blocks", "versions", "thumbnail", "preview", blockListView]),
  screen: text,
  page: text,
  copies: text,
  v: text,
  version: text,
  "version-id": text,
  at: time,
  download: text,
  stale: isOn,
  ...pageQuery,
};

/** The body of PATCH. */
const patchBody = v.strictObject({
  replicas: v.optional(whole(1, replicasMax)),
  need: v.optional(whole(1, needMax)),
});

/** The body of POST: names to find. */
const findBody = v.strictObject({
  names: v.pipe(v.array(v.string()), v.maxLength(namesAtOnceMax)),
});

/** Escapes can double the bytes of a name. */
const findBytesMax = 2 * namesAtOnceMax * nameBytesMax;

/** Segments before the name: `api`, `files`. */
export const filePathSkip = 2;

/** Adds the routes. */
export function routeFiles(app: App, services: Services): void {
  const { pool, own, caller, thumbnails } = services;
  const copiesKnown = createCopiesKnown(services);
  route(app, "GET /api/files", {
    summary: "Names",
    access: "member",
    query: { prefix: text, words: text, copies: text, at: time, ...pageQuery },
    gives: fileListAnswer,
    handle: async ({ req }) => {
      const at = timeAsked(req.raw);
      if (at === undefined) {
        return await listFiles(req.raw, { pool, own, caller, known: copiesKnown() });
      }
      await assertNotSplit({ own, caller }, req.query("prefix") ?? "");
      return await listPast(req.raw, { at, past: services.undoFor(caller).at(at) });
    },
  });
  route(app, "POST /api/files", {
    summary: "Looks up several files by name",
    access: "member",
    query: { stale: isOn },
    body: findBody,
    gives: foundFilesAnswer,
    handle: async (context) => {
      const { names } = await readJson(context.req.raw, findBody, findBytesMax);
      const { items, stale } = await pool.find(names);
      const isAsked = asksStale(urlOf(context.req.raw).searchParams, services.config.staleReads);
      requireCurrent({ name: "these files", stale }, { stale: isAsked });
      const unreadableBlocks = items.length > 0 ? judgeUnreadableBlocks(services) : undefined;
      return jsonResponse({ items, unreadableBlocks }, { headers: staleHeader({ stale }) });
    },
  });
  route(app, "PUT /api/files/*", {
    summary: "Uploads a file, or assigns a name to content that is already stored",
    access: "member",
    query: {
      ...formQuery,
      from: text,
      formerly: text,
      move: isOn,
      like: text,
      operation: text,
      mtime: text,
      mode: text,
    },
    takes: bytesType,
    gives: fileAnswer,
    statuses: [200, 201],
    handle: (context) => pushFile(context.req.raw, services),
  });
  // The framework routes HEAD to GET.
  route(app, "GET /api/files/*", {
    summary:
      "Downloads a file; `view` returns its metadata, versions, blocks, thumbnail or preview",
    access: "member",
    query: downloadQuery,
    answers: bytesType,
    statuses: [200, 206, 304],
    head: true,
    handle: (context) => {
      const request = context.req.raw;
      const name = nameFromPath(request.url, filePathSkip);
      const pool = poolAsked(services, request);
      const view = urlOf(request).searchParams.get("view");
      if (isThumbnailView(view)) {
        return pool.open(name).then((file) => thumbnailResponse(file, { request, thumbnails }));
      }
      return view === null || view === blockListView
        ? pullFile(name, { request, pool })
        : viewFile(name, { request, pool, view, known: copiesKnown() });
    },
  });
  routeAction(app, "DELETE /api/files/*", {
    summary: "Moves a file to the trash; `moved` skips the trash if `to` names an identical file",
    access: "member",
    query: { moved: isOn, to: text, operation: text, save: isOn },
    handle: async (context) => {
      const name = nameFromPath(context.req.url, filePathSkip);
      const condition = writeCondition(context.req.raw.headers);
      const moved = context.req.query("moved") === "1";
      const to = context.req.query("to");
      const movedTo = to && allowed(checkOldName(to));
      const reason = moved
        ? { renamed: { to: movedTo }, isMarker: true }
        : { mayBeSave: context.req.query("save") === "1" };
      const operation = operationIn(context.req.raw);
      await renameCondition(context.req.raw, services)?.(name);
      await pool.remove(name, { ...callerOf(context.req.raw), operation, condition, ...reason });
      await keepEmptiedFolders(services, name);
    },
  });
  route(app, "PATCH /api/files/*", {
    summary: "Changes how many copies a file has, or its erasure code",
    access: "member",
    body: patchBody,
    gives: fileAnswer,
    handle: async (context) => {
      const name = nameFromPath(context.req.url, filePathSkip);
      const { replicas, need } = await readJson(context.req.raw, patchBody);
      if ((replicas ?? need) === undefined) {
        throw new SkyringError("bad_request", "Cannot change file: expected 'replicas' or 'need'");
      }
      const info = await pool.setReplicas(name, replicas, { ...callerOf(context.req.raw), need });
      return jsonResponse(info, { headers: { etag: etagOf(info.cid) } });
    },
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
