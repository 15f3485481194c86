// Decides how a node begins that has lost its database or its votes. Its pool may live on, and then
// has all its names: the node only joins it. Or the pool has ended, because this node was all of it
// or because an operator says so (--new-pool). Then the node offers all records that it can still
// read to the next pool (CONSENSUS.md F2).
//
// Invariant: a node that may have had other members founds no pool on its own.

import { basename, join } from "node:path";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { asNodeId, type NodeId } from "../../../../shared/base/ids.ts";
import { isCid } from "../../../../shared/blocks/cid.ts";
import { counted } from "../../../../shared/base/words.ts";
import { registerKey } from "../../../../shared/cluster/consensus/register_key.ts";
import type { Database } from "../../../platform/disk/database.ts";
import { isDiskFull } from "../../../platform/disk/disk_errors.ts";
import { blocksFolder } from "../../../platform/disk/disk_space.ts";
import { namesIn, statIfThere } from "../../../platform/disk/durable_file.ts";
import { databaseFile, holdsDatabase, renewalIn } from "../../../platform/disk/renewal.ts";
import { createBlockPaths } from "../../blocks/store/block_paths.ts";
import { putOffer, setAside } from "../../cluster/consensus/offer_table.ts";
import { loadChain } from "../../cluster/consensus/roster_table.ts";
import { dropAddresses, putAddresses, readAddresses } from "../../cluster/membership/mesh.ts";
import { readCatalogLineage, readLatestStampMs } from "../../names/catalog_table.ts";
import { type KnownPool, recordFilesIn, snapshotsFolder } from "./record_file.ts";
import {
  byTrust,
  poolOf,
  recordsOf,
  type Source,
  surveySnapshots,
  surveySources,
} from "./salvage.ts";
import { poolIn, type SnapshotSource, takeSnapshot } from "./snapshots.ts";
import { shellWord } from "../../../../shared/base/shell.ts";

/** What the settings of a start say about the node's pool. */
export interface Told {
  /** Whether this start knows other nodes. */
  readonly hasOthers: boolean;
  /** Whether an operator has said that the node's pool has ended. */
  readonly newPool: boolean;
}

/** How a node without a roster begins. */
export interface Recalled {
  /** Its pool may live on, so it founds none. */
  readonly returns: boolean;
  /** The files whose records it offers. */
  readonly sources: readonly Source[];
  /** It may found a pool that lacks some names of the one before. */
  readonly rebuilt: boolean;
}

const offersAtOnce = 500;

/** What earlier starts left in a folder beside the database, in words. @throws system errors */
export function remainsIn(folder: string): string[] {
  const blocks = blocksFolder(folder);
  const segments = namesIn(createBlockPaths(blocks).segments).length;
  const snapshots = recordFilesIn(folder).length;
  const isLoose = (name: string) => /^\d+$/.test(name) && namesIn(join(blocks, name)).some(isCid);
  return [
    ...(segments > 0 ? [`${counted(segments, "file")} of blocks`] : []),
    ...(namesIn(blocks).some(isLoose) ? ["folders of blocks"] : []),
    ...(snapshots > 0 ? [counted(snapshots, "snapshot")] : []),
    ...(namesIn(folder).includes("identity") ? ["an identity"] : []),
  ];
}

/** The database of a folder, and the one that an unfinished renewal has moved aside. */
export async function databasesIn(folder: string): Promise<string[]> {
  const paths: string[] = [];
  for (const place of [folder, await renewalIn(folder)]) {
    if (place !== undefined && await holdsDatabase(place)) paths.push(join(place, databaseFile));
  }
  return paths;
}

/**
 * Refuses a renewal after which the node could neither join nor found. It changes nothing.
 * @throws {SkyringError} bad_setting
 */
export async function requireWayOn(folder: string, told: Told): Promise<void> {
  if (told.hasOthers || told.newPool) return;
  const databases = await databasesIn(folder);
  const { members, addresses } = poolOf(surveySources({ folder, databases }));
  if (members === 1 || Object.keys(addresses).length > 0) return;
  throw new SkyringError(
    "bad_setting",
    `Cannot renew the node in ${folder}: the addresses of the other nodes could not be ` +
      "recovered.\n  If other nodes of the pool are running, add: --join ADDRESS\n  If it was " +
      "the only node, or all nodes have lost their databases, add: --new-pool\n" +
      "  To copy the files out " +
      `first: skyring rescue ${shellWord(folder)} --to DIR`,
    { data: { folder } },
  );
}

