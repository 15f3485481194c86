// Whether a request may run its operation: by the rights of its key, or else by what the bucket
// opens to everybody. Every operation passes here, also those of forms. Every operation then
// runs on a guarded pool (engine/access/people/guarded_pool.ts), including those that a policy
// allows.
//
// Invariant: without a key for the bucket, only an operation with an `action` runs, and only if a
// grant names that action. A refusal is the same whether the bucket exists or not.

import { allows } from "../../../shared/files/buckets/policy.ts";
import { grantsOf } from "../../../shared/files/buckets/public_access.ts";
import { isBucketName } from "../../../shared/names/bucket_name.ts";
import {
  type Action,
  type Caller,
  type Grant,
  managesBuckets,
  may,
  sees,
  stranger,
} from "../../../shared/access/people/rights.ts";
import { openIfThere } from "../../engine/files/pool_reads.ts";
import { guardedPool } from "../../engine/access/people/guarded_pool.ts";
import type { Operation } from "./operation.ts";
import { operationOf, operations } from "./operations.ts";
import { denied, noBucket, noKey, S3Error } from "./s3_error.ts";
import {
  copySourceOf,
  nameOf,
  type S3Ports,
  type Signer,
  type UncheckedRequest,
} from "./s3_request.ts";
import { headerOf } from "./signature.ts";
import { keptAlive } from "./slow_answer.ts";
import { knownSettings } from "../../engine/files/buckets/settings.ts";

/** Clients need these also for one folder of a bucket. The pool judges each name in them. */
const forAnyFolder: ReadonlySet<string> = new Set([
  "ListObjects",
  "ListObjectsV2",
  "ListObjectVersions",
  "DeleteObjects",
  "HeadBucket",
  "CreateBucket",
  "GetBucketLocation",
  "GetBucketVersioning",
]);

/** With these, a stranger could store what nobody can delete. */
const guardedHeader = /^x-amz-(object-lock|bypass)/;

/** Names of a query that ask for something else than an object's bytes. */
const otherReads: ReadonlySet<string> = new Set([
  "torrent",
  ...operations.filter(({ on }) => on === "object").flatMap(({ when = [] }) => when),
]);
const readName = /^(versionId|partNumber|response-.*)$/;

/** Runs the operation of a request. @throws {S3Error} AccessDenied, and as the operation */
export async function runIfAllowed(
  asked: UncheckedRequest,
  { signer, ports }: { readonly signer: Signer | undefined; readonly ports: S3Ports },
): Promise<Response> {
  const request = signer === undefined ? withoutOwnNames(asked) : asked;
  const operation = operationFor(request, signer);
  const { bucket } = request;
  const asker = signer?.caller ?? stranger;
  const isOwn = signer !== undefined && hasRight(asker, { operation, request });
  if (!isOwn) await checkOpen(request, { operation, isSigned: signer !== undefined, ports });
  const isNamed = operation.on !== "service" && operation.name !== "CreateBucket";
  if (isNamed && !isBucketName(bucket)) throw noBucket(bucket);
  const isCopy = operation.when?.includes("x-amz-copy-source") === true;
  const { caller = asker, headers } = isCopy
    ? await chooseSource(asker, { request, ports })
    : { headers: request.headers };
  if (caller.keyId !== undefined) ports.noteUse(caller.keyId);
  const acting = isOwn ? caller : publicCaller({ ...request, headers }, { operation, isCopy });
  const checked = { ...request, headers, caller: acting, claim: signer?.claim, seal: signer?.seal };
  // Each public request has another caller, which would push the keys' pools out of the cache.
  const answer = operation.run(checked, isOwn ? ports.guardedFor(acting) : guarded(ports, acting));
  return await (operation.mayBeSlow ? keptAlive(answer) : answer);
}

/** The same ports, with a pool that checks the caller's permissions. */
export function guarded(ports: S3Ports, caller: Caller): S3Ports {
  return { ...ports, pool: guardedPool(ports.pool, caller).pool };
}

/** The caller of a request that a policy has allowed. It has grants only on the checked names. */
function publicCaller(
  request: UncheckedRequest,
  { operation: { on, right }, isCopy }: { readonly operation: Operation; readonly isCopy: boolean },
): Caller {
  const { bucket } = request;
  const access = right === "read" ? "read" : "write";
  const target = grantOn({ bucket, key: policyKeyOf(request, on) }, access);
  const sources = isCopy ? [grantOn(copySourceOf(request), "read")] : [];
  return { ...stranger, mayWrite: access === "write", grants: [target, ...sources] };
}

function grantOn(place: Pick<UncheckedRequest, "bucket" | "key">, access: Grant["access"]): Grant {
  return { folder: nameOf(place).normalize("NFC"), access };
}

