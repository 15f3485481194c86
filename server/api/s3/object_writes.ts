// PutObject and CopyObject.

import { isBucketName } from "../../../shared/names/bucket_name.ts";
import { tagsOf } from "../../../shared/files/buckets/tags.ts";
import { writtenAtOf } from "../../engine/files/file_info.ts";
import { folderMode } from "../../engine/files/folder_marks.ts";
import type { FileInfo } from "../../engine/files/read_results.ts";
import { text } from "../http/xml.ts";
import { checkAclBlock, requireBucket } from "./buckets.ts";
import { checkedBody, sumOfContent } from "./checked_body.ts";
import { isSumName } from "./checksums.ts";
import { checkGrantHeaders } from "./object_acls.ts";
import { expiryHeader, isKept, keptHeaders, redirectHeader, tagOf } from "./object_headers.ts";
import { openObject } from "./object_reads.ts";
import { keptSum, sumAnswer, sumHeadersOf, sumOf, sumXml } from "./object_sums.ts";
import { tagHeaders, tagsAskedBy } from "./tag_sets.ts";
import { lockIn, versionHeader } from "./object_versions.ts";
import { newObjectHeaders, objectWrite, type Operation, sourceHeaders } from "./operation.ts";
import { emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import { absentAs404, changeCondition, checkSource } from "./s3_conditions.ts";
import { missing, noBucket, S3Error } from "./s3_error.ts";
import { callerOf, copySourceOf, nameOf, type S3Ports, type S3Request } from "./s3_request.ts";
import { headerOf } from "./signature.ts";
import { mtimeInMetadata } from "../../../shared/files/buckets/metadata_dates.ts";
import { isoTime } from "../../../shared/base/times.ts";

/** All objects get the copies of the pool, whichever of these is asked for. */
const storageClasses = ["STANDARD", "REDUCED_REDUNDANCY"];

/** The operations that write a whole object. */
export const writeOperations: readonly Operation[] = [
  {
    name: "PutObject",
    method: "PUT",
    ...objectWrite,
    headers: newObjectHeaders,
    run: putObject,
  },
  {
    name: "CopyObject",
    method: "PUT",
    ...objectWrite,
    when: ["x-amz-copy-source"],
    headers: [
      ...newObjectHeaders,
      ...sourceHeaders,
      "x-amz-tagging-directive",
      // No object has annotations, so copying them and leaving them out are the same.
      "x-amz-object-annotation-directive",
    ],
    mayBeSlow: true,
    run: copyObject,
  },
];

/** PUT of an object's bytes. @throws {S3Error}, and {SkyringError} of the pool */
async function putObject(request: S3Request, ports: S3Ports): Promise<Response> {
  const body = checkedBody(request, { ...request, threads: ports.threads });
  const headers = headersOfNew(request);
  await requireBucket(request.bucket, ports);
  const { info } = await ports.pool.push(body.bytes, {
    name: nameOf(request),
    ...(request.key.endsWith("/") ? { mode: folderMode } : {}),
    ...callerOf(request),
    condition: changeCondition(request),
    lock: lockIn(request, ports.now()),
    contentLength: body.length,
    mtime: mtimeInMetadata(headers),
    labels: () => ({ etag: body.md5(), headers: { ...headers, ...keptSum(body.sum()) } }),
  }).catch(absentAs404(request));
  return emptyAnswer(200, {
    etag: `"${tagOf(info)}"`,
    ...sumAnswer(sumOf(info)),
    ...versionHeader(info),
    ...expiryHeader(info, request),
  });
}

/** The headers and tags that a new object keeps of its request. @throws {S3Error} */
export function headersOfNew(request: S3Request): Record<string, string> {
  const storage = headerOf(request, "x-amz-storage-class") || "STANDARD";
  if (!storageClasses.includes(storage)) throw missing(`storage class ${storage}`);
  // Objects have no ACL. Many programs send one all the same, and the policy decides.
  checkAclBlock(request);
  checkGrantHeaders(request);
  return { ...keptHeaders(request), ...tagHeaders(tagsAskedBy(request)) };
}

/** Copies by content: no bytes move. @throws {S3Error}, and {SkyringError} of the pool */
async function copyObject(request: S3Request, ports: S3Ports): Promise<Response> {
  const asked = headersOfNew(request);
  const source = await openSource(request, ports);
  const replaces = headerOf(request, "x-amz-metadata-directive")?.toUpperCase() === "REPLACE";
  const name = nameOf(request);
  const redirect = asked[redirectHeader];
  if (
    source.name === name && !replaces && !redirect && !copySourceOf(request).query.has("versionId")
  ) {
    throw new S3Error("InvalidRequest", "Cannot copy an object to itself without new metadata");
  }
  await requireBucket(request.bucket, ports);
  const takesTags = headerOf(request, "x-amz-tagging-directive")?.toUpperCase() === "REPLACE";
  const plain = Object.entries(replaces ? asked : source.headers ?? {}).filter(([one]) =>
    isKept(one) && one !== redirectHeader
  );
  const headers = {
    ...Object.fromEntries(plain),
    // As in S3, a redirect belongs to its key, and only the request gives the copy one.
    ...(redirect !== undefined && { [redirectHeader]: redirect }),
    ...tagHeaders(tagsOf(takesTags ? { headers: asked } : source)),
    ...await sumsOfCopy(request, { source, ports }),
  };
  const { info } = await ports.pool.copy(source, {
    name,
    lock: lockIn(request, ports.now()),
    ...callerOf(request),
    condition: changeCondition(request),
    // rclone changes a date by copying the object onto itself with new metadata.
    mtime: replaces ? mtimeInMetadata(headers) : undefined,
    labels: () => ({ etag: tagOf(source), headers }),
  }).catch(absentAs404(request));
  return xmlAnswer("CopyObjectResult", versionXml(info), {
    ...expiryHeader(info, request),
    ...versionHeader(info),
    ...versionHeader(source, "x-amz-copy-source-version-id"),
  });
}

/** A copy keeps the checksum of its source. For one of another algorithm, its bytes are read. */
async function sumsOfCopy(
  request: S3Request,
  { source, ports }: { readonly source: FileInfo; readonly ports: S3Ports },
): Promise<Readonly<Record<string, string>>> {
  const algorithm = headerOf(request, "x-amz-checksum-algorithm")?.toLowerCase();
  const known = sumOf(source);
  if (!algorithm || (known?.algorithm === algorithm && known.type === "FULL_OBJECT")) {
    return sumHeadersOf(source);
  }
  if (!isSumName(algorithm)) throw missing(`the checksum algorithm ${algorithm}`);
  const file = await ports.pool.openCid(source.cid, request.signal);
  return keptSum(await sumOfContent(file, { algorithm, signal: request.signal }));
}

/** The time and ETag that S3 puts into the answer to a copy. */
export function versionXml(info: FileInfo): string {
  return text("LastModified", isoTime(writtenAtOf(info))) +
    text("ETag", `"${tagOf(info)}"`) + sumXml(sumOf(info));
}

/** What a copy names as its source. permission.ts has checked the right. @throws {S3Error} */
export async function openSource(request: S3Request, ports: S3Ports): Promise<FileInfo> {
  const source = copySourceOf(request);
  if (!isBucketName(source.bucket)) throw noBucket(source.bucket);
  const { info } = await openObject({ ...request, ...source }, ports);
  checkSource(request, info);
  return info;
}
