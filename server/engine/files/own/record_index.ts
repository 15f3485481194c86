// The internal records of one kind, parsed and held in memory, with a sorted index of search keys.
// The first query reads them from the catalog. After that, each change is applied as it commits, so
// a request pays only for the records that it finds.

import * as v from "valibot";
import { dateOf } from "../../../../shared/files/file_attributes.ts";
import { decodeCurrent } from "../../../../shared/files/file_entry.ts";
import type { CatalogEntry } from "../../../../shared/names/catalog_entry.ts";
import { valueHeader } from "../../../../shared/names/own_names.ts";
import { compareAsListed } from "../../../../shared/access/people/rights.ts";
import { knownOf } from "../file_info.ts";
import type { Catalog } from "../../names/catalog.ts";
import { parseRecord, type UnreadableRecord } from "../../../../shared/names/unreadable_record.ts";
import type { KnownFile } from "../read_results.ts";
import { formatOf, type RecordShape } from "../../../../shared/names/record_format.ts";

export interface OwnRecord<Value> {
  readonly id: string;
  readonly value: Value;
  /** When the record was created, in ms since the epoch. */
  readonly madeAt: number;
  /** True if `value` is the safe value of an unreadable record. */
  readonly isUnreadable?: true;
}

/** Where the records of a kind are stored, and how to find them. */
export interface IndexedKind<Value> {
  readonly folder: string;
  readonly shape: RecordShape<Value>;
  /** The search keys of a record, such as the folders that it applies to. */
  keysOf?(value: Value, id: string): readonly string[];
  /**
   * What lists use for an unreadable record, and what a reset stores, in the stored form. It keeps
   * what is readable, and must allow and delete no more than the lost fields could have. Without
   * one, lists omit the record, and a reset deletes it.
   */
  safeValue?(record: UnreadableRecord): Readonly<Record<string, unknown>> | undefined;
}

/** A stored record. If it is unreadable, `record` has its safe value or is undefined. */
export interface ReadRecord<Value> {
  readonly record: OwnRecord<Value> | undefined;
  readonly unreadable?: UnreadableRecord;
}

/** The catalog methods with which a RecordIndex loads its records and follows their changes. */
export type FollowedCatalog = Pick<Catalog, "names" | "whenCached" | "onChange" | "cleared">;

interface Posting {
  readonly key: string;
  readonly id: string;
}

const pageRows = 256;

/**
 * An in-memory index of the internal records of one kind. Callers must not modify the records, or
 * use an iterator across an `await`. Queries can throw catalog read errors.
 */
export class RecordIndex<Value> {
  readonly #catalog: FollowedCatalog;
  readonly #kind: IndexedKind<Value>;
  readonly #records = new Map<string, OwnRecord<Value>>();
  readonly #unreadable = new Map<string, UnreadableRecord>();
  /** The index entries, sorted by search key and then by record ID. */
  #postings: Posting[] = [];
  /**
   * The catalog's `cleared` counter when this index was loaded. If the counter changes, the catalog
   * has been emptied, and the index must be reloaded.
   */
  #loadedAt: number | undefined;

