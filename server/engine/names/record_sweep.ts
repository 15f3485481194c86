// Finds decided values that are in no catalog, because the writer died before it told the others.
// Each node slowly reads all registers that it answers for. If a row differs from the catalog, it
// reads the key through a quorum. This settles open writes and updates the catalog. New rows are
// left to their writers at first, since a quorum read for each would be expensive.
//
// A pass is *quiet* once the catalog has every live row that the pass saw. A quiet pass completes a
// catalog that was emptied. After two quiet passes, further apart than an operation may last, no
// write from before the first can still appear. Then the collector may delete blocks
// (settlement.ts).
//
// A whole pass reads the disk. It ends with the last row that existed at its start, so it also ends
// while clients add rows faster than it reads. Later passes judge only the rows that were written
// since, and those that the catalog lacked, because a catalog drops only old tombstones. A whole
// pass follows a crash, an emptied catalog, a handover, and more such rows than the node remembers.
// A stop in order saves these rows for the next start (sweep_file.ts).

import { counted } from "../../../shared/base/words.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { operationDeadlineMs } from "../../../shared/base/limits.ts";
import { compareBallots } from "../../../shared/cluster/consensus/ballot.ts";
import { recordKeyOf } from "../../../shared/cluster/consensus/register_key.ts";
import { type Ballot, expires, type RecordKey } from "../../../shared/cluster/consensus/value.ts";
import type { Database } from "../../platform/disk/database.ts";
import {
  readLastRegisterNumber,
  readRegister,
  readRegisterPage,
} from "../cluster/consensus/committed_rows.ts";
import type { RegisterHead } from "../cluster/consensus/written_rows.ts";
import type { Catalog } from "./catalog.ts";
import type { SweepFile } from "./sweep_file.ts";
import { orAborted } from "../../../shared/peer/wait.ts";
import type { StepReport, WorkerOptions } from "../../platform/work/workers.ts";
import { readLastVote, trimVoteLog } from "./vote_log.ts";
import { nextTurn } from "../../platform/work/clock.ts";

export interface RecordSweepOptions {
  readonly database: Database;
  /** Whether the disk is full. Vote log trimming then pauses, to leave space for file deletions. */
  readonly isDiskFull?: () => boolean;
  readonly catalog: Catalog;
  /** The epoch, if every slot has its registers; undefined while some are being taken over. */
  readonly settledIn: () => number | undefined;
  /**
   * The rows that were written since the last call, by key; undefined if they are not known. It
   * resolves when everything accepted here so far is on disk.
   */
  readonly takeWritten: () => Promise<Map<string, RegisterHead> | undefined>;
  /** Reads a key through a quorum, and puts the result into the catalog. See Records.read(). */
  readonly read: (key: RecordKey, options: { readonly settle: boolean }) => Promise<unknown>;
  /** Without it, each start begins with a whole pass. */
  readonly saved?: SweepFile;
  /** Milliseconds that never go back. */
  readonly now?: () => number;
  /** Milliseconds since the epoch, for stamps. */
  readonly wall?: () => number;
}

const everyMs = 250;
/** The collector waits for a whole pass, so it should take no longer than this. */
const wholePassMs = 120_000;
/** From 800 rows a second, for 1 % of a core, to ten times as many. */
const [pagesPerStepMin, pagesPerStepMax] = [4, 40];
/** Requests wait while a page is judged, which takes about a millisecond. */
const pageRows = 50;
/** The same for rows that lie in memory. */
const writtenPageRows = 250;
/** Pause between two passes. */
const restMs = 5_000;
/** A whole pass judges the written rows at this interval, while the catalog's cache has them. */
const writtenEveryMs = 2_000;
/** Time between two quiet passes: longer than an operation and its last messages. */
const settleApartMs = 2 * operationDeadlineMs;
/** A writer tells the others sooner than this. */
const patienceMs = 10_000;
/** Rows remembered as missing in the catalog. The next pass finds further ones. */
const behindMax = 10_000;
/** Rows that a pass leaves to the next one. With more, a slower whole pass follows. */
const lackedMax = 2_000;
/** Parallel reads, since an emptied catalog needs every row. */
const readsAtOnce = 8;

