// A record as snapshots and backups keep it: its key and what was written, without any vote. A pool
// takes it back as an offer, "absent, or older" (CONSENSUS.md F2). So a saved record can neither
// vote nor replace a later change.

import { Buffer } from "node:buffer";
import { valueBytesMax } from "../../../../shared/base/limits.ts";
import type { OfferedValue } from "../../../../shared/cluster/consensus/offer.ts";
import type { RecordKey } from "../../../../shared/cluster/consensus/value.ts";
import {
  decodeCurrent,
  decodeEntry,
  encodeEntry,
  type FileEntry,
  markIn,
} from "../../../../shared/files/file_entry.ts";
import type { ExpiringVersion } from "../../../../shared/files/file_record.ts";
import type { HistoryItem, Version, VersionPage } from "../../../../shared/files/kept_list.ts";
import { decodeKeyRecord } from "../../../../shared/names/key_record.ts";
import { isOwnRecord } from "../../../../shared/names/own_names.ts";
import type { RecordJson } from "../../../../shared/names/record_json.ts";
import {
  type Content,
  contentsOf,
  contentsOfKept,
} from "../../../../shared/upkeep/replication/contents.ts";
import { decodeSetRecord } from "../../../../shared/files/sets/set_record.ts";

/** Half of what a value may have. The pool's own versions of the name may join them. */
const openedBytesMax = valueBytesMax / 2;

/** A name with its value. */
export interface SavedRecord {
  readonly key: RecordKey;
  readonly value: OfferedValue;
}

/** The JSON of a record. */
export function jsonOfRecord({ key: { kind, name }, value }: SavedRecord): RecordJson {
  const { stamp: [ms, counter], deleted, body, content } = value;
  const text = (bytes: Uint8Array) => Buffer.from(bytes).toString("base64");
  const head = { kind, name, stamp: [ms, counter] as [number, number], deleted, body: text(body) };
  return content === undefined ? head : { ...head, content: text(content) };
}

/** The record of such JSON. */
export function recordOfJson(json: RecordJson): SavedRecord {
  const { kind, name, stamp, deleted, body, content } = json;
  const bytes = (text: string) => new Uint8Array(Buffer.from(text, "base64"));
  const head = { stamp, deleted, body: bytes(body) };
  const value = content === undefined ? head : { ...head, content: bytes(content) };
  return { key: { kind, name }, value };
}

/** Whether the body of a live record is one of its kind. Damage most often makes it another. */
export function hasSoundBody({ key, value: { deleted, body, content } }: SavedRecord): boolean {
  if (deleted || key.kind === "member") return true;
  if (key.kind === "file") return decodeCurrent(body) !== undefined;
  if (key.kind === "set") return decodeSetRecord(body) !== undefined;
  const record = decodeKeyRecord(body);
  return record !== undefined && (content === undefined || content.length === record.size);
}

/** Whether a record belongs to the pool itself, such as a lock or an access key. */
export function isPoolRecord({ kind, name }: RecordKey): boolean {
  return kind === "file" && isOwnRecord(name);
}

/** All content that a record names, with the earlier versions of a file. */
export function allContentsOf(record: SavedRecord): readonly Content[] {
  if (record.key.kind !== "file") return contentsOf(record);
  const { current, objectVersions, expiring } = decodeEntry(record.value);
  return [...current ? [current] : [], ...objectVersions.flatMap(contentsOfKept), ...expiring];
}

/**
 * The record for a pool that can store codes up to `needMax`: its versions in wider codes become
 * copies. Pages of kept versions cannot change, so callers must still look at all its contents.
 */
export function withNeedUpTo(record: SavedRecord, needMax: number): SavedRecord {
  const { key, value } = record;
  const isWide = ({ need = 1 }: Pick<Content, "need">) => need > needMax;
  if (key.kind !== "file" || !allContentsOf(record).some(isWide)) return record;
  const fitted = <Version extends Content>(version: Version): Version =>
    isWide(version) ? { ...version, need: undefined } : version;
  const { current, gone, objectVersions, expiring, ...history } = decodeEntry(value);
  return withEntry(record, {
    current: current && fitted(current),
    gone: gone && fitted(gone),
    objectVersions: objectVersions.map((item) => item.kind === "file" ? fitted(item) : item),
    expiring: expiring.map(fitted),
    ...history,
  });
}

/**
 * The record with the versions of its pages in their place, where they have a code above `needMax`.
 * withNeedUpTo() can then change them. A page stays if it cannot be read, or if the record is full.
 */
export function withWidePagesOpened(
  record: SavedRecord,
  { needMax, read }: {
    readonly needMax: number;
    readonly read: (page: VersionPage) => readonly Version[] | undefined;
  },
): SavedRecord {
  const { key, value } = record;
  if (key.kind !== "file") return record;
  const entry = decodeEntry(value);
  let bytes = value.body.length;
  const objectVersions = entry.objectVersions.flatMap<HistoryItem>((item) => {
    if (item.kind !== "page" || !item.coded?.some(({ need }) => need > needMax)) return item;
    const versions = bytes + item.list.size <= openedBytesMax ? read(item) : undefined;
    if (versions !== undefined) bytes += item.list.size;
    return versions ?? item;
  });
  return bytes === value.body.length ? record : withEntry(record, { ...entry, objectVersions });
}

/** Why a pool cannot take a page of kept versions in a code. */
export function tooFewNodesFor({ need = 1, replicas }: Content): string {
  return `its oldest versions use erasure code ${need}+${replicas - 1}, which needs ${need + 1} ` +
    "nodes with free space. Add nodes, and restore again";
}

/**
 * The record with only some of its earlier versions, and with the kept ones that are whole;
 * undefined for a tombstone without any.
 */
export function withVersions(
  record: SavedRecord,
  keeps: (version: ExpiringVersion) => boolean,
  isWhole: (content: Content) => boolean = () => true,
): SavedRecord | undefined {
  const { key, value } = record;
  if (key.kind !== "file") return value.deleted ? undefined : record;
  const entry = decodeEntry(value);
  const expiring = entry.expiring.filter(keeps);
  const objectVersions = entry.objectVersions.filter((item) => contentsOfKept(item).every(isWhole));
  const left = expiring.length + objectVersions.length;
  if (value.deleted && left === 0) return undefined;
  if (left === entry.expiring.length + entry.objectVersions.length) return record;
  return withEntry(record, { ...entry, expiring, objectVersions });
}

/**
 * Removes a record's rename mark. During a restore, cancelling that rename would write a tombstone
 * that is newer than the saved target, which would then be skipped.
 */
export function withoutMark(record: SavedRecord): SavedRecord {
  if (record.key.kind !== "file" || markIn(record.value.body) === undefined) return record;
  return withEntry(record, { ...decodeEntry(record.value), mark: undefined });
}

function withEntry({ key, value: { stamp } }: SavedRecord, entry: FileEntry): SavedRecord {
  return { key, value: { stamp, ...encodeEntry(entry) } };
}
