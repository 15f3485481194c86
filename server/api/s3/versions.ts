// The operations on versions and their locks.

import { requireBucket } from "./buckets.ts";
import { listVersions } from "./lists.ts";
import type { Operation } from "./operation.ts";
import { xmlAnswer } from "./s3_answers.ts";
import { S3Error } from "./s3_error.ts";
import type { S3Ports, S3Request } from "./s3_request.ts";

/** The operations on versions and their locks. */
export const versionOperations: readonly Operation[] = [
  {
    name: "ListObjectVersions",
    method: "GET",
    on: "bucket",
    when: ["versions"],
    query: [
      "prefix",
      "delimiter",
      "max-keys",
      "encoding-type",
      "key-marker",
      "version-id-marker",
      "metadata",
    ],
    right: "read",
    run: listVersions,
  },
  {
    name: "GetBucketVersioning",
    method: "GET",
    on: "bucket",
    when: ["versioning"],
    right: "read",
    run: getVersioning,
  },
  {
    name: "GetObjectLockConfiguration",
    method: "GET",
    on: "bucket",
    when: ["object-lock"],
    right: "read",
    run: getLock,
  },
];

async function getVersioning({ bucket }: S3Request, ports: S3Ports): Promise<Response> {
  await requireBucket(bucket, ports);
  return xmlAnswer("VersioningConfiguration", "");
}

async function getLock({ bucket }: S3Request, ports: S3Ports): Promise<Response> {
  await requireBucket(bucket, ports);
  throw new S3Error("ObjectLockConfigurationNotFoundError", "This bucket has no object lock");
}
