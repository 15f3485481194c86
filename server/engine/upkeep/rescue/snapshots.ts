// Keeps a few snapshots of a node's database: all records, the values of its small keys, and the
// addresses of its pool (record_file.ts). The index of blocks is left out, because the segments
// rebuild it. Votes are left out, so no snapshot can bring them back.
//
// An interrupted snapshot resumes if no record has changed since its last checkpoint. Otherwise it
// starts again, because related records from before and after a long gap may not fit together.
//
// Invariant: the loop takes none while the catalog may lack names. So it never replaces a good
// snapshot by an empty one.

import * as v from "valibot";
import { messageOf, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { sha256, toHex } from "../../../../shared/base/hash.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { counted } from "../../../../shared/base/words.ts";
import { marginFor } from "../../../../shared/blocks/metadata_limit.ts";
import type { Database } from "../../../platform/disk/database.ts";
import { freeBytes } from "../../../platform/disk/disk_space.ts";
import { removeIfThere } from "../../../platform/disk/durable_file.ts";
import { endRenewal } from "../../../platform/disk/renewal.ts";
import type { Log } from "../../../platform/work/log.ts";
import type { StepReport, TaskState, WorkerOptions } from "../../../platform/work/workers.ts";
import { readLastRegisterNumber } from "../../cluster/consensus/committed_rows.ts";
import { loadChain } from "../../cluster/consensus/roster_table.ts";
import { readAddresses } from "../../cluster/membership/mesh.ts";
import type { Catalog } from "../../names/catalog.ts";
import {
  canResume,
  discardUnfinished,
  headOfRecordFile,
  type KnownPool,
  recordFilesIn,
  writeRecordFile,
  type WrittenPart,
  writtenShape,
} from "./record_file.ts";
import { assertNotCleared } from "../../names/catalog_scan.ts";
import { sizeOfPool } from "./salvage.ts";
import type { SavedRecord } from "./saved_record.ts";
import { cursorShape, readSnapshotPages } from "./snapshot_pages.ts";
import { dailyTaskOverdueMs } from "../../../../shared/base/task_ledger.ts";
import type { Conditions } from "../../../../shared/upkeep/worker_conditions.ts";

/** Where a snapshot comes from, and where it goes. */
export interface SnapshotSource {
  readonly folder: string;
  readonly database: Database;
  readonly now: () => number;
  /** Bytes that are free on the disk of a folder. */
  readonly freeBytes?: (folder: string) => number;
}

export interface SnapshotOptions extends SnapshotSource {
  readonly catalog: Pick<Catalog, "onChange" | "settled" | "fingerprint" | "cleared">;
  readonly conditions: Conditions;
  /** The number of members of this node's pool. */
  readonly members: () => number | undefined;
  readonly log: Pick<Log, "warn">;
}

export interface Snapshots {
  readonly worker: WorkerOptions;
  /** Call it when the workers have stopped. @throws as a snapshot */
  takeLast(): Promise<void>;
}

/** What the loop adds to a snapshot, so that it can stop and resume. */
interface SnapshotRun {
  readonly signal?: AbortSignal;
  readonly task?: TaskState | undefined;
  /** Throws if the catalog was emptied meanwhile, which would look like its end. */
  readonly assertWhole?: () => void;
  /** Returns a hash that changes whenever the database needs a new snapshot. */
  readonly readState?: () => string | Promise<string>;
}

/** How far an unfinished snapshot has come, and the state of the database at that point. */
const checkpointShape = v.object({
  startedAt: v.number(),
  after: cursorShape,
  written: writtenShape,
  state: v.string(),
});

const snapshotsKept = 3;
const everyMs = 2_000;
const [pauseMsMin, pauseMsMax] = [60_000, 24 * 3_600_000];
/**
 * An idle node takes its next snapshot early, so that its disk need not spin up for it later. This
 * is the longest regular snapshot interval for which that is allowed. The interval grows with the
 * database, so large databases get no early snapshots.
 */
const earlyPauseMsMax = 3_600_000;
/** The pause grows with the database, so that snapshots write no more than this on average. */
const bytesPerMs = 10;
/** A database up to this size gets a snapshot when its node stops. A larger one takes too long. */
const atStopBytesMax = 8 * 2 ** 20;
/** A snapshot leaves this much of the disk to the node. */
const spareBytes = 64 * 2 ** 20;
/** A snapshot of ordinary files takes this share of the database. With less room, none is begun. */
const usualShare = 1 / 4;
/** A snapshot that finishes within this time saves no checkpoint, unless its node stops. */
const checkpointMs = 10_000;
const noRoom = "the disk has too little free space for a snapshot";
/** A snapshot replaces an older one, so the catalog must not lack any names. */
const needs = [
  "isMember",
  "isCatalogSynced",
  "isMergeFinished",
  "isCatalogComplete",
  "isDatabaseChecked",
] as const;

/** Creates the worker that takes snapshots. */
export function createSnapshots(options: SnapshotOptions): Snapshots {
  const { folder, database, now, members } = options;
  const [newest] = recordFilesIn(folder);
  let takenAt = Math.min(now(), newest?.at ?? -Infinity);
  let hasChanged = true;
  let hasBegun = false;
  /** What the newest snapshot says. */
  let wasAlone: boolean | undefined;
  let progress = "no snapshot taken since the node started";
  /** Why the last attempt failed, if it did. */
  let obstacle: string | undefined;
  /** When a snapshot last found no room, and the free bytes from which another try makes sense. */
  let lacked = { at: -Infinity, bytes: 0 };
  const free = () => (options.freeBytes ?? freeBytes)(folder);
  const isSmall = () => database.sizeBytes().database <= atStopBytesMax;
  options.catalog.onChange(() => hasChanged = true);

  async function take(run: SnapshotRun = {}): Promise<void> {
    const before = takenAt;
    takenAt = now();
    // A resumed snapshot may lack changes that were made during its first part.
    hasChanged = run.task?.position !== undefined;
    try {
      const readState = () => database.whenCached(() => stateOf(options));
      const { cleared } = options.catalog;
      const assertWhole = (): void => assertNotCleared(options.catalog, cleared);
      const saved = await takeSnapshot(options, { ...run, readState, assertWhole });
      if (saved === undefined) lacked = { at: now(), bytes: free() + spareBytes };
      if (saved === undefined && progress !== noRoom) {
        options.log.warn("snapshot_failed", { why: noRoom });
      }
      if (saved === undefined) [hasChanged, takenAt] = [true, before];
      progress = saved ?? noRoom;
      obstacle = saved === undefined ? noRoom : undefined;
    } catch (error) {
      obstacle = messageOf(error);
      hasChanged = true;
      throw error;
    } finally {
      if (!run.signal?.aborted) run.task?.savePosition(undefined);
    }
  }

  async function step(
    signal: AbortSignal,
    isDiskResting?: boolean,
    task?: TaskState,
  ): Promise<StepReport> {
    // Whether a renewed node may found a pool follows from this, so it is saved at once.
    const isAlone = members() === 1 || readAddresses(database).size === 0;
    if (!hasBegun) {
      await endRenewal(folder);
      hasBegun = true;
      const head = newest && headOfRecordFile(newest.path);
      wasAlone = head && Object.keys(head.pool.addresses).length === 0;
      // A small snapshot costs nothing, and replaces one that the disk may have damaged.
      hasChanged = isSmall() || head?.state !== stateOf(options);
    }
    const bySizeMs = database.sizeBytes().database / bytesPerMs;
    const pauseMs = Math.min(pauseMsMax, Math.max(pauseMsMin, bySizeMs));
    if (Math.abs(now() - lacked.at) < pauseMs && free() < lacked.bytes) {
      return { more: false, progress };
    }
    // An idle node snapshots a small database early, so that its disk need not wake up later.
    const isEarly = isDiskResting && pauseMs <= earlyPauseMsMax;
    const isDue = hasChanged && (now() - takenAt >= (isEarly ? pauseMsMin : pauseMs));
    if (isDue || isAlone !== wasAlone) {
      await undefinedIf("unavailable", take({ signal, task }));
      if (obstacle === undefined) wasAlone = isAlone;
    }
    return {
      more: false,
      progress,
      obstacle,
      completedAt: obstacle === undefined ? now() : undefined,
    };
  }

  return {
    worker: { name: "snapshots", needs, everyMs, overdueMs: () => dailyTaskOverdueMs, step },
    async takeLast() {
      await options.catalog.settled();
      if (hasChanged && isSmall() && options.conditions.hold(needs)) await take();
    },
  };
}

/** Differs after a change of the names, the pool, or the registers that this node has. */
function stateOf({ catalog, database }: SnapshotOptions): string {
  const facts = [
    toHex(catalog.fingerprint({ depth: 0, index: 0 }).sum),
    poolIn(database),
    readLastRegisterNumber(database),
  ];
  return toHex(sha256(new TextEncoder().encode(JSON.stringify(facts))));
}

/**
 * Takes a snapshot if the disk has room, and removes the oldest.
 * @returns what it did, in words; undefined without room
 * @throws as writeRecordFile() and Database.read()
 */
export async function takeSnapshot(
  source: SnapshotSource,
  { signal, task, readState, assertWhole }: SnapshotRun = {},
): Promise<string | undefined> {
  const { folder, database, now } = source;
  const state = await readState?.();
  const pool = await database.whenCached(() => poolIn(database));
  const saved = task?.position;
  const isResumable = v.is(checkpointShape, saved) && saved.state === state &&
    await canResume(folder, { written: saved.written, pool });
  const resumed = isResumable ? saved : undefined;
  if (saved !== undefined && !isResumable) await discardUnfinished(folder);

  const bytes = database.sizeBytes().database;
  const roomBytes = () => (source.freeBytes ?? freeBytes)(folder) - spareBytes - marginFor(bytes);
  if (!isResumable && roomBytes() < usualShare * bytes) return undefined;
  const startedAt = resumed?.startedAt ?? now();
  let after = resumed?.after ?? null;
  async function* pages(): AsyncGenerator<readonly SavedRecord[]> {
    for await (const { records, cursor } of readSnapshotPages(database, { after, startedAt })) {
      if (roomBytes() < 0) throw new SkyringError("full", `Cannot continue: ${noRoom}`);
      assertWhole?.();
      after = cursor;
      yield records;
    }
    assertWhole?.();
  }
  let savedAt = now();
  async function saveCheckpoint(written: WrittenPart): Promise<void> {
    if (!signal?.aborted && Math.abs(now() - savedAt) < checkpointMs) return;
    savedAt = now();
    task?.savePosition({ startedAt, after, written, state: await readState?.() });
    signal?.throwIfAborted();
  }
  const content = {
    now: startedAt,
    pool,
    state,
    pages: pages(),
    resumeAfter: resumed?.written,
    onWritten: saveCheckpoint,
    keepsUnfinished: () => signal?.aborted === true,
  };
  const { records } = await undefinedIf("full", writeRecordFile(folder, content)) ?? {};
  if (records === undefined) return undefined;
  for (const { path } of recordFilesIn(folder).slice(snapshotsKept)) await removeIfThere(path);
  return `${counted(records, "record")} saved at ${new Date(now()).toISOString()}`;
}

/**
 * What a sound database knows of its pool. `self` is the id of its node, if that is known.
 * @throws {SkyringError} corrupt
 */
export function poolIn(database: Database, self?: NodeId): KnownPool {
  const addresses = readAddresses(database);
  const isOther = (id: NodeId) => self === undefined ? addresses.has(id) : id !== self;
  const members = sizeOfPool(loadChain(database).rosters.at(-1), isOther);
  const known = members === 1 ? [] : [...addresses];
  return { members, addresses: Object.fromEntries(known.map(([id, all]) => [id, [...all]])) };
}
