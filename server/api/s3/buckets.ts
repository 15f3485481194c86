// The operations of S3 on buckets: list, create, head and delete.

import { isBucketName } from "../../../shared/names/bucket_name.ts";
import { hasBucket, removeBucket } from "../../engine/buckets/buckets.ts";
import { keepFolder } from "../../engine/files/folder_marks.ts";
import { requireWhole } from "../../engine/files/pool.ts";
import type { Operation } from "./operation.ts";
import { emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import { S3Error } from "./s3_error.ts";
import { countOf, type S3Ports, type S3Request } from "./s3_request.ts";
import { element, text } from "../http/xml.ts";

const bucketsMax = 1_000;
const newName =
  /^(?=.{3,63}$)[a-z0-9](?:[a-z0-9-]*[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]*[a-z0-9])?)*$/;
const address = /^\d+\.\d+\.\d+\.\d+$/;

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
    headers: ["x-amz-acl", "x-amz-object-ownership"],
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
export async function requireBucket(bucket: string, { pool }: S3Ports): Promise<void> {
  if (await hasBucket(pool, { bucket })) return;
  throw new S3Error("NoSuchBucket", "The specified bucket does not exist", { BucketName: bucket });
}

/** GET /: the buckets that the key may read. @throws {S3Error}, {SkyringError} */
async function listBuckets(request: S3Request, { pool }: S3Ports): Promise<Response> {
  const limit = Math.max(1, countOf(request, { name: "max-buckets", most: bucketsMax }));
  const prefix = request.query.get("prefix") ?? "";
  let after = request.query.get("continuation-token") || undefined;
  const found: string[] = [];
  let last: string | undefined;
  let isMore = true;
  while (isMore && found.length < limit) {
    const query = { prefix, delimiter: "/", after, limit, fresh: after === undefined };
    const page = await pool.entries(query);
    requireWhole(page);
    for (const entry of page.items) {
      if (found.length === limit) break;
      after = entry.kind === "prefix" ? entry.prefix : entry.info.name;
      const name = after.slice(0, -1);
      if (entry.kind === "file" || !isBucketName(name)) continue;
      if ((request.rights.bucket ?? name) !== name) continue;
      const created = new Date(entry.first.modifiedAt).toISOString();
      found.push(element("Bucket", text("Name", name), text("CreationDate", created)));
      last = after;
    }
    isMore = page.next !== null;
  }
  const inner = ownerXml + element("Buckets", ...found) +
    (prefix === "" ? "" : text("Prefix", prefix)) +
    text("ContinuationToken", isMore ? last : undefined);
  return xmlAnswer("ListAllMyBucketsResult", inner);
}

/** PUT /B: clients call it before uploads, so an existing bucket is no error. @throws {S3Error} */
async function createBucket(request: S3Request, ports: S3Ports): Promise<Response> {
  const { bucket } = request;
  if (!await hasBucket(ports.pool, { bucket, isSure: true })) {
    if (!newName.test(bucket) || address.test(bucket)) {
      throw new S3Error(
        "InvalidBucketName",
        "Cannot create this bucket: expected 3 to 63 of a-z, 0-9, `.` and `-`",
        { BucketName: bucket },
      );
    }
    await keepFolder(bucket, ports.pool);
  }
  return emptyAnswer(200, { location: `/${bucket}` });
}

/** HEAD /B. @throws {S3Error} NoSuchBucket */
async function headBucket({ bucket }: S3Request, ports: S3Ports): Promise<Response> {
  await requireBucket(bucket, ports);
  return emptyAnswer(200, { "x-amz-bucket-region": "us-east-1" });
}

/** DELETE /B: only an empty one. @throws {S3Error} NoSuchBucket, BucketNotEmpty */
async function deleteBucket({ bucket }: S3Request, ports: S3Ports): Promise<Response> {
  await requireBucket(bucket, ports);
  if (await removeBucket(ports, bucket)) return emptyAnswer(204);
  throw new S3Error("BucketNotEmpty", "The bucket you tried to delete is not empty", {
    BucketName: bucket,
  });
}
