// Reads blocks as earlier versions stored them: large ones in single files in numbered folders,
// small ones in the database. Compaction moves them into segments first. After that, this file has
// nothing to do.
//
//   place 1 and up: number of the folder     below 0: minus small_blocks.id

import { asCid, type Cid } from "../../../../shared/base/ids.ts";
import { codecOf, parseCid } from "../../../../shared/blocks/cid.ts";
import { usedOf } from "./segment_rows.ts";
import { addBlock } from "./block_index.ts";
import type { BlockPaths, StoreDisk } from "./block_paths.ts";
import type { Database } from "../../../platform/disk/database.ts";
import { namesIn, removeIfThere } from "../../../platform/disk/durable_file.ts";

const filesAtOnce = 500;

/** The bytes of a small loose block, or undefined. @throws as Database.read() */
export function readSmallBlock(database: Database, place: bigint): Uint8Array | undefined {
  const sql = "SELECT bytes FROM small_blocks WHERE id = ?";
  return database.readOne<{ bytes: Uint8Array }>(sql, -place)?.bytes;
}

/** Enters the loose files whose blocks have no row. @throws disk errors; as Database */
export async function adoptLooseFiles(
  { database, paths, now }: StoreDisk,
): Promise<void> {
  for (const folder of await looseFolders(paths)) {
    const rows = [];
    for await (const { name } of Deno.readDir(`${paths.root}/${folder}`)) {
      if (!parseCid(name).ok) continue;
      const cid = asCid(name);
      const { size: bytes } = await Deno.stat(`${paths.root}/${folder}/${name}`);
      const kind = codecOf(cid) === "raw" ? "leaf" as const : "inner" as const;
      const stamps = { touchedAt: now(), verifiedAt: 0 };
      rows.push(addBlock({ cid, kind, bytes, place: BigInt(folder), ...stamps }));
    }
    while (rows.length > 0) await database.write(rows.splice(0, filesAtOnce));
  }
}

/** Removes some files whose blocks have moved or gone. @returns how many */
export async function removeLooseFiles({ database, paths }: StoreDisk): Promise<number> {
  const sql = `SELECT cid, place FROM doomed_files AS doomed WHERE NOT EXISTS
    (SELECT 1 FROM blocks WHERE cid = doomed.cid AND place = doomed.place) LIMIT ?`;
  const doomed = database.read<{ cid: Cid; place: number }>(sql, filesAtOnce);
  for (const { cid, place } of doomed) await removeIfThere(paths.loose(place, cid));
  await database.write(doomed.map(({ cid, place }) => ({
    sql: "DELETE FROM doomed_files WHERE cid = ? AND place = ?",
    params: [cid, place],
  })));
  return doomed.length;
}

/** Removes the folders when no row is left, unless they hold blocks that were never entered. */
export async function removeLooseFolders(parts: StoreDisk): Promise<void> {
  const { database, paths } = parts;
  while (await removeLooseFiles(parts) > 0);
  await adoptLooseFiles(parts);
  if (usedOf(database, 0) > 0) return;
  for (const name of await looseFolders(paths)) {
    await removeOwnFolder(`${paths.root}/${name}`, (file) => parseCid(file).ok);
  }
  await removeOwnFolder(`${paths.root}/staging`, (file) => /^\d+$/.test(file));
}

/** Keeps a folder with other files: `blocks/` may be a disk that has its owner's `202401/`. */
async function removeOwnFolder(folder: string, isOwn: (file: string) => boolean): Promise<void> {
  const names = namesIn(folder);
  for (const name of names.filter(isOwn)) await removeIfThere(`${folder}/${name}`);
  if (names.every(isOwn)) await removeIfThere(folder);
}

/** Names of the numbered folders. @throws disk errors */
export async function looseFolders({ root }: BlockPaths): Promise<string[]> {
  const folders: string[] = [];
  for await (const { name } of Deno.readDir(root)) if (/^\d{6,}$/.test(name)) folders.push(name);
  return folders;
}
