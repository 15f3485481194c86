// Objects: put, copy, get, head and delete, alone or many at once.

import { streamOf } from "../http/responses.ts";
import { chooseRange } from "../http/ranges.ts";
import { hasCode } from "../../../shared/base/errors.ts";
import { folderMode } from "../../engine/files/folder_marks.ts";
import { type FileInfo, requireCurrent, type WriteCondition } from "../../engine/files/pool.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { requireBucket } from "./buckets.ts";
import { checkedBody } from "./checked_body.ts";
import { keptHeaders, objectHeaders, tagOf } from "./object_headers.ts";
import { asS3Error, emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import {
  bareTag,
  changeCondition,
  checkSource,
  isUnchanged,
  rangeApplies,
} from "./s3_conditions.ts";
import { staleHeader } from "../rest/file_pull.ts";
import { S3Error } from "./s3_error.ts";
import {
  callerOf,
  checkedKey,
  nameOf,
  pathOf,
  type S3Ports,
  type S3Request,
} from "./s3_request.ts";
import { headerOf } from "./signature.ts";
import { type Element, element, parseXml, text, textOf, unreadXmlReason } from "../http/xml.ts";

/** Programs send larger objects in parts, and know that those have no MD5 as their ETag. */
const md5BytesMax = 16 * 1024 * 1024;
const deletedAtOnce = 16;
const deletedMax = 1_000;
/** Documents that clients send: a list of 10,000 parts fits. */
const xmlBytesMax = 4 * 1024 * 1024;

/** PUT of an object's bytes. @throws {S3Error}, and {SkyringError} of the pool */
export async function putObject(request: S3Request, ports: S3Ports): Promise<Response> {
  refuseUnknown(request);
  const body = checkedBody(request, { ...request, held: ports.held, md5BytesMax });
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

/** The refusal of something that S3 has and this server has not. @throws never */
export function missing(what: string): S3Error {
  return new S3Error("NotImplemented", `Cannot do this: ${what} is not supported`);
}

/** If-Match on nothing is a missing key. */
function absentAs404(request: S3Request, error: unknown): unknown {
  const isAbsent = hasCode(error, "precondition_failed") &&
    error.data["cid"] === "" && headerOf(request, "if-match") !== undefined;
  return isAbsent ? noKey(request) : error;
}

function noKey({ key }: { readonly key: string }): S3Error {
  return new S3Error("NoSuchKey", "The specified key does not exist", { Key: key });
}

/** Copies by content: no bytes move. @throws {S3Error}, and {SkyringError} of the pool */
export async function copyObject(request: S3Request, ports: S3Ports): Promise<Response> {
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

function noVersion(): S3Error {
  return new S3Error(
    "NoSuchVersion",
    "Cannot find that version: the API of S3 has only the present",
  );
}

/** GET and HEAD. @throws {S3Error}, and {SkyringError} of the pool */
export async function getObject(request: S3Request, ports: S3Ports): Promise<Response> {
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

/** DELETE of one object, which may be absent. @throws {S3Error}, {SkyringError} */
export async function deleteObject(request: S3Request, ports: S3Ports): Promise<Response> {
  if ((request.query.get("versionId") ?? "null") !== "null") throw noVersion();
  await requireBucket(request.bucket, ports);
  try {
    const condition = changeCondition(request);
    await ports.pool.remove(nameOf(request), { ...callerOf(request), condition });
  } catch (error) {
    if (!hasCode(error, "not_found")) throw absentAs404(request, error);
    if (headerOf(request, "if-match") !== undefined) throw noKey(request);
  }
  return emptyAnswer(204);
}

/** POST ?delete: up to 1,000 keys, each with its own outcome. @throws {S3Error} */
export async function deleteObjects(request: S3Request, ports: S3Ports): Promise<Response> {
  const root = await documentIn(request, ports);
  const objects = root.children.filter(({ name }) => name === "Object");
  if (root.name !== "Delete" || objects.length === 0 || objects.length > deletedMax) {
    throw new S3Error("MalformedXML", `Cannot delete: expected 1 to ${deletedMax} objects`);
  }
  await requireBucket(request.bucket, ports);
  const isQuiet = textOf(root, "Quiet")?.toLowerCase() === "true";
  const answers: string[] = [];
  await forEachConcurrent([...objects.entries()], deletedAtOnce, async ([index, object]) => {
    const key = object.children.find(({ name }) => name === "Key")?.text ?? "";
    const tag = textOf(object, "ETag");
    const condition: WriteCondition | undefined = tag === undefined ? undefined : {
      kind: "judged",
      allows: (current) => current !== undefined && ["*", tagOf(current)].includes(bareTag(tag)),
    };
    try {
      if (key === "") throw new S3Error("MalformedXML", "Cannot delete: an object has no key");
      await ports.pool.remove(nameOf({ bucket: request.bucket, key: checkedKey(key) }), {
        signal: request.signal,
        condition,
      });
    } catch (error) {
      if (!hasCode(error, "not_found")) {
        const { code, message } = asS3Error(error);
        answers[index] = element(
          "Error",
          text("Key", key),
          text("Code", code),
          text("Message", message),
        );
        return;
      }
    }
    answers[index] = isQuiet ? "" : element("Deleted", text("Key", key));
  });
  return xmlAnswer("DeleteResult", answers.join(""));
}

/** The XML that a client sent. @throws {S3Error} */
export async function documentIn(request: S3Request, ports: S3Ports): Promise<Element> {
  const root = parseXml(await smallBody(request, ports));
  if (root !== undefined) return root;
  throw new S3Error("MalformedXML", `Cannot read the XML of this request: ${unreadXmlReason}`);
}

/** A small document that a client sent, with its sums checked. @throws {S3Error} */
export async function smallBody(request: S3Request, { held }: S3Ports): Promise<string> {
  const { bytes } = checkedBody(request, { ...request, held });
  const decoder = new TextDecoder();
  let [document, length] = ["", 0];
  for await (const piece of bytes) {
    length += piece.length;
    if (length > xmlBytesMax) throw new S3Error("EntityTooLarge", "Cannot read so long a document");
    document += decoder.decode(piece, { stream: true });
  }
  return document + decoder.decode();
}
