// The index of the block store, with the newest rows in memory. A block is durable once its record
// is synced, because a start finds records without a row (block_recovery.ts). So nobody waits for
// a new row, and many rows share one commit.
//
// Invariants: every read includes the waiting rows. Rows are committed in the order of their
// records, one commit at a time, and wait here until their commit has succeeded.

import { BusyMap } from "../../../../shared/base/busy_map.ts";
import {
  largeRowsPauseMs,
  largeRowsWaitMs,
  newRowsAtOnce,
  newRowsWaitMs,
} from "../../../../shared/base/disk_limits.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { GiB } from "../../../../shared/base/limits.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { TableFilter } from "../../../../shared/base/table_filter.ts";
import type { HeldBlock } from "../../../../shared/blocks/block_store.ts";
import type { Database, Statement } from "../../../platform/disk/database.ts";
import { isOfLargeLeaf } from "../shards/shard_format.ts";
import {
  type BlockEntry,
  type BlockRow,
  type BlockTotals,
  cidPages,
  countPoints,
  findBlock,
  findSummed,
  listBlocks,
  loadPlaces,
  markIndexed,
  placeBlock,
  type PlacedBlock,
  putSums,
  readIndexed,
  readTotals,
  replaceBlock,
  type SummedRow,
} from "./block_index.ts";
import { segmentOf } from "./segment_format.ts";

/** The row of a record that is on disk. */
export interface NewRow extends BlockEntry {
  /** Compaction frees the old place next, so this row must be synced. */
  readonly moved: boolean;
  readonly sums?: Uint8Array | undefined;
}

/** Rows of one write to a segment, and the place after their records. */
interface Group {
  readonly rows: readonly NewRow[];
  readonly end: bigint;
}

export interface IndexOptions {
  readonly database: Database;
  /** Commits one transaction. @throws as Database.write() */
  readonly commit: (statements: readonly Statement[], synced: boolean) => Promise<void>;
  /** Gets the errors of work that nobody waited for. Rows are tried again later. */
  readonly onError: (error: unknown) => void;
}

/** A filter is made again when it has taken more new blocks than it began with, and than these. */
const filterAddsMin = 500_000;
/**
 * A larger store has no filter, so a lookup of an absent block may cost a seek. But loading one
 * would cost a seek for every ten lookups after each start, until there had been one lookup for
 * every four blocks. It saves an upload nothing, since a new row needs the same page as its lookup.
 */
const filteredBytesMax = 128 * GiB;
type Filter = Pick<TableFilter, "add" | "mayHave">;
const noFilter: Filter = { add: () => {}, mayHave: () => true };
const recentBlocksMax = 4_096;

/** The rows of all held blocks. Methods throw as those of the database do. */
export class BufferedIndex {
  readonly #options: IndexOptions;
  readonly #groups: Group[] = [];
  readonly #rows = new BusyMap<Cid, NewRow>();
  /**
   * The most recently stored or read rows. Repeated downloads need no query, and neither does the
   * reference table, which checks for each new block a moment after its upload.
   */
  readonly #recent = new RecentMap<Cid, BlockRow>(recentBlocksMax);
  /** Changes in progress. A row that is read meanwhile may be outdated, so it is not cached. */
  #changes = 0;
  /** Lets find() do without the database for most blocks that are not held. Made when needed. */
  #known: { readonly filter: Filter; addsLeft: number } | undefined;
  #entering: Promise<void> | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** The latest time for the next commit, on the monotonic clock. */
  #dueAt = Infinity;
  /** Whether further rows leave the timer as it is. */
  #isTimerFinal = false;
  #totals: BlockTotals | undefined;
  /** The segment of the last committed row, and a count of changes to the segments before it. */
  #openSegment = 0;
  #closedChanges = 0;

  constructor(options: IndexOptions) {
    this.#options = options;
    this.#filter();
  }

  /** Whether so many rows wait that new blocks must wait for enter(). */
  get isBehind(): boolean {
    return this.#rows.size >= 4 * newRowsAtOnce;
  }

