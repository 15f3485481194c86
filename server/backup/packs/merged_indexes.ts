// Merged indexes repeat the indexes of many packs, so that a computer without a cache can open a
// backup with few requests.
//
//   merged/SEQUENCE-ID   the indexes of some packs, and which merged indexes are obsolete
//
// Invariant: a new run relies on an entry only while the store lists its pack and that pack's own
// index, so a release that prunes without updating them does no harm.

import * as v from "valibot";
import { MiB } from "../../../shared/base/limits.ts";
import { isDamage } from "../../engine/upkeep/rescue/backup_port.ts";
import { nextTurn } from "../../platform/work/clock.ts";
import { randomBytes } from "../../platform/work/random.ts";
import { refusalCauseOf } from "../../transfer/s3/store_errors.ts";
import { type StoredObject, tryRemoveAll } from "./object_store.ts";
import { entryOf, indexShape, type Pack, type PackIndex } from "./pack_index.ts";
import type { PackPorts } from "./pack_reader.ts";

/**
 * Why an index is loaded, which decides what it may trust. A reader verifies every block anyway.
 * A writer relies on blocks without reading them. A check trusts only each pack's own index.
 */
export type IndexUse = "read" | "write" | "check";

const mergedShape = v.object({
  /** Inclusive ranges of sequence numbers. A store that forbids deletion keeps them all. */
  obsolete: v.array(v.tuple([v.number(), v.number()])),
  packs: v.array(v.object({ id: v.string(), indexBytes: v.number(), ...indexShape.entries })),
});

type MergedDocument = v.InferOutput<typeof mergedShape>;

/** The size of a full merged index as JSON. It is parsed in memory. */
const mergedBytes = 1 * MiB;
/** Unmerged packs and small merged indexes cost a request each. This many are worth merging. */
const loosePartsMax = 16;

/** Reads the merged indexes that the cache lacks, newest first. @throws as the store */
export async function readMergedIndexes(ports: PackPorts, use: IndexUse): Promise<void> {
  const { index, index: { database } } = ports;
  // An interrupted check has registered merged indexes without using their entries.
  database.exec(`
    DELETE FROM merged WHERE number IN (SELECT merged FROM pack WHERE at IS NULL);
    DELETE FROM merged WHERE stamp IS NOT (SELECT stamp FROM object WHERE name = merged.name);
    UPDATE pack SET merged = NULL WHERE merged > 0 AND merged NOT IN (SELECT number FROM merged)`);
  for await (const { object, entries } of readNewestFirst(ports, { skipsCached: true })) {
    const number = register(index, object.name);
    for (const entry of entries) adopt(index, { entry, object, number, use });
  }
}

/** Fills the packs whose own index is lost from any merged copy of it. @throws as the store */
export async function recoverFromMerged(ports: PackPorts): Promise<void> {
  const { index } = ports;
  if (!index.hasPacks("unindexed")) return;
  for await (const { entries } of readNewestFirst(ports, { skipsCached: false })) {
    for (const entry of entries) {
      const pack = findPack(index, entry.id);
      if (pack?.at !== null || index.object(`packs/${pack.id}`) === undefined) continue;
      index.fill(pack, entry);
      index.suspect(pack);
    }
  }
}

/**
 * Merges new packs and small merged indexes, if there are enough of them, and deletes obsolete
 * merged indexes where the store allows it. The caller has the lock. @throws as the store
 */
export async function mergeIndexes(ports: PackPorts): Promise<void> {
  const { store, index, index: { database } } = ports;
  const groups = database.all<{ merged: number | null; packs: number; bytes: number }>(
    `SELECT merged, count(*) AS packs, sum(index_bytes) AS bytes FROM pack
     WHERE stamp IS NOT NULL AND NOT is_suspect GROUP BY merged`,
  );
  const unmerged = groups.find(({ merged }) => merged === null)?.packs ?? 0;
  const small = groups.flatMap(({ merged, bytes }) => bytes < mergedBytes / 2 ? merged ?? [] : []);
  if (unmerged + small.length >= loosePartsMax) {
    for (const packs of batchesToMerge(index, small)) await writeMerged(ports, packs);
  }
  for (const { object, isObsolete } of classifyMerged(index, [])) {
    if (!isObsolete) continue;
    if (!await tryRemoveAll(store, [object])) return;
    database.run("DELETE FROM merged WHERE name = ?", object.name);
  }
}

