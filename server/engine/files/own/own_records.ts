// The one store for the pool's own records. A record is a file below `.skyring/` (own_names.ts).
// Its value is JSON in a header of that file and not in its content. So each node has all values in
// its catalog, a change is exact, and no value has a CID by which it could be fetched.

import type { HybridClock } from "../../../../shared/cluster/consensus/clock.ts";
import { nothing, utf8Of } from "../../../../shared/base/bytes.ts";
import { hasCode, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { allowed, checkOldName } from "../../../../shared/base/name.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { openIfThere, requireWhole } from "../pool_reads.ts";
import { dateOf } from "../../../../shared/files/file_attributes.ts";
import { ownFolder, type ownFolders, valueHeader } from "../../../../shared/names/own_names.ts";
import { featuresOfOwnRecord } from "../../../../shared/files/record_features.ts";
import type { EntryQuery, KnownFile } from "../read_results.ts";
import type { HeaderEdit } from "../write_options.ts";
import type { Pool } from "../pool.ts";
import { type FactsCatalog, FolderFacts } from "./folder_facts.ts";
import { type OwnFiles, ownFilesOf } from "./own_files.ts";
import {
  type FollowedCatalog,
  type IndexedKind,
  type OwnRecord,
  type ReadRecord,
  readRecord,
  RecordIndex,
  sortedById,
} from "./record_index.ts";
import {
  assertStorable,
  parseRecord,
  unreadableError,
  type UnreadableRecord,
} from "../../../../shared/names/unreadable_record.ts";
import { UnreadableWatch } from "./unreadable_watch.ts";
import { allPages } from "../../../../shared/base/paging.ts";
import { formatOf } from "../../../../shared/names/record_format.ts";
import { withUnknownFields } from "../../../../shared/names/unknown_fields.ts";

/** Every catalog has every value. */
const valueBytesMax = 64 * 1024;
/** Space above that limit, so that a full record can still be suspended, paused or revoked. */
const reserveBytes = 64 * 1024;
/** The JSON of the values that are kept parsed, since each request peeks at some. */
const parsedCharactersMax = 2 ** 20;
const removalBatchSize = 100;

type Fields = Readonly<Record<string, unknown>>;

/** A kind of records. Its folder decides whether it is secret. */
export interface OwnKind<Value extends Fields> extends IndexedKind<Value> {
  readonly folder: `${typeof ownFolders[keyof typeof ownFolders]}${string}`;
  /** Requests peek at it. So a change ends only when every member that answers has it. */
  readonly isUrgent?: boolean;
  /** It gives access. So its delete leaves a marker that never expires, which stops a restore. */
  readonly endsForGood?: boolean;
  /**
   * Whether a change, such as a suspension, may use the space above the record's size limit. It
   * must be false for changes that add more data each time, or they would fill that space too.
   */
  mayUseReserve?(before: Value, after: Value): boolean;
  /** How to free space in a record, for the error message. */
  readonly adviceIfFull?: string;
}

type AnyKind = Pick<OwnKind<Fields>, "folder" | "isUrgent" | "endsForGood">;

/** By default, a read throws `corrupt` for an unreadable record, as guards and deletions need. */
export interface Tolerance {
  /**
   * Which unreadable records do not fail the read. Each is returned with its kind's safe value, or
   * is treated as absent.
   */
  readonly tolerate?: boolean | ((record: UnreadableRecord) => boolean);
}

/** The fields to set in a record that passes a test. The test may run several times. */
export interface ConditionalChange<Value> {
  readonly test: (value: Value) => boolean;
  readonly change: Partial<NoInfer<Value>>;
}

export interface OwnPage<Value> {
  readonly items: readonly OwnRecord<Value>[];
  /** The `after` of the next page. */
  readonly next: string | null;
  readonly stale: boolean;
}

/** What the store needs of a node that is part of a pool. */
export interface OwnPorts {
  readonly catalog: FollowedCatalog & FactsCatalog;
  /** Gives the record of a name to the catalogs of the other members. */
  readonly spread?: (name: string) => Promise<void>;
  readonly useFeature?: (name: string, signal: AbortSignal) => Promise<void>;
}

/** All methods throw as those of Pool, and `corrupt` when a value does not have its shape. */
export class OwnRecords {
  /** The same records as files, for those that have content: parts of uploads, lists of links. */
  readonly files: OwnFiles;
  /** Answers questions about users' folders, regardless of the caller's permissions. */
  readonly facts: FolderFacts;

  readonly #ports: OwnPorts;
  readonly #pool: Pool;
  #refreshedAt = -Infinity;
  #indexes = new Map<object, RecordIndex<Fields>>();
  #watches = new Map<object, UnreadableWatch>();
  #parsed = new RecentMap<
    string,
    { readonly json: string; readonly shape: unknown; readonly value: Fields }
  >(parsedCharactersMax);

  /** @param pool a pool that reaches every name. It is not exposed. */
  constructor(pool: Pool, ports: OwnPorts) {
    this.files = ownFilesOf(pool);
    this.facts = new FolderFacts(pool, ports.catalog);
    this.#ports = ports;
    this.#pool = pool;
  }

  /** The clock for times that are compared with file history. */
  get clock(): HybridClock {
    return this.#ports.catalog.clock;
  }

  /** Returns a record store that shares this one's caches, but uses a decorated Pool. */
  through(decorator: { wrap(pool: Pool): Pool }): OwnRecords {
    const records = new OwnRecords(decorator.wrap(this.#pool), this.#ports);
    [records.#indexes, records.#parsed] = [this.#indexes, this.#parsed];
    records.#watches = this.#watches;
    return records;
  }

  /** The present record, read through a quorum. */
  async get<Value extends Fields>(
    kind: OwnKind<Value>,
    id: string,
    options: Tolerance = {},
  ): Promise<OwnRecord<Value> | undefined> {
    const info = (await openIfThere(kind.folder + id, this.files))?.info;
    return info && accepted(readRecord(kind, info), options);
  }

  /**
   * The record as this node knows it. That needs no quorum, and may be a moment late. Its value is
   * the same object until it changes, so nobody may edit it.
   */
  async peek<Value extends Fields>(
    kind: OwnKind<Value>,
    id: string,
    options: Tolerance = {},
  ): Promise<OwnRecord<Value> | undefined> {
    const info = await this.files.peek(kind.folder + id);
    if (info === undefined) return undefined;
    const json = info.headers?.[valueHeader] ?? "";
    const parsed = this.#parsed.get(info.name);
    if (parsed?.json === json && parsed.shape === kind.shape) {
      return { id, value: parsed.value as Value, madeAt: dateOf(info) };
    }
    const read = readRecord(kind, info);
    if (read.record !== undefined && read.unreadable === undefined) {
      const known = { json, shape: kind.shape, value: read.record.value };
      this.#parsed.set(info.name, known, info.name.length + json.length);
    }
    return accepted(read, options);
  }

  /** Records in the order of their ids. */
  async list<Value extends Fields>(
    kind: OwnKind<Value>,
    { after, limit, ...options }: Pick<EntryQuery, "after" | "limit"> & Tolerance,
  ): Promise<OwnPage<Value>> {
    const query = { prefix: kind.folder, after, limit, fresh: after === undefined };
    const { items, next, stale } = await this.files.entries(query);
    const records = items.flatMap((one) =>
      one.kind === "file" ? accepted(readRecord(kind, one.info), options) ?? [] : []
    );
    return { items: records, next, stale };
  }

  /** Yields all records of one kind, sorted by ID. They are cached, so do not modify them. */
  async *all<Value extends Fields>(
    kind: OwnKind<Value>,
    options: Pick<EntryQuery, "fresh"> & Tolerance = {},
  ): AsyncGenerator<OwnRecord<Value>> {
    yield* sortedById((await this.index(kind, options)).all());
  }

  /**
   * Returns this node's copy of all internal records of one type, such as links. With `fresh`, it
   * first asks the other nodes for changes. The records stay in memory, so use list() for a type
   * that grows without limit.
   */
  async index<Value extends Fields>(
    kind: OwnKind<Value>,
    { fresh = false, ...options }: Pick<EntryQuery, "fresh"> & Tolerance = {},
  ): Promise<RecordIndex<Value>> {
    if (fresh) requireWhole({ stale: !await this.refresh() });
    else await this.files.peek(kind.folder); // This waits until the node can serve reads.
    const index = this.localIndex(kind);
    await index.preload();
    for (const record of index.unreadable().values()) assertTolerated(record, options);
    return index;
  }

  /** Follows the unreadable records of these kinds. The same list returns the same watch. */
  watch(kinds: readonly IndexedKind<unknown>[]): UnreadableWatch {
    const watch = this.#watches.get(kinds) ?? new UnreadableWatch(this.#ports.catalog, kinds);
    this.#watches.set(kinds, watch);
    return watch;
  }

  /** Like index(), but synchronous: it skips the readiness check, and tolerates every record. */
  localIndex<Value extends Fields>(kind: OwnKind<Value>): RecordIndex<Value> {
    const index = this.#indexes.get(kind) ?? new RecordIndex(this.#ports.catalog, kind);
    this.#indexes.set(kind, index);
    return index as RecordIndex<Value>;
  }

  /**
   * Fetches the other nodes' latest changes to the pool's internal records. Changes to files may
   * become visible later. Returns false if some may be missing.
   */
  async refresh(): Promise<boolean> {
    const startedAt = this.clock.wall();
    const { stale } = await this.files.entries({ prefix: ownFolder, limit: 0, fresh: true });
    if (!stale) this.#refreshedAt = startedAt;
    return !stale;
  }

  /**
   * Refreshes the records unless that was done within `ageMsMax`. It uses the wall clock, which
   * also counts the time of a suspension. Returns false if some changes may be missing.
   */
  async refreshIfOlder(ageMsMax: number): Promise<boolean> {
    return Math.abs(this.clock.wall() - this.#refreshedAt) <= ageMsMax || await this.refresh();
  }

  /**
   * Makes or changes a record, so that no other change is lost. `edit` may run several times.
   * Fields that the shape does not know stay: a later release may have written them.
   * @throws {SkyringError} bad_setting if the kind's schema would not read the new value; conflict
   * if the record needs a feature that a member lacks
   */
  async change<Value extends Fields>(
    kind: OwnKind<Value>,
    { id, edit, isLikelyNew = false }: {
      readonly id: string;
      readonly edit: (value: Value | undefined) => Value;
      /** If true, tries to create the record without reading it first, to save a round trip. */
      readonly isLikelyNew?: boolean;
    },
  ): Promise<void> {
    const name = allowed(checkOldName(kind.folder + id));
    await this.prepareFor(name);
    for (; isLikelyNew || !await this.changeIfThere(kind, { id, edit }); isLikelyNew = false) {
      const headers = headersOf(kind, { value: storedForm(kind, edit(undefined)) });
      const made = { name, contentLength: 0, condition: { kind: "absent" } } as const;
      try {
        await this.files.push(nothing(), {
          ...made,
          skipsEarlyRead: true,
          labels: () => ({ headers }),
        });
        return await this.#changed(kind, id);
      } catch (error) {
        if (!hasCode(error, "exists", "precondition_failed")) throw error;
      }
    }
  }

  /** Switches on what a new record needs. Call it before a write to `files`. @throws as change() */
  async prepareFor(name: string, headers?: KnownFile["headers"]): Promise<void> {
    for (const feature of featuresOfOwnRecord(name, headers)) await this.useFeature(feature);
  }

  /** Switches on a feature that a value is about to need. @throws as change() */
  async useFeature(name: string): Promise<void> {
    await this.#ports.useFeature?.(name, new AbortController().signal);
  }

  /** Changes a record as change() does. @returns false when there is none */
  async changeIfThere<Value extends Fields>(
    kind: OwnKind<Value>,
    { id, edit }: { readonly id: string; readonly edit: (value: Value) => Value },
  ): Promise<boolean> {
    const name = kind.folder + id;
    let refusal: unknown;
    const editHeaders: HeaderEdit = (headers) => {
      try {
        const { stored, known, value } = valueIn(kind, { name, headers });
        const edited = edit(value);
        const next = withUnknownFields(storedForm(kind, edited), { stored, known });
        const hasReserve = kind.mayUseReserve?.(value, edited) || bytesOf(next) <= bytesOf(stored);
        return headersOf(kind, { value: next, hasReserve });
      } catch (error) {
        refusal = error; // The edit runs inside of consensus, where nothing may throw.
        return undefined;
      }
    };
    try {
      if (!await undefinedIf("not_found", this.files.setHeaders(name, editHeaders))) return false;
    } catch (error) {
      throw refusal ?? error;
    }
    await this.#changed(kind, id);
    return true;
  }

  /**
   * Sets fields of a record if its value passes a test, in one atomic step. Nodes claim unfinished
   * work this way. @returns the new value; undefined if there is no record, or the test failed
   */
  async changeIf<Value extends Fields>(
    kind: OwnKind<Value>,
    { id, test, change }: ConditionalChange<Value> & { readonly id: string },
  ): Promise<Value | undefined> {
    let changed: Value | undefined;
    const edit = (value: Value): Value => {
      changed = test(value) ? { ...value, ...change } : undefined;
      return changed ?? value;
    };
    return await this.changeIfThere(kind, { id, edit }) ? changed : undefined;
  }

  /** Deletes a record, which may be gone already. It does not go to the trash. */
  async remove(kind: AnyKind, id: string): Promise<void> {
    const removal = { isOwn: true, isForGood: kind.endsForGood };
    await undefinedIf("not_found", this.files.remove(kind.folder + id, removal));
    await this.#changed(kind, id);
  }

  /** Deletes a record if its value passes a test, in one atomic step. @returns whether it did */
  async removeIf<Value extends Fields>(
    kind: OwnKind<Value>,
    { id, test }: { readonly id: string; readonly test: (value: Value) => boolean },
  ): Promise<boolean> {
    const allows = (file: KnownFile | undefined) =>
      file !== undefined && test(valueIn(kind, file).value);
    const condition = { kind: "judged", allows } as const;
    try {
      await this.files.remove(kind.folder + id, {
        isOwn: true,
        isForGood: kind.endsForGood,
        condition,
      });
    } catch (error) {
      if (hasCode(error, "not_found", "precondition_failed")) return false;
      throw error;
    }
    await this.#changed(kind, id);
    return true;
  }

  /**
   * Replaces an unreadable record with `value`, given in the stored form, or deletes the record.
   * @throws {SkyringError} conflict if it has changed since it was found unreadable
   */
  async reset(
    kind: OwnKind<Fields>,
    { record: { name, id, stored }, value }: {
      readonly record: UnreadableRecord;
      readonly value: Fields | undefined;
    },
  ): Promise<void> {
    const allows = (file: KnownFile | undefined) => {
      const found = file && readRecord(kind, file).unreadable;
      return found !== undefined && JSON.stringify(found.stored) === JSON.stringify(stored);
    };
    const condition = { kind: "judged", allows } as const;
    const headers = value && headersOf(kind, { value, hasReserve: true });
    await this.prepareFor(name);
    try {
      if (headers !== undefined) await this.files.setHeaders(name, () => headers, { condition });
      else await this.files.remove(name, { isOwn: true, isForGood: kind.endsForGood, condition });
    } catch (error) {
      if (!hasCode(error, "not_found", "precondition_failed")) throw error;
      throw new SkyringError("conflict", "Cannot reset the record: it has just been changed");
    }
    await this.#changed({ ...kind, isUrgent: true }, id);
  }

  /** Deletes some records that pass a test, but no unreadable one. @returns how many */
  async removeSome<Value extends Fields>(
    kind: OwnKind<Value>,
    test: (value: Value) => boolean,
  ): Promise<number> {
    let removed = 0;
    const read = (after: string | undefined) =>
      this.list(kind, { after, limit: removalBatchSize, tolerate: true });
    for await (const page of allPages(read)) {
      for (const { id, value, isUnreadable } of page.items) {
        if (!isUnreadable && test(value) && await this.removeIf(kind, { id, test })) removed++;
      }
      if (removed >= removalBatchSize) break;
    }
    return removed;
  }

  /** Waits until every member that responds has the record of any name. */
  async spread(name: string): Promise<void> {
    await this.#ports.spread?.(name);
  }

  async #changed(
    { folder, isUrgent }: AnyKind,
    id: string,
  ): Promise<void> {
    if (isUrgent) await this.spread(folder + id);
  }
}

function accepted<Value>(
  { record, unreadable }: ReadRecord<Value>,
  options: Tolerance,
): OwnRecord<Value> | undefined {
  if (unreadable !== undefined) assertTolerated(unreadable, options);
  return record;
}

function assertTolerated(record: UnreadableRecord, { tolerate = false }: Tolerance): void {
  if (typeof tolerate === "boolean" ? tolerate : tolerate(record)) return;
  throw unreadableError(record.name);
}

function valueIn<Value extends Fields>(
  { shape }: OwnKind<Value>,
  { name, headers }: Pick<KnownFile, "name" | "headers">,
): { readonly stored: Fields; readonly known: Fields; readonly value: Value } {
  const { stored, known, value } = parseRecord(shape, headers?.[valueHeader]);
  if (value === undefined) throw unreadableError(name);
  return { stored: stored as Fields, known: known as Fields, value };
}

function storedForm<Value extends Fields>({ shape }: OwnKind<Value>, value: Value): Fields {
  return formatOf(shape).toStored(value) as Fields;
}

/** Checks the serialized value, because JSON changes some values: NaN and Infinity become null. */
function headersOf(
  { shape, adviceIfFull }: Pick<OwnKind<Fields>, "shape" | "adviceIfFull">,
  { value, hasReserve = false }: { readonly value: Fields; readonly hasReserve?: boolean },
): Record<string, string> {
  const json = JSON.stringify(value);
  assertStorable(formatOf(shape).schema, JSON.parse(json));
  const limit = valueBytesMax + (hasReserve ? reserveBytes : 0);
  if (utf8Of(json).length <= limit) return json === "{}" ? {} : { [valueHeader]: json };
  const advice = adviceIfFull === undefined ? "" : `. ${adviceIfFull}`;
  throw new SkyringError("too_large", `Cannot store record: it exceeds ${limit} bytes${advice}`, {
    data: { limit },
  });
}

function bytesOf(value: Fields): number {
  return utf8Of(JSON.stringify(value)).length;
}
