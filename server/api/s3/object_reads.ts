// GetObject and HeadObject.

import { hasCode } from "../../../shared/base/errors.ts";
import { requireCurrent } from "../../engine/files/pool.ts";
import { chooseRange } from "../http/ranges.ts";
import { streamOf } from "../http/responses.ts";
import { staleHeader } from "../rest/file_pull.ts";
import { requireBucket } from "./buckets.ts";
import { objectHeaders } from "./object_headers.ts";
import type { Operation } from "./operation.ts";
import { isUnchanged, rangeApplies } from "./s3_conditions.ts";
import { noKey, noVersion, S3Error } from "./s3_error.ts";
import { nameOf, type S3Ports, type S3Request } from "./s3_request.ts";
import { headerOf } from "./signature.ts";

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

/** GET and HEAD. @throws {S3Error}, and {SkyringError} of the pool */
async function getObject(request: S3Request, ports: S3Ports): Promise<Response> {
  const { query, signal } = request;
  if ((query.get("versionId") ?? "null") !== "null") throw noVersion();
  const file = await ports.pool.open(nameOf(request)).catch(async (error) => {
    if (!hasCode(error, "not_found")) throw error;
    await requireBucket(request.bucket, ports);
    throw noKey(request);
  });
  const { info } = file;
  // S3 programs read no warning, and beyond a cut the others may have changed the object.
  if (!ports.hasMajority()) requireCurrent(info);
  const headers = { ...objectHeaders(info, query), ...staleHeader(info) };
  if (["if-match", "if-unmodified-since"].some((name) => headerOf(request, name) !== undefined)) {
    requireCurrent(info);
  }
  if (isUnchanged(request, info) && !info.stale) {
    return new Response(null, { status: 304, headers });
  }
  if (!["", "1"].includes(query.get("partNumber") ?? "")) {
    throw new S3Error("InvalidPartNumber", "Cannot find that part: objects have one part here");
  }
  const asked = rangeApplies(request, info) ? headerOf(request, "range") ?? null : null;
  const range = chooseRange(asked, info.size);
  if (range.kind === "unsatisfiable") {
    throw new S3Error("InvalidRange", `Cannot send that range: the object has ${info.size} bytes`, {
      RangeRequested: asked ?? "",
      ActualObjectSize: String(info.size),
    });
  }
  const { start, end } = range.kind === "part" ? range : { start: 0, end: info.size };
  headers["content-length"] = String(end - start);
  if (range.kind === "part") headers["content-range"] = `bytes ${start}-${end - 1}/${info.size}`;
  const status = range.kind === "part" ? 206 : 200;
  if (request.method === "HEAD" || start === end) return new Response(null, { status, headers });
  await file.load(signal);
  return new Response(streamOf(file.read({ start, end }, signal)), { status, headers });
}
