// The operations that open a bucket to everybody: its policy, its ACL, and the block on both.

import { managesBuckets } from "../../../shared/access/people/rights.ts";
import { hasCode } from "../../../shared/base/errors.ts";
import type { BucketSettings } from "../../../shared/files/buckets/bucket_settings.ts";
import { readPolicy } from "../../../shared/files/buckets/policy.ts";
import { grantsOf } from "../../../shared/files/buckets/public_access.ts";
import { repairedJson } from "../../../shared/base/well_formed.ts";
import { bytesResponse } from "../http/responses.ts";
import { childrenOf, element, parseXml, text, textOf } from "../http/xml.ts";
import { aclAskedBy, checkedOwnership, ownerXml, requireBucket } from "./buckets.ts";
import { aclRefusal, allUsers, checkGrantHeaders, requireOpen } from "./object_acls.ts";
import { openObject } from "./object_reads.ts";
import type { Operation } from "./operation.ts";
import { documentNamed, smallBody } from "./request_body.ts";
import { emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import { denied, S3Error } from "./s3_error.ts";
import type { S3Ports, S3Request } from "./s3_request.ts";
import { editBucket, settingOperations } from "./setting_operations.ts";

const blocks = [
  "BlockPublicAcls",
  "IgnorePublicAcls",
  "BlockPublicPolicy",
  "RestrictPublicBuckets",
] as const;

const publicAcls = ["public-read", "public-read-write"] as const;
const permissions = { "public-read": ["READ"], "public-read-write": ["READ", "WRITE"] };

const getAcl = { method: "GET", when: ["acl"], right: "read", run: showAcl } as const;
const putAcl = { method: "PUT", when: ["acl"], headers: ["x-amz-acl"], right: "write" } as const;

/** The operations on who may use a bucket without a key. */
export const policyOperations: readonly Operation[] = [
  ...settingOperations({
    name: "BucketPolicy",
    query: "policy",
    field: "policy",
    right: "admin",
    absent: "NoSuchBucketPolicy",
    headers: ["x-amz-confirm-remove-self-bucket-access"],
    status: 204,
    read: policyIn,
    show: (policy) =>
      bytesResponse(new TextEncoder().encode(repairedJson(policy)), {
        status: 200,
        headers: { "content-type": "application/json" },
      }),
  }),
  ...settingOperations({
    name: "PublicAccessBlock",
    query: "publicAccessBlock",
    field: "blocked",
    right: "admin",
    absent: "NoSuchPublicAccessBlockConfiguration",
    async read(request) {
      const root = await documentNamed(request, "PublicAccessBlockConfiguration");
      return Object.fromEntries(
        blocks.map((one) => [one, /^true$/i.test(textOf(root, one) ?? "")]),
      );
    },
    show: (blocked) =>
      xmlAnswer(
        "PublicAccessBlockConfiguration",
        blocks.map((one) => text(one, blocked[one])).join(""),
      ),
  }),
  ...settingOperations({
    name: "BucketOwnershipControls",
    query: "ownershipControls",
    field: "ownership",
    right: "write",
    absent: "OwnershipControlsNotFoundError",
    async read(request) {
      const root = await documentNamed(request, "OwnershipControls");
      const [rule = root] = childrenOf(root, "Rule");
      return checkedOwnership(textOf(rule, "ObjectOwnership") ?? "");
    },
    show: (ownership) =>
      xmlAnswer("OwnershipControls", element("Rule", text("ObjectOwnership", ownership))),
  }),
  {
    name: "GetBucketPolicyStatus",
    method: "GET",
    on: "bucket",
    when: ["policyStatus"],
    right: "read",
    run: showStatus,
  },
  { name: "GetBucketAcl", on: "bucket", ...getAcl },
  { name: "GetObjectAcl", on: "object", ...getAcl, query: ["versionId"] },
  { name: "PutBucketAcl", on: "bucket", ...putAcl, run: putBucketAcl },
  {
    name: "PutObjectAcl",
    on: "object",
    ...putAcl,
    headers: ["x-amz-acl", "x-amz-grant-*"],
    query: ["versionId"],
    run: putObjectAcl,
  },
];

async function policyIn(request: S3Request): Promise<string> {
  const policy = await smallBody(request);
  try {
    readPolicy(policy, request);
  } catch (error) {
    throw hasCode(error, "bad_setting") ? new S3Error("MalformedPolicy", error.message) : error;
  }
  return policy;
}

async function showStatus({ bucket, settings }: S3Request, ports: S3Ports): Promise<Response> {
  await requireBucket(bucket, ports);
  return xmlAnswer("PolicyStatus", text("IsPublic", grantsOf(settings, bucket).length > 0));
}

async function showAcl(request: S3Request, ports: S3Ports): Promise<Response> {
  const { bucket, key, settings } = request;
  await (key === "" ? requireBucket(bucket, ports) : openObject(request, ports));
  const acl = key === "" ? settings.acl : undefined;
  const everybody = text("URI", allUsers);
  const owner = text("ID", "skyring") + text("DisplayName", "skyring");
  const grants = [
    ...(acl === undefined ? [] : permissions[acl]).map((permission) =>
      grantXml(permission, { type: "Group", who: everybody })
    ),
    grantXml("FULL_CONTROL", { type: "CanonicalUser", who: owner }),
  ];
  return xmlAnswer("AccessControlPolicy", ownerXml + element("AccessControlList", ...grants));
}

function grantXml(
  permission: string,
  { type, who }: { readonly type: string; readonly who: string },
): string {
  const space = 'xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"';
  const grantee = `<Grantee ${space} xsi:type="${type}">${who}</Grantee>`;
  return element("Grant", grantee, text("Permission", permission));
}

async function putBucketAcl(request: S3Request, ports: S3Ports): Promise<Response> {
  const acl = await aclIn(request);
  await editBucket(request, {
    ports,
    edit(settings) {
      if (settings.acl !== acl && !managesBuckets(request.caller)) throw denied("admin");
      return { acl };
    },
  });
  return emptyAnswer(200);
}

/** Objects have no ACL. One that asks for nothing but what holds already changes nothing. */
async function putObjectAcl(request: S3Request, ports: S3Ports): Promise<Response> {
  const acl = await aclIn(request);
  await openObject(request, ports);
  checkGrantHeaders(request);
  if (acl === "public-read-write") {
    throw aclRefusal(request, { advice: "Cannot grant public write access to a single object" });
  }
  if (acl !== undefined) requireOpen(request);
  return emptyAnswer(200);
}

/** A list may name the owner, and give everybody what one of the two public ACLs does. */
async function aclIn(request: S3Request): Promise<BucketSettings["acl"]> {
  const document = request.body === null ? "" : await smallBody(request);
  if (document === "") return aclAskedBy(request);
  const root = parseXml(document);
  if (root?.name !== "AccessControlPolicy") {
    throw new S3Error("MalformedXML", "Cannot read the ACL: expected AccessControlPolicy");
  }
  const owners = ["skyring", ...childrenOf(root, "Owner").map((one) => textOf(one, "ID") ?? "")];
  const open = new Set<string | undefined>();
  for (
    const grant of childrenOf(root, "AccessControlList").flatMap(({ children }) => children)
  ) {
    const [who = grant] = childrenOf(grant, "Grantee");
    const name = textOf(who, "URI") ?? textOf(who, "EmailAddress") ?? textOf(who, "ID") ?? "";
    if (name === allUsers) open.add(textOf(grant, "Permission"));
    else if (!owners.includes(name)) {
      const advice =
        `Cannot grant permissions to ${name}: create an access key, or set a bucket policy`;
      throw aclRefusal(request, { code: "InvalidArgument", advice });
    }
  }
  if (open.size === 0) return aclAskedBy(request);
  const acl = publicAcls.find((one) => permissions[one].join() === [...open].sort().join());
  if (acl !== undefined) return acl;
  const advice = "Cannot grant these permissions to all users: expected READ, or READ and WRITE";
  throw aclRefusal(request, { advice });
}
