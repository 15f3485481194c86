// DeleteObject and DeleteObjects.

import { hasCode } from "../../../shared/base/errors.ts";
import type { WriteCondition } from "../../engine/files/pool.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { element, text, textOf } from "../http/xml.ts";
import { requireBucket } from "./buckets.ts";
import { tagOf } from "./object_headers.ts";
import type { Operation } from "./operation.ts";
import { documentIn } from "./request_body.ts";
import { asS3Error, emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import { absentAs404, bareTag, changeCondition } from "./s3_conditions.ts";
import { noKey, noVersion, S3Error } from "./s3_error.ts";
import { callerOf, checkedKey, nameOf, type S3Ports, type S3Request } from "./s3_request.ts";
import { headerOf } from "./signature.ts";

const deletedAtOnce = 16;
const deletedMax = 1_000;

/** The operations that delete objects. */
export const deleteOperations: readonly Operation[] = [
  {
    name: "DeleteObject",
    method: "DELETE",
    on: "object",
    query: ["versionId"],
    action: "DeleteObject",
    right: "write",
    run: deleteObject,
  },
  {
    name: "DeleteObjects",
    method: "POST",
    on: "bucket",
    when: ["delete"],
    headers: ["x-amz-bypass-governance-retention"],
    right: "write",
    run: deleteObjects,
  },
];

/** DELETE of one object, which may be absent. @throws {S3Error}, {SkyringError} */
async function deleteObject(request: S3Request, ports: S3Ports): Promise<Response> {
  if ((request.query.get("versionId") ?? "null") !== "null") throw noVersion();
  await requireBucket(request.bucket, ports);
  try {
    const condition = changeCondition(request);
    await ports.pool.remove(nameOf(request), { ...callerOf(request), condition });
  } catch (error) {
    if (!hasCode(error, "not_found")) throw absentAs404(request, error);
    if (headerOf(request, "if-match") !== undefined) throw noKey(request);
  }
  return emptyAnswer(204);
}

/** POST ?delete: up to 1,000 keys, each with its own outcome. @throws {S3Error} */
async function deleteObjects(request: S3Request, ports: S3Ports): Promise<Response> {
  const root = await documentIn(request, ports);
  const objects = root.children.filter(({ name }) => name === "Object");
  if (root.name !== "Delete" || objects.length === 0 || objects.length > deletedMax) {
    throw new S3Error("MalformedXML", `Cannot delete: expected 1 to ${deletedMax} objects`);
  }
  await requireBucket(request.bucket, ports);
  const isQuiet = textOf(root, "Quiet")?.toLowerCase() === "true";
  const answers: string[] = [];
  await forEachConcurrent([...objects.entries()], deletedAtOnce, async ([index, object]) => {
    const key = object.children.find(({ name }) => name === "Key")?.text ?? "";
    const tag = textOf(object, "ETag");
    const condition: WriteCondition | undefined = tag === undefined ? undefined : {
      kind: "judged",
      allows: (current) => current !== undefined && ["*", tagOf(current)].includes(bareTag(tag)),
    };
    try {
      if (key === "") throw new S3Error("MalformedXML", "Cannot delete: an object has no key");
      await ports.pool.remove(nameOf({ bucket: request.bucket, key: checkedKey(key) }), {
        signal: request.signal,
        condition,
      });
    } catch (error) {
      if (!hasCode(error, "not_found")) {
        const { code, message } = asS3Error(error);
        answers[index] = element(
          "Error",
          text("Key", key),
          text("Code", code),
          text("Message", message),
        );
        return;
      }
    }
    answers[index] = isQuiet ? "" : element("Deleted", text("Key", key));
  });
  return xmlAnswer("DeleteResult", answers.join(""));
}
