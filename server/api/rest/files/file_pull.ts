// GET and HEAD of a file's bytes, by name or by CID.
//
// Invariants: the headers follow from the record alone, so HEAD and failed conditions fetch no
// block. A body that fails breaks the connection: no client takes half a file for a whole one.

import { blockListView } from "../../../../shared/api/edge_protocol.ts";
import type { Parsed } from "../../../../shared/api/endpoint.ts";
import type { fileApi } from "../../../../shared/api/endpoints/file_endpoints.ts";
import { atHeader } from "../../../../shared/api/undo_answers.ts";
import { isFixedVersionId } from "../../../../shared/api/stale_reads.ts";
import { joined } from "../../../../shared/base/bytes.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { KiB } from "../../../../shared/base/limits.ts";
import { counted } from "../../../../shared/base/words.ts";
import { requireCurrent } from "../../../engine/files/pool_reads.ts";
import { dateOf } from "../../../../shared/files/file_attributes.ts";
import type { FileInfo, OpenFile } from "../../../engine/files/read_results.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import {
  etagOf,
  isNotModified,
  rangeApplies,
  secondOf,
  type VersionDates,
} from "../../http/conditions.ts";
import { knownDigest } from "../../http/digests.ts";
import { contentHeaders, typeOfFile } from "../../../../shared/files/media_types.ts";
import { storedTypeOf } from "../../../../shared/files/stored_types.ts";
import { problemResponse } from "../../http/problems.ts";
import { chooseRange } from "../../../../shared/files/byte_ranges.ts";
import { httpDate } from "../../../../shared/base/times.ts";
import { parseCid, refuseServiceWorker } from "../../http/requests.ts";
import { bytesResponse, piecesResponse, staleHeader } from "../../http/responses.ts";
import { sendBlockList } from "./block_list.ts";

/** Such a file is sent in one piece, because a stream would cost more than its bytes. */
const wholeBytesMax = 64 * KiB;

/** Answers with a named file. @throws {SkyringError} not_found and others of the pool */
export async function pullFile(
  name: string,
  { request, pool, query }: {
    readonly request: Request;
    readonly pool: Pool;
    readonly query: Parsed<typeof fileApi.getFile>["query"];
  },
): Promise<Response> {
  refuseServiceWorker(request.headers);
  const { version, "version-id": versionId, view, page, download, at } = query;
  const file = version === undefined
    ? await pool.open(name, { versionId, ...isFixedVersionId(versionId) && { stale: true } })
    : await openVersion(name, { pool, cid: parseCid(version), signal: request.signal });
  if (view === blockListView) return await sendBlockList(file, { page, pool });
  return await sendFile(file, {
    request,
    dates: datesOf(file, ({ modifiedAt }) => modifiedAt),
    headers: {
      ...contentHeaders(file.info.name, { download, type: typeOfFile(file.info) }),
      ...at !== undefined && { [atHeader]: String(at) },
    },
  });
}

/** The dates of a file for conditions. `shownOf` is the Last-Modified of an API. */
export function datesOf({ info, earlier }: OpenFile, shownOf: typeof dateOf): VersionDates {
  const shown = shownOf(info);
  // Finder and Explorer begin each upload with an empty file, of which nobody keeps a copy.
  const isShared = () =>
    (earlier?.() ?? []).some(({ size, mtime, writtenAt: modifiedAt }) =>
      size > 0 && secondOf(shownOf({ mtime, modifiedAt })) === secondOf(shown)
    );
  return { shown, storedAt: info.modifiedAt, isShared };
}

/** An earlier or the present version of a name. @throws {SkyringError} not_found */
async function openVersion(
  name: string,
  { pool, cid, signal }: {
    readonly pool: Pool;
    readonly cid: Cid;
    readonly signal: AbortSignal;
  },
): Promise<OpenFile> {
  const version = await requireVisibleVersion(name, { pool, cid });
  const file = await pool.openCid(cid, signal);
  return { ...file, info: { ...file.info, name, ...version } };
}

/**
 * Checks that a version has not expired, and that the caller may see it.
 * @returns when it was written, and its type @throws {SkyringError} not_found
 */
