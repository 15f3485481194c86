// Lists and views of files as JSON: names, one file's record, its block map.

import { SkyringError } from "../../../shared/base/errors.ts";
import { nameBytesMax } from "../../../shared/base/limits.ts";
import type { fileListAnswer, versionsShape } from "../../../shared/api/file_answers.ts";
import { atHeader } from "../../../shared/api/undo_answers.ts";
import type { Shaped } from "../../../shared/api/fields.ts";
import type { FileInfo, Pool } from "../../engine/files/pool.ts";
import { etagOf } from "../http/conditions.ts";
import { requireVisibleVersion, staleHeader } from "./file_pull.ts";
import { encodeCursor, pageOf, parseCid, prefixIn } from "../http/requests.ts";
import { type JsonResponse, jsonResponse } from "../http/responses.ts";
import type { PastPool } from "../../engine/jobs/undo/undo.ts";
import { isSplit } from "../../engine/jobs/folders/split_folders.ts";
import { may } from "../../../shared/access/people/rights.ts";
import type { Services } from "../app/services.ts";

/** Most words in one search. */
const wordsMax = 8;
export const wordsCharactersMax = 256;

/** GET /api/files. @throws {SkyringError} bad_setting, bad_request */
export async function listFiles(
  request: Request,
  { pool, own, caller, known }: Pick<Services, "pool" | "own" | "caller"> & {
    readonly known: boolean;
  },
): Promise<JsonResponse<Shaped<typeof fileListAnswer>>> {
  const { limit, after } = pageOf(request.url);
  const prefix = prefixIn(request, nameBytesMax);
  const words = wordsOf(request.url);
  // Only the first page waits for other nodes; later pages continue the same list.
  const counted = new URL(request.url).searchParams.get("copies") !== "0";
  const fresh = after === undefined;
  const page = await pool.list({ prefix, words, after, limit, fresh, counted });
  const body = { items: page.items, next: encodeCursor(page.next) };
  const stale = page.stale || may(caller, "list", prefix) && await isSplit(own, [prefix]);
  const isCertain = counted && !page.items.some(({ replicas }) => replicas.uncertain);
  return jsonResponse(body, { headers: doubtHeaders({ stale, known: known && isCertain }) });
}

/** GET /api/files?at=... @throws {SkyringError} bad_setting, bad_request */
export async function listPast(
  { url }: Request,
  { at, past }: { readonly at: number; readonly past: PastPool },
): Promise<JsonResponse<Shaped<typeof fileListAnswer>>> {
  if (wordsOf(url).length > 0) {
    throw new SkyringError(
      "bad_setting",
      "Cannot search a past state of a folder: omit 'at' or the search words",
    );
  }
  const prefix = new URL(url).searchParams.get("prefix") ?? "";
  const { items, unknown, withheld, next, stale } = await past.list({ prefix, ...pageOf(url) });
  const headers = { ...doubtHeaders({ stale, known: false }), [atHeader]: String(at) };
  return jsonResponse({ items, next: encodeCursor(next), unknown, withheld }, { headers });
}

/** Words that names must hold: those of `words`, the first eight. @throws never */
export function wordsOf(url: string, parameter = "words"): string[] {
  const text = (new URL(url).searchParams.get(parameter) ?? "").slice(0, wordsCharactersMax);
  return text.split(/\s+/).filter((word) => word !== "").slice(0, wordsMax);
}

/** GET /api/files/{name}?view=... @throws {SkyringError} bad_setting, not_found */
export async function viewFile(
  name: string,
  options: {
    readonly request: Request;
    readonly pool: Pool;
    readonly view: string;
    readonly known: boolean;
  },
): Promise<Response> {
  const { request, pool, view } = options;
  if (view === "info") {
    const query = new URL(request.url).searchParams;
    const cid = query.get("version");
    const version = cid === null ? undefined : parseCid(cid);
    if (version !== undefined) await requireVisibleVersion(name, { pool, cid: version });
    const asked = query.get("copies");
    const copies = asked === "0" ? "none" : asked === "estimate" ? asked : "exact";
    const info = await pool.stat(name, { copies, version, signal: request.signal });
    return infoResponse(info, options.known && copies !== "none" && !info.replicas.uncertain);
  }
  if (view === "versions") return await versionsResponse(name, pool);
  if (view !== "blocks") {
    throw new SkyringError(
      "bad_setting",
      "Cannot use view: expected info, versions, blocks, thumbnail or preview",
    );
  }
  const { limit, after } = pageOf(request.url);
  const start = after === undefined ? -1 : Number(after);
  if (after !== undefined && !/^\d{1,15}$/.test(after)) {
    throw new SkyringError("bad_request", "Cannot read cursor: it is from a different listing");
  }
  const page = await pool.blocks(name, { after: start, limit });
  const next = page.next === null ? null : encodeCursor(String(page.next));
  return jsonResponse({ items: page.items, next }, { headers: staleHeader(page) });
}

function infoResponse(info: FileInfo, known: boolean): Response {
  const doubts = doubtHeaders({ stale: info.stale, known });
  return jsonResponse(info, { headers: { etag: etagOf(info.cid), ...doubts } });
}

/** Headers that say what may be missing, or that copies are not fully counted yet. */
function doubtHeaders(
  { stale, known }: { readonly stale: boolean | undefined; readonly known: boolean },
): Record<string, string> {
  return {
    ...staleHeader({ stale }),
    ...(known ? {} : { "skyring-copies": "unknown" }),
  };
}

/** GET /api/files/{name}?view=versions. @throws {SkyringError} not_found */
async function versionsResponse(
  name: string,
  pool: Pool,
): Promise<JsonResponse<Shaped<typeof versionsShape>>> {
  const { stale, ...versions } = await pool.versions(name);
  return jsonResponse({ ...versions, next: null }, { headers: staleHeader({ stale }) });
}