  constructor(catalog: FollowedCatalog, kind: IndexedKind<Value>) {
    this.#catalog = catalog;
    this.#kind = kind;
    catalog.onChange((changes) => {
      if (this.#loadedAt !== catalog.cleared) return;
      for (const { entry } of changes) {
        if (entry.key.kind === "file" && entry.key.name.startsWith(kind.folder)) this.#apply(entry);
      }
    });
  }

  /** Loads the index. Call this at startup, so that synchronous queries need not wake the disk. */
  load(): this {
    const [catalog, prefix] = [this.#catalog, this.#kind.folder];
    if (this.#loadedAt === catalog.cleared) return this;
    this.#records.clear();
    this.#unreadable.clear();
    let page: CatalogEntry[] = [];
    do {
      page = catalog.names("file", { prefix, after: page.at(-1)?.key.name, limit: pageRows });
      for (const entry of page) this.#store(entry);
    } while (page.length === pageRows);
    this.#postings = [...this.#records.keys()].flatMap((id) => this.#postingsOf(id)).sort(compare);
    this.#loadedAt = catalog.cleared;
    return this;
  }

  /** Brings the records into the page cache, so that the first query does not block on the disk. */
  async preload(): Promise<void> {
    const [catalog, prefix] = [this.#catalog, this.#kind.folder];
    let after: string | undefined;
    while (this.#loadedAt !== catalog.cleared) {
      const query = { prefix, after, limit: pageRows };
      const page: CatalogEntry[] = await catalog.whenCached(() => catalog.names("file", query));
      if (page.length < pageRows) return;
      after = page.at(-1)?.key.name;
    }
  }

  /** The unreadable records by ID. Queries return their safe values, or omit them. */
  unreadable(): ReadonlyMap<string, UnreadableRecord> {
    this.load();
    return this.#unreadable;
  }

  /** All records, in no particular order. */
  *all(): Generator<OwnRecord<Value>> {
    this.load();
    yield* this.#records.values();
  }

  /** The records that have this key, in the order of their ids, starting at `fromId`. */
  at(key: string, fromId = ""): Generator<OwnRecord<Value>> {
    return this.#range({ key, id: fromId }, (found) => found === key);
  }

  /** The records with a key that starts with `prefix`, once for each key from `fromKey`. */
  below(prefix: string, fromKey = prefix): Generator<OwnRecord<Value>> {
    return this.#range({ key: fromKey, id: "" }, (found) => found.startsWith(prefix));
  }

  /** Yields the records keyed by an ancestor folder of `path`, including the root folder "". */
  *above(path: string): Generator<OwnRecord<Value>> {
    for (let end = 0; end < path.length; end = path.indexOf("/", end) + 1 || path.length) {
      yield* this.at(path.slice(0, end));
    }
  }

  *#range(start: Posting, matches: (key: string) => boolean): Generator<OwnRecord<Value>> {
    this.load();
    for (let index = this.#lowerBound(start);; index++) {
      const posting = this.#postings[index];
      const record = posting && matches(posting.key) && this.#records.get(posting.id);
      if (!record) return;
      yield record;
    }
  }

  #apply(entry: CatalogEntry): void {
    const id = entry.key.name.slice(this.#kind.folder.length);
    for (const old of this.#postingsOf(id)) this.#postings.splice(this.#lowerBound(old), 1);
    this.#records.delete(id);
    this.#unreadable.delete(id);
    if (!entry.value.deleted) this.#store(entry);
    for (const added of this.#postingsOf(id)) {
      this.#postings.splice(this.#lowerBound(added), 0, added);
    }
  }

  #store(entry: CatalogEntry): void {
    const { record, unreadable } = readEntry(this.#kind, entry) ?? {};
    if (record !== undefined) this.#records.set(record.id, record);
    if (unreadable !== undefined) this.#unreadable.set(unreadable.id, unreadable);
  }

  #postingsOf(id: string): Posting[] {
    const record = this.#records.get(id);
    const keys = new Set(record && this.#kind.keysOf?.(record.value, id));
    return [...keys].map((key) => ({ key, id }));
  }

  #lowerBound(wanted: Posting): number {
    let [low, high] = [0, this.#postings.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compare(this.#postings[middle] ?? wanted, wanted) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** Removes duplicate records and sorts the rest by ID. Use it to merge query results. */
export function sortedById<Value>(records: Iterable<OwnRecord<Value>>): OwnRecord<Value>[] {
  return [...new Set(records)].sort((one, other) => compareAsListed(one.id, other.id));
}

/** Parses the record in a file. */
export function readRecord<Value>(kind: IndexedKind<Value>, file: KnownFile): ReadRecord<Value> {
  const { name, modifiedAt, headers } = file;
  const [id, madeAt] = [name.slice(kind.folder.length), dateOf(file)];
  const { value, fields, stored } = parseRecord(kind.shape, headers?.[valueHeader]);
  if (value !== undefined) return { record: { id, value, madeAt } };
  return safeRecord(kind, { name, id, madeAt, modifiedAt, fields, stored });
}

function safeRecord<Value>(
  kind: IndexedKind<Value>,
  unreadable: UnreadableRecord,
): ReadRecord<Value> {
  const { id, madeAt } = unreadable;
  const format = formatOf(kind.shape);
  const safe = v.safeParse(format.schema, kind.safeValue?.(unreadable));
  if (!safe.success) return { record: undefined, unreadable };
  const value = format.upgrade(safe.output);
  return { record: { id, value, madeAt, isUnreadable: true }, unreadable };
}

/** Parses the record in a catalog entry; undefined if the entry has no current file. */
export function readEntry<Value>(
  kind: IndexedKind<Value>,
  { key, value, isDamaged }: Pick<CatalogEntry, "key" | "isDamaged"> & {
    readonly value: Pick<CatalogEntry["value"], "body" | "stamp">;
  },
): ReadRecord<Value> | undefined {
  if (isDamaged) {
    const [{ name }, [at]] = [key, value.stamp];
    const id = name.slice(kind.folder.length);
    return safeRecord(kind, {
      name,
      id,
      madeAt: at,
      modifiedAt: at,
      fields: [],
      stored: undefined,
    });
  }
  const file = decodeCurrent(value.body);
  return file && readRecord(kind, knownOf(key.name, { file, value }));
}

/** The value in the body of a live record; undefined if it does not match the schema. */
export function parseOwnRecord<Value>(
  { shape }: IndexedKind<Value>,
  body: Uint8Array,
): Value | undefined {
  return parseRecord(shape, decodeCurrent(body)?.headers?.[valueHeader]).value;
}

function compare(one: Posting, other: Posting): number {
  if (one.key !== other.key) return one.key < other.key ? -1 : 1;
  return compareAsListed(one.id, other.id);
}
