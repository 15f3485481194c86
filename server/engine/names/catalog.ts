// The catalog of one node: a copy of every decided record. Lists read it, and it says which blocks
// files need. Entries come from decided registers, and later versions win. Comparisons make all
// catalogs equal (catalog_sync.ts).
//
// Invariants: merges run one after another, so no older entry replaces a newer one. The fingerprint
// tree and listeners get entries only after they are committed.
//
// Merges do not wait for a sync. If the whole machine fails, the last seconds may be lost. The
// registers still have them, and comparisons bring them back. The same holds for entries that wait
// in memory because the disk is full (catalog_rows.ts).

import { HybridClock } from "../../../shared/cluster/consensus/clock.ts";
import { hasCode, SkyringError } from "../../../shared/base/errors.ts";
import {
  type CatalogEntry,
  type EntryMark,
  entrySupersedes,
  markOf,
} from "../../../shared/names/catalog_entry.ts";
import { CatalogSummary, type SummaryChange } from "../../../shared/names/catalog_summary.ts";
import {
  fingerprintOf,
  pointsOfRange,
  sameFingerprint,
  treeFanout,
  type TreeRange,
} from "../../../shared/names/fingerprint_tree.ts";
import { catalogPageEntriesMax } from "../../../shared/base/limits.ts";
import { ByteCache } from "../../../shared/base/byte_cache.ts";
import { ByteWriter } from "../../../shared/base/byte_writer.ts";
import { type JournalMark, withinPage } from "../../../shared/names/catalog_message.ts";
import { CatalogFilter } from "../../../shared/names/catalog_filter.ts";
import type { CatalogView } from "../../../shared/names/reconcile.ts";
import { recordKeyOf, registerKey } from "../../../shared/cluster/consensus/register_key.ts";
import {
  type Ballot,
  expires,
  type RecordKey,
  type RecordKind,
} from "../../../shared/cluster/consensus/value.ts";
import {
  readBallot,
  readValue,
  writeValue,
} from "../../../shared/cluster/consensus/value_codec.ts";
import { CatalogRows } from "./catalog_rows.ts";
import {
  clearCatalog,
  dropEntry,
  endRebuilding,
  keyPages,
  putContent,
  putEntry,
  readEntryIds,
  readMarked,
  readOldTombstones,
  readRebuilding,
  readSummary,
} from "./catalog_table.ts";
import { findGaps, rebuildCatalog } from "./catalog_rebuild.ts";
import {
  hasVersionOf,
  isGap,
  mayReplace,
  outvotedSum,
  readWholeEntry,
  standInOf,
  unlessDamaged,
} from "./catalog_damage.ts";
import type { Database, Statement } from "../../platform/disk/database.ts";
import { CatalogJournal, type JournalPage } from "./catalog_journal.ts";
import { type Merge, MergeQueue } from "./merge_queue.ts";
import { saveOverwritten } from "./overwritten_table.ts";
import type { SummaryFile } from "./summary_file.ts";
import { isOwnName, ownFolder } from "../../../shared/names/own_names.ts";
import { FileIndex, type IndexFile } from "./index/file_index.ts";
import { indexedRecord, indexSourceOf } from "./index_source.ts";
import type { StrictTime } from "../../../shared/base/trusted_time.ts";

/** An entry that became part of the catalog, with its mark. */
export interface CatalogChange {
  readonly entry: CatalogEntry;
  readonly mark: EntryMark;
  /** What it replaced. */
  readonly before: CatalogEntry | undefined;
}

export interface CatalogOptions {
  readonly database: Database;
  readonly tombstoneAgeMs: number;
  /** The time against which the age of tombstones is measured. */
  readonly now: () => StrictTime;
  /** The node's clock. By default, the catalog creates one from `now`. */
  readonly clock?: HybridClock;
  /** Whether rows get checksums (row_sums.ts). By default, they do not. */
  readonly hasSums?: () => boolean;
  /** Without it, each start reads all rows. */
  readonly summaryFile?: SummaryFile;
  /** Where the file index is stored. By default, it is built in memory on first use. */
  readonly indexFile?: IndexFile;
  /** Called when audit() finds that the rows differ, before the counts follow them. */
  readonly onRowsDiffer?: () => Promise<void> | void;
}

/** A range of this depth has 250 of a million rows. */
const auditDepth = 3;
const tombstonesDroppedAtOnce = 500;
/** Entries kept in memory, in bytes. One change of a key looks it up several times. */
const cachedBytesMax = 16 * 2 ** 20;

