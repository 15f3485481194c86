// /api/versions: the versions that a bucket keeps, and their locks.

import { versionApi } from "../../../../shared/api/endpoints/version_endpoints.ts";
import type { KeptRow } from "../../../../shared/api/version_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { allowed, checkOldName } from "../../../../shared/base/name.ts";
import { nullVersion } from "../../../../shared/files/file_history.ts";
import type {
  VersionInfo,
  VersionOrder,
  VersionQuery,
} from "../../../engine/files/version_queries.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";
import { serve } from "../../app/serve.ts";
import { callerOf, encodeCursor, invalidCursor, pageIn } from "../../http/requests.ts";
import { jsonResponse, staleHeader } from "../../http/responses.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";

/** Adds the routes. */
export function routeKeptVersions(app: App, services: Services): void {
  const { pool } = services;
  serve(app, versionApi.listKeptVersions, async ({ query }) => {
    const { name, prefix } = query;
    if ((name === undefined) === (prefix === undefined)) {
      throw new SkyringError(
        "bad_request",
        "Cannot list versions: give either 'name' or 'prefix'",
      );
    }
    const { items, next, ...page } = await keptPage(pool, {
      prefix: prefix ?? allowed(checkOldName(name ?? "")),
      isExact: prefix === undefined,
      ...pageIn(query),
    });
    return jsonResponse({ items, next }, { headers: staleHeader(page) });
  });
  serve(app, versionApi.restoreKeptVersion, async ({ query, request }) => {
    const { name, versionId } = orderOf(query, request);
    return jsonResponse((await pool.restore(name, { versionId }, callerOf(request))).info);
  });
  serve(app, versionApi.deleteKeptVersion, async ({ query, request }) => {
    await deleteKeptVersion(services, orderOf(query, request));
  });
  serve(app, versionApi.lockKeptVersion, async ({ query, body, request }) => {
    const order = orderOf(query, request);
    const { retention, legalHold } = body;
    const lock = {
      ...(retention !== undefined && { retention: retention ?? undefined }),
      ...(legalHold !== undefined && { legalHold }),
    };
    await pool.kept.setLock(order.name, { ...order, lock });
  });
}

/** Deletes a version or a delete marker, and logs that. @throws as KeptVersions.remove() */
export function deleteKeptVersion(
  services: Services,
  order: VersionOrder & { readonly name: string; readonly versionId: string },
): Promise<VersionInfo> {
  const deed = { action: "version.delete", subject: order.name, detail: order.versionId };
  return withAudit(
    services,
    { ...deed, isLogged: ({ file }) => file !== undefined },
    () => services.pool.kept.remove(order.name, order),
  );
}

/** One page of versions. A cursor is an id, which has no space, and then the name. */
export async function keptPage(
  pool: Pick<Pool, "kept">,
  { after: cursor, ...query }: Pick<VersionQuery, "prefix" | "isExact" | "limit"> & {
    readonly after: string | undefined;
  },
): Promise<{ readonly items: KeptRow[]; readonly next: string | null; readonly stale: boolean }> {
  const [, versionId, name] = /^(\S*) (.*)$/s.exec(cursor ?? "") ?? [];
  if (cursor !== undefined && name === undefined) throw invalidCursor();
  const after = name === undefined ? undefined : { name, ...(versionId && { versionId }) };
  const { items, next, stale } = await pool.kept.list({ ...query, after, fresh: !after });
  const versions = items.flatMap((item) => item.kind === "version" ? item.version : []);
  return {
    items: versions.filter((one) => !isPlainMark(one)).map(rowOf),
    next: encodeCursor(next && `${next.versionId ?? ""} ${next.name}`),
    stale,
  };
}

/** A version as the API and the dashboard show it. */
export function rowOf(
  { name, versionId: id, isLatest, writtenAt, file, by }: VersionInfo,
): KeptRow {
  const { cid = null, size = 0, retention = null, legalHold = false } = file ?? {};
  return {
    name,
    id,
    isLatest,
    writtenAt,
    cid,
    size,
    retention,
    legalHold,
    ...(by && { by }),
  };
}

/** Whether this is only the mark of a folder, which nobody needs to restore or delete by its id. */
function isPlainMark({ name, versionId, isLatest, file }: VersionInfo): boolean {
  return name.endsWith("/") && isLatest && versionId === nullVersion && file !== undefined;
}

function orderOf(
  { name: given, id: versionId, bypass = false }: {
    readonly name: string;
    readonly id: string;
    readonly bypass?: boolean;
  },
  request: Request,
) {
  const name = allowed(checkOldName(given));
  if (versionId === "") {
    throw new SkyringError("bad_request", "Cannot identify the version: id is missing");
  }
  return { name, versionId, bypassesGovernance: bypass, ...callerOf(request) };
}
