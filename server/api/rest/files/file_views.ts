// Lists and views of files as JSON: names, one file's record, its block map.

import type { Parsed } from "../../../../shared/api/endpoint.ts";
import type { fileApi } from "../../../../shared/api/endpoints/file_endpoints.ts";
import { switchValue } from "../../../../shared/api/parameters.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { nameBytesMax } from "../../../../shared/base/limits.ts";
import type {
  blockMapShape,
  fileListAnswer,
  versionsShape,
} from "../../../../shared/api/file_answers.ts";
import { atHeader } from "../../../../shared/api/undo_answers.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import type { EntryQuery, FileInfo, FilePage } from "../../../engine/files/read_results.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import { etagOf } from "../../http/conditions.ts";
import { requireVisibleVersion } from "./file_pull.ts";
import { checkedPrefix, encodeCursor, pageIn, parseCid } from "../../http/requests.ts";
import { type JsonResponse, jsonResponse, staleHeader } from "../../http/responses.ts";
import type { PastPool } from "../../../engine/jobs/undo/undo.ts";
import { isSplit } from "../../../engine/jobs/folders/split_folders.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import type { Services } from "../../app/services.ts";

type ListQuery = Parsed<typeof fileApi.listFiles>["query"];

/** Characters of one search. */
export const wordsCharactersMax = 256;

/** GET /api/files. @throws {SkyringError} bad_setting, bad_request */
export async function listFiles(
  query: ListQuery,
  { pool, own, caller, known }: Pick<Services, "pool" | "own" | "caller"> & {
    readonly known: boolean;
  },
): Promise<JsonResponse<Shaped<typeof fileListAnswer>>> {
  const { limit, after } = pageIn(query);
  const prefix = checkedPrefix(query.prefix, nameBytesMax);
  const words = wordsIn(query.words);
  // Only the first page waits for other nodes; later pages continue the same list.
  const counted = switchValue(query.copies ?? null) !== false;
  const fresh = after === undefined;
  const range = { prefix, after, limit, fresh, counted };
  if (words.length > 0) refuseDelimiter(query, "words");
  const page = query.delimiter === undefined
    ? { ...await pool.list({ ...range, words }), folders: undefined }
    : await listLevel(pool, range);
  const body = { items: page.items, folders: page.folders, next: encodeCursor(page.next) };
  const stale = page.stale || may(caller, "list", prefix) && await isSplit(own, [prefix]);
  const isCertain = counted && !page.items.some(({ replicas }) => replicas.uncertain);
  return jsonResponse(body, { headers: doubtHeaders({ stale, known: known && isCertain }) });
}

/** A page of the files and folders directly below a prefix. It reads nothing inside the folders. */
async function listLevel(
  pool: Pool,
  { counted, ...range }: EntryQuery & { readonly counted: boolean },
): Promise<FilePage & { readonly folders: readonly string[] }> {
  const { items: entries, next, stale } = await pool.entries({ ...range, delimiter: "/" });
  const folders = entries.flatMap((entry) => entry.kind === "prefix" ? entry.prefix : []);
  // A folder's own marker is not one of its files.
  const names = entries.flatMap((entry) => entry.kind === "file" ? entry.info.name : [])
    .filter((name) => !name.endsWith("/"));
  // Entries have no counts of copies.
  const { items } = await pool.list({ ...range, after: undefined, fresh: false, names, counted });
  return { items, folders, next, stale };
}

/** @throws {SkyringError} bad_setting */
function refuseDelimiter({ delimiter }: ListQuery, other: string): void {
  if (delimiter === undefined) return;
  throw new SkyringError("bad_setting", `Cannot list one level together with '${other}'`);
}

/** GET /api/files?at=... @throws {SkyringError} bad_setting, bad_request */
export async function listPast(
  query: ListQuery,
  { at, past }: { readonly at: number; readonly past: PastPool },
): Promise<JsonResponse<Shaped<typeof fileListAnswer>>> {
  if (wordsIn(query.words).length > 0) {
    throw new SkyringError(
      "bad_setting",
      "Cannot search a past state of a folder: omit 'at' or the search words",
    );
  }
  refuseDelimiter(query, "at");
  const { prefix } = query;
  const { items, unknown, withheld, next, stale } = await past.list({ prefix, ...pageIn(query) });
  const headers = { ...doubtHeaders({ stale, known: false }), [atHeader]: String(at) };
  return jsonResponse({ items, next: encodeCursor(next), unknown, withheld }, { headers });
}

/** The words that names must contain. @throws never */
export function wordsOf(url: string, parameter = "words"): string[] {
  return wordsIn(new URL(url).searchParams.get(parameter) ?? "");
}

/** Splits a search field's text into words, and ignores text past the length limit. */
export function wordsIn(given: string): string[] {
  const text = given.slice(0, wordsCharactersMax);
  return text.split(/\s+/).filter((word) => word !== "");
}

/** GET /api/files/{name}?view=... @throws {SkyringError} bad_setting, not_found */
export async function viewFile(
  name: string,
  options: {
    readonly request: Request;
    readonly pool: Pool;
    readonly query: Parsed<typeof fileApi.getFile>["query"];
    readonly known: boolean;
  },
): Promise<Response> {
  const { request, pool, query } = options;
  const { view, version: cid, copies: asked = "1" } = query;
  if (view === "info") {
    const version = cid === undefined ? undefined : parseCid(cid);
    if (version !== undefined) await requireVisibleVersion(name, { pool, cid: version });
    const copies = asked === "estimate" ? asked : switchValue(asked) ? "exact" : "none";
    const info = await pool.stat(name, { copies, version, signal: request.signal });
    return infoResponse(info, options.known && copies !== "none" && !info.replicas.uncertain);
  }
  if (view === "versions") return await versionsResponse(name, pool);
  const { limit, after } = pageIn(query);
  const start = after === undefined ? -1 : Number(after);
  if (after !== undefined && !/^\d{1,15}$/.test(after)) {
    throw new SkyringError("bad_request", "Cannot read cursor: it is from a different listing");
  }
  const page = await pool.blocks(name, { after: start, limit });
  const next = page.next === null ? null : encodeCursor(String(page.next));
  const map: Shaped<typeof blockMapShape> = { items: page.items, next };
  return jsonResponse(map, { headers: staleHeader(page) });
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