/** The catalog of this node. Methods throw as Database.read() and write() do. */
export class Catalog extends CatalogRows implements CatalogView {
  /** The index for folder totals, search and other queries that a sorted name list cannot serve. */
  readonly index: FileIndex;
  /** Dates history. It has observed every entry, including those that are still being merged. */
  readonly clock: HybridClock;
  readonly #options: CatalogOptions;
  #summary = new CatalogSummary();
  readonly #queue = new MergeQueue((merges) => this.#merge(this.#entriesOf(merges)));
  /** Ranges of a saved summary that audit() has not compared yet. */
  #unaudited = 0;
  #ownFiles = 0;
  #ownRevision = 0;
  #cleared = 0;
  #era = 0;
  #journal = new CatalogJournal();
  /**
   * Recently used entries, by register key. An empty value marks an internal record that does not
   * exist. Most requests look up some, such as unset folder settings, and a large catalog's Bloom
   * filter is incomplete for a long time after startup.
   */
  readonly #cache = new ByteCache(cachedBytesMax);
  readonly #out = new ByteWriter();
  readonly #known: CatalogFilter;
  readonly #listeners = new Set<(changes: readonly CatalogChange[]) => void>();
  #expiredAt = 0;
  #keepsTombstones = (): boolean => false;

  /** Only for a database without entries. Any other needs open(). */
  constructor(options: CatalogOptions) {
    super(options.database, options.hasSums);
    this.#options = options;
    this.clock = options.clock ?? new HybridClock({ wall: options.now });
    this.#known = new CatalogFilter(keyPages(options.database));
    this.index = new FileIndex(indexSourceOf(this, options.database), options.indexFile);
  }

  /** Opens the catalog, with the summary of the last run if there is one. @throws as its reads */
  static async open(options: CatalogOptions): Promise<Catalog> {
    const { database, summaryFile } = options;
    const catalog = new Catalog(options);
    const saved = await summaryFile?.load((mark) =>
      unlessDamaged(() => readMarked(database, mark)) !== undefined
    );
    catalog.#summary = saved ?? await readSummary(database);
    catalog.#unaudited = saved === undefined ? 0 : treeFanout ** auditDepth;
    await catalog.#saveIfDue();
    catalog.#ownFiles = catalog.bodyBytes("file", ownFolder).count;
    catalog.index.start();
    return catalog;
  }

  /**
   * Saves buffered entries, then checks the catalog's saved hash tree against the database rows.
   * Each call checks the next `ranges` key ranges. A mismatch, as after lost disk writes, rebuilds
   * the tree from all rows.
   */
  async audit(ranges = 1): Promise<void> {
    if (!this.isSaved) await this.#queue.inTurn(() => this.save());
    while (ranges-- > 0 && this.#unaudited > 0) await this.#auditRange();
  }

  async #auditRange(): Promise<void> {
    const range = { depth: auditDepth, index: --this.#unaudited };
    const matches = async () => {
      const ids = await readEntryIds(this.#options.database, pointsOfRange(range));
      return sameFingerprint(fingerprintOf(ids), this.fingerprint(range));
    };
    if (await matches()) return;
    // A concurrent catalog write can also cause a mismatch, so compare again while writes wait.
    await this.#queue.inTurn(async () => {
      if (!this.isSaved || await matches()) return;
      await this.#options.onRowsDiffer?.();
      await this.#recount();
    });
  }

