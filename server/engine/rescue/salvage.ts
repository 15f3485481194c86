// Finds the records that a data folder still has, whatever is damaged: in the pages of its
// database, and in its snapshots. It writes nothing. A row is known by its columns, because the
// schema may be lost. Callers keep the latest value of each key.

import { Buffer } from "node:buffer";
import { decode } from "cborg";
import * as v from "valibot";
import { recordKeyOf } from "../../../shared/consensus/register_key.ts";
import { decodeRoster } from "../../../shared/consensus/roster_codec.ts";
import type { Ballot } from "../../../shared/consensus/value.ts";
import { decodeValue } from "../../../shared/consensus/value_codec.ts";
import { markOf } from "../../../shared/names/catalog_entry.ts";
import { type Column, type PageCount, rowsOfPages } from "../../platform/disk/sqlite_pages.ts";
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
  /** Of a database. */
  readonly pages?: PageCount;
  /** Of a snapshot: when it was taken, in ms since the epoch. */
  readonly at?: number;
}

export interface SalvageOptions {
  /** The folder with the snapshots. */
  readonly folder: string;
  /** Database files that exist, the newest first. */
  readonly databases: readonly string[];
  /** Gets a row for each file that was read. */
  readonly sources: Source[];
  /** Gets bytes that may be a small block, which format 1 kept in the database. */
  readonly onBytes?: (bytes: Uint8Array) => void;
}

type Row = readonly Column[];

/**
 * The records of the databases. Unless the last of them is whole, snapshots follow, newest first,
 * up to one that is whole. @throws system errors
 */
export function* salvageRecords(options: SalvageOptions): Generator<SavedRecord> {
  const { folder, databases, sources } = options;
  let isWhole = false;
  for (const path of databases) {
    const source = { ...noFindings(), path, records: 0, pages: { pages: 0, bad: 0 } };
    sources.push(source);
    yield* counted(source, recordsOfDatabase(source, options));
    // A database without a roster has lost its registers, or never had any.
    isWhole = source.isWhole && source.pool.members > 0;
  }
  for (const { path, at } of recordFilesIn(folder)) {
    if (isWhole) return;
    const source = { ...noFindings(), path, records: 0, at };
    sources.push(source);
    yield* counted(source, readRecordFile(path, source));
    isWhole = source.isWhole;
  }
}

/** What the newest source knew of the pool, with the addresses of all sources. */
export function poolOf(sources: readonly Source[]): KnownPool {
  const members = sources.find(({ pool }) => pool.members > 0)?.pool.members ?? 0;
  const entries = sources.toReversed().flatMap(({ pool }) => Object.entries(pool.addresses));
  return { members, addresses: members === 1 ? {} : Object.fromEntries(entries) };
}

/** The record in a row of the registers: its key and its value. */
export function recordOfRegister(key: Uint8Array, value: Uint8Array): SavedRecord | undefined {
  const recordKey = recordKeyOf(Buffer.from(key).toString("utf8"));
  return recordKey && { key: recordKey, value: decodeValue(value) };
}

function* counted(source: Source, records: Iterable<SavedRecord>): Generator<SavedRecord> {
  for (const record of records) {
    source.records++;
    yield record;
  }
}

function* recordsOfDatabase(
  source: Source & { readonly pages: PageCount },
  { onBytes }: SalvageOptions,
): Generator<SavedRecord> {
  let [epoch, unsound] = [0, 0];
  for (const row of rowsOfPages(source.path, source.pages)) {
    const [first, second] = row;
    if (row.length === 2 && first === null && second instanceof Uint8Array) {
      const roster = orNothing(() => decodeRoster(second));
      if (roster === undefined) onBytes?.(second);
      else if (roster.into === undefined && roster.epoch > epoch) {
        [epoch, source.pool.members] = [roster.epoch, roster.members.length];
      }
    } else if (row.length === 2 && typeof first === "string" && first.startsWith("12D3")) {
      const addresses = orNothing(() => JSON.parse(String(second)));
      if (v.is(v.array(v.string()), addresses)) source.pool.addresses[first] = addresses;
    } else {
      const record = orNothing(() => recordOfRow(row) ?? null);
      if (record === undefined || record !== null && !hasSoundBody(record)) unsound++;
      else if (record !== null) yield record;
    }
  }
  source.isWhole = source.pages.pages > 0 && source.pages.bad === 0 && unsound === 0;
}

/** @returns undefined for rows of other tables @throws on a damaged row */
function recordOfRow(row: Row): SavedRecord | undefined {
  if (row.length >= 11) return recordOfCatalog(row);
  const [, key] = row;
  if (!(key instanceof Uint8Array)) return undefined;
  // register_row has six columns; offer has seven, or eight with a content.
  const value = row.length === 6 ? row[4] : row.length >= 7 ? row[2] : undefined;
  if (value instanceof Uint8Array) return recordOfRegister(key, value);
  if (row.length < 7) return undefined;
  const recordKey = recordKeyOf(Buffer.from(key).toString("utf8"));
  return recordKey && { key: recordKey, value: valueOf(row.slice(3)) };
}

/** The row's id is a hash of its kind, name and version, so a changed name does not pass. */
function recordOfCatalog(row: Row): SavedRecord | undefined {
  const [kind, name, , id, version, , ms, counter, deleted, , body, content] = row;
  const key = recordKeyOf(`${kind}\0${name}`);
  if (key === undefined || !(version instanceof Uint8Array && id instanceof Uint8Array)) {
    throw new RangeError("a row of the catalog is damaged");
  }
  const value = valueOf([ms, counter, deleted, body, content].map((column) => column ?? null));
  const ballot = decode(version) as Ballot;
  const mark = markOf({ key, value: { ...value, version: ballot, n: 1, recent: [] } });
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