/** The rows of both, each in its last state; undefined if the written ones are not known. */
function joined(
  earlier: readonly RegisterHead[],
  written: Map<string, RegisterHead> | undefined,
): RegisterHead[] | undefined {
  return written && [...written.values(), ...earlier.filter(({ key }) => !written.has(key))];
}

interface Pass {
  /** The rows to judge; undefined in a whole pass. */
  readonly rows: readonly RegisterHead[] | undefined;
  /** How far it has come, and the number of the last row at its start. */
  after: number | undefined;
  readonly last: number;
  /** The sequence number of the newest vote log entry when this sweep pass began. */
  readonly lastVote: number;
  /** Live rows that the catalog lacked when the pass saw them; undefined if too many. */
  open: Map<string, { readonly key: RecordKey; readonly version: Ballot }> | undefined;
  /** All rows that the catalog lacked, deleted ones included; undefined if too many. */
  lacked: RegisterHead[] | undefined;
  readonly beganAt: number;
  /** When it last took the written rows. */
  writtenAt: number;
  readonly cleared: number;
  /** If the epoch changes, new registers may be in slots that the pass has already read. */
  readonly epoch: number | undefined;
}

/** The sweep of one node. */
export class RecordSweep {
  readonly #options: RecordSweepOptions;
  readonly #now: () => number;
  /** When each row that the catalog lacks was first seen. */
  readonly #behindSince = new Map<string, number>();
  #passes = 0;
  #restUntil = 0;
  #pass: Pass | undefined;
  /** The last complete pass, until it is quiet. */
  #ended: Pass | undefined;
  /** The last complete pass, until the next one begins. */
  #before: Pick<Pass, "cleared" | "lacked"> | undefined;
  #quiet: { readonly beganAt: number; readonly endedAt: number } | undefined;
  #settledSince: number | undefined;

  constructor(options: RecordSweepOptions) {
    const { catalog, saved } = options;
    this.#options = options;
    this.#now = options.now ?? (() => performance.now());
    if (!catalog.rebuilding) this.#before = { cleared: 0, lacked: saved?.rows?.slice() };
  }

  worker(): WorkerOptions {
    return {
      name: "record sweep",
      needs: ["isDatabaseChecked", "isReady", "canVote"],
      everyMs,
      step: (signal) => this.#step(signal),
    };
  }

  /** Milliseconds since the first of the last two quiet passes began, once there have been two. */
  quietMs(): number | undefined {
    return this.#settledSince === undefined ? undefined : this.#now() - this.#settledSince;
  }