/**
 * Saves the records of a sound database before its votes are deleted. The database may be older
 * than the newest snapshot: it has lost its log, or is an old copy. `self` is its node, if known.
 * @throws as takeSnapshot()
 */
export async function saveBeforeForgetting(source: SnapshotSource, self?: NodeId): Promise<void> {
  const { folder, database } = source;
  const latestMs = readLatestStampMs(database);
  const snapshots = surveySnapshots(folder, latestMs).filter(({ at = 0 }) => at >= latestMs);
  const [own, saved] = [poolIn(database, self), poolOf(snapshots)];
  if (own.members > 1 || saved.members > 1) {
    await learnAddresses(database, saved);
    if (snapshots.every(({ records }) => records === 0)) await takeSnapshot(source);
  } else if (own.members === 1 || saved.members === 1) {
    const strangers = [...readAddresses(database).keys()];
    await database.write([...setAside({ late: false }), ...strangers.map(dropAddresses)]);
    await offerAll(database, snapshots);
  }
}

/**
 * Gives a node without a roster the addresses of its pool, or offers of its records. A second call
 * does no harm. @throws as Database.write(); system errors
 */
export async function recallPool(
  { folder, database }: Pick<SnapshotSource, "folder" | "database">,
  told: Told,
): Promise<Recalled> {
  const { rosters, ended } = loadChain(database);
  if (rosters.length + ended.length > 0) return { returns: false, sources: [], rebuilt: false };
  const kept = await renewalIn(folder);
  const databases = (await databasesIn(folder)).filter((path) =>
    path !== join(folder, databaseFile)
  );
  const found = kept === undefined ? undefined : surveySources({ folder, databases });
  if (kept !== undefined) await keepSnapshots({ folder, kept });
  const known = found && poolOf(found);
  if (known !== undefined) await learnAddresses(database, known);
  const hadOthers = known === undefined ? readAddresses(database).size > 0 : known.members !== 1;
  if (hadOthers && !told.newPool) return { returns: true, sources: [], rebuilt: false };
  // The registers of a node that was alone are offers already (saveBeforeForgetting).
  const sources = found ?? (hadOthers ? surveySnapshots(folder) : []);
  if (readCatalogLineage(database) !== undefined) await database.write(setAside({ late: false }));
  await offerAll(database, sources);
  const isWhole = sources.length === 1 && sources[0]?.pages !== undefined && sources[0].isWhole;
  return { returns: false, sources, rebuilt: found !== undefined && !isWhole };
}

/**
 * Puts the snapshots beside the old database, too. If the new node joins the wrong pool, later
 * snapshots replace them, and they may be the only copy of the names.
 */
async function keepSnapshots({ folder, kept }: Record<"folder" | "kept", string>): Promise<void> {
  try {
    for (const { path } of recordFilesIn(folder)) {
      const copy = join(snapshotsFolder(kept), basename(path));
      if (await statIfThere(copy) !== undefined) continue;
      await Deno.mkdir(snapshotsFolder(kept), { recursive: true, mode: 0o700 });
      await Deno.link(path, copy).catch(() => Deno.copyFile(path, copy));
    }
  } catch (error) {
    if (!isDiskFull(error)) throw error;
  }
}

async function learnAddresses(database: Database, { addresses }: KnownPool): Promise<void> {
  const known = readAddresses(database);
  const news = Object.entries(addresses).filter(([id]) => !known.has(asNodeId(id)));
  if (news.length === 0) return;
  await database.write(news.map(([id, all]) => putAddresses(asNodeId(id), all)));
}

async function offerAll(database: Database, sources: readonly Source[]): Promise<void> {
  const statements = [];
  for (const source of byTrust(sources)) {
    for (const { key, value } of recordsOf(source)) {
      statements.push(putOffer(registerKey(key), value));
      if (statements.length === offersAtOnce) await database.write(statements.splice(0));
    }
  }
  if (statements.length > 0) await database.write(statements);
}
