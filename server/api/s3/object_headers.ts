// S3 keeps more than an object's bytes: its type, a few headers, metadata, and the ETag.

import { toHex } from "../../../shared/base/hash.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { digestOf } from "../../../shared/blocks/cid.ts";
import { writtenAtOf } from "../../engine/files/file_info.ts";
import type { FileInfo } from "../../engine/files/read_results.ts";
import { expiryOf } from "../../../shared/files/buckets/lifecycle.ts";
import { tagsOf } from "../../../shared/files/buckets/tags.ts";
import { contentHeaders } from "../../../shared/files/media_types.ts";
import { S3Error } from "./s3_error.ts";
import type { UncheckedRequest } from "./s3_request.ts";
import { asHeaderBytes, trimmed, type WireRequest } from "./signature.ts";
import { mtimeMetadata } from "../../../shared/files/buckets/metadata_dates.ts";
import { httpDate } from "../../../shared/base/times.ts";
import { urlComponent } from "../../../shared/base/well_formed.ts";

const kept: ReadonlySet<string> = new Set([
  "cache-control",
  "content-disposition",
  "content-encoding",
  "content-language",
  "content-type",
  "expires",
]);
/** Where a website sends those who ask for this object. */
export const redirectHeader = "x-amz-website-redirect-location";
const metadataPrefix = "x-amz-meta-";
const metadataBytesMax = 2_048;

/** The parts of a file that its ETag depends on. */
export type Tagged = { readonly cid: Cid; readonly etag?: string | undefined };

/**
 * The ETag without quotes. Files that came another way have no MD5; the hyphen in theirs tells
 * clients so. @throws never
 */
export function tagOf({ cid, etag }: Tagged): string {
  return etag ?? `${toHex(digestOf(cid)).slice(0, 32)}-1`;
}

/** Whether the content was uploaded over S3. CopyObject keeps the ETag of its source. */
function isS3Upload({ cid, etag }: Tagged): boolean {
  return etag !== undefined && etag !== tagOf({ cid });
}

/** Whether a header belongs to S3. Others are of the pool itself. */
export function isKept(name: string): boolean {
  return name.startsWith(metadataPrefix) || kept.has(name) || name === redirectHeader;
}

/** The headers that are kept of an upload. @throws {S3Error} MetadataTooLarge, InvalidArgument */
export function keptHeaders({ headers }: WireRequest): Record<string, string> {
  const found: Record<string, string> = {};
  let bytes = 0;
  for (const [name, value] of headers) {
    if (name.startsWith(metadataPrefix)) {
      bytes += name.length - metadataPrefix.length + value.length;
    } else if (!isKept(name)) {
      continue;
    }
    const plain = name === "content-encoding" ? withoutFrames(value) : trimmed(value);
    if (plain === "" && !name.startsWith(metadataPrefix)) continue;
    found[name] = found[name] === undefined ? plain : `${found[name]},${plain}`;
  }
  if (!/^(\/|https?:\/\/).{0,2040}$/.test(found[redirectHeader] ?? "/")) {
    const text = `Cannot use ${redirectHeader}: expected a path or a URL of at most 2 KiB`;
    throw new S3Error("InvalidArgument", text);
  }
  if (bytes <= metadataBytesMax) return found;
  throw new S3Error(
    "MetadataTooLarge",
    `Cannot store metadata larger than ${metadataBytesMax} bytes`,
    {
      Size: String(bytes),
      MaxSizeAllowed: String(metadataBytesMax),
    },
  );
}

/** `aws-chunked` says how the body came, not how the object is encoded. */
function withoutFrames(value: string): string {
  return value.split(",").filter((part) => part.trim() !== "aws-chunked").join(",").trim();
}

/** The headers of an object, for GET and HEAD. */
export function objectHeaders(info: FileInfo, request: UncheckedRequest): Record<string, string> {
  const given: Record<string, string> = {};
  for (const [name, value] of Object.entries(info.headers ?? {})) {
    if (isKept(name)) given[name] = value;
  }
  // An object that got its content or metadata over S3 returns exactly what it was given.
  if (
    info.mtime !== undefined && !isS3Upload(info) &&
    !Object.keys(given).some((name) => name.startsWith(metadataPrefix))
  ) {
    given[mtimeMetadata] = String(info.mtime / 1_000);
  }
  for (const name of request.query.size > 0 ? kept : []) {
    const instead = request.query.get(`response-${name}`);
    if (instead !== undefined) given[name] = latin(instead);
  }
  const type = given["content-type"];
  const made = contentHeaders(info.name, type === undefined ? {} : { type });
  // Browsers show no PDF in a sandbox. Their viewers give its scripts no access to the origin.
  const isFree = request.isSite ||
    /^application\/pdf *(;[^,]*)?$/i.test(made["content-type"] ?? "");
  // Fields are only added: V8 makes an object slow when one is deleted, and spreads are slow too.
  const headers: Record<string, string> = {};
  for (const name in made) {
    const value = made[name] ?? "";
    if (name === "content-security-policy" && isFree) continue;
    // Programs would keep a disposition that nobody gave as the object's own.
    if (name === "content-disposition" && (isFree || value.startsWith("inline;"))) continue;
    headers[name] = value;
  }
  Object.assign(headers, given, request.query.has("versionId") ? {} : expiryHeader(info, request));
  const tags = tagsOf(info).length;
  if (tags > 0) headers["x-amz-tagging-count"] = String(tags);
  headers["cross-origin-resource-policy"] = "cross-origin";
  headers["accept-ranges"] = "bytes";
  headers["etag"] = `"${tagOf(info)}"`;
  headers["last-modified"] = httpDate(writtenAtOf(info));
  return headers;
}

/** The header that tells when a lifecycle rule ends an object. */
export function expiryHeader(
  info: FileInfo,
  { key, settings: { lifecycle } }: UncheckedRequest,
): Record<string, string> {
  const expiry = lifecycle &&
    expiryOf(lifecycle, { key, size: info.size, tags: tagsOf(info), writtenAt: writtenAtOf(info) });
  if (expiry === undefined) return {};
  const [date, id] = [
    httpDate(expiry.at),
    urlComponent(expiry.id),
  ];
  return { "x-amz-expiration": `expiry-date="${date}", rule-id="${id}"` };
}

/** A field of a query or a form as a header. @throws {S3Error} InvalidArgument */
export function headerPair([name, value]: readonly [string, string]): readonly [string, string] {
  if (/^[\w!#$%&'*+.^`|~-]+$/.test(name)) return [name.toLowerCase(), latin(value)];
  throw new S3Error("InvalidArgument", `Cannot use ${name}: it is not a valid header name`);
}

/** Text as a header can hold it. */
function latin(value: string): string {
  return asHeaderBytes(value.replace(/\p{Cc}/gu, " "));
}