  /** Takes the rows of records that are on disk. All records before `end` have a row then. */
  add(rows: readonly NewRow[], end: bigint): void {
    this.#groups.push({ rows, end });
    for (const row of rows) {
      this.#rows.set(row.cid, row);
      if (row.moved) this.#recent.delete(row.cid);
      else this.#recent.set(row.cid, blockRowOf(row));
      this.#known?.filter.add(row.cid);
    }
    if (this.#known !== undefined && (this.#known.addsLeft -= rows.length) < 0) {
      this.#known = undefined;
    }
    this.#totals &&= withRows(this.#totals, rows);
    if (this.#rows.size >= newRowsAtOnce && this.#entering === undefined) this.#enterAside();
    else this.#enterLater(rows.every(isOfUpload) ? largeRowsWaitMs : newRowsWaitMs);
  }

  has(cid: Cid): boolean {
    return this.find(cid) !== undefined;
  }

  find(cid: Cid): BlockRow | undefined {
    const known = this.#recent.get(cid) ?? this.#rows.get(cid);
    if (known !== undefined || !this.#filter().mayHave(cid)) return known;
    const row = findBlock(this.#options.database, cid);
    if (row !== undefined && this.#changes === 0) this.#recent.set(cid, row);
    return row;
  }

  /** Like find(), but does not block the main thread on the disk. */
  load(cid: Cid): BlockRow | undefined | Promise<BlockRow | undefined> {
    return this.#options.database.whenCached(() => this.find(cid));
  }

  /** The places of those blocks that are held, in any order. */
  async loadPlaces(cids: readonly Cid[]): Promise<PlacedBlock[]> {
    const known: PlacedBlock[] = [];
    const others: Cid[] = [];
    for (const cid of cids) {
      const row = this.#recent.get(cid) ?? this.#rows.get(cid);
      if (row !== undefined) known.push({ cid, bytes: row.bytes, place: row.place });
      else if (this.#filter().mayHave(cid)) others.push(cid);
    }
    if (others.length === 0) return known;
    return known.concat(await loadPlaces(this.#options.database, others));
  }

  findSummed(cid: Cid): SummedRow | undefined {
    if (!this.#filter().mayHave(cid)) return undefined;
    const row = this.#rows.get(cid);
    if (row === undefined) return findSummed(this.#options.database, cid);
    return row.sums && { bytes: row.bytes, place: row.place, sums: row.sums };
  }

  /** Call this after other code has added rows to the database. */
  reread(): void {
    this.#known = undefined;
    this.#invalidateTotals();
  }

  /** Caches a query over all closed segments until one changes. A large node has 150,000. */
  memoize<Result>(query: () => Promise<Result>): () => Promise<Result> {
    let last: { readonly changes: number; readonly result: Result } | undefined;
    return async () => {
      const changes = this.#closedChanges;
      if (last?.changes !== changes) last = { changes, result: await query() };
      return last.result;
    };
  }

  #invalidateTotals(): void {
    this.#totals = undefined;
    this.#closedChanges++;
  }

  #filter(): Filter {
    if (this.#known !== undefined) return this.#known.filter;
    const { blocks, leafBytes } = readTotals(this.#options.database);
    const filter = leafBytes > filteredBytesMax
      ? noFilter
      : new TableFilter(cidPages(this.#options.database), blocks);
    // The pages may have passed the place of a waiting row before it is committed.
    for (const { cid } of this.#rows.items()) filter.add(cid);
    this.#known = { filter, addsLeft: Math.max(filterAddsMin, blocks) };
    return filter;
  }

  /** Blocks after a CID, in text order. */
  list(after: Cid | undefined, limit: number): readonly HeldBlock[] {
    const entered = listBlocks(this.#options.database, { after, limit });
    const last = entered[limit - 1]?.cid;
    const waiting = this.#rows.items()
      .filter(({ cid }) => cid > (after ?? "") && (last === undefined || cid < last))
      .filter(({ cid }) => !entered.some((block) => block.cid === cid))
      .map(({ place: _, moved: __, sums: ___, ...block }) => block);
    if (waiting.length === 0) return entered;
    return [...entered, ...waiting].sort((a, b) => a.cid < b.cid ? -1 : 1).slice(0, limit);
  }

  totals(): BlockTotals {
    const { database } = this.#options;
    return this.#totals ??= database.together(() => {
      // The database may have a commit that this thread has not heard of yet.
      const indexed = readIndexed(database);
      const waiting = this.#groups.flatMap(({ rows, end }) => end > indexed ? rows : []);
      return withRows(readTotals(database), waiting);
    });
  }

  /** Changes the rows of these blocks, durably. */
  async change(cids: readonly Cid[], statements: readonly Statement[]): Promise<void> {
    for (const cid of cids) this.#recent.delete(cid);
    this.#changes++;
    try {
      await this.redate(cids, statements);
    } finally {
      this.#changes--;
    }
    // Invalidate the cached block totals only if rows were deleted. Keep them otherwise, because
    // reading them again may block on the disk.
    if (statements.some(({ sql }) => sql.startsWith("DELETE"))) this.#invalidateTotals();
  }

  /** Changes only the times of these blocks, durably. Cached rows have no times, so they stay. */
  async redate(cids: readonly Cid[], statements: readonly Statement[]): Promise<void> {
    if (cids.some((cid) => this.#rows.get(cid) !== undefined)) await this.enter();
    await this.#options.commit(statements, true);
  }

  /** Commits all rows that wait now. */
  async enter(): Promise<void> {
    const newest = this.#groups.at(-1);
    while (newest !== undefined && this.#groups.includes(newest)) {
      await (this.#entering ??= this.#commitSome().finally(() => this.#entering = undefined));
    }
  }

  /** Commits what waits. After a failure, the next start finds those blocks. @throws never */
  async stop(): Promise<void> {
    await this.enter().catch(this.#options.onError);
    clearTimeout(this.#timer);
    this.#groups.length = 0;
  }

  /** Commits within `waitMsMax`, or sooner if no more rows arrive. */
  #enterLater(waitMsMax: number): void {
    if (this.#groups.length === 0 || this.#isTimerFinal) return;
    const now = performance.now();
    this.#isTimerFinal = waitMsMax <= largeRowsPauseMs;
    this.#dueAt = Math.min(this.#dueAt, now + waitMsMax);
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      [this.#dueAt, this.#isTimerFinal] = [Infinity, false];
      this.#enterAside();
    }, Math.min(largeRowsPauseMs, this.#dueAt - now));
  }

  #enterAside(): void {
    this.enter().catch((error) => {
      this.#options.onError(error);
      this.#enterLater(newRowsWaitMs);
    });
  }

  async #commitSome(): Promise<void> {
    const rows: NewRow[] = [];
    let [count, end] = [0, 0n];
    for (const group of this.#groups) {
      if (rows.length >= 4 * newRowsAtOnce) break;
      rows.push(...group.rows);
      [count, end] = [count + 1, group.end];
    }
    const isMove = rows.some(({ moved }) => moved);
    const placed = rows.flatMap((row) => row.moved ? replaceBlock(row) : placeBlock(row));
    const summed = rows.flatMap(({ cid, sums }) => sums === undefined ? [] : putSums(cid, sums));
    const statements = [...countPoints(rows), ...placed, ...summed, markIndexed(end)];
    await this.#options.commit(statements, isMove);
    this.#groups.splice(0, count);
    for (const row of rows) if (this.#rows.get(row.cid) === row) this.#rows.take(row.cid);
    if (isMove) this.#invalidateTotals(); // a loose block may have left the database
    if (segmentOf(end) !== this.#openSegment) this.#closedChanges++;
    this.#openSegment = segmentOf(end);
  }
}

function isOfUpload({ bytes, moved }: NewRow): boolean {
  return !moved && isOfLargeLeaf(bytes);
}

/** Omits the checksums, which would keep a larger shared buffer in memory. */
function blockRowOf({ bytes, kind, place, point }: NewRow): BlockRow {
  return point === undefined ? { bytes, kind, place } : { bytes, kind, place, point };
}

function withRows(totals: BlockTotals, rows: readonly NewRow[]): BlockTotals {
  const sums = { ...totals };
  for (const { kind, bytes, moved } of rows) {
    if (moved) continue;
    sums.blocks++;
    sums[kind === "leaf" ? "leafBytes" : "innerBytes"] += bytes;
  }
  return sums;
}
