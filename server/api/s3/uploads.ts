// Uploads in parts: begin, take parts, and join them. Joining moves no byte.

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { chunkBytesLarge } from "../../../shared/base/limits.ts";
import { counted } from "../../../shared/base/words.ts";
import {
  beginUpload,
  dropUpload,
  findParts,
  findUpload,
  partName,
  type Upload,
} from "../../engine/files/buckets/uploads.ts";
import { openIfThere } from "../../engine/files/pool_reads.ts";
import type { FileInfo } from "../../engine/files/read_results.ts";
import { allInOrder } from "../../platform/work/all_in_order.ts";
import { requireBucket } from "./buckets.ts";
import { type CheckedBody, checkedBody, summedBytes, sumOfContent } from "./checked_body.ts";
import { isSumName, type SumName } from "./checksums.ts";
import { expiryHeader, tagOf } from "./object_headers.ts";
import { joinedSums, keptSum, sumAnswer, sumAskedBy, sumOf, sumXml } from "./object_sums.ts";
import { headersOfNew, openSource, versionXml } from "./object_writes.ts";
import { lockHeaderNames, lockHeaders, lockIn, versionHeader } from "./object_versions.ts";
import {
  newObjectHeaders,
  objectWrite,
  type Operation,
  repeatedHeaders,
  sourceHeaders,
} from "./operation.ts";
import { documentIn } from "./request_body.ts";
import { emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import { absentAs404, bareTag, changeCondition } from "./s3_conditions.ts";
import { missing, S3Error } from "./s3_error.ts";
import { callerOf, nameOf, type S3Ports, type S3Request } from "./s3_request.ts";
import { headerOf } from "./signature.ts";
import { visitedUrl } from "../http/s3_routing.ts";
import { childrenOf, type Element, text, textOf } from "../http/xml.ts";
import { mtimeInMetadata } from "../../../shared/files/buckets/metadata_dates.ts";

const partsMax = 10_000;
const partBytesMin = 5 * 1024 * 1024;

/** The operations that make an object of parts. */
export const uploadOperations: readonly Operation[] = [
  {
    name: "CreateMultipartUpload",
    method: "POST",
    ...objectWrite,
    when: ["uploads"],
    headers: newObjectHeaders,
    run: createUpload,
  },
  {
    name: "UploadPart",
    method: "PUT",
    ...objectWrite,
    when: ["uploadId", "partNumber"],
    headers: repeatedHeaders,
    run: putPart,
  },
  {
    name: "UploadPartCopy",
    method: "PUT",
    ...objectWrite,
    when: ["uploadId", "partNumber", "x-amz-copy-source"],
    headers: [...repeatedHeaders, ...sourceHeaders, "x-amz-copy-source-range"],
    mayBeSlow: true,
    run: putPart,
  },
  {
    name: "CompleteMultipartUpload",
    method: "POST",
    ...objectWrite,
    when: ["uploadId"],
    headers: [...repeatedHeaders, "x-amz-mp-object-size"],
    mayBeSlow: true,
    run: completeUpload,
  },
  {
    name: "AbortMultipartUpload",
    method: "DELETE",
    on: "object",
    when: ["uploadId"],
    action: "AbortMultipartUpload",
    right: "write",
    run: abortUpload,
  },
];

/** POST ?uploads. @throws {S3Error}, {SkyringError} */
async function createUpload(request: S3Request, ports: S3Ports): Promise<Response> {
  const { bucket, key } = request;
  await requireBucket(bucket, ports);
  const sum = sumAskedBy(request);
  const headers = {
    ...headersOfNew(request),
    ...keptSum(sum),
    ...lockHeaders(lockIn(request, ports.now())),
  };
  const id = await beginUpload(ports, { bucket, key, headers, ...callerOf(request) });
  const inner = [text("Bucket", bucket), text("Key", key), text("UploadId", id)];
  return xmlAnswer(
    "InitiateMultipartUploadResult",
    inner.join(""),
    sum &&
      { "x-amz-checksum-algorithm": sum.algorithm.toUpperCase(), "x-amz-checksum-type": sum.type },
  );
}

/** The upload that a request names. @throws {S3Error} NoSuchUpload */
export async function openUpload(
  { bucket, key, query }: S3Request,
  { own }: S3Ports,
): Promise<Upload> {
  const upload = await findUpload(own, { bucket, id: query.get("uploadId") ?? "" });
  if (upload?.key === key) return upload;
  throw new S3Error("NoSuchUpload", "The upload does not exist: it was completed or aborted");
}

/** The same for a write. S3 may list and abort an upload of the HTTP API, but not change it. */
async function openOwnUpload(request: S3Request, ports: S3Ports): Promise<Upload> {
  const upload = await openUpload(request, ports);
  if (upload.terms === undefined) return upload;
  throw new S3Error(
    "NoSuchUpload",
    "Cannot change this upload through S3: it was started through the HTTP API",
  );
}

/** A multipart upload, with a promise that rejects if it turns out to be completed or aborted. */
interface OpenedUpload {
  readonly request: S3Request;
  readonly ports: S3Ports;
  readonly upload: Upload;
  readonly pendingCheck: Promise<unknown>;
}

/**
 * Runs `write` on the request's multipart upload. To save a round trip, the write starts from the
 * local copy of the upload's immutable record, while a quorum confirms that the upload is open.
 * @throws {S3Error} NoSuchUpload, or as `write`
 */
async function withUpload(
  request: S3Request,
  ports: S3Ports,
  write: (opened: OpenedUpload) => Promise<Response>,
): Promise<Response> {
  const where = { bucket: request.bucket, id: request.query.get("uploadId") ?? "" };
  const known = await findUpload(ports.own, where, { isLocal: true });
  const pendingCheck = openOwnUpload(request, ports);
  const isUsable = known?.key === request.key && known.terms === undefined;
  const upload = isUsable ? known : await pendingCheck;
  const [, response] = await allInOrder([
    pendingCheck,
    write({ request, ports, upload, pendingCheck }),
  ]);
  return response;
}

/** PUT ?partNumber: the body, or a range of another object. @throws {S3Error}, {SkyringError} */
async function putPart(request: S3Request, ports: S3Ports): Promise<Response> {
  const number = Number(request.query.get("partNumber"));
  if (!Number.isInteger(number) || number < 1 || number > partsMax) {
    throw new S3Error("InvalidArgument", `Cannot use partNumber: expected 1 to ${partsMax}`);
  }
  return await withUpload(request, ports, (opened) => storePart(opened, number));
}

async function storePart(opened: OpenedUpload, number: number): Promise<Response> {
  const { request, ports, upload, pendingCheck } = opened;
  const isCopy = headerOf(request, "x-amz-copy-source") !== undefined;
  const algorithm = sumOf(upload)?.algorithm;
  const body = isCopy
    ? await copiedBody(request, { ports, algorithm })
    : checkedBody(request, { ...request, threads: ports.threads, algorithm });
  const { info } = await ports.own.files.push(body.bytes, {
    name: partName(upload, number),
    pendingCheck,
    partOf: nameOf(request),
    chunkBytes: chunkBytesLarge,
    ...callerOf(request),
    contentLength: body.length,
    labels: () => ({ etag: body.md5(), headers: keptSum(body.sum()) }),
  });
  if (isCopy) return xmlAnswer("CopyPartResult", versionXml(info));
  return emptyAnswer(200, { etag: `"${tagOf(info)}"`, ...sumAnswer(sumOf(info)) });
}

async function copiedBody(
  request: S3Request,
  { ports, algorithm }: { readonly ports: S3Ports; readonly algorithm: SumName | undefined },
): Promise<CheckedBody> {
  const source = await openSource(request, ports);
  const header = headerOf(request, "x-amz-copy-source-range");
  const asked = /^bytes=(\d{1,15})-(\d{1,15})$/.exec(header ?? `bytes=0-${source.size - 1}`);
  const [start, end] = [Number(asked?.[1] ?? 0), Number(asked?.[2] ?? -1) + 1];
  if (header !== undefined && asked === null) {
    throw new S3Error("InvalidArgument", "Cannot read the range: expected bytes=FIRST-LAST");
  }
  if (start > end || end > source.size) {
    throw new S3Error(
      "InvalidRange",
      `Cannot copy that range: the source has ${counted(source.size, "byte")}`,
    );
  }
  const file = await ports.pool.openCid(source.cid, request.signal);
  const bytes = file.read({ start, end }, request.signal);
  const algorithms = algorithm === undefined ? [] : [algorithm];
  return { ...summedBytes(bytes, { algorithms }), length: end - start };
}

interface NamedPart {
  readonly number: number;
  readonly tag: string;
  readonly sums: readonly (readonly [algorithm: SumName, value: string])[];
}

/** POST ?uploadId: joins the parts under their key. @throws {S3Error}, {SkyringError} */
async function completeUpload(request: S3Request, ports: S3Ports): Promise<Response> {
  // These checksums are of the object, and not of this document.
  const headers = request.headers.filter(([name]) => !name.startsWith("x-amz-checksum-"));
  const named = partsIn(await documentIn({ ...request, headers }));
  const sum = createHash("md5");
  for (const { tag } of named) sum.update(Buffer.from(tag, "hex"));
  const etag = `${sum.digest("hex")}-${named.length}`;
  try {
    return await withUpload(request, ports, (opened) => joinParts(opened, named, etag));
  } catch (error) {
    // Asked again after a lost answer: the object is there already.
    const hasEnded = error instanceof S3Error && error.code === "NoSuchUpload";
    const there = hasEnded && await openIfThere(nameOf(request), ports.pool);
    if (there && there.info.etag === etag) return completed(request, { info: there.info, ports });
    throw error;
  }
}

async function joinParts(
  { request, ports, upload, pendingCheck }: OpenedUpload,
  named: readonly NamedPart[],
  etag: string,
): Promise<Response> {
  const parts = await foundParts(upload, { ports, named });
  const sumOfPart = async (part: FileInfo, algorithm: SumName) => {
    const known = sumOf(part);
    if (known?.algorithm === algorithm) return known.value;
    const file = await ports.own.files.openContent(part, request.signal);
    return (await sumOfContent(file, { algorithm, signal: request.signal })).value;
  };
  for (const [index, part] of parts.entries()) {
    for (const [algorithm, value] of named[index]?.sums ?? []) {
      if (await sumOfPart(part, algorithm) === value) continue;
      const text = `Cannot complete the upload: the ${algorithm} checksum of a part does not match`;
      throw new S3Error("InvalidPart", text, { PartNumber: String(named[index]?.number) });
    }
  }
  const size = parts.reduce((bytes, part) => bytes + part.size, 0);
  if (Number(headerOf(request, "x-amz-mp-object-size") ?? size) !== size) {
    throw new S3Error(
      "InvalidRequest",
      `Cannot complete the upload: its parts total ${size} bytes, not the declared size`,
    );
  }
  const asked = Object.entries(upload.headers);
  const plain = asked.filter(([name]) => !lockHeaderNames.includes(name));
  const sums = await joinedSums(request, { upload, parts, sumOfPart });
  const kept = { ...Object.fromEntries(plain), ...sums };
  const { info } = await ports.pool.join(parts, {
    name: nameOf(request),
    ...callerOf(request),
    lock: lockIn({ headers: asked }, 0),
    mtime: mtimeInMetadata(kept),
    labels: () => ({ etag, headers: kept }),
    pendingCheck,
    condition: changeCondition(request),
  }).catch(absentAs404(request));
  await dropUpload(ports.own, upload);
  return completed(request, { info, ports });
}

function completed(
  request: S3Request,
  { info, ports }: { readonly info: FileInfo; readonly ports: S3Ports },
): Response {
  const { bucket, key } = request;
  const sum = sumOf(info);
  const inner = [
    text("Location", visitedUrl(request, ports.hosts)),
    text("Bucket", bucket),
    text("Key", key),
    text("ETag", `"${tagOf(info)}"`),
    sumXml(sum),
    text("ChecksumType", sum?.type),
  ];
  return xmlAnswer("CompleteMultipartUploadResult", inner.join(""), {
    ...versionHeader(info),
    ...expiryHeader(info, request),
  });
}

function partsIn(root: Element): readonly NamedPart[] {
  const parts = childrenOf(root, "Part").map((part) => ({
    number: Number(textOf(part, "PartNumber")),
    tag: bareTag(textOf(part, "ETag") ?? "").toLowerCase(),
    sums: part.children.flatMap(({ name, text }) => {
      const algorithm = /^Checksum(.+)/.exec(name)?.[1]?.toLowerCase();
      if (algorithm === undefined || text.trim() === "") return [];
      if (!isSumName(algorithm)) throw missing(`the checksum algorithm ${algorithm}`);
      return [[algorithm, text.trim()] as const];
    }),
  }));
  const isSound = parts.every(({ number }) => Number.isInteger(number) && number > 0);
  if (root.name !== "CompleteMultipartUpload" || parts.length === 0 || !isSound) {
    throw new S3Error("MalformedXML", "Cannot complete the upload: expected a list of its parts");
  }
  if (parts.some(({ number }, index) => number <= (parts[index - 1]?.number ?? 0))) {
    throw new S3Error("InvalidPartOrder", "Cannot complete the upload: its parts are not in order");
  }
  return parts;
}

async function foundParts(
  upload: Upload,
  { ports, named }: { readonly ports: S3Ports; readonly named: readonly NamedPart[] },
): Promise<readonly FileInfo[]> {
  const parts = await findParts(ports.own, {
    upload,
    named,
    isAsNamed: (info, { tag }) => info.etag === tag,
    refusal: ({ number, tag }) =>
      new S3Error(
        "InvalidPart",
        "Cannot complete the upload: a listed part is missing or has a different ETag",
        {
          PartNumber: String(number),
          ETag: tag,
        },
      ),
  });
  const small = parts.slice(0, -1).find(({ size }) => size < partBytesMin);
  if (small === undefined) return parts;
  throw new S3Error("EntityTooSmall", "Cannot complete the upload: a part is smaller than 5 MiB", {
    ProposedSize: String(small.size),
    MinSizeAllowed: String(partBytesMin),
  });
}

/** DELETE ?uploadId. @throws {S3Error} NoSuchUpload */
async function abortUpload(request: S3Request, ports: S3Ports): Promise<Response> {
  await dropUpload(ports.own, await openUpload(request, ports));
  return emptyAnswer(204);
}
