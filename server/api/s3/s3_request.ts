// A request to S3: what it names, and who asks.

import { Buffer } from "node:buffer";
import type { BucketSettings } from "../../../shared/files/buckets/bucket_settings.ts";
import { isOwnName } from "../../../shared/names/own_names.ts";
import type { Caller } from "../../../shared/access/people/rights.ts";
import type { AuditedChange } from "../../engine/access/people/pending_commands.ts";
import type { OwnRecords } from "../../engine/files/own/own_records.ts";
import type { Pool } from "../../engine/files/pool.ts";
import type { RawRequest } from "../http/raw_request.ts";
import type { S3Hosts } from "../http/s3_routing.ts";
import { S3Error } from "./s3_error.ts";
import { type Claim, headerOf, queryOf, type Seal } from "./signature.ts";
import type { SumThreads } from "./sum_threads.ts";
import type { KeyPorts } from "../../engine/access/auth/access_keys.ts";
import { Accounts } from "../../engine/access/people/accounts.ts";
import type { Buckets } from "../../engine/files/buckets/bucket_rules.ts";

/** A request before anybody has asked whether it is allowed. */
export interface UncheckedRequest extends RawRequest {
  /** "" for the list of buckets. */
  readonly bucket: string;
  /** "" for the bucket itself. */
  readonly key: string;
  readonly query: ReadonlyMap<string, string>;
  /** Those of its bucket, as this node knows them. */
  readonly settings: BucketSettings;
  /** It came to the host of a website. */
  readonly isSite?: boolean;
}

/** Who has signed. Only version 4 has a claim and a seal, which say how the body is signed. */
export interface Signer {
  readonly caller: Caller;
  readonly claim?: Claim | undefined;
  readonly seal?: Seal | undefined;
}

/** An allowed request. If only a policy allows it, its caller is a stranger with grants for it. */
export interface S3Request extends UncheckedRequest, Signer {}

/** Where keys are found. */
export interface SignerPorts extends KeyPorts {
  readonly accounts: Accounts;
  /** Whether this node has compared its catalog with the others. If not, its keys may be old. */
  readonly isInStep: () => boolean;
}

/** What the operations need. */
export interface S3Ports {
  readonly pool: Pool;
  readonly buckets: Buckets;
  readonly own: OwnRecords;
  readonly accounts: Accounts;
  /** Wall time in ms. */
  readonly now: () => number;
  /** `--stale-reads`: S3 clients cannot opt in by themselves. */
  readonly staleReads?: boolean;
  readonly hosts: S3Hosts;
  /** Without them, all sums are made on the main thread. */
  readonly threads?: SumThreads | undefined;
  /** These ports with the permissions of a key. The result is cached. */
  readonly guardedFor: (caller: Caller) => S3Ports;
  readonly noteUse: (keyId: string) => void;
  /** Ends the rights and links on the name of a bucket that was deleted. */
  readonly releaseBucket?: (bucket: string, caller: Caller) => Promise<boolean>;
  /** Makes a change and writes its audit entry. */
  readonly withAudit?: <Result>(
    caller: Caller,
    deed: AuditedChange<Result>,
    change: () => Promise<Result>,
  ) => Promise<Result>;
}

const keyBytesMax = 1_024;

/** Bucket and key of a target. `%2F` in it is a slash. @throws {S3Error} */
export function pathOf(target: string): { readonly bucket: string; readonly key: string } {
  const raw = (target.split("?", 1)[0] ?? "").replace(/^https?:\/\/[^/]*/i, "").slice(1);
  let path: string;
  try {
    path = decodeURIComponent(raw);
  } catch (cause) {
    if (!(cause instanceof URIError)) throw cause;
    throw new S3Error("InvalidArgument", "Cannot read the path: it is not percent-encoded UTF-8");
  }
  if (isOwnName(`${path}/`)) {
    throw new S3Error(
      "AccessDenied",
      "Cannot use this bucket: it is reserved for the pool's internal records",
    );
  }
  const slash = path.indexOf("/");
  if (slash === -1) return { bucket: path, key: "" };
  return { bucket: path.slice(0, slash), key: checkedKey(path.slice(slash + 1)) };
}

/** The object that a copy names as its source. @throws {S3Error} */
export function copySourceOf(
  request: RawRequest,
): Pick<UncheckedRequest, "bucket" | "key" | "query"> {
  const source = headerOf(request, "x-amz-copy-source") ?? "";
  return { ...pathOf(`/${source.replace(/^\//, "")}`), query: new Map(queryOf(source)) };
}

/** A key that can be a name here. It stays as it was written. @throws {S3Error} */
export function checkedKey(key: string): string {
  if (Buffer.byteLength(key) > keyBytesMax) {
    throw new S3Error("KeyTooLongError", `Cannot use a key over ${keyBytesMax} bytes`);
  }
  const isBad = /(^|\/)(\.{0,2}\/|\.{1,2}$)/.test(key);
  // deno-lint-ignore no-control-regex
  if (isBad || /[\0-\x1f\x7f-\x9f]/.test(key) || !key.isWellFormed()) {
    throw new S3Error(
      "InvalidArgument",
      "Cannot use this key: it has an empty segment, `.`, `..` or a control character",
    );
  }
  return key;
}

/** The name of an object in the pool. @throws never */
export function nameOf({ bucket, key }: { readonly bucket: string; readonly key: string }): string {
  return `${bucket}/${key}`;
}

/** How a change is known when a gateway repeats it. @throws never */
export function callerOf(
  request: RawRequest,
): { request: string | undefined; signal: AbortSignal } {
  return { signal: request.signal, request: headerOf(request, "idempotency-key") };
}

/** A whole number of the query. @throws {S3Error} InvalidArgument */
export function countOf(
  { query }: S3Request,
  { name, most }: { readonly name: string; readonly most: number },
): number {
  const value = query.get(name) ?? "";
  if (value === "") return most;
  if (/^\d{1,10}$/.test(value)) return Math.min(most, Number(value));
  throw new S3Error("InvalidArgument", `Cannot use ${name}: expected a whole number`);
}
