// Finds the records that a data folder still has, whatever is damaged: in the pages of its
// database, and in its snapshots. It writes nothing. A row is known by its columns, because the
// schema may be lost. Callers keep the latest value of each key.

import { Buffer } from "node:buffer";
import { decode } from "cborg";
import * as v from "valibot";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { recordKeyOf } from "../../../../shared/cluster/consensus/register_key.ts";
import { decodeRoster } from "../../../../shared/cluster/consensus/roster_codec.ts";
import type { Ballot } from "../../../../shared/cluster/consensus/value.ts";
import { decodeValue } from "../../../../shared/cluster/consensus/value_codec.ts";
import { markOf } from "../../../../shared/names/catalog_entry.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import { type Column, type PageCount, rowsOfPages } from "../../../platform/disk/sqlite_pages.ts";
import { type StoredEntry, sumOf } from "../../cluster/consensus/row_sums.ts";
import { assertIntact, damageError } from "../../names/catalog_damage.ts";
import {
  type Findings,
  type KnownPool,
  noFindings,
  readRecordFile,
  recordFilesIn,
} from "./record_file.ts";
import { hasSoundBody, type SavedRecord } from "./saved_record.ts";

/** A file that was read. */
export interface Source extends Findings {
  readonly path: string;
  records: number;
  /** The latest stamp of its records, in ms since the epoch; -1 without a record. */
  latestMs: number;
  /** Of a database. */
  readonly pages?: PageCount;
  /** Of a snapshot: when it was taken, in ms since the epoch. */
  readonly at?: number;
  /** Of a snapshot: only records with a later stamp count. */
  readonly afterMs?: number | undefined;
}

export interface SurveyOptions {
  /** The folder with the snapshots. */
  readonly folder: string;
  /** Database files that exist, the newest first. */
  readonly databases: readonly string[];
}

/** Gets bytes that may be a small block, which format 1 kept in the database. */
type OnBytes = (bytes: Uint8Array) => void;

type Row = readonly Column[];

/**
 * Reads the databases, and then snapshots, newest first, up to one that is whole. Beside a whole
 * database, only the later changes of a snapshot count: the database may lack its log, or be an old
 * copy. @returns the files that have something to give @throws system errors
 */
export function surveySources({ folder, databases }: SurveyOptions): Source[] {
  const sources = databases.map((path) => surveyed({ path, pages: { pages: 0, bad: 0 } }));
  const last = sources.at(-1);
  // A database without a roster has lost its registers, or never had any.
  const afterMs = last?.isWhole && last.pool.members > 0 ? last.latestMs : undefined;
  return [
    ...sources,
    ...surveySnapshots(folder, afterMs).filter(({ records }) => afterMs === undefined || records),
  ];
}

/** The snapshots, newest first, up to one that is whole. @throws system errors */
export function surveySnapshots(folder: string, afterMs?: number): Source[] {
  const sources: Source[] = [];
  for (const file of recordFilesIn(folder)) {
    if (sources.at(-1)?.isWhole) break;
    sources.push(surveyed({ ...file, afterMs }));
  }
  return sources;
}

/**
 * The order in which to read sources. Of two values with one stamp, callers keep the first. A line
 * of a snapshot has a checksum, but a row of an earlier release may have none.
 */
export function byTrust(sources: readonly Source[]): Source[] {
  const rank = ({ pages, isWhole }: Source) => pages === undefined ? 0 : isWhole ? 1 : 2;
  return sources.toSorted((one, other) => rank(one) - rank(other));
}

/** The records of a source. @throws system errors */
export function recordsOf(source: Source, onBytes?: OnBytes): Generator<SavedRecord> {
  const pages = source.pages && { pages: { pages: 0, bad: 0 } };
  return readInto({ ...source, ...noFindings(), ...pages }, onBytes);
}

/** What the sources knew of the pool. */
export function poolOf(sources: readonly Source[]): KnownPool {
  const sizes = sources.map(({ pool }) => pool.members).filter((members) => members > 0);
  // A damaged database may show only an early roster, so any sign of other members counts.
  const members = sizes.find((size) => size > 1) ?? sizes[0] ?? 0;
  const entries = sources.toReversed().flatMap(({ pool }) => Object.entries(pool.addresses));
  return { members, addresses: members === 1 ? {} : Object.fromEntries(entries) };
}

/**
 * The members of a node's last roster; 0 without one. A node that was expelled from a pool of two
 * has a roster of one, but was not alone: then it counts itself.
 */
export function sizeOfPool(roster: Roster | undefined, isOther: (id: NodeId) => boolean): number {
  const [first, ...rest] = roster?.members ?? [];
  if (first === undefined) return 0;
  return rest.length === 0 && isOther(first.id) ? 2 : rest.length + 1;
}

/** The record in a row of the registers. @throws {SkyringError} record_damaged */
export function recordOfRegister(
  key: Uint8Array,
  value: Uint8Array,
  sum: Column = null,
): SavedRecord | undefined {
  const text = Buffer.from(key).toString("utf8");
  const recordKey = recordKeyOf(text);
  if (sum !== null && sum !== sumOf(text, value)) throw damageError(recordKey);
  return recordKey && { key: recordKey, value: decodeValue(value) };
}

