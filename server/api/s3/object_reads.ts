// GetObject and HeadObject.

import { blockListParameters } from "../../../shared/api/read_parameters.ts";
import { counted } from "../../../shared/base/words.ts";
import { requireCurrent } from "../../engine/files/pool_reads.ts";
import type { FileInfo, OpenFile } from "../../engine/files/read_results.ts";
import { chooseRange } from "../../../shared/files/byte_ranges.ts";
import { parseParameters } from "../http/parameter_values.ts";
import { piecesResponse, staleHeader } from "../http/responses.ts";
import { sectionResponse } from "../rest/files/file_pull.ts";
import { objectHeaders } from "./object_headers.ts";
import { partsOf, sumAnswer, sumOf } from "./object_sums.ts";
import { lockHeaders, openVersion, versionHeader, versionPlaceOf } from "./object_versions.ts";
import type { Operation } from "./operation.ts";
import { isUnchanged, rangeApplies } from "./s3_conditions.ts";
import { S3Error } from "./s3_error.ts";
import type { S3Ports, S3Request } from "./s3_request.ts";
import { headerOf } from "./signature.ts";
import {
  cidHeader,
  encodingHeader,
  rawContentParameter,
} from "../../../shared/api/edge_protocol.ts";
import { sendBlockList, wantsBlockList } from "../rest/files/block_list.ts";

const read = {
  on: "object",
  query: ["versionId", "partNumber", "response-*"],
  right: "read",
  action: "GetObject",
  run: getObject,
} as const;

/** The operations that read an object. */
export const readOperations: readonly Operation[] = [
  { name: "GetObject", method: "GET", ...read },
  { name: "HeadObject", method: "HEAD", ...read },
];

/** The bytes that an answer has, and the headers that say so. */
interface Section {
  readonly start: number;
  readonly end: number;
  readonly isPartial: boolean;
  readonly headers: Readonly<Record<string, string>>;
}

/** The object that a request names. @throws {S3Error} NoSuchKey, NoSuchBucket, NoSuchVersion */
export function openObject(request: S3Request, ports: S3Ports): Promise<OpenFile> {
  const isRead = request.method === "GET" || request.method === "HEAD";
  const stale = isRead ? ports.staleReads === true : undefined;
  return openVersion(versionPlaceOf(request), ports, { stale });
}

async function getObject(request: S3Request, ports: S3Ports): Promise<Response> {
  // A worker would outlive the sandbox, on the origin of the dashboard.
  if (!request.isSite && headerOf(request, "service-worker") !== undefined) {
    throw new S3Error("InvalidRequest", "Cannot serve stored content as a service worker");
  }
  const file = await openObject(request, ports);
  const { info } = file;
  const headers = objectHeaders(info, request);
  // Edge nodes cache public objects, except for those that their fetch() might decompress.
  if (request.caller.kind === "stranger") {
    // For an unsigned request, `request.query` has only the parameters of S3.
    const query = new URLSearchParams(request.target.split("?")[1]);
    const encoding = headers["content-encoding"];
    if (encoding === undefined) {
      if (wantsBlockList(query)) {
        const { page } = parseParameters(blockListParameters, query);
        return await sendBlockList(file, { page, pool: ports.pool });
      }
      headers[cidHeader] = info.cid;
    } else if (query.has(rawContentParameter)) {
      headers[encodingHeader] = encoding;
      delete headers["content-encoding"];
    }
  }
  Object.assign(headers, versionHeader(info), lockHeaders(info), staleHeader(info));
  if (["if-match", "if-unmodified-since"].some((name) => headerOf(request, name) !== undefined)) {
    requireCurrent(info);
  }
  if (isUnchanged(request, info) && !info.stale) {
    return piecesResponse(null, { status: 304, headers });
  }
  const section = request.query.get("partNumber") ? partOf(request, info) : rangeOf(request, info);
  const { start, end, isPartial } = section;
  Object.assign(headers, section.headers, { "content-length": String(end - start) });
  if (isPartial) headers["content-range"] = `bytes ${start}-${end - 1}/${info.size}`;
  const status = isPartial ? 206 : 200;
  return await sectionResponse(file, { request, start, end, status, headers });
}

function rangeOf(request: S3Request, info: FileInfo): Section {
  const asked = rangeApplies(request, info) ? headerOf(request, "range") ?? null : null;
  const range = chooseRange(asked, info.size);
  if (range.kind === "unsatisfiable") {
    throw new S3Error(
      "InvalidRange",
      `Cannot send that range: the object has ${counted(info.size, "byte")}`,
      {
        RangeRequested: asked ?? "",
        ActualObjectSize: String(info.size),
      },
    );
  }
  if (range.kind === "part") return { ...range, isPartial: true, headers: {} };
  const headers = sumAnswer(wantsSum(request) ? sumOf(info) : undefined);
  return { start: 0, end: info.size, isPartial: false, headers };
}

function partOf(request: S3Request, info: FileInfo): Section {
  if (headerOf(request, "range") !== undefined) {
    throw new S3Error("InvalidRequest", "Cannot use Range together with partNumber");
  }
  const parts = partsOf(info);
  const sum = sumOf(info);
  const whole = { start: 0, size: info.size, sum: sum?.type === "COMPOSITE" ? "" : sum?.value };
  const part = (parts ?? [whole])[Number(request.query.get("partNumber")) - 1];
  if (part === undefined) {
    throw new S3Error(
      "InvalidPart",
      `Cannot find that part: the object has only ${counted(parts?.length ?? 1, "part")}`,
    );
  }
  const headers = {
    ...(parts && { "x-amz-mp-parts-count": String(parts.length) }),
    ...sumAnswer(sum && wantsSum(request) ? { ...sum, value: part.sum ?? "" } : undefined),
  };
  return { start: part.start, end: part.start + part.size, isPartial: part.size > 0, headers };
}

function wantsSum(request: S3Request): boolean {
  return headerOf(request, "x-amz-checksum-mode")?.toUpperCase() === "ENABLED";
}
