// Conditions of S3 requests, by ETag and by time. Those of a change are judged by the register that
// decides the name, so of many writers that may only create, one wins.
// Source: RFC 9110, 13.1 and 13.2.2

import { hasCode } from "../../../shared/base/errors.ts";
import type { FileInfo } from "../../engine/files/read_results.ts";
import type { WriteCondition } from "../../engine/files/write_options.ts";
import { withoutCodingSuffix } from "../http/conditions.ts";
import { type Tagged, tagOf } from "./object_headers.ts";
import { noKey, S3Error } from "./s3_error.ts";
import type { S3Request } from "./s3_request.ts";
import { headerOf, type WireRequest } from "./signature.ts";

/** Whether a list of ETags, with or without quotes, has that of a file. `*` has all. */
export function hasTag(list: string, file: Tagged): boolean {
  const tags = list.split(",").map((tag) => withoutCodingSuffix(bareTag(tag)));
  return tags.includes("*") || tags.includes(tagOf(file));
}

/** An ETag without the quotes in which clients put it. @throws never */
export function bareTag(tag: string): string {
  return tag.trim().replace(/^W\//, "").replace(/&quot;|&#34;|"/g, "");
}

/** The condition of a change, if any. @throws never */
export function changeCondition(request: WireRequest): WriteCondition | undefined {
  const match = headerOf(request, "if-match");
  const none = headerOf(request, "if-none-match");
  if (match === undefined && none === undefined) return undefined;
  return {
    kind: "judged",
    allows: (current) =>
      (match === undefined || (current !== undefined && hasTag(match, current))) &&
      (none === undefined || current === undefined || !hasTag(none, current)),
  };
}

/** Judges the conditions on the source of a copy. @throws {S3Error} PreconditionFailed */
export function checkSource(request: WireRequest, info: FileInfo): void {
  if (isUnchanged(request, info, "x-amz-copy-source-")) throw failed();
}

/**
 * Judges the conditions of a read, whose header names start with `prefix`.
 * @returns whether the client has this version already @throws {S3Error} PreconditionFailed
 */
export function isUnchanged(request: WireRequest, info: FileInfo, prefix = ""): boolean {
  const header = (name: string) => headerOf(request, prefix + name);
  const match = header("if-match");
  const none = header("if-none-match");
  const seconds = Math.floor(info.modifiedAt / 1_000);
  const at = (name: string) => Date.parse(header(name) ?? "") / 1_000;
  if (match !== undefined ? !hasTag(match, info) : seconds > at("if-unmodified-since")) {
    throw failed();
  }
  return none !== undefined ? hasTag(none, info) : seconds <= at("if-modified-since");
}

/** Whether Range applies: there is no If-Range, or it names this version. @throws never */
export function rangeApplies(request: WireRequest, info: FileInfo): boolean {
  const header = headerOf(request, "if-range");
  if (header === undefined || bareTag(header) === tagOf(info)) return true;
  return Math.floor(info.modifiedAt / 1_000) <= Date.parse(header) / 1_000;
}

function failed(): S3Error {
  return new S3Error(
    "PreconditionFailed",
    "The object's version does not match the precondition",
  );
}

/** Returns a write's error handler, which reports If-Match on a missing object as NoSuchKey. */
export function absentAs404(request: S3Request): (error: unknown) => never {
  return (error) => {
    const isAbsent = hasCode(error, "precondition_failed") &&
      error.data["cid"] === "" && headerOf(request, "if-match") !== undefined;
    throw isAbsent ? noKey(request) : error;
  };
}
