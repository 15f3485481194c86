// All that the pool knows about one file name, decoded. This is the only way in and out of the
// bytes of a file's record; entry_changes.ts has the changes from one entry to the next.
//
//   current          the file, or in a tombstone `gone`: the file that was deleted
//   objectVersions   what a bucket with versioning keeps below it, until a delete by id
//   expiring         replaced and deleted contents; in a tombstone they are the trash
//   timeline         which of these the name had at each time

import { decodeCbor, isWhole } from "../base/cbor.ts";
import { encodePlain } from "../base/plain_cbor.ts";
import { fileVersionsMax } from "../base/limits.ts";
import type { Mutable } from "../base/mutable.ts";
import { DecodeCache } from "../base/decode_cache.ts";
import { hasVersions, type Written } from "../cluster/consensus/value.ts";
import {
  expiringOfWire,
  type ExpiringVersion,
  fates,
  fileOfWire,
  type FileRecord,
  wireOfExpiring,
  wireOfFile,
} from "./file_record.ts";
import { type HistoryItem, itemOfWire, wireOfItem } from "./kept_list.ts";
import { type NameState, timelineOfWire, wireOfTimeline } from "./timeline.ts";
import {
  markOfWire,
  receiptOfWire,
  type RenameMark,
  type RenameReceipt,
  wireOfMark,
  wireOfReceipt,
} from "./rename_marks.ts";
import { assert } from "../base/assert.ts";

/** The record of a file name. */
export interface FileEntry {
  /** undefined if the name is deleted, or was never used. */
  readonly current: FileRecord | undefined;
  /** The last file of a deleted name. It keeps no blocks by itself. */
  readonly gone: FileRecord | undefined;
  /** Versions, delete markers and pages of both, the newest first. */
  readonly objectVersions: readonly HistoryItem[];
  /** The last replaced one first. Each content is listed once. */
  readonly expiring: readonly ExpiringVersion[];
  /** Read it with timelineOf(). */
  readonly timeline?: readonly NameState[] | undefined;
  /** Present while the current file is being renamed. */
  readonly mark?: RenameMark | undefined;
  /** Present if the last change committed a rename to this name. */
  readonly receipt?: RenameReceipt | undefined;
  /** When the record last changed, in ms since the epoch. A file without dates has this one. */
  readonly changedAt: number;
}

/** A record as it is stored, without the stamp that each change gets. */
export type Encoded = Pick<Written, "deleted" | "body">;

interface DecodedBody extends Omit<FileEntry, "current" | "gone" | "changedAt"> {
  readonly file: FileRecord | undefined;
}

type Fields = Readonly<Record<string, unknown>>;

/**
 * With more fields, a CBOR map has a longer header. SQL queries would then miss the flag of kept
 * versions, which they expect at a fixed offset. So further fields go into a nested map.
 */
const fieldsMax = 23;
/** Most records fit this length. */
const usualBytes = 512;
const overflowOrder = ["rr", "co", "sa", "f", "d", "y", "x", "z", "q", "lu"];

/**
 * A change passes several checks and listeners, and each decodes a copy of the same bytes. The
 * limit covers the records of one batch of a folder job.
 */
const recentBodies = new DecodeCache(decodeBody, 256 * 1024);

/** The entry of a name that was never used. */
export const noEntry: FileEntry = {
  current: undefined,
  gone: undefined,
  objectVersions: [],
  expiring: [],
  changedAt: 0,
};

/** The entry in a register's value or tombstone. Bytes of another kind give an empty one. */
export function decodeEntry(
  value: Pick<Written, "body"> & Partial<Pick<Written, "deleted" | "stamp">> | undefined,
): FileEntry {
  if (value === undefined) return noEntry;
  const { file, objectVersions, expiring, timeline, mark, receipt } = recentBodies.get(value.body);
  const entry: Mutable<FileEntry> = {
    current: value.deleted ? undefined : file,
    gone: value.deleted ? file : undefined,
    objectVersions,
    expiring,
    changedAt: value.stamp?.[0] ?? 0,
  };
  if (timeline) entry.timeline = timeline;
  if (mark) entry.mark = mark;
  if (receipt) entry.receipt = receipt;
  return entry;
}

function decodeBody(body: Uint8Array): DecodedBody {
  const wire = fieldsOf(body);
  const { o, p, q, v, z, lu, rr, "#": mark } = wire;
  return {
    file: fileOfWire(wire),
    objectVersions: Array.isArray(v) && hasVersions(body) ? v.flatMap(itemOfWire) : [],
    expiring: Array.isArray(o)
      ? decodeVersions(o.slice(0, fileVersionsMax), { initials: q, expiries: lu })
      : [],
    timeline: timelineOfWire(p, z),
    mark: mark === undefined ? undefined : markOfWire(mark),
    receipt: Array.isArray(rr) ? receiptOfWire(rr) : undefined,
  };
}

/**
 * Decodes a file's earlier versions. Two properties are stored outside `list`, at matching indexes:
 * `initials` has the first letter of each version's `fate` (replaced, deleted or moved), and
 * `expiries` has the expiry of its share links. The format allows no null padding inside a version.
 */
