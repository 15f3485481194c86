// Opens the disk of a node: the database, the block store and the identity of this start. It is
// opened first and stopped last. A failed sync ends the node.

import { join } from "node:path";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { chunkBytesDefault, chunkBytesLarge } from "../../../../shared/base/limits.ts";
import { listed } from "../../../../shared/base/words.ts";
import { type BufferPool, createBufferPool } from "../../../engine/blocks/buffer_pool.ts";
import { storedSizesOf } from "../../../engine/blocks/shards/shard_format.ts";
import { addressMigrations } from "../../../engine/cluster/membership/mesh.ts";
import { consensusMigrations } from "../../../engine/cluster/consensus/consensus_tables.ts";
import { type BlockFiles, openBlockFiles } from "../../../engine/blocks/store/block_files.ts";
import {
  capacityMigrations,
  givenCapacity,
} from "../../../engine/cluster/membership/capacity_row.ts";
import { blockMigrations } from "../../../engine/blocks/store/block_index.ts";
import { pieceBytes } from "../../../engine/blocks/store/block_sums.ts";
import { catalogMigrations } from "../../../engine/names/catalog_table.ts";
import { type Database, openDatabase } from "../../../platform/disk/database.ts";
import { type DatabaseCheck, openDatabaseCheck } from "../../../platform/disk/database_check.ts";
import {
  judgeStart,
  type LastRun,
  readRunNote,
  runFactsOf,
  runName,
} from "../../../platform/disk/last_run.ts";
import { waitingEvidenceMigrations } from "../../../engine/cluster/consensus/waiting_evidence.ts";
import { refuseDepartedFolder } from "../../../engine/cluster/membership/departed.ts";
import { blocksFolder, freeBytes } from "../../../platform/disk/disk_space.ts";
import { type Identity, readStarts } from "../../../platform/disk/identity.ts";
import { closeToOthers } from "../../../platform/disk/secret_file.ts";
import {
  beginRenewal,
  damageAdvice,
  databaseFile,
  holdsDatabase,
  renewalIn,
  resumeRenewal,
} from "../../../platform/disk/renewal.ts";
import {
  recallPool,
  remainsIn,
  requireWayOn,
  saveBeforeForgetting,
  type Told,
} from "../../../engine/upkeep/rescue/renewed_start.ts";
import { type Brake, openBrake } from "../../../engine/upkeep/replication/brake.ts";
import { beginStart, startMarkMigrations } from "../../../engine/cluster/consensus/start_marks.ts";
import { goodbyeMigrations } from "../../../engine/cluster/membership/goodbyes.ts";
import { activityMigrations } from "../../../engine/cluster/membership/saved_activity.ts";
import { jobMigrations } from "../../../engine/upkeep/admin/jobs.ts";
import { clockMigrations } from "../../../engine/names/records.ts";
import { type AwakeClock, createAwakeClock } from "../../../platform/work/clock.ts";
import type { Log } from "../../../platform/work/log.ts";
import { voteLogMigrations } from "../../../engine/names/vote_log.ts";
import { changeLogMigrations } from "../../../engine/names/change_log.ts";
import { shellWord } from "../../../../shared/base/shell.ts";

export interface NodeDisk {
  readonly database: Database;
  readonly blocks: BlockFiles;
  /** Memory for blocks on their way from or to this disk. */
  readonly buffers: BufferPool;
  readonly identity: Identity;
  /** This folder belonged to another node before, whose pool may live on. */
  readonly returns: boolean;
  /** Stops the collector when blocks have lost their names. */
  readonly brake: Brake;
  readonly check: DatabaseCheck;
  /** The time in which this process ran. It is made here, since the syncs need it first. */
  readonly awake: AwakeClock;
  readonly runs: {
    /** The IDs of this run of the node process and of the previous run. */
    readonly run: string;
    readonly previous: string;
    /**
     * The ID of the node's previous run, and whether the machine has stayed up since. Undefined if
     * the database may have changed after that run.
     */
    readonly last: LastRun | undefined;
  };
  stop(): Promise<void>;
}