/** What a policy is checked against: the object's key, or the prefix of a list. */
function policyKeyOf({ key, query }: UncheckedRequest, on: Operation["on"]): string {
  return on === "bucket" ? query.get("prefix") ?? "" : key;
}

/**
 * Amazon reads `+` in the source of a copy as a space, and s5cmd relies on that. MinIO reads it as
 * a plus. So it is a space if the caller can read an object of that name. @throws {S3Error}
 */
async function chooseSource(
  asker: Caller,
  { request, ports }: { readonly request: UncheckedRequest; readonly ports: S3Ports },
): Promise<{ readonly caller: Caller; readonly headers: UncheckedRequest["headers"] }> {
  const source = headerOf(request, "x-amz-copy-source") ?? "";
  if (/^[^?]*\+/.test(source) && !/ |%20/.test(source)) {
    const headers = request.headers.map(([name, value]) =>
      [name, name === "x-amz-copy-source" ? value.replaceAll("+", "%20") : value] as const
    );
    const spaced = { ...request, headers };
    const caller = await readerOfSource(asker, { request: spaced, ports });
    if (caller && await openIfThere(nameOf(copySourceOf(spaced)), ports.pool)) {
      return { caller, headers };
    }
  }
  const caller = await readerOfSource(asker, { request, ports });
  if (caller === undefined) throw denied();
  return { caller, headers: request.headers };
}

/** The caller of a copy, with a grant on its source if that is public. Undefined: no right. */
async function readerOfSource(
  caller: Caller,
  { request, ports }: { readonly request: UncheckedRequest; readonly ports: S3Ports },
): Promise<Caller | undefined> {
  const { query, ...source } = copySourceOf(request);
  if (may(caller, "read", nameOf(source))) return caller;
  const grants = grantsOf(await knownSettings(ports.own, source.bucket), source.bucket);
  if (query.size > 0 || !allows(grants, { action: "GetObject", ...source })) return undefined;
  return { ...caller, grants: [...caller.grants, grantOn(source, "read")] };
}

function operationFor(request: UncheckedRequest, signer: Signer | undefined): Operation {
  try {
    return operationOf(request);
  } catch (error) {
    throw signer === undefined && error instanceof S3Error ? denied() : error;
  }
}

/**
 * Pages add names such as `?v=2` to the address of a picture, for the sake of caches. A form
 * that redirects to its bucket adds what it has stored.
 */
function withoutOwnNames(request: UncheckedRequest): UncheckedRequest {
  if (!["GET", "HEAD"].includes(request.method)) return request;
  const isOther = [...request.query.keys()].some((name) =>
    name !== "partNumber" && otherReads.has(name)
  );
  const isMeant = (name: string) =>
    request.key === "" ? !["bucket", "key", "etag"].includes(name) : isOther || readName.test(name);
  return { ...request, query: new Map([...request.query].filter(([name]) => isMeant(name))) };
}

function hasRight(
  caller: Caller,
  { operation, request }: { readonly operation: Operation; readonly request: UncheckedRequest },
): boolean {
  const { name, on, right } = operation;
  const { bucket, query } = request;
  if (!{ read: true, write: caller.mayWrite, admin: managesBuckets(caller) }[right]) return false;
  if (on === "service") return true;
  if (forAnyFolder.has(name)) return sees(caller, `${bucket}/`);
  const key = name === "ListMultipartUploads" ? query.get("prefix") ?? "" : request.key;
  return enoughFor(operation).some((need) => may(caller, need, nameOf({ bucket, key })));
}

/** Any one of these actions lets an operation begin. */
function enoughFor({ name, on, right, action }: Operation): readonly (Action | "write")[] {
  if (on === "bucket") return right === "read" ? ["list"] : ["write"];
  if (right === "read") return name === "ListParts" ? ["read", "create", "replace"] : ["read"];
  return action === "DeleteObject" ? ["delete"] : ["create", "replace"];
}

async function checkOpen(
  request: UncheckedRequest,
  { operation: { action, on }, isSigned, ports }: {
    readonly operation: Operation;
    readonly isSigned: boolean;
    readonly ports: S3Ports;
  },
): Promise<void> {
  const { bucket, query, headers, settings } = request;
  const isGuarded = headers.some(([name]) => guardedHeader.test(name)) ||
    (!isSigned && [...query.keys()].some((name) => name.startsWith("response-")));
  if (action === undefined || isGuarded) throw denied();
  const grants = grantsOf(settings, bucket);
  const key = policyKeyOf(request, on);
  const isVersion = query.has("versionId");
  if (allows(grants, { action, bucket, key, isVersion })) return;
  // Who may list a key may also learn that it is not there.
  const mayList = action === "GetObject" && !isVersion &&
    allows(grants, { action: "ListBucket", bucket, key });
  if (mayList && await openIfThere(nameOf(request), ports.pool) === undefined) throw noKey(request);
  throw denied();
}
