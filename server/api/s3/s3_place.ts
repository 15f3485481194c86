// What a request names: its bucket and key, by the path or by the host, and the headers that a
// presigned URL has in its query.

import { isBucketName } from "../../../shared/names/bucket_name.ts";
import { hasBucket } from "../../engine/files/buckets/buckets.ts";
import type { RawRequest } from "../http/raw_request.ts";
import { type HostedBucket, hostedBucket, isSigned } from "../http/s3_routing.ts";
import { headerPair } from "./object_headers.ts";
import { noBucket } from "./s3_error.ts";
import { pathOf, type S3Ports } from "./s3_request.ts";
import { headerOf, queryOf } from "./signature.ts";

export interface Place {
  readonly bucket: string;
  readonly key: string;
  /** How the host names the bucket; undefined when the path does. */
  readonly hosted: HostedBucket["kind"] | undefined;
}

const ofSignature =
  /^x-amz-(algorithm|credential|date|expires|signedheaders|signature|content-sha256)$/;

/** The bucket and key of a request. @throws {S3Error} */
export async function placeOf(
  request: RawRequest,
  ports: S3Ports,
): Promise<Place> {
  const target = request.target.replace(/^https?:\/\/[^/]*/i, "");
  const hosted = hostedBucket(headerOf(request, "host"), ports.hosts);
  if (hosted === undefined || await isNameOfNode(request, { hosted, ports })) {
    return { ...pathOf(target), hosted: undefined };
  }
  if (!isBucketName(hosted.bucket)) throw noBucket(hosted.bucket);
  return { ...pathOf(`/${hosted.bucket}${target}`), hosted: hosted.kind };
}

/** Programs may use an endpoint such as `pool.localhost`, with the bucket in the path. */
async function isNameOfNode(
  request: RawRequest,
  { hosted: { kind, bucket }, ports }: { readonly hosted: HostedBucket; readonly ports: S3Ports },
): Promise<boolean> {
  const { method, target } = request;
  if (kind !== "local" || !isSigned(target, headerOf(request, "authorization"))) return false;
  const isOnBucket = /^\/(\?|$)/.test(target) && (method !== "GET" || /list-type=/.test(target));
  return !isOnBucket && !await hasBucket(ports, { bucket });
}

/** The request with the `x-amz-*` of its query as headers. @throws {S3Error} InvalidArgument */
export function withQueryHeaders(request: RawRequest): RawRequest {
  const pairs = queryOf(request.target);
  // Version 2 signs these two also from the query, so they must bind the upload from there.
  const isOld = pairs.some(([name]) => name === "AWSAccessKeyId");
  const added = pairs.filter(([given, value]) => {
    const name = given.toLowerCase();
    // Amazon's SDK for JavaScript puts the sum of no bytes into every URL for an upload.
    if (name === "x-amz-checksum-crc32" && value === "AAAAAA==") return false;
    const isHeader = name.startsWith("x-amz-") || (isOld && /^content-(md5|type)$/.test(name));
    return isHeader && !ofSignature.test(name) && headerOf(request, name) === undefined;
  });
  if (added.length === 0) return request;
  return { ...request, headers: [...request.headers, ...added.map(headerPair)] };
}
