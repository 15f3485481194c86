// What the operations on objects share about versions: how a request names one, and the headers
// that tell of it and of its lock.

import { managesBuckets } from "../../../shared/access/people/rights.ts";
import { hasCode } from "../../../shared/base/errors.ts";
import { type VersionLock } from "../../../shared/files/file_record.ts";
import { httpDate, isoTime } from "../../../shared/base/times.ts";
import type { KnownFile, OpenFile, ReadOptions } from "../../engine/files/read_results.ts";
import { requireBucket } from "./buckets.ts";
import { noKey, S3Error } from "./s3_error.ts";
import { nameOf, type S3Ports, type S3Request } from "./s3_request.ts";
import { headerOf, type WireRequest } from "./signature.ts";
import { isVersionId, retentionModes } from "../../../shared/files/version_values.ts";

/** An object, or one of its versions. */
interface VersionPlace {
  readonly bucket: string;
  readonly key: string;
  readonly versionId: string | undefined;
}

const modeHeader = "x-amz-object-lock-mode";
const dateHeader = "x-amz-object-lock-retain-until-date";
const holdHeader = "x-amz-object-lock-legal-hold";

/** The headers by which an upload locks its version. */
export const lockHeaderNames: readonly string[] = [modeHeader, dateHeader, holdHeader];

/** The header by which an administrator overrides a retention in governance mode. */
export const bypassHeader = "x-amz-bypass-governance-retention";

/** An id that a client gave. @throws {S3Error} InvalidArgument */
export function checkedVersionId(id: string | undefined): string | undefined {
  if (id === undefined || isVersionId(id)) return id;
  throw new S3Error("InvalidArgument", "Cannot use this version id: it is not valid");
}

/** The version that the path and the query name. @throws {S3Error} InvalidArgument */
export function versionPlaceOf({ bucket, key, query }: S3Request): VersionPlace {
  // minio-go sends an empty id for the present version.
  return { bucket, key, versionId: checkedVersionId(query.get("versionId") || undefined) };
}

/** Opens an object or a version. @throws {S3Error} as orNoVersion() */
export function openVersion(
  place: VersionPlace,
  ports: S3Ports,
  options?: ReadOptions,
): Promise<OpenFile> {
  const { versionId } = place;
  return orNoVersion(ports.pool.open(nameOf(place), { ...options, versionId }), { place, ports });
}

/**
 * The result of work on a version, with the error of S3 if that is absent.
 * @throws {S3Error} NoSuchBucket, NoSuchKey, NoSuchVersion; MethodNotAllowed for a marker's id
 */
export async function orNoVersion<Result>(
  work: Promise<Result>,
  { place, ports }: { readonly place: VersionPlace; readonly ports: S3Ports },
): Promise<Result> {
  try {
    return await work;
  } catch (thrown) {
    if (!hasCode(thrown, "not_found")) throw thrown;
    await requireBucket(place.bucket, ports);
    const { key, versionId } = place;
    const { marker, markedAt } = thrown.data;
    const error = versionId === undefined || (versionId === "null" && marker === undefined)
      ? noKey(place)
      : marker === undefined
      ? new S3Error("NoSuchVersion", thrown.message, { Key: key, VersionId: versionId })
      : new S3Error("MethodNotAllowed", thrown.message, { ResourceType: "DeleteMarker" });
    error.headers["x-amz-delete-marker"] = String(marker !== undefined);
    if (marker === undefined) throw error;
    error.headers["x-amz-version-id"] = String(marker);
    if (versionId !== undefined) {
      error.headers["last-modified"] = httpDate(Number(markedAt));
    }
    throw error;
  }
}

/** The header with the id of a version that was written or read. */
export function versionHeader(
  { versionId }: Pick<KnownFile, "versionId">,
  name = "x-amz-version-id",
): Record<string, string> {
  return versionId === undefined ? {} : { [name]: versionId };
}

/** The headers that tell a lock. lockIn() reads them again. */
export function lockHeaders({ retention, legalHold }: VersionLock = {}): Record<string, string> {
  return {
    ...(retention && { [modeHeader]: retention.mode }),
    ...(retention && { [dateHeader]: isoTime(retention.until) }),
    ...(legalHold !== undefined && { [holdHeader]: legalHold ? "ON" : "OFF" }),
  };
}

/** The lock that an upload asks for, if any. @throws {S3Error} InvalidArgument */
export function lockIn(
  request: Pick<WireRequest, "headers">,
  now: number,
): VersionLock | undefined {
  const [mode, date, hold] = lockHeaderNames.map((name) =>
    request.headers.find(([given]) => given === name)?.[1]
  );
  if ((mode ?? date ?? hold) === undefined) return undefined;
  if (hold !== undefined && hold !== "ON" && hold !== "OFF") {
    throw new S3Error("InvalidArgument", `Cannot use ${holdHeader}: expected ON or OFF`);
  }
  const legalHold = hold === undefined ? undefined : hold === "ON";
  if ((mode ?? date) === undefined) return { legalHold };
  const known = retentionModes.find((one) => one === mode);
  if (known !== undefined && date !== undefined) {
    return { legalHold, retention: { mode: known, until: futureDate(date, now) } };
  }
  const text = `Cannot lock: expected ${modeHeader} (GOVERNANCE or COMPLIANCE) with ${dateHeader}`;
  throw new S3Error("InvalidArgument", text);
}

/** The end of a retention, in ms since the epoch. @throws {S3Error} InvalidArgument */
export function futureDate(text: string, now: number): number {
  const until = /^\d{4}-\d\d-\d\dT.*(Z|[+-]\d\d:?\d\d)$/.test(text) ? Date.parse(text) : NaN;
  if (until > now) return until;
  throw new S3Error("InvalidArgument", "Cannot lock: expected a date in the future, in ISO 8601");
}

/** Whether a request overrides governance. The header of a key without the right does nothing. */
export function bypassesGovernance(request: S3Request): boolean {
  return managesBuckets(request.caller) &&
    headerOf(request, bypassHeader)?.toLowerCase() === "true";
}
