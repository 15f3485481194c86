// The rows of a catalog: those on disk, and above them those that a full disk refused. These wait
// in a table of the same shape in memory. So a node with a full disk still lists every name, and
// knows the present users, keys and rules. A stop loses them, as a crash loses the last commits:
// comparisons and the record sweep bring them back.
//
// Invariant: a row in memory is later than the row of its key on disk, and hides that.

import { Buffer } from "node:buffer";
import { hasCode } from "../../../shared/base/errors.ts";
import type { RecordKey, RecordKind } from "../../../shared/cluster/consensus/value.ts";
import { type CatalogEntry, type EntryMark, markOf } from "../../../shared/names/catalog_entry.ts";
import { pointsOfRange, type TreeRange } from "../../../shared/names/fingerprint_tree.ts";
import { afterPrefix } from "../../../shared/names/prefix_bounds.ts";
import type { Database } from "../../platform/disk/database.ts";
import { type Tables, tablesInMemory } from "../../platform/disk/memory_tables.ts";
import { registerKey } from "../../../shared/cluster/consensus/register_key.ts";
import { damagedKeyOf, unlessDamaged } from "./catalog_damage.ts";
import {
  type DeletedPage,
  type LevelPage,
  type LevelRow,
  type NamePage,
  readBodyBytes,
  readDeleted,
  readLevel,
  readNames,
  readNamesOnly,
  readWithVersions,
} from "./catalog_lists.ts";
import {
  catalogMigrations,
  dropEntry,
  type KeyPage,
  putEntry,
  readAfter,
  readBelow,
  readEntry,
  readMarked,
  readMarks,
} from "./catalog_table.ts";

const savedAtOnce = 500;

/** The uncached reads of a catalog. Its subclass runs the writes, one at a time. */
export class CatalogRows {
  readonly #disk: Database;
  #memory: Tables | undefined;
  #overflows = false;
  #onDamage: (register: string) => void = () => {};
  /** Whether rows on disk get checksums. */
  protected readonly hasSums: () => boolean;

  constructor(disk: Database, hasSums: () => boolean = () => false) {
    this.#disk = disk;
    this.hasSums = hasSums;
  }

  /** Sets the listener for rows that fail their checksums. The read that met one then throws. */
  onDamage(listener: (register: string) => void): void {
    this.#onDamage = listener;
  }

  /** Runs a read of the catalog's table, and reports the damaged row that fails it. */
  reporting<Result>(read: () => Result): Result {
    try {
      return read();
    } catch (error) {
      const key = damagedKeyOf(error);
      if (key !== undefined) this.#onDamage(registerKey(key));
      throw error;
    }
  }

  /** Whether all rows are on disk. */
  get isSaved(): boolean {
    return this.#memory === undefined;
  }

  /** Whether the memory has refused rows, too, and the disk has had no room since. */
  get overflows(): boolean {
    return this.#overflows;
  }

