// Entity tags and the conditional headers. All tags are strong: the CID of a file or block, or the
// version of a key. Some clients, such as Finder, send only conditions by date.
// Source: RFC 9110, 8.8.3 and 13.1

import { SkyringError } from "../../../shared/base/errors.ts";
import { asCid } from "../../../shared/base/ids.ts";
import type { KnownFile, WriteCondition } from "../../engine/files/pool.ts";
import type { KeyCondition } from "../../engine/files/keys/keys.ts";

/** A CID as an entity tag. @throws never */
export function etagOf(cid: string): string {
  return `"${cid}"`;
}

interface TagList {
  readonly any: boolean;
  readonly strong: readonly string[];
  readonly weak: readonly string[];
}

/** @throws {SkyringError} bad_request */
function parseTags(header: string, name: string): TagList {
  if (header.trim() === "*") return { any: true, strong: [], weak: [] };
  const [strong, weak]: [string[], string[]] = [[], []];
  const pattern = /\s*(W\/)?"([\x21\x23-\x7e\x80-\xff]*)"\s*(,|$)/gy;
  let read = 0;
  for (let match = pattern.exec(header); match !== null; match = pattern.exec(header)) {
    (match[1] === undefined ? strong : weak).push(match[2] ?? "");
    read = pattern.lastIndex;
    if (read >= header.length) break;
  }
  if (read < header.length || read === 0) {
    throw new SkyringError("bad_request", `Cannot read ${name}: entity tags must be in quotes`);
  }
  return { any: false, strong, weak };
}

/** Outcome of the conditions of a GET or HEAD. */
export type ReadOutcome = "go_on" | "not_modified" | "failed";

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
 * Judges the conditions of a read in their order. A condition by tag replaces that by date.
 * @throws {SkyringError} bad_request
 */
export function judgeRead(headers: Headers, cid: string, dates?: VersionDates): ReadOutcome {
  const match = headers.get("if-match");
  if (match !== null) {
    const tags = parseTags(match, "If-Match");
    if (!tags.any && !tags.strong.includes(cid)) return "failed";
  }
  const until = unmodifiedSince(headers);
  if (dates && until !== undefined && isChangedSince(until, dates)) return "failed";
  const none = headers.get("if-none-match");
  if (none === null) {
    const since = parseHttpDate(headers.get("if-modified-since"));
    if (dates === undefined || since === undefined || isChangedSince(since, dates)) return "go_on";
    const isLater = secondOf(since) > secondOf(dates.shown);
    return isLater || namesVersion(since, dates) ? "not_modified" : "go_on";
  }
  const tags = parseTags(none, "If-None-Match");
  // Weak comparison: a cache may have weakened the tag.
  const known = tags.any || tags.strong.includes(cid) || tags.weak.includes(cid);
  return known ? "not_modified" : "go_on";
}

/** Whether Range applies: no If-Range, or one that names the current version. @throws never */
export function rangeApplies(headers: Headers, cid: string, dates?: VersionDates): boolean {
  const header = headers.get("if-range");
  return header === null || header.trim() === etagOf(cid) ||
    (dates !== undefined && namesVersion(parseHttpDate(header), dates));
}

/**
 * The condition of a file's change, if any. `dateOf` is the Last-Modified of this API.
 * @throws {SkyringError} bad_request
 */
export function writeCondition(
  headers: Headers,
  dateOf: (file: KnownFile) => number = (file) => file.modifiedAt,
): WriteCondition | undefined {
  const condition = tagCondition(headers);
  const until = unmodifiedSince(headers);
  if (condition === undefined && until !== undefined) {
    const allows = (file: KnownFile | undefined) =>
      file === undefined ||
      !isChangedSince(until, { shown: dateOf(file), storedAt: file.modifiedAt });
    return { kind: "judged", allows };
  }
  if (condition?.kind !== "matches") return condition;
  const { tags } = condition;
  return { kind: "matches", cids: tags === "*" ? tags : tags.map(asCid) };
}

/** The condition of a key's change, if any. @throws {SkyringError} bad_request */
export function keyCondition(headers: Headers): KeyCondition | undefined {
  const condition = tagCondition(headers);
  const until = unmodifiedSince(headers);
  if (condition === undefined && until !== undefined) return { kind: "before", ms: until + 1_000 };
  if (condition?.kind !== "matches") return condition;
  return { kind: "matches", versions: condition.tags };
}

/** Whether a read has a condition by date that no condition by tag replaces. */
export function hasDateCondition(headers: Headers): boolean {
  const since = headers.has("if-none-match") ? null : headers.get("if-modified-since");
  const date = parseHttpDate(since) ?? parseHttpDate(headers.get("if-range"));
  return (date ?? unmodifiedSince(headers)) !== undefined;
}

function unmodifiedSince(headers: Headers): number | undefined {
  return headers.has("if-match") ? undefined : parseHttpDate(headers.get("if-unmodified-since"));
}

function tagCondition(
  headers: Headers,
): { kind: "absent" } | { kind: "matches"; tags: readonly string[] | "*" } | undefined {
  const none = headers.get("if-none-match");
  const match = headers.get("if-match");
  if (none !== null && match !== null) {
    throw new SkyringError("bad_request", "Cannot use If-Match and If-None-Match together");
  }
  if (none !== null) {
    if (none.trim() === "*") return { kind: "absent" };
    throw new SkyringError(
      "bad_request",
      "Cannot use If-None-Match in a write: only * is allowed",
    );
  }
  if (match === null) return undefined;
  const tags = parseTags(match, "If-Match");
  return { kind: "matches", tags: tags.any ? "*" : tags.strong };
}
