// Entity tags and preconditions for every API except S3, which has its own rules. A tag is the CID
// of a file or block, or the version of a key. Some clients, such as Finder, send only dates.
// Source: RFC 9110, 8.8.3 and 13

import { SkyringError } from "../../../shared/base/errors.ts";
import { asCid } from "../../../shared/base/ids.ts";
import type { KnownFile } from "../../engine/files/read_results.ts";
import type { WriteCondition } from "../../engine/files/write_options.ts";
import type { KeyCondition, KeyVersion } from "../../engine/files/keys/keys.ts";
import { isProxied } from "../../platform/net/addresses/loopback.ts";

/** A CID as an entity tag. @throws never */
export function etagOf(cid: string): string {
  return `"${cid}"`;
}

/** The current state of a resource, with which preconditions are compared. */
export interface Validators {
  /** The value of the ETag header. Folders have none. */
  readonly etag?: string | undefined;
  /** Without dates, conditions by date are ignored. */
  readonly dates?: VersionDates | undefined;
}

const writeHeaders = ["if-match", "if-none-match", "if-unmodified-since"] as const;

/** When the present version came about, in ms since the epoch. */
export interface VersionDates {
  /** What Last-Modified says. A file may have brought its own date, also an old one. */
  readonly shown: number;
  /** When the pool got it. */
  readonly storedAt: number;
  /** Whether another content may have had the same Last-Modified. */
  readonly isShared?: () => boolean;
}

/** A time as Last-Modified has it, in seconds. */
export function secondOf(ms: number): number {
  return Math.floor(ms / 1_000);
}

/** An HTTP date in ms; undefined for other text. Source: RFC 9110, 5.6.7 */
export function parseHttpDate(text: string | null): number | undefined {
  const form =
    /^[A-Z][a-z]{2,8}(?:, \d\d?[ -]\w{3}[ -]\d{2,4} [\d:]{8} GMT|( \w{3} [ \d]\d [\d:]{8} \d{4}))$/;
  const match = form.exec(text ?? "");
  const ms = match === null
    ? NaN
    : Date.parse(match[1] === undefined ? match[0] : `${match[0]} GMT`);
  return Number.isNaN(ms) ? undefined : ms;
}

/** A file with an old date may have replaced the client's newer one, so both dates count. */
function isChangedSince(date: number, { shown, storedAt }: VersionDates): boolean {
  const since = secondOf(date);
  return since !== secondOf(shown) && since < secondOf(Math.max(shown, storedAt));
}

/** Whether the date can only stand for the present version. */
function namesVersion(date: number | undefined, dates: VersionDates): boolean {
  return date !== undefined && secondOf(date) === secondOf(dates.shown) && !dates.isShared?.();
}

/**
 * Reads a list of entity tags, or `*`. Missing quotes are added, because Joplin sends a made-up tag
 * without them in every write.
 */
