// Objects have no ACL: the policy of their bucket decides. A grant that asks for what holds already
// is accepted. Any other gets NotImplemented, which programs expect of a store without ACLs.

import { allows } from "../../../shared/files/buckets/policy.ts";
import { grantsOf } from "../../../shared/files/buckets/public_access.ts";
import { type S3Code, S3Error } from "./s3_error.ts";
import type { UncheckedRequest } from "./s3_request.ts";

/** The grantee that stands for everybody. */
export const allUsers = "http://acs.amazonaws.com/groups/global/AllUsers";

/** The refusal of an ACL. `code` is that for the ACL of a bucket. */
export function aclRefusal(
  { key }: UncheckedRequest,
  { advice, code = "AccessControlListNotSupported" }: {
    readonly advice: string;
    readonly code?: S3Code;
  },
): S3Error {
  return new S3Error(key === "" ? code : "NotImplemented", advice);
}

/** Refuses unless everybody may read the object. @throws {S3Error} NotImplemented */
export function requireOpen(request: UncheckedRequest): void {
  const { bucket, key, settings } = request;
  if (allows(grantsOf(settings, bucket), { action: "GetObject", bucket, key })) return;
  const advice = "Cannot grant access to a single object: use a bucket policy";
  throw aclRefusal(request, { advice });
}

/** Checks the headers `x-amz-grant-*` of a request for an object. @throws {S3Error} */
export function checkGrantHeaders(request: UncheckedRequest): void {
  for (const [name, value] of request.headers) {
    if (!name.startsWith("x-amz-grant-")) continue;
    for (const grantee of value.replace(/["\s]/g, "").split(",")) {
      if (name === "x-amz-grant-read" && grantee === `uri=${allUsers}`) requireOpen(request);
      else if (grantee !== "" && grantee !== "id=skyring") {
        const advice =
          `Cannot use ${name} for ${grantee}: create an access key, or set a bucket policy`;
        throw aclRefusal(request, { advice });
      }
    }
  }
}