/** Reads the listed merged indexes. An obsolete or unreadable one has no entries. */
async function* readNewestFirst(
  ports: PackPorts,
  { skipsCached }: { readonly skipsCached: boolean },
): AsyncGenerator<{ object: StoredObject; entries: MergedDocument["packs"] }> {
  let obsolete: MergedDocument["obsolete"] = [];
  const filter = skipsCached ? "name NOT IN (SELECT name FROM merged)" : "true";
  for (const object of listMerged(ports.index, { filter, order: "DESC" })) {
    const sequence = sequenceOf(object);
    const isObsolete = obsolete.some(([first, last]) => first <= sequence && sequence <= last);
    const document = isObsolete ? undefined : await readDocument(ports, object);
    // The newest list includes the older ones.
    if (obsolete.length === 0) obsolete = document?.obsolete ?? [];
    yield { object, entries: document?.packs ?? [] };
    // Reading from a folder never waits, so yield to the event loop to notice a stop.
    await nextTurn();
  }
}

/** Yields the listed merged indexes that match an SQL condition, in the order of their names. */
function* listMerged(
  index: PackIndex,
  { filter, order }: { readonly filter: string; readonly order: "ASC" | "DESC" },
): Generator<StoredObject> {
  const sql = `SELECT name FROM object WHERE name > ? AND name < ? AND ${filter}
    ORDER BY name ${order} LIMIT 1`;
  const bounds = { ASC: "merged/", DESC: "merged/~" };
  for (;;) {
    const [row] = index.database.all<{ name: string }>(sql, bounds.ASC, bounds.DESC);
    const object = row && index.object(row.name);
    if (object === undefined) return;
    yield object;
    bounds[order] = object.name;
  }
}

function sequenceOf({ name }: StoredObject): number {
  return parseInt(name.slice("merged/".length), 10);
}

function findPack({ database }: PackIndex, id: string): Pack & { isSuspect: number } | undefined {
  const sql = "SELECT number, id, at, is_suspect AS isSuspect FROM pack WHERE id = ?";
  return database.all<Pack & { isSuspect: number }>(sql, id)[0];
}

/** Returns undefined if it is unreadable. Its packs are then merged again by the next run. */
async function readDocument(
  { store, key }: PackPorts,
  object: StoredObject,
): Promise<MergedDocument | undefined> {
  try {
    const { bytes } = await store.read(object);
    return key.openDocument(object.name, { bytes, shape: mergedShape });
  } catch (error) {
    if (isDamage(error) || refusalCauseOf(error) === "archived") return undefined;
    throw error;
  }
}

/** Adds a merged index to the cache, and returns its number. */
function register({ database }: PackIndex, name: string): number {
  const sql = `INSERT INTO merged (name, stamp) SELECT name, stamp FROM object WHERE name = ?
    RETURNING number`;
  return Number(database.all<{ number: number }>(sql, name)[0]?.number);
}

/** Uses one entry of a merged index, as far as `use` allows. */
function adopt(index: PackIndex, { entry, object, number, use }: {
  readonly entry: MergedDocument["packs"][number];
  readonly object: StoredObject;
  readonly number: number;
  readonly use: IndexUse;
}): void {
  const pack = findPack(index, entry.id);
  if (pack === undefined) return;
  const own = index.object(`index/${entry.id}`);
  if (own?.bytes !== entry.indexBytes) return index.suspect(pack);
  // An index that is newer than its merged copy was overwritten, or the backup was copied.
  const isUnchanged = !pack.isSuspect && own.writtenAt <= object.writtenAt;
  if (isUnchanged) assign(index, { pack, number });
  if (pack.at !== null || use === "check" || use === "write" && !isUnchanged) return;
  index.fill(pack, entry);
  if (!isUnchanged) index.suspect(pack);
}

