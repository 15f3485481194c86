// The operations that read and change the versioning of a bucket.

import { changeSettings, knownSettings } from "../../engine/files/buckets/settings.ts";
import { text, textOf } from "../http/xml.ts";
import { requireBucket } from "./buckets.ts";
import type { Operation } from "./operation.ts";
import { documentIn } from "./request_body.ts";
import { emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import { missing, S3Error } from "./s3_error.ts";
import type { S3Ports, S3Request } from "./s3_request.ts";
import type { VersioningChange } from "../../engine/files/buckets/bucket_rules.ts";

const setting = { on: "bucket", when: ["versioning"] } as const;

/** The operations on the versioning setting. */
export const versionOperations: readonly Operation[] = [
  { name: "GetBucketVersioning", ...setting, method: "GET", right: "read", run: getVersioning },
  { name: "PutBucketVersioning", ...setting, method: "PUT", right: "admin", run: putVersioning },
];

/** Changes versioning or object lock of a request's bucket. @throws {S3Error}, {SkyringError} */
export async function changeVersioning(
  { bucket }: S3Request,
  { ports, change }: { readonly ports: S3Ports; readonly change: VersioningChange },
): Promise<void> {
  await requireBucket(bucket, ports);
  const edit = ports.buckets.editFor({ bucket, ...change });
  await changeSettings(ports, { bucket, edit });
}

async function getVersioning({ bucket }: S3Request, ports: S3Ports): Promise<Response> {
  await requireBucket(bucket, ports);
  const { versioning } = await knownSettings(ports.own, bucket);
  return xmlAnswer("VersioningConfiguration", text("Status", versioning));
}

async function putVersioning(request: S3Request, ports: S3Ports): Promise<Response> {
  const root = await documentIn(request);
  const versioning = textOf(root, "Status");
  if (
    root.name !== "VersioningConfiguration" ||
    (versioning !== "Enabled" && versioning !== "Suspended")
  ) {
    throw new S3Error("MalformedXML", "Cannot set versioning: Status must be Enabled or Suspended");
  }
  // MinIO's ExcludedPrefixes and ExcludeFolders are among them.
  const other = root.children.find(({ name, text, children }) =>
    name !== "Status" && (children.length > 0 || !["", "Disabled", "false"].includes(text.trim()))
  );
  if (other !== undefined) throw missing(`versioning with ${other.name}`);
  await changeVersioning(request, { ports, change: { versioning } });
  return emptyAnswer(200);
}