export async function requireVisibleVersion(
  name: string,
  { pool, cid }: { readonly pool: Pool; readonly cid: Cid },
): Promise<Pick<FileInfo, "modifiedAt" | "type">> {
  const versions = await pool.versions(name, { stale: true });
  const earlier = [...versions.items, ...versions.deleted ?? []].find((one) => one.cid === cid);
  const writtenAt = versions.cid === cid ? versions.writtenAt : earlier?.writtenAt;
  if (writtenAt === undefined || writtenAt === null) {
    // Only a quorum can say that a version does not exist.
    requireCurrent({ name, stale: versions.stale });
    throw new SkyringError("not_found", `Cannot find that version of ${name}`, {
      data: { name, cid },
    });
  }
  const labeled = versions.cid === cid ? await pool.peek(name) : earlier;
  return { modifiedAt: writtenAt, type: labeled?.cid === cid ? storedTypeOf(labeled) : undefined };
}

/** What an answer needs of a file. */
export interface SentFile extends Pick<OpenFile, "load" | "read"> {
  readonly info: Pick<FileInfo, "name" | "cid" | "size" | "stale">;
}

/**
 * 200, 206, 304, 412 or 416 for an opened file. No condition is judged by a stale copy. Blocks are
 * fetched only when the answer has a body.
 * @throws {SkyringError} precondition_failed, no_quorum, unavailable
 */
export async function sendFile(
  file: SentFile,
  options: {
    readonly request: Request;
    readonly headers: Readonly<Record<string, string>>;
    /** The text of the entity tag; the CID by default. */
    readonly tag?: string;
    /** Without them, the answer has no date, and conditions by date do not count. */
    readonly dates?: VersionDates | undefined;
  },
): Promise<Response> {
  const { request, dates } = options;
  const { info } = file;
  const { tag = info.cid } = options;
  if (request.headers.has("if-match") || request.headers.has("if-unmodified-since")) {
    requireCurrent(info);
  }
  const base = {
    ...options.headers,
    ...staleHeader(info),
    ...(dates && { "last-modified": httpDate(dates.shown) }),
    etag: etagOf(tag),
    "accept-ranges": "bytes",
  };
  const current = { etag: base.etag, dates, data: { cid: info.cid } };
  if (!info.stale && isNotModified(request.headers, current)) {
    return new Response(null, { status: 304, headers: plain(base) });
  }
  const header = rangeApplies(request.headers, tag, dates) ? request.headers.get("range") : null;
  const range = chooseRange(header, info.size);
  if (range.kind === "unsatisfiable") return unsatisfiable(info);
  const [start, end] = range.kind === "part" ? [range.start, range.end] : [0, info.size];
  const digest = knownDigest(info.cid);
  const headers: Record<string, string> = {
    ...base,
    "content-length": String(end - start),
    ...(digest === undefined ? {} : { "repr-digest": digest }),
    ...(range.kind === "part" ? { "content-range": `bytes ${start}-${end - 1}/${info.size}` } : {}),
  };
  const status = range.kind === "part" ? 206 : 200;
  return await sectionResponse(file, { request, start, end, status, headers });
}

/** Answers with the bytes [start, end) of a file. `headers` have their length. */
export async function sectionResponse(
  file: SentFile,
  { request, start, end, status, headers }: {
    readonly request: Pick<Request, "method" | "signal">;
    readonly start: number;
    readonly end: number;
    readonly status: number;
    readonly headers: Readonly<Record<string, string>>;
  },
): Promise<Response> {
  if (request.method === "HEAD" || end === start) return piecesResponse(null, { status, headers });
  await file.load(request.signal);
  const pieces = file.read({ start, end }, request.signal);
  if (file.info.size > wholeBytesMax) return piecesResponse(pieces, { status, headers });
  const all: Uint8Array[] = [];
  for await (const piece of pieces) all.push(piece);
  return bytesResponse(all.length === 1 && all[0] ? all[0] : joined(all), { status, headers });
}

function unsatisfiable(info: Pick<FileInfo, "size">): Response {
  const detail = `Cannot send that range: the file has ${counted(info.size, "byte")}`;
  const error = new SkyringError("range_unsatisfiable", detail, { data: { size: info.size } });
  const response = problemResponse(error);
  response.headers.set("content-range", `bytes */${info.size}`);
  return response;
}

/** A 304 has no content, so the headers that describe content are left out. */
function plain(headers: Readonly<Record<string, string>>): Record<string, string> {
  const { "content-type": _type, "content-disposition": _disposition, ...rest } = headers;
  return rest;
}
