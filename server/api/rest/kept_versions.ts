// /api/versions: the versions that a bucket keeps of one name, and their locks.

import { isOn, text } from "../../../shared/api/fields.ts";
import { fileAnswer } from "../../../shared/api/file_answers.ts";
import {
  type KeptRow,
  keptVersionListAnswer,
  lockChangeShape,
} from "../../../shared/api/version_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { allowed, checkOldName } from "../../../shared/base/name.ts";
import type { VersionInfo } from "../../engine/files/pool.ts";
import { restoreVersion } from "../../engine/files/trash.ts";
import { callerOf, encodeCursor, pageOf, readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { staleHeader } from "./file_pull.ts";
import { type App, pageQuery, route } from "./routes.ts";
import type { Services } from "./services.ts";

const oneVersion = { name: text, id: text };

/** Adds the routes. */
export function routeKeptVersions(app: App, { pool }: Services): void {
  route(app, "GET /api/versions", {
    summary: "The versions that a bucket with versioning keeps of a name",
    query: { name: text, ...pageQuery },
    gives: keptVersionListAnswer,
    handle: async ({ req }) => {
      const name = allowed(checkOldName(req.query("name") ?? ""));
      const { limit, after: versionId } = pageOf(req.url);
      const after = versionId === undefined ? undefined : { name, versionId };
      const page = await pool.kept.list({
        prefix: name,
        isExact: true,
        after,
        limit,
        fresh: !after,
      });
      const items = page.items.flatMap((item) =>
        item.kind === "version" ? rowOf(item.version) : []
      );
      const next = encodeCursor(page.next?.versionId ?? null);
      return jsonResponse({ items, next }, { headers: staleHeader(page) });
    },
  });
  route(app, "POST /api/versions", {
    summary: "Makes a copy of a kept version the present one",
    query: oneVersion,
    gives: fileAnswer,
    handle: async ({ req }) => jsonResponse(await restoreVersion(pool, orderOf(req.raw))),
  });
  route(app, "DELETE /api/versions", {
    summary: "Removes a version or a delete marker; bypass overrides governance mode",
    query: { ...oneVersion, bypass: isOn },
    statuses: [204],
    handle: async ({ req }) => {
      const order = orderOf(req.raw);
      await pool.kept.remove(order.name, order);
      return new Response(null, { status: 204 });
    },
  });
  route(app, "PATCH /api/versions", {
    summary: "Changes the retention or the legal hold of a version",
    query: { ...oneVersion, bypass: isOn },
    body: lockChangeShape,
    statuses: [204],
    handle: async ({ req }) => {
      const order = orderOf(req.raw);
      const { retention, legalHold } = await readJson(req.raw, lockChangeShape);
      const lock = {
        ...(retention !== undefined && { retention: retention ?? undefined }),
        ...(legalHold !== undefined && { legalHold }),
      };
      await pool.kept.setLock(order.name, { ...order, lock });
      return new Response(null, { status: 204 });
    },
  });
}

/** A version as the API and the dashboard show it. */
export function rowOf(
  { versionId: id, isLatest, writtenAt, file }: VersionInfo,
): KeptRow {
  const { cid = null, size = 0, retention = null, legalHold = false } = file ?? {};
  return { id, isLatest, writtenAt, cid, size, retention, legalHold };
}

function orderOf(request: Request) {
  const query = new URL(request.url).searchParams;
  const name = allowed(checkOldName(query.get("name") ?? ""));
  const versionId = query.get("id") ?? "";
  if (versionId === "") {
    throw new SkyringError("bad_request", "Cannot tell the version: id is missing");
  }
  return { name, versionId, bypassesGovernance: query.get("bypass") === "1", ...callerOf(request) };
}
