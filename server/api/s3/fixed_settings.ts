// Settings that S3 has and nobody can change here. Programs ask for them, so they get the answer of
// a bucket where they were never set.

import { element, text } from "../http/xml.ts";
import { ownerXml, requireBucket } from "./buckets.ts";
import { checkAcl } from "./object_writes.ts";
import type { Operation } from "./operation.ts";
import { smallBody } from "./request_body.ts";
import { emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import { type S3Code, S3Error } from "./s3_error.ts";
import type { S3Ports, S3Request } from "./s3_request.ts";

const grantee = '<Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" ' +
  `xsi:type="CanonicalUser">${text("ID", "skyring")}${text("DisplayName", "skyring")}</Grantee>`;
const acl = ownerXml +
  element("AccessControlList", element("Grant", grantee, text("Permission", "FULL_CONTROL")));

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
  ...absent("PublicAccessBlock", "publicAccessBlock", "NoSuchPublicAccessBlockConfiguration"),
  ...absent("BucketReplication", "replication", "ReplicationConfigurationNotFoundError"),
  ...absent("BucketCors", "cors", "NoSuchCORSConfiguration"),
  ...absent("BucketLifecycle", "lifecycle", "NoSuchLifecycleConfiguration"),
  ...absent("BucketPolicy", "policy", "NoSuchBucketPolicy"),
  ...absent("BucketTagging", "tagging", "NoSuchTagSet"),
  ...absent("BucketWebsite", "website", "NoSuchWebsiteConfiguration"),
  constant("GetBucketAcl", "acl", ["AccessControlPolicy", acl]),
  { ...constant("GetObjectAcl", "acl", ["AccessControlPolicy", acl]), on: "object" },
  { ...constant("GetObjectTagging", "tagging", ["Tagging", element("TagSet")]), on: "object" },
  {
    name: "PutBucketAcl",
    method: "PUT",
    on: "bucket",
    when: ["acl"],
    headers: ["x-amz-acl"],
    right: "write",
    run: keepAcl,
  },
  {
    name: "PutObjectAcl",
    method: "PUT",
    on: "object",
    when: ["acl"],
    headers: ["x-amz-acl"],
    right: "write",
    run: keepAcl,
  },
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

/** PUT ?acl: accepted when it leaves everything to the owner. */
async function keepAcl(request: S3Request, ports: S3Ports): Promise<Response> {
  checkAcl(request);
  const document = request.body === null ? "" : await smallBody(request, ports);
  if (/AllUsers|AuthenticatedUsers/.test(document)) {
    throw new S3Error("AccessControlListNotSupported", "Cannot open this to others");
  }
  return emptyAnswer(200);
}
