// Which operation a request asks for, by its method and the names in its query. What S3 has and
// this server has not is refused: never a 200 for what was not done.

import {
  createBucket,
  deleteBucket,
  headBucket,
  listBuckets,
  ownerXml,
  requireBucket,
} from "./buckets.ts";
import { listObjects, listObjectsV2, listVersions } from "./lists.ts";
import {
  checkAcl,
  copyObject,
  deleteObject,
  deleteObjects,
  getObject,
  missing,
  putObject,
  smallBody,
} from "./objects.ts";
import { emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import { type S3Code, S3Error } from "./s3_error.ts";
import type { S3Ports, S3Request } from "./s3_request.ts";
import { headerOf } from "./signature.ts";
import { listParts, listUploads } from "./upload_lists.ts";
import { abortUpload, completeUpload, createUpload, putPart } from "./uploads.ts";
import { element, text } from "../http/xml.ts";

type Operation = (request: S3Request, ports: S3Ports) => Promise<Response>;

const grantee = '<Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" ' +
  `xsi:type="CanonicalUser">${text("ID", "skyring")}${text("DisplayName", "skyring")}</Grantee>`;
const acl = ownerXml +
  element("AccessControlList", element("Grant", grantee, text("Permission", "FULL_CONTROL")));

/** Settings of buckets and objects that are the same for all. */
const constants: Readonly<Record<string, readonly [root: string, inner: string]>> = {
  accelerate: ["AccelerateConfiguration", ""],
  acl: ["AccessControlPolicy", acl],
  location: ["LocationConstraint", ""],
  logging: ["BucketLoggingStatus", ""],
  notification: ["NotificationConfiguration", ""],
  requestPayment: ["RequestPaymentConfiguration", text("Payer", "BucketOwner")],
  versioning: ["VersioningConfiguration", ""],
};

/** Settings that no bucket has. */
const absent: Readonly<Record<string, S3Code>> = {
  "cors": "NoSuchCORSConfiguration",
  "encryption": "ServerSideEncryptionConfigurationNotFoundError",
  "lifecycle": "NoSuchLifecycleConfiguration",
  "object-lock": "ObjectLockConfigurationNotFoundError",
  "ownershipControls": "OwnershipControlsNotFoundError",
  "policy": "NoSuchBucketPolicy",
  "publicAccessBlock": "NoSuchPublicAccessBlockConfiguration",
  "replication": "ReplicationConfigurationNotFoundError",
  "tagging": "NoSuchTagSet",
  "website": "NoSuchWebsiteConfiguration",
};

/** Other names in a query that ask for something else than the object itself. */
// deno-fmt-ignore
const others = [
  "analytics", "attributes", "intelligent-tiering", "inventory", "legal-hold", "metrics",
  "policyStatus", "renameObject", "restore", "retention", "select", "session", "torrent",
];

/** The operation that a request asks for. @throws {S3Error} NotImplemented, MethodNotAllowed */
export function operationOf(request: S3Request): Operation {
  const { method, bucket, key, query } = request;
  const other = others.find((name) => query.has(name));
  if (other !== undefined) throw missing(`${method} ?${other}`);
  if (bucket === "") return pick(request, { GET: listBuckets });
  const setting = [...Object.keys(constants), ...Object.keys(absent)]
    .find((name) => query.has(name));
  if (setting !== undefined) return settingOf(request, setting);
  return key === "" ? bucketOperation(request) : objectOperation(request);
}

function pick(
  { method }: S3Request,
  operations: Readonly<Record<string, Operation | undefined>>,
): Operation {
  const found = operations[method];
  if (found !== undefined) return found;
  throw new S3Error("MethodNotAllowed", `Cannot answer ${method} here`);
}

function bucketOperation(request: S3Request): Operation {
  const { query } = request;
  if (query.has("uploads")) return pick(request, { GET: listUploads });
  if (query.has("delete")) return pick(request, { POST: deleteObjects });
  if (query.has("versions")) return pick(request, { GET: listVersions });
  if (request.method === "POST") throw missing("an upload by a form");
  const list = query.get("list-type") === "2" ? listObjectsV2 : listObjects;
  return pick(request, { GET: list, HEAD: headBucket, PUT: createBucket, DELETE: deleteBucket });
}

function objectOperation(request: S3Request): Operation {
  const { query } = request;
  if (query.has("uploads")) return pick(request, { POST: createUpload });
  if (query.has("uploadId")) {
    const operations = { GET: listParts, POST: completeUpload, DELETE: abortUpload };
    return pick(request, { ...operations, PUT: query.has("partNumber") ? putPart : undefined });
  }
  const put = headerOf(request, "x-amz-copy-source") === undefined ? putObject : copyObject;
  return pick(request, { GET: getObject, HEAD: getObject, PUT: put, DELETE: deleteObject });
}

/** Settings are answered as if nobody had ever changed one. */
function settingOf(request: S3Request, name: string): Operation {
  const { method, key } = request;
  const constant = constants[name];
  if (method === "GET" && constant !== undefined) {
    return async ({ bucket }, ports) => {
      await requireBucket(bucket, ports);
      return xmlAnswer(...constant);
    };
  }
  if (method === "GET" && name === "tagging" && key !== "") {
    return () => Promise.resolve(xmlAnswer("Tagging", element("TagSet")));
  }
  if (method === "GET") {
    return async ({ bucket }, ports) => {
      await requireBucket(bucket, ports);
      throw new S3Error(absent[name] ?? "NotImplemented", `This bucket has no ${name}`);
    };
  }
  if (method === "DELETE" && constant === undefined) return () => Promise.resolve(emptyAnswer(204));
  if (method === "PUT" && name === "acl") return keepAcl;
  throw missing(`${method} ?${name}`);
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
