// GET, HEAD and PUT of files, and MKCOL. Source: RFC 4918, 9.3, 9.4 and 9.7

import { nothing } from "../../../shared/base/bytes.ts";
import { hasCode, SkyringError } from "../../../shared/base/errors.ts";
import { allowed, checkName } from "../../../shared/base/name.ts";
import { openIfThere } from "../../engine/files/pool_reads.ts";
import {
  isPlaceholder,
  locksHeader,
  placeholderLabels,
} from "../../../shared/files/file_labels.ts";
import { dateOf } from "../../../shared/files/file_attributes.ts";
import { modeAfterSave } from "../../../shared/files/file_ids.ts";
import type { FileLabels } from "../../../shared/files/file_record.ts";
import { labelsOfType } from "../../../shared/files/stored_types.ts";
import { folderMode } from "../../engine/files/folder_marks.ts";
import { guarded } from "../../engine/jobs/bulk/work.ts";
import { etagOf, isNotModified } from "../http/conditions.ts";
import { requestDigests } from "../http/digests.ts";
import { contentHeaders, typeOfFile } from "../../../shared/files/media_types.ts";
import { urlComponent } from "../../../shared/base/well_formed.ts";
import { callerOf, contentLength, refuseServiceWorker } from "../http/requests.ts";
import { chunksOf, urlOf } from "../http/plain_request.ts";
import { piecesResponse } from "../http/responses.ts";
import { datesOf, sendFile } from "../rest/files/file_pull.ts";
import { mtimeHeader, uploadDate } from "./client_dates.ts";
import { DavError } from "./dav_answers.ts";
import type { DavPorts, DavRequest } from "./dav_request.ts";
import { assertMatches, evaluateIf, requireAccess, validatorsOf } from "./preconditions.ts";
import { prefetch } from "./prefetch.ts";
import { propertiesHeader } from "./properties.ts";
import { existing, findResource, requireParent } from "./resources.ts";

/** GET and HEAD. A browser that opens a folder gets its page. @throws {SkyringError} */
export async function getFile(request: DavRequest, ports: DavPorts): Promise<Response> {
  const { raw, path } = request;
  refuseServiceWorker(raw.headers);
  if (raw.headers.has("if")) await evaluateIf(request, ports);
  const file = path.hasSlash ? undefined : await openIfThere(path.name, ports.pool);
  if (file === undefined) {
    const folder = await existing(path, ports);
    // Seedvault tests for a folder with HEAD, and its password would not open the dashboard.
    if (raw.method === "HEAD") {
      const status = isNotModified(raw.headers, validatorsOf(folder)) ? 304 : 200;
      return new Response(null, { status, headers: { "content-type": "httpd/unix-directory" } });
    }
    const query = folder.name === "" ? "" : `?prefix=${urlComponent(`${folder.name}/`)}`;
    const { pathname, search } = urlOf(raw);
    // Gateways take no other redirect for the answer, so the path stays as the client wrote it.
    const location = path.hasSlash ? `/ui/files${query}` : `${pathname}/${search}`;
    return new Response(null, { status: 303, headers: { location } });
  }
  return await sendFile(file, {
    request: raw,
    dates: datesOf(file, dateOf),
    headers: contentHeaders(file.info.name, { type: typeOfFile(file.info) }),
  });
}

/** PUT: a stream of any length. A file keeps its properties and mode. @throws {SkyringError} */
export async function putFile(request: DavRequest, ports: DavPorts): Promise<Response> {
  const { raw, path } = request;
  if (raw.headers.has("content-range")) {
    throw new SkyringError(
      "bad_request",
      "Cannot store part of a file: Content-Range is not supported",
    );
  }
  const checks = prefetch(ports, { names: [path.name], isFile: true });
  const before = await findResource(path, checks, { isQuick: true });
  if (before?.kind === "folder" || path.hasSlash) {
    throw new DavError(405, "Cannot store a file here: this is the address of a folder");
  }
  const name = before?.name ?? allowed(checkName(path.name));
  if (before === undefined) await requireParent(name, checks);
  const touched = [{ name, isMember: before === undefined, isFile: true }];
  const access = await requireAccess(request, touched, checks);
  const mtime = uploadDate(raw.headers);
  const length = announcedLength(raw.headers);
  // Windows and the Finder create an empty file, and send its content in a second request.
  const isEmpty = length === 0 && (before === undefined || isPlaceholder(before.info));
  const { created, info } = await ports.pool.push(chunksOf(raw), {
    name,
    ...callerOf(raw),
    digests: requestDigests(raw.headers),
    contentLength: length,
    labels: () => isEmpty ? placeholderLabels : sentLabels(raw.headers),
    mtime,
    mode: modeAfterSave(before?.info),
    condition: guarded(access, access.condition),
    skipsEarlyRead: true,
    inherits: [propertiesHeader, locksHeader],
  });
  const headers = {
    etag: etagOf(info.cid),
    ...(mtime !== undefined && { [mtimeHeader]: "accepted" }),
  };
  return piecesResponse(null, { status: created ? 201 : 204, headers });
}

/** Some clients label every request body as XML, even a document. Its name then gives its type. */
function sentLabels(headers: Headers): FileLabels {
  const type = headers.get("content-type");
  return /^(text|application)\/xml\b/i.test(type ?? "") ? {} : labelsOfType(type);
}

/**
 * Finder sends a file in chunks, and its length in a header of its own. A body that ends early, as
 * behind a proxy that drops chunks, must replace nothing. @throws {SkyringError} short_body
 */
function announcedLength(headers: Headers): number | undefined {
  const [length, text] = [contentLength(headers), headers.get("x-expected-entity-length")];
  if (text === null) return length;
  if (!/^\d{1,15}$/.test(text)) {
    throw new SkyringError(
      "bad_request",
      "Cannot read X-Expected-Entity-Length: expected a number of bytes",
    );
  }
  if (length === undefined || length === Number(text)) return Number(text);
  const code = length < Number(text) ? "short_body" : "bad_request";
  throw new SkyringError(
    code,
    `Cannot store file: received ${length} bytes, but ${text} were declared`,
  );
}

/** MKCOL. @throws {DavError}, {SkyringError} */
export async function makeFolder(request: DavRequest, ports: DavPorts): Promise<Response> {
  const { raw, path } = request;
  // A chunked body may turn out to be empty.
  for await (const chunk of chunksOf(raw)) {
    if (chunk.length === 0) continue;
    throw new DavError(415, "Cannot create a folder: the request must not have a body");
  }
  const checks = prefetch(ports, { names: [path.name], newName: path.name });
  const taken = () =>
    new DavError(405, `Cannot create folder ${path.name}: the name is already in use`);
  const found = await findResource(path, checks).catch((error) => {
    if (!hasCode(error, "forbidden")) throw error;
    const text = `Cannot create folder ${path.name}: you do not have permission there`;
    throw new SkyringError("forbidden", text, { data: error.data });
  });
  if (found !== undefined) throw taken();
  const name = allowed(checkName(path.name));
  await requireParent(name, checks);
  await requireAccess(request, [{ name, isMember: true }], checks);
  assertMatches(request, undefined);
  // A folder that somebody else has just made may already be locked.
  await ports.pool.push(nothing(), {
    name: `${name}/`,
    mode: folderMode,
    contentLength: 0,
    ...callerOf(raw),
    condition: { kind: "absent" },
    skipsEarlyRead: true,
  }).catch((error) => {
    // Clients that upload in parallel create a folder twice, and accept only 405 for that.
    throw hasCode(error, "precondition_failed", "exists") ? taken() : error;
  });
  return new Response(null, { status: 201 });
}