  /** Makes the summary and the index follow the rows, after `statements` have changed them. */
  async #recount(statements: readonly Statement[] = []): Promise<void> {
    const { database, summaryFile } = this.#options;
    await summaryFile?.drop();
    if (statements.length > 0) await database.write(statements);
    this.#summary = await readSummary(database);
    this.#unaudited = 0;
    this.#ownFiles = this.bodyBytes("file", ownFolder).count;
    this.index.invalidate();
  }

  /**
   * Rebuilds the table (catalog_rebuild.ts), if `isNeeded` still holds when merges have paused.
   * @returns the number of damaged rows
   */
  rebuild(isNeeded: () => boolean = () => true): Promise<number> {
    return this.#queue.inTurn(async () => {
      if (!isNeeded()) return 0;
      await this.#saveAll();
      await this.#options.summaryFile?.drop();
      const damaged = await rebuildCatalog(this.#options.database, (key) => this.#known.add(key));
      this.#cache.clear();
      this.#cleared++;
      this.#ownRevision++;
      await this.#recount();
      return damaged;
    });
  }

  /** The first gaps that a rebuild has left open. Once there are none, the old rows are dropped. */
  findGaps(): Promise<RecordKey[]> {
    return this.#queue.inTurn(() => findGaps(this.#options.database));
  }

  /** Runs statements that turn the row of a register key into a gap, or remove its gap. */
  rewrite(register: string, statements: readonly Statement[]): Promise<void> {
    return this.#queue.inTurn(async () => {
      await this.#saveAll();
      const key = recordKeyOf(register);
      await this.#recount(statements);
      this.#cache.clear();
      if (key === undefined || !isOwnName(key.name)) return;
      // Indexes in memory have a stand-in for this record, or lack it.
      const entry = unlessDamaged(() => this.getAny(key) ?? standInOf(key, { deleted: true }));
      if (entry !== undefined) this.#tell([{ entry, mark: markOf(entry), before: undefined }]);
      this.#ownRevision++;
    });
  }

  /** Fills a gap with an entry that the caller knows to be current. */
  async fill(entry: CatalogEntry, era: number): Promise<void> {
    await this.#queue.inTurn(async () => era === this.#era && await this.#fill(entry, true));
  }

  /** @returns the change, if the gap was filled with something that listeners have not seen */
  async #fill(whole: CatalogEntry, isCurrent: boolean): Promise<CatalogChange | undefined> {
    const { database } = this.#options;
    const [entry, mark, row] = [headOf(whole), markOf(whole), readWholeEntry(database, whole.key)];
    if (row === undefined || !isGap(row) || !this.isSaved) return undefined;
    if (!isCurrent && !mayReplace(entry, row)) return undefined;
    const isSame = hasVersionOf(entry, row);
    // A second copy must not lose its content to an entry that has none.
    if (isSame && row.content && !whole.value.content && !isCurrent) return undefined;
    const { key } = entry;
    const change = { entry, mark, before: undefined };
    const live = row.deleted === 0 ? key.kind : undefined;
    const rows = [...rowChangesOf(change), { point: row.point, id: row.id, isAdded: false, live }];
    await this.#commit(rows, () =>
      database.write([
        putEntry(entry, mark, this.hasSums()),
        ...row.content ? [putContent(whole, mark, this.hasSums())] : [],
      ]));
    for (const one of rows) this.#summary.apply(one);
    this.#cache.delete(registerKey(key));
    if (key.kind === "file") this.index.record([indexedRecord(entry, mark)]);
    const isOwn = key.kind === "file" && isOwnName(key.name);
    if (isOwn) this.#ownFiles += Number(!entry.value.deleted) - Number(live !== undefined);
    // A row without a checksum was believed while it was wrong, also by the derived tables.
    const wasBelieved = row.sum === outvotedSum;
    if (wasBelieved) this.index.rebuild();
    if (isSame && !wasBelieved && !isOwn) return undefined;
    this.#ownRevision++;
    this.#journal.add([entry.key]);
    this.#tell([change]);
    return change;
  }

  /** Saves the summary for the next start, when all merges have ended. @throws system errors */
  async close(): Promise<void> {
    await this.#queue.settled();
    await this.index.close();
    await this.#queue.inTurn(async () => {
      await this.save();
      if (this.isSaved) await this.#options.summaryFile?.close(this.#summary);
    });
  }

  /**
   * Takes newer entries, and resolves with the changes once they are committed. `era` is that of
   * the request to another node. If the catalog was emptied since, the entries may be of another
   * lineage, whose versions could block ours for ever.
   */
  merge(
    entries: readonly CatalogEntry[],
    era: number = this.#era,
  ): Promise<readonly CatalogChange[]> {
    for (const { value } of entries) this.clock.observe(value.stamp);
    return this.#queue.add({ entries, era }, true);
  }

  /** The same for entries that no client waits for. They wait up to 40 ms for others. */
  mergeSoon(entries: readonly CatalogEntry[], era: number): Promise<readonly CatalogChange[]> {
    for (const { value } of entries) this.clock.observe(value.stamp);
    return this.#queue.add({ entries, era }, false);
  }

  /** Takes entries as the second copies of records. They are on disk when this resolves. */
  async keep(entries: readonly CatalogEntry[], era?: number): Promise<void> {
    await this.merge(entries.map(headOf), era);
    await this.#queue.inTurn(async () => {
      await this.#saveAll();
      await this.#options.database.write(
        entries.map((entry) => putContent(entry, markOf(entry), this.hasSums())),
      );
      for (const { key } of entries) this.#cache.delete(registerKey(key));
    });
  }

  /** Runs synchronous reads of this catalog without blocking on the disk; see Database. */
  whenCached<Result>(reads: () => Result): Result | Promise<Result> {
    return this.#options.database.whenCached(reads);
  }

  /** Ensures that looking up these keys next does not block on the disk. */
  preload(keys: Iterable<RecordKey>): Promise<unknown> | undefined {
    const onDisk = [...keys].filter((key) => !this.isInMemory(registerKey(key)));
    return onDisk.length === 0 ? undefined : this.preloadEach(onDisk, (key) => this.getAny(key));
  }

  /** Whether looking up a register key needs no query: it is cached, or known to be absent. */
  isInMemory(register: string): boolean {
    return this.#cache.has(register) || !this.#known.mayHave(register);
  }

  /** Whether a prefix is a folder that is known, without a query, to have no names. */
  lacksFolder(prefix: string): boolean {
    return prefix.endsWith("/") && !this.#known.mayHaveFolder(prefix);
  }

  /** Caches the database pages that `read` needs for each item, off the main thread. */
  preloadEach<Item>(
    items: Iterable<Item>,
    read: (item: Item) => unknown,
  ): Promise<unknown> | undefined {
    return this.#options.database.preload(items, read);
  }

  /** The entry under a key; undefined when unknown or deleted. */
  get(key: RecordKey): CatalogEntry | undefined {
    const entry = this.getAny(key);
    return entry?.value.deleted ? undefined : entry;
  }

  /** The entry under a key, a tombstone included. */
  getAny(key: RecordKey): CatalogEntry | undefined {
    const register = registerKey(key);
    const cached = this.#cache.get(register);
    if (cached !== undefined) return cached.atEnd ? undefined : { key, value: readValue(cached) };
    if (!this.#known.mayHave(register)) return undefined;
    const entry = this.uncached(key);
    if (entry !== undefined) this.#keep(register, entry);
    else if (isOwnName(key.name)) this.#cache.set(register, new Uint8Array(0));
    return entry;
  }

  /**
   * The version under a key, unless its row is damaged. It brings nothing into memory: a loop over
   * all keys would push everything else out.
   */
  versionOf(key: RecordKey): Ballot | undefined {
    const register = registerKey(key);
    const cached = this.#cache.get(register);
    if (cached !== undefined) return cached.atEnd ? undefined : readBallot(cached);
    if (!this.#known.mayHave(register)) return undefined;
    return unlessDamaged(() => this.uncached(key))?.value.version;
  }

  #keep(register: string, { value }: CatalogEntry): void {
    writeValue(this.#out.reset(), value);
    this.#cache.set(register, this.#out.done());
  }

  /** Runs a read between two merges: listeners have heard of exactly the changes that it sees. */
  betweenMerges<Result>(read: () => Result): Promise<Result> {
    return this.#queue.inTurn(() => Promise.resolve(read()));
  }

  /** Live entries of a kind. */
  count(kind: RecordKind): number {
    return this.#summary.live(kind);
  }

  /** The number of live files and explicitly created folders, excluding internal records. */
  get userFiles(): number {
    return this.count("file") - this.#ownFiles;
  }

  /** Increases whenever an internal record changes. */
  get ownRevision(): number {
    return this.#ownRevision;
  }

  checksum(range: TreeRange): number {
    return this.#summary.tree.checksum(range);
  }

  fingerprint(range: TreeRange) {
    return this.#summary.tree.at(range);
  }

  /** Calls `listener` with each batch of changes on disk, in order. It must not throw. */
  onChange(listener: (changes: readonly CatalogChange[]) => void): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => this.#listeners.delete(listener) };
  }

  /** Whether it was emptied and may still lack files. Then no block may count as unreferenced. */
  get rebuilding(): boolean {
    return readRebuilding(this.#options.database);
  }

  /** The place after the last change on disk. */
  get mark(): JournalMark {
    return this.#journal.mark;
  }

  /**
   * Entries that changed after a mark, as in CatalogJournal.since(), and those that wait for their
   * commit. undefined also when the waiting ones do not fit the last page.
   */
  since(mark: JournalMark): JournalPage | undefined {
    const page = this.#journal.since(mark, (key) => this.getAny(key));
    if (page === undefined || page.more) return page;
    const changes = [...page.changes, ...this.#entriesOf(this.#queue.open)];
    const fits = changes.length <= catalogPageEntriesMax && withinPage(changes) === changes;
    return fits ? { ...page, changes } : undefined;
  }

  /** Whether a key that matters may have changed after a mark, or has a change that waits. */
  changedSince(mark: JournalMark, matters: (key: RecordKey) => boolean): boolean {
    return (this.#journal.keysSince(mark)?.some(matters) ?? true) ||
      this.#entriesOf(this.#queue.open).some(({ key }) => matters(key));
  }

  #entriesOf(merges: readonly Merge[]): CatalogEntry[] {
    return merges.flatMap(({ era, entries }) => era === this.#era ? entries : []);
  }

  /** How many commits have failed. Entries that nobody waited for were lost with them. */
  get failures(): number {
    return this.#queue.failures;
  }

  /** Changes as soon as emptying begins: see merge(). */
  get era(): number {
    return this.#era;
  }

  /** How often it was emptied or rebuilt since the start. Each time, derived data is outdated. */
  get cleared(): number {
    return this.#cleared;
  }

  /** Notes that all registers were compared since it was emptied for the `cleared`th time. */
  rebuilt(cleared: number): Promise<void> {
    return this.#queue.inTurn(async () => {
      await this.#saveAll();
      if (cleared === this.#cleared) await this.#options.database.write([endRebuilding]);
    });
  }

  /** Drops everything: records of another lineage, or copies that are too old (T4). */
  clear(): Promise<void> {
    this.#era++;
    return this.#queue.inTurn(async () => {
      await this.#options.summaryFile?.drop();
      await this.#options.database.write([...clearCatalog]);
      this.forget();
      this.#cache.clear();
      this.#cleared++;
      this.#summary = new CatalogSummary();
      this.#journal = new CatalogJournal();
      this.#ownFiles = 0;
      this.#ownRevision++;
      this.index.rebuild();
    });
  }

  /** Suspends the expiry of tombstones whenever `isNeeded` returns true. */
  keepTombstonesWhile(isNeeded: () => boolean): void {
    this.#keepsTombstones = isNeeded;
  }

  /**
   * Whether merge() discards an entry because it is an expired tombstone. Such a tombstone is
   * needed only to replace an entry that would never expire. An emptied catalog may still receive
   * such an entry from a member that missed the deletion.
   */
  ignores({ key, value }: CatalogEntry): boolean {
    const { now, tombstoneAgeMs } = this.#options;
    if (!expires(value) || value.stamp[0] >= now() - tombstoneAgeMs) return false;
    if (this.#keepsTombstones()) return false;
    const [present] = unlessDamaged(() => [this.getAny(key)]) ?? [null];
    if (present === null) return false;
    const isIgnored = present === undefined ? !this.rebuilding : expires(present.value);
    if (isIgnored) this.#expiredAt = Math.max(this.#expiredAt, now());
    return isIgnored;
  }

  /** The latest time by which a tombstone was dropped or ignored since the start; 0 if none was. */
  get expiredAt(): number {
    return this.#expiredAt;
  }

  /** Drops tombstones past their age. Registers have their own rule (T2). */
  dropOldTombstones(): Promise<number> {
    return this.#queue.inTurn(async () => {
      // The machine may have been suspended while this call waited for its turn.
      if (this.#keepsTombstones()) return 0;
      const now = this.#options.now();
      const beforeMs = now - this.#options.tombstoneAgeMs;
      const marks = await this.whenCached(() =>
        readOldTombstones(this.#options.database, { beforeMs, limit: tombstonesDroppedAtOnce })
      );
      if (marks.length === 0 || !this.isSaved) return 0;
      this.#expiredAt = Math.max(this.#expiredAt, now);
      const rows = marks.map((mark) => ({ ...mark, isAdded: false, live: undefined }));
      await this.#commit(rows, () => this.#options.database.write(marks.map(dropEntry)));
      this.#cache.clear();
      for (const row of rows) this.#summary.apply(row);
      this.index.record(marks.flatMap(({ kind, name }) => kind === "file" ? name : []));
      return marks.length;
    });
  }

  /** Resolves when all merges so far have ended. */
  settled(): Promise<void> {
    return this.#queue.settled();
  }

  async #merge(entries: readonly CatalogEntry[]): Promise<readonly CatalogChange[]> {
    await this.preload(entries.values().map(({ key }) => key));
    const changes = unlessDamaged(() => this.#newerOf(entries));
    return await (changes === undefined ? this.#mergeOverDamage(entries) : this.#apply(changes));
  }

  /** Fills the gaps that these entries prove to be no newer, and skips other damaged rows. */
  async #mergeOverDamage(entries: readonly CatalogEntry[]): Promise<readonly CatalogChange[]> {
    const isReadable = ({ key }: CatalogEntry) => unlessDamaged(() => [this.getAny(key)]);
    const restored: CatalogChange[] = [];
    for (const entry of entries.filter((entry) => !isReadable(entry))) {
      const change = await this.#fill(entry, false);
      if (change !== undefined) restored.push(change);
    }
    return [...restored, ...await this.#apply(this.#newerOf(entries.filter(isReadable)))];
  }

  async #apply(changes: readonly CatalogChange[]): Promise<readonly CatalogChange[]> {
    if (changes.length === 0) return changes;
    for (const { entry } of changes) this.#known.add(entry.key);
    const rows = changes.flatMap(rowChangesOf);
    await this.#write(changes, rows);
    for (const { entry } of changes) this.#keep(registerKey(entry.key), entry);
    for (const row of rows) this.#summary.apply(row);
    this.#journal.add(changes.map(({ entry }) => entry.key));
    const files = changes.filter(({ entry }) => entry.key.kind === "file");
    for (const { entry, before } of files) {
      if (!isOwnName(entry.key.name)) continue;
      this.#ownRevision++;
      this.#ownFiles += Number(!entry.value.deleted) - Number(before?.value.deleted === false);
    }
    this.index.record(files.map(({ entry, mark }) => indexedRecord(entry, mark)));
    this.#tell(changes);
    return changes;
  }

  /** A listener that reads a damaged row must not keep the changes from the others. */
  #tell(changes: readonly CatalogChange[]): void {
    for (const listener of this.#listeners) unlessDamaged(() => listener(changes));
  }

  async #write(changes: readonly CatalogChange[], rows: readonly SummaryChange[]): Promise<void> {
    const { database, summaryFile } = this.#options;
    if (this.isSaved) {
      const statements = changes.map(({ entry, mark }) => putEntry(entry, mark, this.hasSums()));
      const now = this.clock.wall();
      for (const { entry, before } of changes) {
        statements.push(...saveOverwritten(database, { entry, before, now }));
      }
      try {
        return await this.#commit(rows, () => database.write(statements, { synced: false }));
      } catch (error) {
        if (!hasCode(error, "metadata_full")) throw error;
        await summaryFile?.drop(); // it describes the disk, and the summary no longer does
      }
    }
    await this.hold(changes.map(({ entry }) => entry));
  }

  async #saveAll(): Promise<void> {
    await this.save();
    if (this.isSaved) return;
    throw new SkyringError("metadata_full", "Cannot save file metadata: the disk is full", {
      retriable: true,
    });
  }

  /** The latest entry of each key, if it is later than the present one. */
  #newerOf(entries: readonly CatalogEntry[]): CatalogChange[] {
    const changes = new Map<string, CatalogChange>();
    for (const entry of entries) {
      const key = registerKey(entry.key);
      const chosen = changes.get(key);
      const before = chosen === undefined ? this.getAny(entry.key) : chosen.before;
      if (this.ignores(entry)) continue;
      if (!entrySupersedes(entry.value, chosen?.entry.value ?? before?.value)) continue;
      changes.set(key, { entry, mark: markOf(entry), before });
    }
    return [...changes.values()];
  }

  /** Runs a write that adds and removes these rows. The caller adds them to the summary. */
  async #commit(rows: readonly SummaryChange[], write: () => Promise<void>): Promise<void> {
    const { summaryFile } = this.#options;
    if (summaryFile === undefined) return await write();
    await this.#saveIfDue();
    await summaryFile.around(rows, write);
  }

  async #saveIfDue(): Promise<void> {
    const { summaryFile } = this.#options;
    if (summaryFile?.isDue(this.#summary)) await summaryFile.save(this.#summary);
  }
}

function rowChangesOf({ entry, mark, before }: CatalogChange): SummaryChange[] {
  const liveKind = ({ key, value }: CatalogEntry) => value.deleted ? undefined : key.kind;
  const added = { point: mark.point, id: mark.id, isAdded: true, live: liveKind(entry) };
  if (before === undefined) return [added];
  return [added, { ...markOf(before), isAdded: false, live: liveKind(before) }];
}

/** An entry as all catalogs have it. */
function headOf(
  { key, value: { content: _, requests: __, ...value } }: CatalogEntry,
): CatalogEntry {
  return { key, value };
}
