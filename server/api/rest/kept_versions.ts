// /api/versions: the versions that a bucket keeps, and their locks.

import { isOn, text } from "../../../shared/api/fields.ts";
import { fileAnswer } from "../../../shared/api/file_answers.ts";
import {
  type KeptRow,
  keptVersionListAnswer,
  lockChangeShape,
} from "../../../shared/api/version_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { allowed, checkOldName } from "../../../shared/base/name.ts";
import { nullVersion } from "../../../shared/files/file_history.ts";
import type { Pool, VersionInfo, VersionQuery } from "../../engine/files/pool.ts";
import { withAudit } from "../../engine/access/people/pending_commands.ts";
import { callerOf, encodeCursor, invalidCursor, pageOf, readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { staleHeader } from "./file_pull.ts";
import { type App, pageQuery, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";

const oneVersion = { name: text, id: text };

/** Adds the routes. */
export function routeKeptVersions(app: App, services: Services): void {
  const { pool } = services;
  route(app, "GET /api/versions", {
    summary: "The kept versions of one file, or of all files with a prefix",
    access: "member",
    query: { name: text, prefix: text, ...pageQuery },
    gives: keptVersionListAnswer,
    handle: async ({ req }) => {
      const [name, prefix] = [req.query("name"), req.query("prefix")];
      if ((name === undefined) === (prefix === undefined)) {
        throw new SkyringError(
          "bad_request",
          "Cannot list versions: give either 'name' or 'prefix'",
        );
      }
      const { items, next, ...page } = await keptPage(pool, {
        prefix: prefix ?? allowed(checkOldName(name ?? "")),
        isExact: prefix === undefined,
        ...pageOf(req.url),
      });
      return jsonResponse({ items, next }, { headers: staleHeader(page) });
    },
  });
  route(app, "POST /api/versions", {
    summary: "Restores a kept version as the current one",
    access: "member",
    query: oneVersion,
    gives: fileAnswer,
    async handle({ req }) {
      const { name, versionId, request, signal } = orderOf(req.raw);
      return jsonResponse((await pool.restore(name, { versionId }, { request, signal })).info);
    },
  });
  routeAction(app, "DELETE /api/versions", {
    summary: "Removes a version or a delete marker; `bypass` overrides governance mode",
    access: "member",
    query: { ...oneVersion, bypass: isOn },
    handle: async ({ req }) => {
      const order = orderOf(req.raw);
      const deed = { action: "version.delete", subject: order.name, detail: order.versionId };
      await withAudit(
        services,
        { ...deed, isLogged: ({ file }) => file !== undefined },
        () => pool.kept.remove(order.name, order),
      );
    },
  });
  routeAction(app, "PATCH /api/versions", {
    summary: "Changes the retention or the legal hold of a version",
    access: "member",
    query: { ...oneVersion, bypass: isOn },
    body: lockChangeShape,
    handle: async ({ req }) => {
      const order = orderOf(req.raw);
      const { retention, legalHold } = await readJson(req.raw, lockChangeShape);
      const lock = {
        ...(retention !== undefined && { retention: retention ?? undefined }),
        ...(legalHold !== undefined && { legalHold }),
      };
      await pool.kept.setLock(order.name, { ...order, lock });
    },
  });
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

function orderOf(request: Request) {
  const query = new URL(request.url).searchParams;
  const name = allowed(checkOldName(query.get("name") ?? ""));
  const versionId = query.get("id") ?? "";
  if (versionId === "") {
    throw new SkyringError("bad_request", "Cannot identify the version: id is missing");
  }
  return { name, versionId, bypassesGovernance: query.get("bypass") === "1", ...callerOf(request) };
}
