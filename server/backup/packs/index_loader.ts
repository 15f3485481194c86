// Brings a backup's index up to date with its store. It lists all packs and indexes, and drops the
// cached packs that have changed. It reads the missing ones from merged indexes where possible, and
// the rest from their own indexes.
//
// If a pack's own index is damaged, its cached or merged copy is used, and the pack stays suspect.

import { isDamage, unlessDamaged } from "../../engine/upkeep/rescue/backup_port.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { IndexDatabase } from "./index_database.ts";
import { cidIndex, indexTables } from "./index_tables.ts";
import { type IndexUse, readMergedIndexes, recoverFromMerged } from "./merged_indexes.ts";
import {
  entryOf,
  type IndexDocument,
  type IndexEntry,
  indexShape,
  type Pack,
  PackIndex,
} from "./pack_index.ts";
import type { PackPorts } from "./pack_reader.ts";
import { KiB } from "../../../shared/base/limits.ts";
import { nextTurn } from "../../platform/work/clock.ts";

const namePattern = /^(?:(?:packs|index)\/[0-9a-f]{2}\/|merged\/\d{10}-)[0-9a-f]{32}$/;
const indexesAtOnce = 16;
/** A writer reads this many cached indexes again, to detect widespread corruption. */
const sampleIndexes = 4;
/** What a pack of large blocks takes in the cache. Small blocks take more. */
const cacheBytesPerPack = 3 * KiB;
/** After reading this many indexes, the cache is saved at once, since the command may be killed. */
const savedPacksMin = 32;
const indexesPerTurn = 256;
const packsToRead = { read: "unread", write: "unconfirmed", check: "all" } as const;

/** Where an index is cached. */
export interface CacheOptions {
  /** This computer's folder for the target (local_state.ts). Without one, nothing is cached. */
  readonly cacheFolder?: string | undefined;
  /** Aborts when the command or node is stopped, and has only a few seconds left. */
  readonly stopping?: AbortSignal | undefined;
}

/** Loads the index. The caller closes its database. @throws {CacheFailure}, and as the store */
export async function loadIndex(
  { store, key }: Omit<PackPorts, "index">,
  { use, cacheFolder, stopping }: CacheOptions & { readonly use: IndexUse },
): Promise<PackIndex> {
  stopping?.throwIfAborted();
  using undo = new DisposableStack();
  const database = undo.use(
    cacheFolder === undefined ? new IndexDatabase() : IndexDatabase.openCache({
      folder: cacheFolder,
      identity: key.keyFor(`cache ${indexTables("main")} ${cidIndex("main")}`),
      stopping,
    }),
  );
  database.exec(indexTables(database.schema));
  const ports = { store, key, index: new PackIndex(database, key) };
  await listObjects(ports, stopping);
  const [unread] = database.all<{ n: number }>("SELECT count(*) AS n FROM pack WHERE at IS NULL");
  const unreadPacks = unread?.n ?? 0;
  database.requireSpace(unreadPacks * cacheBytesPerPack);
  await dropStalePacks(ports, use);
  // A check keeps the cached indexes only because one may be the last copy of a damaged index.
  if (use === "check") database.exec("DELETE FROM merged; DELETE FROM whole");
  await readMergedIndexes(ports, use);
  await forEachConcurrent(ports.index.packs(packsToRead[use]), indexesAtOnce, async (pack) => {
    await fill(ports, pack);
    // Reading from a folder never waits, so yield to the event loop to notice a stop.
    if (pack.number % indexesPerTurn === 0) await nextTurn();
    stopping?.throwIfAborted();
  });
  await recoverFromMerged(ports);
  // Sorting all rows once is much faster than inserting them at random places.
  database.exec(cidIndex(database.schema));
  if (unreadPacks >= savedPacksMin) database.save();
  undo.move();
  return ports.index;
}

/**
 * Reads a pack's own index, for a decision that must not rest on the cache.
 * @returns the pack's current lock date; undefined if the index is missing or damaged
 */
export function confirmIndex(
  ports: PackPorts,
  pack: Pack,
): Promise<{ readonly lockedUntil: number } | undefined> {
  return unlessDamaged(readOwnIndex(ports, pack));
}

async function listObjects({ store, index }: PackPorts, stopping?: AbortSignal): Promise<void> {
  // An index is written after its pack, and deleted before it.
  for (const prefix of ["merged/", "index/", "packs/"]) {
    for await (const page of store.list(prefix)) {
      stopping?.throwIfAborted();
      for (const object of page) if (namePattern.test(object.name)) index.addObject(object);
    }
  }
  index.database.run(`INSERT INTO pack (id) SELECT DISTINCT substr(name, 7) FROM object
    WHERE name NOT GLOB 'merged/*' AND substr(name, 7) NOT IN (SELECT id FROM pack)`);
}

async function dropStalePacks(ports: PackPorts, use: IndexUse): Promise<void> {
  const { index } = ports;
  for (const pack of index.packs("changed")) {
    const isGone = !index.object(`packs/${pack.id}`) && !index.object(`index/${pack.id}`);
    if (isGone) index.remove(pack);
    else if (index.hasSameData(pack)) index.suspect(pack);
    else index.reset(pack);
    index.database.run("INSERT OR IGNORE INTO touched VALUES (?)", pack.number);
  }
  if (use !== "write") return;
  const sample = new Map(index.samplePacks(sampleIndexes).map((pack) => [pack.id, pack]));
  await forEachConcurrent(sample.values(), indexesAtOnce, (pack) => confirmIndex(ports, pack));
}

async function fill(ports: PackPorts, pack: Pack): Promise<void> {
  const { index } = ports;
  try {
    const document = await readOwnIndex(ports, pack);
    if (document !== undefined) {
      if (isCached(index, { pack, document })) return;
      if (pack.at !== null) index.reset(pack);
      index.fill(pack, document);
    } else if (index.object(`packs/${pack.id}`) === undefined) index.remove(pack);
  } catch (error) {
    if (!isDamage(error)) throw error;
    index.addFault(error.message);
  }
}

function isCached(
  index: PackIndex,
  { pack, document }: { readonly pack: Pack; readonly document: IndexDocument },
): boolean {
  if (pack.at !== document.at || index.isSuspect(pack)) return false;
  const textOf = (entries: readonly IndexEntry[]): string =>
    entries.flat().filter((field) => field !== undefined).join();
  return textOf(index.copiesIn(pack).map(entryOf)) === textOf(document.blocks);
}

async function readOwnIndex(
  { store, key, index }: PackPorts,
  pack: Pack,
): Promise<IndexDocument & { readonly lockedUntil: number } | undefined> {
  const object = index.object(`index/${pack.id}`);
  if (object === undefined) return undefined;
  try {
    const { bytes, lockedUntil } = await store.read(object);
    const document = key.openDocument(object.name, { bytes, shape: indexShape });
    index.setLockedUntil(pack, lockedUntil);
    return { ...document, lockedUntil };
  } catch (error) {
    if (isDamage(error)) index.suspect(pack);
    throw error;
  }
}
