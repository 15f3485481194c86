// Finds the data set around a name, and describes a data set as it is now.

import { foldersAbove, foldersOf } from "../../../shared/base/paths.ts";
import { decodeEntry } from "../../../shared/files/file_entry.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import {
  type FrozenFolder,
  type FrozenPlace,
  markerLabelOf,
} from "../../../shared/files/frozen.ts";
import { frozenError } from "../../../shared/files/frozen_rules.ts";
import type { FrozenView } from "../../../shared/api/folder_answers.ts";
import { entryOf } from "./file_records.ts";
import type { Pool } from "./pool.ts";
import type { PoolPorts } from "./pool_ports.ts";

type Known = { readonly catalog: Pick<PoolPorts["catalog"], "getAny" | "preload"> };
type Deciding = { readonly records: Pick<PoolPorts["records"], "read"> };

/** The data set that contains a name, by this node's catalog. */
export async function frozenAbove(ports: Known, name: string): Promise<FrozenFolder | undefined> {
  const folders = foldersAbove(name);
  await ports.catalog.preload(folders.map(fileKey));
  for (const root of folders) {
    const label = markerLabelOf(entryOf(ports, root).current);
    if (label !== undefined) return { id: label.id, root };
  }
  return undefined;
}

/** Asks a quorum whether a data set still has its name, since a catalog may lack its deletion. */
export async function isStillFrozen(
  { records }: Deciding,
  { root }: FrozenFolder,
): Promise<boolean> {
  const { value } = await records.read(fileKey(root));
  return markerLabelOf(decodeEntry(value).current) !== undefined;
}

/** Refuses a new name in a data set before any work is done. @throws {SkyringError} forbidden */
export async function assertNotInFrozen(ports: Known & Deciding, name: string): Promise<void> {
  const above = await frozenAbove(ports, name);
  if (above !== undefined && await isStillFrozen(ports, above)) throw frozenError(name, above.root);
}

/** Describes the data set with this name; undefined for any other folder. */
export async function describeFrozen(
  pool: Pick<Pool, "peek" | "frozenTally">,
  folder: string,
): Promise<FrozenView | undefined> {
  const label = markerLabelOf(await pool.peek(folder));
  if (label === undefined) return undefined;
  const { id, content } = label;
  // The folder's totals would accept a file that was restored alone and then edited.
  const { files, bytes, hasOthers } = await pool.frozenTally({ id, root: folder });
  if (content === undefined) return { cid: null, files, bytes, isComplete: false };
  return { ...content, isComplete: !hasOthers && files === content.files };
}

/** The data set that a folder is, or is a part of, if the caller may read its marker. */
export async function frozenPlaceOf(
  pool: Pick<Pool, "peek">,
  folder: string,
): Promise<FrozenPlace | undefined> {
  for (const root of foldersOf(folder)) {
    const label = markerLabelOf(await pool.peek(root));
    if (label !== undefined) return { root, content: label.content };
  }
  return undefined;
}