  /** Puts entries into memory. @throws {SkyringError} metadata_full */
  protected async hold(entries: readonly CatalogEntry[]): Promise<void> {
    this.#memory ??= tablesInMemory(catalogMigrations);
    await this.#memory.write(entries.map((entry) => putEntry(entry, markOf(entry)))).catch(
      (error) => {
        this.#overflows = true;
        throw error;
      },
    );
  }

  /** Moves rows from memory to the disk, as far as it has room. @throws as Database.write() */
  protected async save(): Promise<void> {
    while (this.#memory !== undefined) {
      const entries = readAfter(this.#memory, { after: null, limit: savedAtOnce });
      if (entries.length === 0) return this.forget();
      try {
        await this.#disk.write(entries.map((one) => putEntry(one, markOf(one), this.hasSums())));
      } catch (error) {
        if (hasCode(error, "metadata_full", "busy")) return;
        throw error;
      }
      await this.#memory.write(entries.map((entry) => dropEntry(markOf(entry))));
    }
  }

  /** Drops the rows in memory. */
  protected forget(): void {
    void this.#memory?.stop();
    [this.#memory, this.#overflows] = [undefined, false];
  }

  /** Reads the row under a key, even a tombstone. */
  uncached(key: RecordKey): CatalogEntry | undefined {
    return (this.#memory && readEntry(this.#memory, key)) ??
      this.reporting(() => readEntry(this.#disk, key));
  }

  /** The current entries with these marks. */
  marked(marks: readonly EntryMark[]): CatalogEntry[] {
    return marks.flatMap((mark) => this.#withMark(mark) ?? []);
  }

  /** Those of the marks that have no entry here. */
  async missing(marks: readonly EntryMark[]): Promise<EntryMark[]> {
    await this.#disk.preload(marks, (mark) => this.#withMark(mark));
    return marks.filter((mark) => unlessDamaged(() => this.#withMark(mark)) === undefined);
  }

  #withMark(mark: EntryMark): CatalogEntry | undefined {
    const saved = this.reporting(() => readMarked(this.#disk, mark));
    if (saved !== undefined && !this.#hides(saved)) return saved;
    return this.#memory && readMarked(this.#memory, mark);
  }

  marksIn(part: TreeRange): readonly EntryMark[] {
    const range = pointsOfRange(part);
    const saved = readMarks(this.#disk, range);
    const held = this.#memory ? readMarks(this.#memory, range) : [];
    if (held.length === 0) return saved;
    // All versions of a key have the same point, which few other keys share.
    const points = new Set(held.map(({ point }) => point));
    const isShown = (mark: EntryMark) => {
      const entry = points.has(mark.point) ? readMarked(this.#disk, mark) : undefined;
      return entry === undefined || !this.#hides(entry);
    };
    return [...saved.filter(isShown), ...held]
      .sort((one, other) => one.point - other.point || Buffer.compare(one.id, other.id));
  }

  /** Live entries by name, in byte order. */
  names(kind: RecordKind, page: NamePage): CatalogEntry[] {
    const found = this.#merged(
      (tables, limit) => readNames(tables, kind, { ...page, limit }),
      page,
    );
    for (const { key, isDamaged } of found) if (isDamaged) this.#onDamage(registerKey(key));
    return found;
  }

  /** The same, including the deleted names that have kept versions. */
  withVersions(kind: RecordKind, page: NamePage): CatalogEntry[] {
    return this.#merged(
      (tables, limit) => readWithVersions(tables, kind, { ...page, limit }),
      page,
    );
  }

  /** Entries after a key in key order, including tombstones. */
  page(page: KeyPage): CatalogEntry[] {
    return this.#merged((tables, limit) => readAfter(tables, { ...page, limit }), page);
  }

  /** Tombstones that have a body, newest first. */
  deleted(kind: RecordKind, page: DeletedPage): CatalogEntry[] {
    return this.#merged((tables, limit) => readDeleted(tables, kind, { ...page, limit }), {
      limit: page.limit,
      order: (one, other) => other.value.stamp[0] - one.value.stamp[0] || byKey(other, one),
    });
  }

  /** Live names in byte order, without their values. */
  namesOnly(kind: RecordKind, page: NamePage): string[] {
    if (this.isSaved) return readNamesOnly(this.#disk, kind, page);
    return this.names(kind, page).map(({ key }) => key.name);
  }

  /** Live names and common prefixes below a prefix, in byte order. */
  level(kind: RecordKind, page: LevelPage): LevelRow[] {
    if (this.isSaved) return this.reporting(() => readLevel(this.#disk, kind, page));
    const { prefix, delimiter } = page;
    const commonOf = (name: string) => {
      const at = delimiter === "" ? -1 : name.indexOf(delimiter, prefix.length);
      return at < 0 ? null : name.slice(0, at + delimiter.length);
    };
    const rows: LevelRow[] = [];
    for (let last = page.after; rows.length < page.limit; last = rows.at(-1)?.name) {
      const common = last === undefined ? null : commonOf(last);
      const after = common === null ? last : afterPrefix(common);
      const [entry] = this.names(kind, { ...page, after, limit: 1 });
      if (entry === undefined) break;
      const { key: { name }, value: { stamp: [changedAt], body } } = entry;
      rows.push({ name, common: commonOf(name), changedAt, body });
    }
    return rows;
  }

  /** The number of live entries with a prefix, and the bytes of their bodies. */
  bodyBytes(kind: RecordKind, prefix: string): { readonly count: number; readonly bytes: number } {
    let { count, bytes } = readBodyBytes(this.#disk, kind, prefix);
    if (this.#memory === undefined) return { count, bytes };
    for (const { key, value } of readBelow(this.#memory, kind, prefix)) {
      for (const [sign, one] of [[1, value], [-1, readEntry(this.#disk, key)?.value]] as const) {
        if (one === undefined || one.deleted) continue;
        [count, bytes] = [count + sign, bytes + sign * one.body.length];
      }
    }
    return { count, bytes };
  }

  #hides({ key }: CatalogEntry): boolean {
    return this.#memory !== undefined && readEntry(this.#memory, key) !== undefined;
  }

  /** A page of both places. Hidden rows take places on the disk's page, so it may have to grow. */
  #merged(
    read: (tables: Tables, limit: number) => CatalogEntry[],
    { limit, order = byKey }: {
      readonly limit: number;
      readonly order?: (one: CatalogEntry, other: CatalogEntry) => number;
    },
  ): CatalogEntry[] {
    if (this.#memory === undefined) return this.reporting(() => read(this.#disk, limit));
    for (let asked = limit;; asked *= 2) {
      const saved = this.reporting(() => read(this.#disk, asked));
      const shown = saved.filter((entry) => !this.#hides(entry));
      if (shown.length < limit && saved.length === asked) continue;
      return [...shown, ...read(this.#memory, limit)].sort(order).slice(0, limit);
    }
  }
}

/** The order of SQLite, which compares bytes. */
export function byKey(
  { key: one }: Pick<CatalogEntry, "key">,
  { key: other }: Pick<CatalogEntry, "key">,
): number {
  if (one.kind !== other.kind) return one.kind < other.kind ? -1 : 1;
  return Buffer.compare(Buffer.from(one.name), Buffer.from(other.name));
}