function parseTags(header: string): string[] {
  return (header.match(/(W\/)?"[^"]*"|[^\s,]+/g) ?? [])
    .map((tag) => /^(\*|(W\/)?".*")$/.test(tag) ? tag : etagOf(tag));
}

/** Removes the suffix that Apache and Caddy add to the entity tag of a response they compress. */
export function withoutCodingSuffix(tags: string): string {
  return tags.replace(/-(?:gzip|br|zstd|deflate)(?="|$)/g, "");
}

/**
 * Returns If-Match without the changes that a compressing proxy makes to entity tags. Such a tag
 * still names one version, but not the bytes that a range refers to.
 */
export function readIfMatch(headers: Headers): string | null {
  const header = headers.get("if-match");
  if (header === null || headers.has("range")) return header;
  // nginx marks the tag as weak instead of adding a suffix.
  return withoutCodingSuffix(isProxied(headers.keys()) ? header.replaceAll('W/"', '"') : header);
}

/**
 * Evaluates the preconditions that apply to all methods, in the order of RFC 9110, 13.2.2.
 * @param current undefined if the resource does not exist
 * @returns the first header whose condition is false
 */
function failedHeader(
  headers: Headers,
  current: Validators | undefined,
): typeof writeHeaders[number] | undefined {
  const match = readIfMatch(headers);
  const none = headers.get("if-none-match");
  if (current === undefined) return match === null ? undefined : "if-match";
  const { etag = "", dates } = current;
  const opaque = (tag: string) => withoutCodingSuffix(tag.replace(/^W\//, ""));
  const matchesStrongly = (tag: string) => tag === "*" || tag === etag && tag === opaque(tag);
  const matchesWeakly = (tag: string) => tag === "*" || opaque(tag) === opaque(etag);
  if (match !== null && !parseTags(match).some(matchesStrongly)) return "if-match";
  const until = unmodifiedSince(headers);
  if (dates && until !== undefined && isChangedSince(until, dates)) return "if-unmodified-since";
  return none !== null && parseTags(none).some(matchesWeakly) ? "if-none-match" : undefined;
}

/**
 * Evaluates the preconditions of a GET or HEAD. `data` is added to the error.
 * @returns whether the response is 304 @throws {SkyringError} precondition_failed
 */
export function isNotModified(
  headers: Headers,
  current: Validators & { readonly data?: SkyringError["data"] },
): boolean {
  const failed = failedHeader(headers, current);
  if (failed === "if-none-match") return true;
  if (failed !== undefined) throw preconditionFailed(failed, current.data);
  const [since, { dates }] = [modifiedSince(headers), current];
  if (dates === undefined || since === undefined || isChangedSince(since, dates)) return false;
  return secondOf(since) > secondOf(dates.shown) || namesVersion(since, dates);
}

/**
 * Evaluates the preconditions of any other method now. To change a file or key atomically, use
 * writeCondition() or keyCondition() instead. @throws {SkyringError} precondition_failed
 */
export function assertPreconditions(headers: Headers, current: Validators | undefined): void {
  const failed = failedHeader(headers, current);
  if (failed !== undefined) throw preconditionFailed(failed);
}

function preconditionFailed(header: string, data: SkyringError["data"] = {}): SkyringError {
  const text = `Precondition failed: the current version does not satisfy the ${header} header`;
  return new SkyringError("precondition_failed", text, { data });
}

/** Whether Range applies: no If-Range, or one that names the current version. @throws never */
export function rangeApplies(headers: Headers, cid: string, dates?: VersionDates): boolean {
  const header = headers.get("if-range");
  return header === null || header.trim() === etagOf(cid) ||
    (dates !== undefined && namesVersion(parseHttpDate(header), dates));
}

/** The condition of a file's change, if any. `dateOf` is the Last-Modified of this API. */
export function writeCondition(
  headers: Headers,
  dateOf: (file: KnownFile) => number = (file) => file.modifiedAt,
): WriteCondition | undefined {
  if (!writeHeaders.some((name) => headers.has(name))) return undefined;
  // The engine can check the two common forms earlier, and knows that "absent" replaces nothing.
  const match = readIfMatch(headers);
  const none = headers.get("if-none-match");
  if (match === null && none === "*") return { kind: "absent" };
  const cid = none === null ? /^"(\w+)"$/.exec(match ?? "")?.[1] : undefined;
  if (cid !== undefined) return { kind: "matches", cids: [asCid(cid)] };
  const validatorsOf = (file: KnownFile): Validators => ({
    etag: etagOf(file.cid),
    dates: { shown: dateOf(file), storedAt: file.modifiedAt },
  });
  return { kind: "judged", allows: (file) => !failedHeader(headers, file && validatorsOf(file)) };
}

/** The condition of a key's change, if any. */
export function keyCondition(headers: Headers): KeyCondition | undefined {
  if (!writeHeaders.some((name) => headers.has(name))) return undefined;
  return { kind: "judged", allows: (key) => !failedHeader(headers, key && keyValidators(key)) };
}

/** The validators of a key's value. */
export function keyValidators({ version, modifiedAt }: KeyVersion): Validators {
  // A key may change many times in a second, and keeps no earlier versions that would show it.
  const dates = { shown: modifiedAt, storedAt: modifiedAt, isShared: () => true };
  return { etag: etagOf(version), dates };
}

function modifiedSince(headers: Headers): number | undefined {
  return headers.has("if-none-match") ? undefined : parseHttpDate(headers.get("if-modified-since"));
}

function unmodifiedSince(headers: Headers): number | undefined {
  return headers.has("if-match") ? undefined : parseHttpDate(headers.get("if-unmodified-since"));
}