export interface NodeDiskOptions extends Told {
  readonly folder: string;
  /** The capacity from the settings; the free space of the disk limits it. */
  readonly capacityBytes: number;
  /** The node's share of its disk, which replaces the settings' default. */
  readonly automaticBytes?: number | undefined;
  /** Start as a new node if the database is damaged or lost. */
  readonly renew: boolean;
  readonly now: () => number;
  readonly log: Log;
  /** A write or sync failed, so the node must end. */
  readonly onFailed: (error: SkyringError) => void;
}

/** The tables of a node's database. */
export const nodeMigrations = [
  blockMigrations,
  catalogMigrations,
  ...consensusMigrations,
  voteLogMigrations,
  changeLogMigrations,
  addressMigrations,
  startMarkMigrations,
  goodbyeMigrations,
  clockMigrations,
  waitingEvidenceMigrations,
  capacityMigrations,
  jobMigrations,
  activityMigrations,
];

/** What a range of 64 KiB usually reads of a large leaf, in order to verify its checksums. */
const rangeReadBytes = 4 * pieceBytes;
/** Share of the disk's free space that a node never offers. */
const diskReserveShare = 0.05;

/**
 * Opens everything in a locked data folder. A folder whose database is damaged is renewed only when
 * an operator says so. One without a database may also be renewed by a node that knows others.
 * @throws {SkyringError} corrupt, disk_failed; bad_setting when a renewal would lead nowhere
 */
export async function openNodeDisk(options: NodeDiskOptions): Promise<NodeDisk> {
  const { folder } = options;
  // A restart within the process takes no new seat.
  await refuseDepartedFolder(folder);
  await resumeRenewal(folder);
  const mayRenew = options.renew || options.newPool;
  const missing = await missingDatabase(folder);
  if (missing !== undefined && !mayRenew && !options.hasOthers) throw missing;
  if (missing !== undefined) return await renew(options, missing);
  try {
    return await openFiles(options);
  } catch (error) {
    if (!mayRenew || !hasCode(error, "corrupt")) throw error;
    return await renew(options, error);
  }
}

/** The refusal for a folder that a node has used, and that has no database. */
async function missingDatabase(folder: string): Promise<SkyringError | undefined> {
  if (await holdsDatabase(folder) || await renewalIn(folder) !== undefined) return undefined;
  const remains = remainsIn(folder);
  if (remains.length === 0) return undefined;
  const text = `Cannot start: data folder ${folder} has ${listed(remains)}, but no database.\n` +
    `  ${damageAdvice}.\n  To copy the files out first: skyring rescue ${
      shellWord(folder)
    } --to DIR`;
  return new SkyringError("corrupt", text, { data: { folder } });
}

async function renew(options: NodeDiskOptions, damage: SkyringError): Promise<NodeDisk> {
  const { folder, log } = options;
  await requireWayOn(folder, options);
  const kept = await beginRenewal(folder);
  const old = await readStarts(kept).catch(() => undefined); // the identity is damaged too
  const disk = await openFiles(options);
  const next = disk.returns
    ? { next: `skyring forget ${old?.id ?? "NODE"}, if it is still listed as stopped` }
    : {};
  log.warn("node_renewed", { why: damage.data["reason"] ?? damage.code, kept, ...next });
  return disk;
}