/** A pack that is in several merged indexes belongs to the newest. */
function assign({ database }: PackIndex, { pack, number }: { pack: Pack; number: number }): void {
  database.run(
    `UPDATE pack SET merged = ?1 WHERE number = ?2 AND (merged IS NULL OR
       (SELECT name FROM merged WHERE number = pack.merged) <
       (SELECT name FROM merged WHERE number = ?1))`,
    number,
    pack.number,
  );
}

function* batchesToMerge({ database }: PackIndex, small: readonly number[]): Generator<Pack[]> {
  const packs = database.scan<Pack & { bytes: number }>(
    `SELECT number, id, at, index_bytes AS bytes FROM pack
     WHERE stamp IS NOT NULL AND NOT is_suspect AND (merged IS NULL OR merged IN (${small}))`,
  );
  let batch: Pack[] = [];
  let bytes = 0;
  for (const pack of packs) {
    batch.push(pack);
    bytes += pack.bytes;
    if (bytes < mergedBytes) continue;
    yield batch;
    batch = [];
    bytes = 0;
  }
  if (batch.length > 0) yield batch;
}

async function writeMerged(
  { store, key, index }: PackPorts,
  packs: readonly Pack[],
): Promise<void> {
  const [last] = index.database.all<{ sequence: string | null }>(
    "SELECT substr(max(name), 8, 10) AS sequence FROM merged",
  );
  const sequence = String(Number(last?.sequence) + 1).padStart(10, "0");
  const name = `merged/${sequence}-${randomBytes(16).toString("hex")}`;
  const document: MergedDocument = {
    obsolete: obsoleteRanges(index, packs),
    packs: packs.map((pack) => ({
      id: pack.id,
      indexBytes: index.object(`index/${pack.id}`)?.bytes ?? 0,
      at: pack.at ?? 0,
      blocks: index.copiesIn(pack).map(entryOf),
    })),
  };
  index.addObject(await store.write(name, key.sealDocument(name, document)));
  const number = register(index, name);
  for (const pack of packs) assign(index, { pack, number });
}

function obsoleteRanges(index: PackIndex, moved: readonly Pack[]): MergedDocument["obsolete"] {
  const ranges: MergedDocument["obsolete"] = [];
  let range: [number, number] | undefined;
  for (const { object, isObsolete } of classifyMerged(index, moved)) {
    const sequence = sequenceOf(object);
    if (!isObsolete) range = undefined;
    else if (range) range[1] = sequence;
    else ranges.push(range = [sequence, sequence]);
  }
  return ranges;
}

/** Yields the merged indexes, oldest first. One is obsolete if all its packs are in `moved`. */
function* classifyMerged(
  index: PackIndex,
  moved: readonly Pack[],
): Generator<{ readonly object: StoredObject; readonly isObsolete: boolean }> {
  // Any of them may have the last good copy of a damaged index.
  if (index.faults.length > 0 || index.hasPacks("suspect")) return;
  const rows = index.database.all<{ name: string }>(
    `SELECT name FROM merged AS candidate WHERE EXISTS (
       SELECT 1 FROM pack WHERE merged = candidate.number
         AND number NOT IN (SELECT value FROM json_each(?))
     )`,
    JSON.stringify(moved.map(({ number }) => number)),
  );
  const used = new Set(rows.map(({ name }) => name));
  const filter = "+name IN (SELECT name FROM merged)";
  for (const object of listMerged(index, { filter, order: "ASC" })) {
    yield { object, isObsolete: !used.has(object.name) };
  }
}
