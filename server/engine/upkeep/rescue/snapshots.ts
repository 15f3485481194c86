// Keeps a few snapshots of a node's database: all records, the values of its small keys, and the
// addresses of its pool (record_file.ts). The index of blocks is left out, because the segments
// rebuild it. Votes are left out, so no snapshot can bring them back.
//
// A snapshot is read page by page while the node works. It follows renames instead of reading at
// a single moment, so no long transaction holds up the database's checkpoints.
//
// Invariant: the loop takes none while the catalog may lack names. So it never replaces a good
// snapshot by an empty one.

import { messageOf, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { sha256, toHex } from "../../../../shared/base/hash.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { formatCount } from "../../../../shared/base/units.ts";
import { marginFor } from "../../../../shared/blocks/metadata_limit.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import type { Database } from "../../../platform/disk/database.ts";
import { freeBytes } from "../../../platform/disk/disk_space.ts";
import { removeIfThere } from "../../../platform/disk/durable_file.ts";
import { endRenewal } from "../../../platform/disk/renewal.ts";
import type { Log } from "../../../platform/work/log.ts";
import type { StepReport, Workers } from "../../../platform/work/workers.ts";
import { readLastRegisterNumber } from "../../cluster/consensus/committed_rows.ts";
import { loadChain } from "../../cluster/consensus/roster_table.ts";
import { readAddresses } from "../../cluster/membership/mesh.ts";
import type { Catalog } from "../../names/catalog.ts";
import { readAfter, readEntry } from "../../names/catalog_table.ts";
import { headOfRecordFile, type KnownPool, recordFilesIn, writeRecordFile } from "./record_file.ts";
import { recordOfRegister, sizeOfPool } from "./salvage.ts";
import { lacksContent, type SavedRecord } from "./saved_record.ts";
import { withRenameTargets } from "./renamed_records.ts";
import type { RecordKey } from "../../../../shared/cluster/consensus/value.ts";
import { dailyTaskOverdueMs } from "../../../../shared/base/task_ledger.ts";

/** Where a snapshot comes from, and where it goes. */
export interface SnapshotSource {
  readonly folder: string;
  readonly database: Database;
  readonly now: () => number;
  /** Bytes that are free on the disk of a folder. */
  readonly freeBytes?: (folder: string) => number;
}

export interface SnapshotOptions extends SnapshotSource {
  readonly catalog: Pick<Catalog, "onChange" | "settled" | "fingerprint">;
  readonly workers: Pick<Workers, "start">;
  /** The members of this node's pool; undefined while its catalog may lack names. */
  readonly members: () => number | undefined;
  readonly log: Pick<Log, "warn">;
}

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
const pageRows = 250;
const noRoom = "the disk has too little free space for a snapshot";

/** Starts the loop. @returns what to call when the loops have stopped; it throws as a snapshot */
export function startSnapshots(options: SnapshotOptions): () => Promise<void> {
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

  async function take(signal?: AbortSignal): Promise<void> {
    const before = takenAt;
    [hasChanged, takenAt] = [false, now()];
    try {
      const saved = await takeSnapshot({
        ...options,
        state: await database.whenCached(() => stateOf(options)),
      }, signal);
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
    }
  }

  async function step(signal: AbortSignal, isDiskResting = false): Promise<StepReport> {
    if (members() === undefined) return { more: false, progress: "waiting for a complete catalog" };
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
      await take(signal);
      if (progress !== noRoom) wasAlone = isAlone;
    }
    return {
      more: false,
      progress,
      obstacle,
      completedAt: obstacle === undefined ? now() : undefined,
    };
  }

  options.workers.start({ name: "snapshots", everyMs, overdueMs: () => dailyTaskOverdueMs, step });
  return async () => {
    await options.catalog.settled();
    if (hasChanged && isSmall() && members() !== undefined) await take();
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
  source: SnapshotSource & { readonly state?: string },
  signal?: AbortSignal,
): Promise<string | undefined> {
  const { folder, database, now, state } = source;
  const bytes = database.sizeBytes().database;
  const roomBytes = () => (source.freeBytes ?? freeBytes)(folder) - spareBytes - marginFor(bytes);
  if (roomBytes() < usualShare * bytes) return undefined;
  async function* pages(): AsyncGenerator<readonly SavedRecord[]> {
    for await (const page of pagesOf(source, signal)) {
      if (roomBytes() < 0) throw new SkyringError("full", `Cannot continue: ${noRoom}`);
      yield page;
    }
  }
  const content = {
    now: now(),
    pool: await database.whenCached(() => poolIn(database)),
    state,
    pages: pages(),
  };
  const { records } = await undefinedIf("full", writeRecordFile(folder, content)) ?? {};
  if (records === undefined) return undefined;
  for (const { path } of recordFilesIn(folder).slice(snapshotsKept)) await removeIfThere(path);
  return `${formatCount(records, "record")} saved at ${new Date(now()).toISOString()}`;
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

async function* pagesOf(
  { database, now }: SnapshotSource,
  signal: AbortSignal | undefined,
): AsyncGenerator<readonly SavedRecord[]> {
  const startedAt = now();
  const read = async (keys: readonly RecordKey[]) => {
    await database.preload(keys, (key) => readEntry(database, key));
    return keys.flatMap((key) => readEntry(database, key) ?? []);
  };
  let page = await database.whenCached(() => readAfter(database, { after: null, limit: pageRows }));
  for (let last = page.at(-1); last !== undefined; last = page.at(-1)) {
    const entries = await withRenameTargets(page, { startedAt, read });
    // The second member of a pool of two has the values of small keys in its catalog.
    yield entries.map((entry) => lacksContent(entry) && readEntry(database, entry.key) || entry);
    await waitFor(0);
    signal?.throwIfAborted();
    page = await database.whenCached(() =>
      readAfter(database, { after: last.key, limit: pageRows })
    );
  }
  const registers = database.scan<{ id: number; key: Uint8Array; value: Uint8Array | null }>(
    "SELECT rowid AS id, key, value FROM register_row WHERE rowid > ? ORDER BY rowid LIMIT ?",
    { after: [0], keyOf: ({ id }) => [id], pageRows },
  );
  for await (const rows of registers) {
    signal?.throwIfAborted();
    yield rows.flatMap(({ key, value }) => value && recordOfRegister(key, value) || [])
      .filter(({ value }) => value.content !== undefined);
  }
}
