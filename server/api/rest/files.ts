// /api/files: the routes, and the small changes. Uploads are in file_push.ts, downloads in
// file_pull.ts, lists and views in file_views.ts.

import * as v from "valibot";
import { nameBytesMax, namesAtOnceMax, replicasMax } from "../../../shared/base/limits.ts";
import type { App } from "./routes.ts";
import { etagOf, writeCondition } from "../http/conditions.ts";
import { pullFile, staleHeader } from "./file_pull.ts";
import { pushFile } from "./file_push.ts";
import { createCopiesKnown } from "./copies_known.ts";
import { listFiles, viewFile } from "./file_views.ts";
import { urlOf } from "../http/plain_request.ts";
import { callerOf, nameFromPath, readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import type { Services } from "./services.ts";

/** The body of PATCH. */
export const patchBody = v.strictObject({
  replicas: v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(replicasMax)),
});

/** The body of POST: names to find. */
export const findBody = v.strictObject({
  names: v.pipe(v.array(v.string()), v.maxLength(namesAtOnceMax)),
});

/** Escapes can double the bytes of a name. */
const findBytesMax = 2 * namesAtOnceMax * nameBytesMax;

/** Segments before the name: `api`, `files`. */
export const filePathSkip = 2;

/** Adds the routes. @throws never */
export function routeFiles(app: App, services: Services): void {
  const { pool } = services;
  const copiesKnown = createCopiesKnown(services);
  app.get("/api/files", ({ req }) => listFiles(req.raw, { pool, known: copiesKnown() }));
  app.post("/api/files", async (context) => {
    const { names } = await readJson(context.req.raw, findBody, findBytesMax);
    const { items, stale } = await pool.find(names);
    return jsonResponse({ items }, { headers: staleHeader({ stale }) });
  });
  app.put("/api/files/*", (context) => pushFile(context.req.raw, pool));
  // The framework routes HEAD to GET.
  app.get("/api/files/*", (context) => {
    const request = context.req.raw;
    const name = nameFromPath(request.url, filePathSkip);
    const view = urlOf(request).searchParams.get("view");
    return view === null
      ? pullFile(name, { request, pool })
      : viewFile(name, { request, pool, view, known: copiesKnown() });
  });
  app.delete("/api/files/*", async (context) => {
    const name = nameFromPath(context.req.url, filePathSkip);
    const condition = writeCondition(context.req.raw.headers);
    const moved = context.req.query("moved") === "1";
    await pool.remove(name, { ...callerOf(context.req.raw), condition, moved });
    return new Response(null, { status: 204 });
  });
  app.patch("/api/files/*", async (context) => {
    const name = nameFromPath(context.req.url, filePathSkip);
    const { replicas } = await readJson(context.req.raw, patchBody);
    const info = await pool.setReplicas(name, replicas, callerOf(context.req.raw));
    return jsonResponse(info, { headers: { etag: etagOf(info.cid) } });
  });
}
