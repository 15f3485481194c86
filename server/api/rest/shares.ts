// Share links: /s/<grant>/<name> opens one version of a file without a token, until it expires.
//
// Invariant: a link opens exactly the content it was made for, read-only, and nothing later.

import * as v from "valibot";
import { SkyringError } from "../../../shared/base/errors.ts";
import { shareLifetimeMsMax } from "../../../shared/base/limits.ts";
import { allowed, checkMark, checkOldName } from "../../../shared/base/name.ts";
import { shareAnswer } from "../../../shared/api/file_answers.ts";
import { text } from "../../../shared/api/fields.ts";
import { formatCount } from "../../../shared/base/units.ts";
import { type Pool, requireCurrent } from "../../engine/files/pool.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { sendFile } from "./file_pull.ts";
import { placeOf } from "../http/auth.ts";
import { contentHeaders } from "../http/media_types.ts";
import { decodeSegments, nameFromPath, readJson, refuseServiceWorker } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { type App, bytesType, route } from "./routes.ts";
import type { Services } from "./services.ts";
import { openGrant } from "./share_grant.ts";
import {
  filesUnder,
  type Picked,
  type PickedFile,
  pickedFrom,
  sharedFilesMax,
  shareFiles,
  titleOf,
} from "./shared_files.ts";

const readAtOnce = 8;

const expires = v.union([v.number(), v.string()]);
/**
 * A client names a file, or files and folders, whose names end with a slash. `expires` holds
 * milliseconds since the epoch, or a date and time of ISO 8601.
 */
const shareBody = v.union([
  v.strictObject({ name: v.string(), expires }),
  v.strictObject({
    names: v.pipe(v.array(v.string()), v.minLength(1), v.maxLength(sharedFilesMax)),
    expires,
  }),
]);

/** Adds the routes. */
export function routeShares(app: App, services: Services): void {
  const { shareKey, pool } = services;
  route(app, "POST /api/shares", {
    summary: `Makes a link to ${formatCount(sharedFilesMax, "file")} at most, which needs no token`,
    body: shareBody,
    gives: shareAnswer,
    statuses: [201],
    handle: async (context) => {
      const body = await readJson(context.req.raw, shareBody);
      const names = "names" in body ? body.names : [body.name];
      const [now, key] = [services.now(), shareKey()];
      const expiresAt = expiryOf(body.expires, now);
      const picked = pickedAs(names);
      const files = await currentFiles(pool, picked);
      const link = { own: services.own, key, now, expiresAt, name: titleOf(picked) };
      const { url, cid } = await shareFiles(files, link);
      return jsonResponse({ ...placeOf(url, services.config), cid, expires: expiresAt }, {
        status: 201,
        headers: { location: url },
      });
    },
  });
  route(app, "GET /s/*", {
    summary: "The file that a share link opens",
    path: "/s/{grant}/{name}",
    query: { download: text },
    answers: bytesType,
    statuses: [200, 206, 304],
    head: true,
    open: true,
    handle: async (context) => {
      const request = context.req.raw;
      refuseServiceWorker(request.headers);
      const [text = ""] = decodeSegments(request.url, 1);
      const name = nameFromPath(request.url, 2);
      const grant = openGrant(text, { name, key: shareKey(), now: services.now() });
      const file = await pool.openCid(grant.cid, request.signal);
      const download = new URL(request.url).searchParams.has("download");
      const headers = {
        ...contentHeaders(name, { download }),
        "cache-control": "private, no-cache",
      };
      return await sendFile(file, { request, headers });
    },
  });
}

/** These names as if somebody had picked them in the folder that has all of them. */
function pickedAs(names: readonly string[]): Picked {
  const all = new Set(
    names.map((name) => allowed(name.endsWith("/") ? checkMark(name) : checkOldName(name))),
  );
  const folders = [...all].filter((name) => name.endsWith("/"));
  const picks = [...all].filter((name) =>
    !folders.some((outer) => outer !== name && name.startsWith(outer))
  );
  let [folder = ""] = picks;
  while (!picks.every((pick) => pick !== folder && pick.startsWith(folder))) {
    folder = folder.slice(0, folder.lastIndexOf("/", folder.length - 2) + 1);
  }
  return { picks, folder };
}

/** Reads each file's own record, since a list may not have the newest files yet. */
async function currentFiles(pool: Pool, { picks, folder }: Picked): Promise<PickedFile[]> {
  const first: PickedFile[] = [];
  await forEachConcurrent(picks.filter((pick) => !pick.endsWith("/")), readAtOnce, async (name) => {
    const file = await pool.stat(name);
    requireCurrent(file);
    first.push(pickedFrom(folder, file));
  });
  const folders = picks.filter((pick) => pick.endsWith("/"));
  const files = await filesUnder(pool, { picks: folders, folder, limit: sharedFilesMax, first });
  return files.sort((one, other) => one.name < other.name ? -1 : 1);
}

/** Whether somebody opened a link itself, and gets a page. Only browsers send this header. */
export function isShareVisit({ method, url, headers }: Request): boolean {
  const asked = new URL(url).searchParams;
  return method === "GET" && headers.get("sec-fetch-dest") === "document" &&
    !asked.has("raw") && !asked.has("download");
}

function expiryOf(expires: number | string, now: number): number {
  const at = typeof expires === "number" ? expires : Date.parse(expires);
  if (at > now && at <= now + shareLifetimeMsMax) return at;
  throw new SkyringError("bad_setting", "Cannot use expires: expected a time in the future", {
    data: { latest: now + shareLifetimeMsMax },
  });
}