function surveyed(file: Pick<Source, "path" | "pages" | "at" | "afterMs">): Source {
  const source = { ...noFindings(), ...file, records: 0, latestMs: -1 };
  for (const { value } of readInto(source)) {
    source.records++;
    source.latestMs = Math.max(source.latestMs, value.stamp[0]);
  }
  return source;
}

/** Reads a source, and notes the findings in it. */
function* readInto(source: Source, onBytes?: OnBytes): Generator<SavedRecord> {
  const { path, pages, afterMs = -1 } = source;
  if (pages !== undefined) return yield* recordsOfDatabase(source, { pages, onBytes });
  for (const record of readRecordFile(path, source)) {
    if (record.value.stamp[0] > afterMs) yield record;
  }
}

function* recordsOfDatabase(
  source: Source,
  { pages, onBytes }: { readonly pages: PageCount; readonly onBytes: OnBytes | undefined },
): Generator<SavedRecord> {
  let unsound = 0;
  let last: Roster | undefined;
  for (const row of rowsOfPages(source.path, pages)) {
    const [first, second] = row;
    // A roster has a third column if it has a checksum.
    if (row.length <= 3 && first === null && second instanceof Uint8Array) {
      const roster = orNothing(() => decodeRoster(second));
      if (roster === undefined) onBytes?.(second);
      else if (roster.into === undefined && roster.epoch > (last?.epoch ?? 0)) last = roster;
    } else if (row.length === 2 && typeof first === "string" && first.startsWith("12D3")) {
      const addresses = orNothing(() => JSON.parse(String(second)));
      if (v.is(v.array(v.string()), addresses)) source.pool.addresses[first] = addresses;
    } else {
      const record = orNothing(() => recordOfRow(row) ?? null);
      if (record === undefined || record !== null && !hasSoundBody(record)) unsound++;
      else if (record !== null) yield record;
    }
  }
  source.pool.members = sizeOfPool(last, (id) => id in source.pool.addresses);
  source.isWhole = pages.pages > 0 && pages.bad === 0 && unsound === 0;
}

/** @returns undefined for rows of other tables @throws on a damaged row */
function recordOfRow(row: Row): SavedRecord | undefined {
  const [first, key] = row;
  if (row.length >= 11 && first !== null) return recordOfCatalog(row);
  if (!(key instanceof Uint8Array)) return undefined;
  // An offer begins with its row ID, which SQLite stores as NULL.
  if (first === null) return row.length >= 7 ? recordOfOffer(key, row) : undefined;
  // register_row has six columns, or eight with checksums. register_stage has one less.
  const value = row.length === 6 || row.length === 8 ? row[4] : undefined;
  return value instanceof Uint8Array ? recordOfRegister(key, value, row[7]) : undefined;
}

function recordOfOffer(key: Uint8Array, row: Row): SavedRecord | undefined {
  const [, , value, stamp_ms, stamp_counter, deleted, body, content, ...added] = row;
  const [version, n, recent, sum, content_sum] = added;
  if (value instanceof Uint8Array) return recordOfRegister(key, value, sum);
  const recordKey = recordKeyOf(Buffer.from(key).toString("utf8"));
  if (recordKey === undefined) return undefined;
  const columns = { version, n, stamp_ms, stamp_counter, deleted, recent, body, content };
  assertIntact({ ...recordKey, ...columns, sum: sum ?? null, content_sum } as StoredEntry);
  return { key: recordKey, value: valueOf(row.slice(3)) };
}

/** The row's id is a hash of its kind, name and version, so a changed name does not pass. */
function recordOfCatalog(row: Row): SavedRecord | undefined {
  const [
    kind,
    name,
    ,
    id,
    version,
    n,
    ms,
    counter,
    deleted,
    recent,
    body,
    content,
    sum = null,
    content_sum,
  ] = row;
  const key = recordKeyOf(`${kind}\0${name}`);
  if (key === undefined || !(version instanceof Uint8Array && id instanceof Uint8Array)) {
    throw new RangeError("a row of the file catalog is damaged");
  }
  const columns = { version, n, stamp_ms: ms, stamp_counter: counter, deleted, recent, body };
  assertIntact({ ...key, ...columns, content, sum, content_sum } as StoredEntry);
  const value = valueOf([ms, counter, deleted, body, content].map((column) => column ?? null));
  const ballot = decode(version) as Ballot;
  const mark = markOf({ key, value: { version: ballot } });
  if (Buffer.compare(mark.id, id) !== 0) throw new RangeError("a name is damaged");
  return { key, value };
}

function valueOf([ms, counter, deleted, body, content]: Row): SavedRecord["value"] {
  if (typeof ms !== "number" || typeof counter !== "number" || !(body instanceof Uint8Array)) {
    throw new RangeError("a value is damaged");
  }
  const head = { stamp: [ms, counter], deleted: deleted === 1, body } as const;
  return content instanceof Uint8Array ? { ...head, content } : head;
}

/** Damaged bytes make decoders throw errors of any kind. */
function orNothing<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