async function openFiles(options: NodeDiskOptions): Promise<NodeDisk> {
  const { folder, now, log } = options;
  const path = join(folder, databaseFile);
  await closeToOthers(folder, path);
  const [note, facts] = await Promise.all([readRunNote(folder), runFactsOf(folder)]);
  let check: DatabaseCheck | undefined;
  const onFailed = (error: SkyringError) => {
    check?.damaged();
    options.onFailed(error);
  };
  const awake = createAwakeClock();
  const database = await openDatabase({
    path,
    awake,
    migrations: nodeMigrations,
    checkAll: options.renew || options.newPool,
    checksLarge: typeof note === "object" && note.due === "before start" ? "always" : "never",
    onFailed,
  });
  try {
    const { id = "", starts = 0 } = await readStarts(folder) ?? {};
    const { wasUnclean, wasChecked } = database;
    const { due, last } = judgeStart(note, { facts, wasUnclean, run: runName(id, starts) });
    const { identity, returns, brake } = await begin(options, { database, last });
    const run = runName(identity.id, identity.boot);
    const checked = { folder, database, run, log, onFailed: options.onFailed };
    const opened = check = await openDatabaseCheck({ ...checked, due: wasChecked ? "none" : due });
    const root = blocksFolder(folder);
    const buffers = createBufferPool([
      ...[chunkBytesDefault, chunkBytesLarge].flatMap(storedSizesOf),
      rangeReadBytes,
    ]);
    const blocks = await openBlockFiles({
      database,
      root,
      now,
      onFailed,
      onRebuilding: (progress) => log.info("block_index_rebuilding", { progress }),
      allocate: buffers.take,
      release: buffers.free,
      capacityBytes: givenCapacity(database, options.capacityBytes) ?? options.automaticBytes ??
        options.capacityBytes,
    });
    boundCapacity(blocks, options);
    const stop = async () => {
      await blocks.stop();
      await database.stop();
      await opened.stopped();
    };
    const runs = { run, last, previous: runName(id, starts) };
    return { database, blocks, buffers, identity, returns, brake, check, awake, runs, stop };
  } catch (error) {
    await database.stop();
    throw error;
  }
}

/** Counts this start, and prepares a node that has no roster for its old pool or a new one. */
async function begin(
  options: NodeDiskOptions,
  { database, last }: { readonly database: Database; readonly last: LastRun | undefined },
): Promise<Pick<NodeDisk, "identity" | "returns" | "brake">> {
  const { folder, now, log } = options;
  const source = { folder, database, now };
  const save = (old: NodeId | undefined) => saveBeforeForgetting(source, old);
  const { identity, renewed, wasBehind } = await beginStart(source, save);
  if (renewed) {
    log.warn("identity_renewed", {
      id: identity.id,
      why: "this node has a new identity, so it counts as a new member",
    });
  }
  const recalled = await recallPool(source, options);
  const { returns } = recalled;
  const rebuilt = recalled.rebuilt || wasBehind && !returns;
  for (const { path, records, isWhole } of recalled.sources) {
    log.warn("names_recovered", { from: path, records, whole: isWhole });
  }
  if (returns) {
    const help = "if all nodes of the pool have lost their databases, start each with --new-pool";
    log.info("looking_for_pool", { help });
  }
  const isAnother = renewed || await renewalIn(folder) !== undefined;
  const breaks = { rebuilt, renewed: isAnother, isAsLeft: last !== undefined };
  const brake = await openBrake({ ...source, ...breaks, node: identity.id, log });
  return { identity, returns, brake };
}

/** The most space that a node can offer on its disk, in bytes. @throws as statfs */
export function possibleCapacity(
  blocks: Pick<BlockFiles, "use" | "reclaimableBytes">,
  folder: string,
): number {
  const available = freeBytes(blocksFolder(folder)) + blocks.reclaimableBytes();
  return blocks.use().blockBytes + Math.floor(available * (1 - diskReserveShare));
}

/** Limits the capacity to the stored blocks and the free space, less a reserve. */
function boundCapacity(blocks: BlockFiles, options: NodeDiskOptions): void {
  const asked = blocks.use().capacityBytes;
  const possible = possibleCapacity(blocks, options.folder);
  if (possible >= asked) return;
  blocks.resize(possible);
  options.log.warn("capacity_bounded", { asked, possible });
}
