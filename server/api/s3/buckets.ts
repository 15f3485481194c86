// The operations of S3 on buckets: list, create, head and delete.

import type { BucketSettings } from "../../../shared/files/buckets/bucket_settings.ts";
import {
  isBucketName,
  isNewBucketName,
  newBucketAdvice,
} from "../../../shared/names/bucket_name.ts";
import { managesBuckets, sees } from "../../../shared/access/people/rights.ts";
import { isoTime } from "../../../shared/base/times.ts";
import { allBuckets, hasBucket, makeBucket } from "../../engine/files/buckets/buckets.ts";
import { deleteEmptyBucket } from "../../engine/jobs/folders/reused_names.ts";
import type { SettingsEdit } from "../../engine/files/buckets/settings.ts";
import { smallBody } from "./request_body.ts";
import { headerOf } from "./signature.ts";
import { aclRefusal } from "./object_acls.ts";
import type { Operation } from "./operation.ts";
import { emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import { denied, noBucket, S3Error } from "./s3_error.ts";
import { countOf, type S3Ports, type S3Request } from "./s3_request.ts";
import { element, parseXml, text } from "../http/xml.ts";

const lockHeader = "x-amz-bucket-object-lock-enabled";
const bucketsMax = 1_000;
const configurationBytesMax = 64 * 1024;
const privateAcls = ["private", "bucket-owner-read", "bucket-owner-full-control"];
const ownerships = ["BucketOwnerEnforced", "BucketOwnerPreferred", "ObjectWriter"];
/** The settings that a key without the right `admin` may end, with their bucket. */
const plainSettings = ["createdAt", "cors", "tags", "ownership"];

/** The owner of everything, as S3 clients want to see one. */
export const ownerXml = element("Owner", text("ID", "skyring"), text("DisplayName", "skyring"));

/** The operations on buckets themselves. */
export const bucketOperations: readonly Operation[] = [
  {
    name: "ListBuckets",
    method: "GET",
    on: "service",
    query: ["max-buckets", "prefix", "continuation-token", "bucket-region"],
    right: "read",
    run: listBuckets,
  },
  {
    name: "CreateBucket",
    method: "PUT",
    on: "bucket",
    headers: ["x-amz-acl", "x-amz-object-ownership", lockHeader],
    right: "write",
    run: createBucket,
  },
  {
    name: "HeadBucket",
    method: "HEAD",
    on: "bucket",
    action: "ListBucket",
    right: "read",
    run: headBucket,
  },
  { name: "DeleteBucket", method: "DELETE", on: "bucket", right: "write", run: deleteBucket },
];

/** @throws {S3Error} NoSuchBucket; {SkyringError} when nobody can tell */
export async function requireBucket(bucket: string, ports: S3Ports): Promise<void> {
  if (!await hasBucket(ports, { bucket })) throw noBucket(bucket);
}

/** Refuses an ACL for everybody where the bucket blocks such. @throws {S3Error} AccessDenied */
export function checkAclBlock(request: S3Request): void {
  const isPublic = /^(public|authenticated)-/.test(headerOf(request, "x-amz-acl") ?? "");
  if (!isPublic || !request.settings.blocked?.BlockPublicAcls) return;
  throw new S3Error("AccessDenied", "Cannot use this ACL: the bucket blocks public access");
}

/** The ACL that a request names; undefined for the owner alone. @throws {S3Error} */
export function aclAskedBy(request: S3Request): BucketSettings["acl"] {
  checkAclBlock(request);
  const acl = headerOf(request, "x-amz-acl") || "private";
  if (acl === "public-read" || acl === "public-read-write") return acl;
  if (privateAcls.includes(acl)) return undefined;
  throw aclRefusal(request, { advice: `Cannot set the ACL ${acl}` });
}

/** A value of ObjectOwnership. @throws {S3Error} InvalidArgument */
export function checkedOwnership(ownership: string): string {
  if (ownerships.includes(ownership)) return ownership;
  const text = `Cannot use this ObjectOwnership: expected one of ${ownerships.join(", ")}`;
  throw new S3Error("InvalidArgument", text);
}

/** GET /: the buckets that the key may read. @throws {S3Error}, {SkyringError} */
async function listBuckets(request: S3Request, ports: S3Ports): Promise<Response> {
  const limit = Math.max(1, countOf(request, { name: "max-buckets", most: bucketsMax }));
  const prefix = request.query.get("prefix") ?? "";
  const after = request.query.get("continuation-token")?.replace(/\/$/, "") ?? "";
  const found = (await allBuckets(ports, request.signal)).filter(({ name }) => isBucketName(name))
    .filter(({ name }) =>
      name.startsWith(prefix) && name > after && sees(request.caller, `${name}/`)
    );
  const shown = found.slice(0, limit).map(({ name, createdAt }) =>
    element("Bucket", text("Name", name), text("CreationDate", isoTime(createdAt)))
  );
  const inner = ownerXml + element("Buckets", ...shown) + text("Prefix", prefix || undefined) +
    text("ContinuationToken", found.length > limit ? `${found[limit - 1]?.name}/` : undefined);
  return xmlAnswer("ListAllMyBucketsResult", inner);
}

/** PUT /B. Clients call it before uploads, so an existing bucket is no error, and stays. */
async function createBucket(request: S3Request, ports: S3Ports): Promise<Response> {
  const { bucket } = request;
  await checkConfiguration(request);
  const isLocked = headerOf(request, lockHeader)?.toLowerCase() === "true";
  if (!await hasBucket(ports, { bucket, isSure: true })) {
    const acl = aclAskedBy(request);
    if ((acl !== undefined || isLocked) && !managesBuckets(request.caller)) throw denied("admin");
    if (!isNewBucketName(bucket)) {
      const text = `Cannot create this bucket: ${newBucketAdvice(bucket)}`;
      throw new S3Error("InvalidBucketName", text, { BucketName: bucket });
    }
    const locks = isLocked &&
      ports.buckets.editFor({ bucket, versioning: "Enabled", lock: {} });
    const named = headerOf(request, "x-amz-object-ownership");
    const ownership = named ? checkedOwnership(named) : undefined;
    const edit: SettingsEdit = (settings) => ({ acl, ownership, ...(locks && locks(settings)) });
    await makeBucket(ports, { bucket, edit: acl || ownership || locks ? edit : undefined });
  } else if (isLocked && request.settings.lock === undefined) {
    throw new S3Error("BucketAlreadyOwnedByYou", "This bucket already exists without object lock");
  }
  return emptyAnswer(200, { location: `/${bucket}` });
}

/** Another body is an object whose bucket is in a host name that this node does not know. */
async function checkConfiguration(request: S3Request): Promise<void> {
  const isLong = Number(headerOf(request, "content-length")) > configurationBytesMax;
  const document = request.body === null || isLong ? "" : await smallBody(request);
  if (!isLong && (document === "" || parseXml(document)?.name === "CreateBucketConfiguration")) {
    return;
  }
  throw new S3Error(
    "MalformedXML",
    "Cannot create a bucket with this body. To upload an object, put its bucket in the path " +
      "(path style), or start the nodes with --s3-domain",
  );
}

/** HEAD /B. @throws {S3Error} NoSuchBucket */
async function headBucket({ bucket }: S3Request, ports: S3Ports): Promise<Response> {
  await requireBucket(bucket, ports);
  return emptyAnswer(200, { "x-amz-bucket-region": "us-east-1" });
}

/** DELETE /B: only an empty one. @throws {S3Error} NoSuchBucket, BucketNotEmpty */
async function deleteBucket(request: S3Request, ports: S3Ports): Promise<Response> {
  const { bucket, settings, caller } = request;
  await requireBucket(bucket, ports);
  const isPlain = Object.keys(settings).every((name) => plainSettings.includes(name));
  if (!isPlain && !managesBuckets(caller)) throw denied("admin");
  const release = () => ports.releaseBucket?.(bucket, caller);
  if (await deleteEmptyBucket(ports, { bucket, release })) return emptyAnswer(204);
  throw new S3Error("BucketNotEmpty", "The bucket you tried to delete is not empty", {
    BucketName: bucket,
  });
}