function decodeVersions(
  list: readonly unknown[],
  { initials, expiries }: Record<"initials" | "expiries", unknown>,
): ExpiringVersion[] {
  return list.flatMap((wire, index) => {
    const fate = typeof initials === "string" && fates.find((one) => one[0] === initials[index]);
    const linkedUntil: unknown = Array.isArray(expiries) && expiries[index];
    const extra = { ...fate && { fate }, ...isWhole(linkedUntil, 1) && { linkedUntil } };
    return expiringOfWire(wire).map((version) => ({ ...version, ...extra }));
  });
}

/** Only the file in the body of a live record. Lists use it, since it skips all versions. */
export function decodeCurrent(body: Uint8Array): FileRecord | undefined {
  return fileOfWire(fieldsOf(body));
}

/** Returns the rename mark in a record's body. Bodies without one are not decoded. */
export function markIn(body: Uint8Array): RenameMark | undefined {
  // The first key's character is at offset 2. The key "#" is first, or follows "!" and its value.
  return body[body[2] === 0x21 ? 5 : 2] === 0x23 ? recentBodies.get(body).mark : undefined;
}

function fieldsOf(body: Uint8Array): Fields {
  const fields = (decodeCbor(body) ?? {}) as Fields;
  return fields["+"] ? { ...fields["+"], ...fields } : fields;
}

function withOverflow(fields: Fields): Fields {
  const excess = Object.keys(fields).length - fieldsMax;
  if (excess <= 0) return fields;
  const moved = overflowOrder.filter((key) => key in fields).slice(0, excess + 1);
  assert(moved.length > excess, "a record has enough fields that can overflow");
  const kept = Object.entries(fields).filter(([key]) => !moved.includes(key));
  const overflow = Object.fromEntries(moved.map((key) => [key, fields[key]]));
  return { ...Object.fromEntries(kept), "+": overflow };
}

/** The bytes of an entry. Without a current file, they are a tombstone. */
export function encodeEntry(entry: FileEntry): Encoded {
  const { current, gone, objectVersions, expiring, timeline, mark, receipt } = entry;
  const file = current ?? gone;
  const fields: Record<string, unknown> = { ...file && wireOfFile(file) };
  // Canonical CBOR puts this field first, where hasVersions() finds it without decoding.
  if (hasObjectVersions(entry)) fields["!"] = true;
  if (mark) fields["#"] = wireOfMark(mark);
  if (receipt) fields.rr = wireOfReceipt(receipt);
  if (expiring.length > 0) fields.o = expiring.map(wireOfExpiring);
  if (expiring.some(({ fate }) => fate)) {
    fields.q = expiring.map(({ fate = "?" }) => fate[0]).join("");
  }
  if (expiring.some(({ linkedUntil }) => linkedUntil)) {
    fields.lu = expiring.map(({ linkedUntil = 0 }) => linkedUntil);
  }
  if (timeline) Object.assign(fields, wireOfTimeline(timeline));
  if (objectVersions.length > 0) fields.v = objectVersions.map(wireOfItem);
  return { deleted: current === undefined, body: encodePlain(withOverflow(fields), usualBytes) };
}

/** Whether an entry has anything that stays until a delete by id: versions, an id or a lock. */
export function hasObjectVersions({ current, gone, objectVersions }: FileEntry): boolean {
  const file = current ?? gone;
  return objectVersions.length > 0 ||
    (file?.versionId ?? file?.retention ?? file?.legalHold) !== undefined;
}

/** The history of a name: its present file, if it has one, and then all object versions. */
export function historyOf(
  { current, objectVersions, changedAt }: FileEntry,
): readonly HistoryItem[] {
  if (current === undefined) return objectVersions;
  return [{ ...withDates(current, changedAt), kind: "file" }, ...objectVersions];
}

/**
 * The entry with another history, which does not begin with a page. Unless it begins with a file,
 * the name is deleted.
 */
export function withHistory(entry: FileEntry, history: readonly HistoryItem[]): FileEntry {
  const [top, ...objectVersions] = history;
  if (top?.kind === "file") return withFile({ ...entry, objectVersions }, top);
  const last = entry.current ?? entry.gone;
  const gone = last &&
    {
      ...last,
      versionId: undefined,
      retention: undefined,
      legalHold: undefined,
      isRenamed: undefined,
      copyOf: undefined,
    };
  return { ...entry, current: undefined, gone, objectVersions: history };
}

/** The entry with another present file. Its content is no earlier version any more. */
export function withFile(entry: FileEntry, file: FileRecord): FileEntry {
  const expiring = entry.expiring.filter(({ cid }) => cid !== file.cid);
  return { ...entry, current: file, gone: undefined, expiring };
}

/** Writes the dates of its file into an entry, so that they outlive the record's next stamp. */
export function pinDates(entry: FileEntry): FileEntry {
  const { current, gone, changedAt } = entry;
  return {
    ...entry,
    current: current && withDates(current, changedAt),
    gone: gone && withDates(gone, changedAt),
  };
}

/** The user who made the last change of a name, if a user made it. */
export function lastAuthor(
  { current, objectVersions: [newest], expiring }: FileEntry,
): string | undefined {
  if (current !== undefined) return current.by;
  return newest?.kind === "marker" ? newest.by : expiring[0]?.deletedBy;
}

function withDates(file: FileRecord, changedAt: number): FileRecord & { writtenAt: number } {
  const { writtenAt = changedAt, mtime = writtenAt } = file;
  return { ...file, writtenAt, mtime };
}
