// The operations on the tags of objects and buckets. A change of tags makes no version.

import type { PolicyAction } from "../../../shared/files/buckets/policy.ts";
import { tagsHeader, tagsOf } from "../../../shared/files/buckets/tags.ts";
import { openObject } from "./object_reads.ts";
import { orNoVersion, versionHeader, versionPlaceOf } from "./object_versions.ts";
import type { Operation } from "./operation.ts";
import { documentNamed } from "./request_body.ts";
import { emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import { callerOf, nameOf, type S3Ports, type S3Request } from "./s3_request.ts";
import { settingOperations } from "./setting_operations.ts";
import { tagHeaders, tagSetIn, tagSetXml } from "./tag_sets.ts";

const bucketTagsMax = 50;

/** The operations on tags. */
export const tagOperations: readonly Operation[] = [
  ...settingOperations({
    name: "BucketTagging",
    query: "tagging",
    field: "tags",
    right: "write",
    absent: "NoSuchTagSet",
    status: 204,
    read: async (request) => tagSetIn(await documentNamed(request, "Tagging"), bucketTagsMax),
    show: (tags) => xmlAnswer("Tagging", tagSetXml(tags)),
  }),
  { ...onObject("GetObjectTagging"), method: "GET", right: "read", run: getTags },
  { ...onObject("PutObjectTagging"), method: "PUT", right: "write", run: changeTags },
  { ...onObject("DeleteObjectTagging"), method: "DELETE", right: "write", run: changeTags },
];

/** In a bucket policy, the action for each of these operations has the operation's name. */
function onObject(name: PolicyAction): Omit<Operation, "method" | "right" | "run"> {
  return { name, action: name, on: "object", when: ["tagging"], query: ["versionId"] };
}

async function getTags(request: S3Request, ports: S3Ports): Promise<Response> {
  const { info } = await openObject(request, ports);
  return xmlAnswer("Tagging", tagSetXml(tagsOf(info)), versionHeader(info));
}

async function changeTags(request: S3Request, ports: S3Ports): Promise<Response> {
  const isPut = request.method === "PUT";
  const tags = isPut ? tagSetIn(await documentNamed(request, "Tagging")) : [];
  const place = versionPlaceOf(request);
  const change = ports.pool.setHeaders(
    nameOf(place),
    ({ [tagsHeader]: _before, ...others }) => ({ ...others, ...tagHeaders(tags) }),
    { ...callerOf(request), versionId: place.versionId },
  );
  const file = await orNoVersion(change, { place, ports });
  return emptyAnswer(isPut ? 200 : 204, versionHeader(file));
}
