// Opens the disk of a node: the database, the block store and the identity of this start. It is
// opened first and stopped last. A failed sync ends the node.

import { join } from "node:path";
import { SkyringError } from "../../../shared/base/errors.ts";
import { chunkBytesDefault, chunkBytesLarge } from "../../../shared/base/limits.ts";
import { type BufferPool, createBufferPool } from "../../engine/blocks/buffer_pool.ts";
import { addressMigrations, readAddresses } from "../../engine/membership/mesh.ts";
import { consensusMigrations } from "../../engine/consensus/consensus_tables.ts";
import { type BlockFiles, openBlockFiles } from "../../engine/blocks/store/block_files.ts";
import { capacityAtStart, capacityMigrations } from "../../engine/membership/capacity_row.ts";
import { blockMigrations } from "../../engine/blocks/store/block_index.ts";
import { catalogMigrations } from "../../engine/names/catalog_table.ts";
import { type Database, openDatabase } from "../../platform/disk/database.ts";
import { emptyIfDeparted } from "../../engine/membership/departed.ts";
import { blocksFolder, freeBytes } from "../../platform/disk/disk_space.ts";
import { type Identity, readStarts } from "../../platform/disk/identity.ts";
import { closeToOthers } from "../../platform/disk/secret_file.ts";
import { openOrRenew } from "../../platform/disk/renewal.ts";
import { beginStart, startMarkMigrations } from "../../engine/consensus/start_marks.ts";
import { goodbyeMigrations } from "../../engine/membership/goodbyes.ts";
import { jobMigrations } from "../../engine/admin/jobs.ts";
import { clockMigrations } from "../../engine/names/records.ts";
import type { Log } from "../../platform/work/log.ts";

export interface NodeDisk {
  readonly database: Database;
  readonly blocks: BlockFiles;
  /** Memory for blocks on their way from or to this disk. */
  readonly buffers: BufferPool;
  readonly identity: Identity;
  /** This folder belonged to another node before, so it knows members to join. */
  readonly returns: boolean;
  stop(): Promise<void>;
}

export interface NodeDiskOptions {
  readonly folder: string;
  /** The capacity from the settings; the free space of the disk limits it. */
  readonly capacityBytes: number;
  /** Start as a new node if the database is damaged. */
  readonly renew: boolean;
  /** Whether this start knows other nodes. */
  readonly hasOthers: boolean;
  readonly now: () => number;
  readonly log: Log;
  /** A write or sync failed, so the node must end. */
  readonly onFailed: (error: SkyringError) => void;
}

/** Share of the disk's free space that a node never offers. */
const diskReserveShare = 0.05;

/**
 * Opens everything in a locked data folder.
 * @throws {SkyringError} corrupt, disk_failed; bad_setting when a node without others is renewed
 */
export async function openNodeDisk(options: NodeDiskOptions): Promise<NodeDisk> {
  const { folder, log } = options;
  if (await emptyIfDeparted(folder)) log.warn("folder_emptied", { folder, why: "its node left" });
  return await openOrRenew(folder, {
    ...options,
    open: () => openFiles(options),
    onRenewed: async (error, kept) => {
      const old = await readStarts(kept).catch(() => undefined); // the identity is damaged too
      const next = `deno task cli forget ${old?.id ?? "NODE"}, if it is still listed as stopped`;
      log.warn("node_renewed", { error, kept, next });
    },
  });
}

async function openFiles(options: NodeDiskOptions): Promise<NodeDisk> {
  const { folder, onFailed, now, log } = options;
  const path = join(folder, "skyring.db");
  await closeToOthers(folder, path);
  const database = await openDatabase({
    path,
    migrations: [
      blockMigrations,
      catalogMigrations,
      ...consensusMigrations,
      addressMigrations,
      startMarkMigrations,
      goodbyeMigrations,
      clockMigrations,
      capacityMigrations,
      jobMigrations,
    ],
    checkAll: options.renew,
    onFailed,
  });
  try {
    const { identity, renewed } = await beginStart(folder, database);
    if (renewed) {
      log.warn("identity_renewed", { id: identity.id, why: "its earlier votes do not count" });
    }
    const root = blocksFolder(folder);
    const buffers = createBufferPool([chunkBytesDefault, chunkBytesLarge]);
    const blocks = await openBlockFiles({
      database,
      root,
      now,
      onFailed,
      allocate: buffers.take,
      capacityBytes: capacityAtStart(database, options.capacityBytes),
    });
    boundCapacity(blocks, options);
    const stop = async () => {
      await blocks.stop();
      await database.stop();
    };
    const returns = renewed && readAddresses(database).size > 0;
    return { database, blocks, buffers, identity, returns, stop };
  } catch (error) {
    await database.stop();
    throw error;
  }
}

/** The most space that a node can offer on its disk, in bytes. @throws as statfs */
export function possibleCapacity(blocks: Pick<BlockFiles, "use">, folder: string): number {
  const room = Math.floor(freeBytes(folder) * (1 - diskReserveShare));
  return blocks.use().blockBytes + room;
}

/** Limits the capacity to the stored blocks and the free space, less a reserve. */
function boundCapacity(blocks: BlockFiles, options: NodeDiskOptions): void {
  const asked = blocks.use().capacityBytes;
  const possible = possibleCapacity(blocks, options.folder);
  if (possible >= asked) return;
  blocks.resize(possible);
  options.log.warn("capacity_bounded", { asked, possible });
}