  /** Saves the rows that are left to judge, once the loop and consensus have stopped. */
  async save(): Promise<void> {
    const { catalog, takeWritten, saved } = this.#options;
    if ((this.#pass ?? this.#before)?.cleared !== catalog.cleared) return;
    const left = this.#pass?.rows ?? this.#before?.lacked;
    const rows = left && joined(left, await takeWritten());
    if (rows !== undefined) await saved?.write(rows, catalog.expiredAt);
  }

  async #step(signal: AbortSignal): Promise<StepReport> {
    const progress = () => `${counted(this.#passes, "pass")} over this node's records`;
    if (this.#ended !== undefined) await this.#endQuiet(this.#ended);
    const left = this.#restUntil - this.#now();
    if (left > 0) return { more: false, restMs: left, progress: progress() };
    const pass = this.#pass ??= await this.#beginPass(signal);
    if (pass.rows === undefined && this.#now() - pass.writtenAt >= writtenEveryMs) {
      pass.writtenAt = this.#now();
      await this.#judgeWritten(pass, signal);
    }
    if (!await this.#readOn(pass, signal)) await this.#endPass(pass);
    return { more: false, restMs: this.#pass && everyMs, progress: progress() };
  }

  async #beginPass(signal: AbortSignal): Promise<Pass> {
    const { database, catalog: { cleared }, settledIn, takeWritten } = this.#options;
    const beganAt = this.#now();
    const lacked = this.#before?.cleared === cleared ? this.#before.lacked : undefined;
    this.#before = undefined; // an abort loses the written rows, so that a whole pass must follow
    // A handover may end during the wait, and `written` does not have its rows.
    const epoch = settledIn();
    await database.preload([database], readLastRegisterNumber);
    const lastVote = await database.whenCached(() => readLastVote(database));
    const written = await orAborted(takeWritten(), signal);
    const rows = lacked && joined(lacked, written);
    const last = rows === undefined ? readLastRegisterNumber(database) : rows.length;
    const start = { beganAt, writtenAt: beganAt, cleared, epoch };
    return { ...start, rows, after: 0, last, lastVote, open: new Map(), lacked: [] };
  }

  async #endPass(pass: Pass): Promise<void> {
    const { catalog, database, isDiskFull } = this.#options;
    this.#before = pass;
    this.#passes++;
    this.#restUntil = this.#now() + restMs;
    this.#pass = undefined;
    // This pass also saw the rows that an earlier one left open.
    this.#ended = pass;
    await this.#endQuiet(pass);
    const mayTrim = catalog.isSaved && catalog.cleared === pass.cleared && !isDiskFull?.();
    if (pass.lacked === undefined || !mayTrim) return;
    const except = pass.lacked.map(({ key }) => key);
    await trimVoteLog(database, { through: pass.lastVote, except });
  }

  async #endQuiet(pass: Pass): Promise<void> {
    const { catalog, settledIn } = this.#options;
    if (!isQuiet(pass, this.#options)) return;
    this.#ended = undefined;
    if (pass.epoch === undefined || settledIn() !== pass.epoch) return;
    if (this.#quiet === undefined || pass.beganAt - this.#quiet.endedAt >= settleApartMs) {
      this.#settledSince = this.#quiet?.beganAt;
      this.#quiet = { beganAt: pass.beganAt, endedAt: this.#now() };
    }
    if (catalog.rebuilding) await catalog.rebuilt(pass.cleared);
  }

  /**
   * Leaves to the next pass only those written rows that the catalog lacks. Otherwise, on a busy
   * node, each whole pass would cause the next one.
   */
  async #judgeWritten(pass: Pass, signal: AbortSignal): Promise<void> {
    const { takeWritten, database } = this.#options;
    const { lacked } = pass;
    if (lacked === undefined) return;
    pass.lacked = undefined; // an abort loses the written rows, so that a whole pass must follow
    const rows = joined(lacked, await orAborted(takeWritten(), signal));
    const left = rows &&
      database.together(() => rows.filter((row) => isLacked(row, this.#options)));
    if (left !== undefined && left.length <= lackedMax) pass.lacked = left;
  }

  /** Judges the next rows of a pass, and reads those that are due. @returns whether more follow */
  async #readOn(pass: Pass, signal: AbortSignal): Promise<boolean> {
    const { database, catalog } = this.#options;
    const needed = pass.last / pageRows / (wholePassMs / everyMs);
    const pagesPerStep = Math.min(pagesPerStepMax, Math.max(pagesPerStepMin, needed));
    for (let pages = 0; pages < pagesPerStep; pages++) {
      if (pages > 0) await nextTurn();
      const page = await database.whenCached(() =>
        pass.rows === undefined
          ? readRegisterPage(database, { after: pass.after, limit: pageRows })
          : pageOf(pass.rows, pass.after)
      );
      const keys = page.rows.flatMap(({ key }) => recordKeyOf(key) ?? []);
      await database.preload(keys, (key) => catalog.versionOf(key));
      // Only a tombstone that the catalog lacks is read again.
      const tombstones = page.rows.filter((row) => row.deleted && isAhead(row, catalog));
      await database.preload(tombstones, (row) => readRegister(database, row.key));
      const due = database.together(() => this.#judge(page.rows, pass));
      const { next } = page;
      await readAll(due, this.#options, signal);
      pass.after = next;
      if (next === undefined || next >= pass.last) return false;
    }
    return true;
  }

  /** Notes rows that the catalog lacks. @returns those to read through a quorum now */
  #judge(rows: readonly RegisterHead[], pass: Pass): Due[] {
    const { database } = this.#options;
    const due: Due[] = [];
    for (const row of rows) {
      const key = recordKeyOf(row.key);
      if (key === undefined) continue;
      const behind = isLacked(row, this.#options);
      if (behind && (pass.lacked?.push(row) ?? 0) > lackedMax) pass.lacked = undefined;
      if (behind && row.version !== null && namesBlocks(row, database)) {
        pass.open?.set(row.key, { key, version: row.version });
        if ((pass.open?.size ?? 0) > behindMax) pass.open = undefined;
      }
      if (this.#isDue(row, behind)) due.push({ key, version: row.version });
    }
    return due;
  }

  /** Decides whether to read a row now. A row that was missing for long is read at once. */
  #isDue({ key, stampMs }: RegisterHead, behind: boolean): boolean {
    const { wall = Date.now } = this.#options;
    const now = this.#now();
    const since = this.#behindSince.get(key) ?? now;
    if (!behind || wall() - stampMs >= patienceMs || now - since >= patienceMs) {
      this.#behindSince.delete(key);
      return behind;
    }
    if (this.#behindSince.size < behindMax) this.#behindSince.set(key, since);
    return false;
  }
}

function pageOf(rows: readonly RegisterHead[], after = 0): ReturnType<typeof readRegisterPage> {
  const next = after + writtenPageRows;
  return { rows: rows.slice(after, next), next };
}

/** A key to read, and the version in this node's row. */
interface Due {
  readonly key: RecordKey;
  readonly version: Ballot | null;
}

/** Whether the catalog lacks a row's value and would store it, unlike an expired tombstone. */
function isLacked(row: RegisterHead, { catalog, database }: RecordSweepOptions): boolean {
  const key = recordKeyOf(row.key);
  if (key === undefined || !isBehind(row.version, catalog.versionOf(key))) return false;
  const value = row.deleted ? readRegister(database, row.key) : undefined;
  return value === undefined || !catalog.ignores({ key, value });
}

/** Whether a row has a later version than the catalog. */
function isAhead({ key, version }: RegisterHead, catalog: Catalog): boolean {
  const record = recordKeyOf(key);
  return record !== undefined && isBehind(version, catalog.versionOf(record));
}

/** A deleted name keeps blocks if it has kept versions. */
function namesBlocks({ key, deleted }: RegisterHead, database: Database): boolean {
  const value = deleted ? readRegister(database, key) : undefined;
  return !deleted || (value !== undefined && !expires(value));
}

/** Whether the catalog now has every live row that a pass saw. */
function isQuiet({ open, cleared }: Pass, { catalog }: RecordSweepOptions): boolean {
  if (open === undefined || cleared !== catalog.cleared) return false;
  for (const [row, { key, version }] of open) {
    if (isBehind(version, catalog.versionOf(key))) return false;
    open.delete(row);
  }
  return true;
}

function isBehind(version: Ballot | null, held: Ballot | undefined): boolean {
  return version !== null && (held === undefined || compareBallots(held, version) < 0);
}

/** Reads keys through a quorum. A key that cannot be decided now does not stop the others. */
async function readAll(
  due: readonly Due[],
  { read, catalog }: Pick<RecordSweepOptions, "read" | "catalog">,
  signal: AbortSignal,
): Promise<void> {
  await forEachConcurrent(due, readsAtOnce, async ({ key, version }) => {
    signal.throwIfAborted();
    try {
      await read(key, { settle: false });
      // A value that lost may be in this row alone. A quick read does not find it.
      if (isBehind(version, catalog.versionOf(key))) await read(key, { settle: true });
    } catch (error) {
      // The next pass finds the row again.
      if (!(error instanceof SkyringError)) throw error;
    }
  });
}
