// Settings that S3 has and nobody can change here. Programs ask for them, so they get the answer of
// a bucket where they were never set.

import { text } from "../http/xml.ts";
import { requireBucket } from "./buckets.ts";
import type { Operation } from "./operation.ts";
import { emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import { type S3Code, S3Error } from "./s3_error.ts";

/** The operations on such settings. */
export const fixedOperations: readonly Operation[] = [
  constant("GetBucketAccelerateConfiguration", "accelerate", ["AccelerateConfiguration", ""]),
  {
    ...constant("GetBucketLocation", "location", ["LocationConstraint", ""]),
    action: "GetBucketLocation",
  },
  constant("GetBucketLogging", "logging", ["BucketLoggingStatus", ""]),
  constant("GetBucketNotificationConfiguration", "notification", ["NotificationConfiguration", ""]),
  constant("GetBucketRequestPayment", "requestPayment", [
    "RequestPaymentConfiguration",
    text("Payer", "BucketOwner"),
  ]),
  ...absent("BucketEncryption", "encryption", "ServerSideEncryptionConfigurationNotFoundError"),
  ...absent("BucketOwnershipControls", "ownershipControls", "OwnershipControlsNotFoundError"),
  ...absent("BucketReplication", "replication", "ReplicationConfigurationNotFoundError"),
];

function constant(
  name: string,
  query: string,
  document: readonly [root: string, inner: string],
): Operation {
  const run: Operation["run"] = async ({ bucket }, ports) => {
    await requireBucket(bucket, ports);
    return xmlAnswer(...document);
  };
  return { name, method: "GET", on: "bucket", when: [query], right: "read", run };
}

function absent(setting: string, query: string, code: S3Code): Operation[] {
  const run: Operation["run"] = async ({ bucket, method }, ports) => {
    await requireBucket(bucket, ports);
    if (method === "DELETE") return emptyAnswer(204);
    throw new S3Error(code, `This bucket has no ${query}`);
  };
  const both = { on: "bucket", when: [query], run } as const;
  return [
    { name: `Get${setting}`, method: "GET", right: "read", ...both },
    { name: `Delete${setting}`, method: "DELETE", right: "write", ...both },
  ];
}
