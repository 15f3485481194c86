// PutObject and CopyObject.

import { hasCode } from "../../../shared/base/errors.ts";
import { folderMode } from "../../engine/files/folder_marks.ts";
import { type FileInfo, requireCurrent } from "../../engine/files/pool.ts";
import { text } from "../http/xml.ts";
import { requireBucket } from "./buckets.ts";
import { checkedBody } from "./checked_body.ts";
import { keptHeaders, tagOf } from "./object_headers.ts";
import { newObjectHeaders, type Operation, sourceHeaders } from "./operation.ts";
import { emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import { absentAs404, changeCondition, checkSource } from "./s3_conditions.ts";
import { missing, noKey, noVersion, S3Error } from "./s3_error.ts";
import { callerOf, nameOf, pathOf, type S3Ports, type S3Request } from "./s3_request.ts";
import { headerOf } from "./signature.ts";

/** The operations that write a whole object. */
export const writeOperations: readonly Operation[] = [
  {
    name: "PutObject",
    method: "PUT",
    on: "object",
    headers: newObjectHeaders,
    action: "PutObject",
    right: "write",
    run: putObject,
  },
  {
    name: "CopyObject",
    method: "PUT",
    on: "object",
    when: ["x-amz-copy-source"],
    headers: [
      ...newObjectHeaders,
      ...sourceHeaders,
      "x-amz-metadata-directive",
      "x-amz-tagging-directive",
    ],
    action: "PutObject",
    right: "write",
    run: copyObject,
  },
];

/** PUT of an object's bytes. @throws {S3Error}, and {SkyringError} of the pool */
async function putObject(request: S3Request, ports: S3Ports): Promise<Response> {
  refuseUnknown(request);
  const body = checkedBody(request, { ...request, held: ports.held });
  const headers = keptHeaders(request);
  await requireBucket(request.bucket, ports);
  const { info } = await ports.pool.push(body.bytes, {
    name: nameOf(request),
    ...(request.key.endsWith("/") ? { mode: folderMode } : {}),
    ...callerOf(request),
    condition: changeCondition(request),
    contentLength: body.length,
    labels: () => ({ etag: body.md5(), headers }),
  }).catch((error) => {
    throw absentAs404(request, error);
  });
  return emptyAnswer(200, { etag: `"${tagOf(info)}"`, ...body.repeated });
}

/** Refuses headers that ask for what is not done here. @throws {S3Error} NotImplemented */
export function refuseUnknown(request: S3Request): void {
  const storage = headerOf(request, "x-amz-storage-class") ?? "STANDARD";
  if (storage !== "STANDARD") throw missing(`storage class ${storage}`);
  const asked = request.headers.find(([name]) =>
    /^x-amz-(server-side-encryption|tagging$|object-lock|website-redirect)/.test(name)
  );
  if (asked !== undefined) throw missing(asked[0]);
  checkAcl(request);
}

/** Refuses access lists that open an object to others. @throws {S3Error} */
export function checkAcl(request: S3Request): void {
  const acl = headerOf(request, "x-amz-acl") ?? "private";
  if (["private", "bucket-owner-read", "bucket-owner-full-control"].includes(acl)) return;
  throw new S3Error("AccessControlListNotSupported", `Cannot set the access list ${acl}`);
}

/** Copies by content: no bytes move. @throws {S3Error}, and {SkyringError} of the pool */
async function copyObject(request: S3Request, ports: S3Ports): Promise<Response> {
  refuseUnknown(request);
  const source = await openSource(request, ports);
  const replaces = headerOf(request, "x-amz-metadata-directive")?.toUpperCase() === "REPLACE";
  const name = nameOf(request);
  if (source.name === name && !replaces) {
    throw new S3Error("InvalidRequest", "Cannot copy an object to itself without new metadata");
  }
  await requireBucket(request.bucket, ports);
  const headers = replaces ? keptHeaders(request) : source.headers;
  const { info } = await ports.pool.link(source.cid, {
    name,
    replicas: source.replicas.wanted,
    ...callerOf(request),
    condition: changeCondition(request),
    labels: () => ({ etag: tagOf(source), ...(headers === undefined ? {} : { headers }) }),
  }).catch((error) => {
    throw absentAs404(request, error);
  });
  return xmlAnswer("CopyObjectResult", versionXml(info));
}

/** Time and ETag of a version, as the answers to copies have them. @throws never */
export function versionXml(info: FileInfo): string {
  return text("LastModified", new Date(info.modifiedAt).toISOString()) +
    text("ETag", `"${tagOf(info)}"`);
}

/** The present version of what a copy names as its source. @throws {S3Error} */
export async function openSource(request: S3Request, { pool }: S3Ports): Promise<FileInfo> {
  const [path = "", version = "versionId=null"] = (headerOf(request, "x-amz-copy-source") ?? "")
    .split("?");
  const source = pathOf(`/${path.replace(/^\//, "")}`);
  if (version !== "versionId=null") throw noVersion();
  if (request.rights.bucket !== undefined && request.rights.bucket !== source.bucket) {
    throw new S3Error("AccessDenied", "Cannot copy: this key is for another bucket");
  }
  const { info } = await pool.open(nameOf(source)).catch((error) => {
    throw hasCode(error, "not_found") ? noKey(source) : error;
  });
  requireCurrent(info);
  checkSource(request, info);
  return info;
}
