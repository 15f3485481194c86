// Which operation a request asks for. What S3 has and this server has not is refused: never a 200
// for what was not done.

import { bucketOperations } from "./buckets.ts";
import { corsOperations } from "./cors.ts";
import { lifecycleOperations } from "./lifecycle.ts";
import { attributeOperations } from "./object_attributes.ts";
import { policyOperations } from "./policies.ts";
import { tagOperations } from "./tagging.ts";
import { websiteOperations } from "./website_settings.ts";
import { fixedOperations } from "./fixed_settings.ts";
import { listOperations } from "./lists.ts";
import { lockOperations } from "./locks.ts";
import { deleteOperations } from "./object_deletes.ts";
import { readOperations } from "./object_reads.ts";
import { writeOperations } from "./object_writes.ts";
import type { Operation } from "./operation.ts";
import { missing, S3Error } from "./s3_error.ts";
import type { S3Request } from "./s3_request.ts";
import { uploadListOperations } from "./upload_lists.ts";
import { uploadOperations } from "./uploads.ts";
import { versionOperations } from "./versions.ts";

/** All operations. Each file has the rows of its subject. */
export const operations: readonly Operation[] = [
  bucketOperations,
  fixedOperations,
  policyOperations,
  corsOperations,
  tagOperations,
  lifecycleOperations,
  websiteOperations,
  attributeOperations,
  listOperations,
  readOperations,
  writeOperations,
  deleteOperations,
  uploadOperations,
  uploadListOperations,
  versionOperations,
  lockOperations,
].flat().sort((one, other) => (other.when?.length ?? 0) - (one.when?.length ?? 0));

const operationsByTarget = Map.groupBy(operations, ({ method, on }) => `${method} ${on}`);

/** Headers of the signature, of the body's frames and sums, and those that ask for nothing here. */
// deno-fmt-ignore
const commonHeaders = [
  "x-amz-date", "x-amz-content-sha256", "x-amz-security-token", "x-amz-user-agent", "x-amz-te",
  "x-amz-decoded-content-length", "x-amz-trailer", "x-amz-checksum-*",
  "x-amz-sdk-checksum-algorithm", "x-amz-expected-bucket-owner", "x-amz-request-payer",
  "x-amz-api-version", "x-amz-cf-id", "x-amz-expires", "x-amz-mfa",
  // Some clients send these with every request.
  "x-amz-meta-*", "x-amz-acl", "x-amz-storage-class",
];

/** S3 ignores the names with `x-`, which clients add for logs. The rest is of presigned URLs. */
const commonQuery = /^(x-|content-[a-z\d]+$|(AWSAccessKeyId|Signature|Expires|cache-control)$)/i;

/** Names with a value by which clients of MinIO ask for another operation. */
const minioQuery = /^(events|lambdaArn|replication-.*)$/;

type Asked = Pick<S3Request, "method" | "bucket" | "key" | "query" | "headers">;

/** The operation that a request asks for. @throws {S3Error} NotImplemented, MethodNotAllowed */
export function operationOf(request: Asked): Operation {
  const { method, bucket, key, query } = request;
  const on = bucket === "" ? "service" : key === "" ? "bucket" : "object";
  const headers = request.headers.map(([name]) => name).filter((name) => name.startsWith("x-amz-"));
  const names = [...query.keys()].filter((name) => !commonQuery.test(name));
  const found = operationsByTarget.get(`${method} ${on}`)?.find((row) =>
    (row.when ?? []).every((name) => names.includes(name) || headers.includes(name))
  );
  const isRead = method === "GET" || method === "HEAD";
  const unknown = names.find((name) =>
    !found?.when?.includes(name) && !has(found?.query, name) &&
    !(isRead && isParameter(name, { on, value: query.get(name) ?? "" }))
  );
  if (unknown !== undefined) throw missing(`${method} ?${unknown}`);
  if (found === undefined) {
    throw new S3Error("MethodNotAllowed", `The method ${method} is not allowed here`);
  }
  const other = headers.find((name) =>
    !has(commonHeaders, name) && !has(found.when, name) && !has(found.headers, name) &&
    (!isRead || name.startsWith("x-amz-server-side-encryption"))
  );
  if (other !== undefined) throw missing(`${found.name} with ${other}`);
  return found;
}

/**
 * Whether a name cannot stand for an operation, as the `v` of `?v=2`. A read may ignore it, as S3
 * does, since a read destroys nothing. The names of S3's operations come without a value.
 */
function isParameter(
  name: string,
  { on, value }: { readonly on: Operation["on"]; readonly value: string },
): boolean {
  // With `&` or `=` in a name, another query would have the same signature of version 2.
  if (/[&=]/.test(name) || minioQuery.test(name)) return false;
  if (operations.some((row) => row.on === on && row.when?.includes(name))) return false;
  return value !== "" || /^\d+$/.test(name) || operations.some((row) => has(row.query, name));
}

function has(patterns: readonly string[] | undefined, name: string): boolean {
  return (patterns ?? []).some((one) =>
    one.endsWith("*") ? name.startsWith(one.slice(0, -1)) : one === name
  );
}
