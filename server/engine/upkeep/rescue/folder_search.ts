// Looks through folders for all that a node or a backup has left: databases, snapshots, segments
// and loose blocks. A folder may be a data folder, any part of one, or hold several of them.

import { basename, dirname, join } from "node:path";
import { messageOf } from "../../../../shared/base/errors.ts";
import { isCid } from "../../../../shared/blocks/cid.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import type { FoundBlocks } from "./found_blocks.ts";
import type { LatestRecords } from "./latest_records.ts";
import { databasesIn } from "./renewed_start.ts";
import { byTrust, recordsOf, type Source, surveySources } from "./salvage.ts";

/** What a search found. */
export interface Searched {
  readonly sources: Source[];
  /** Copies of blocks, not checked yet. */
  copies: number;
  /** Files and folders that could not be read, with the reason. */
  readonly unreadable: string[];
}

export interface SearchOptions {
  readonly blocks: FoundBlocks;
  readonly records: LatestRecords;
  readonly signal: AbortSignal;
}

/** From a folder of data folders down to their segments, and two more. */
const depthMax = 5;
const recordsPerTurn = 2_000;
/** Databases of earlier renewals know names that were deleted since. They count only if named. */
const passedOver = /^(damaged(-\d+)?|quarantine)$/;

/** Adds all blocks and records below these paths. @throws the signal's reason */
export async function searchFolders(
  paths: readonly string[],
  options: SearchOptions,
): Promise<Searched> {
  const searched: Searched = { sources: [], copies: 0, unreadable: [] };
  for (const path of paths) await search(path, { ...options, searched, depth: 0 });
  for (const source of byTrust(searched.sources)) {
    await addRecords(source, options).catch((error) => {
      options.signal.throwIfAborted();
      searched.unreadable.push(`${source.path}: ${messageOf(error)}`);
    });
  }
  return searched;
}

type Search = SearchOptions & { readonly searched: Searched; readonly depth: number };

async function search(path: string, state: Search): Promise<void> {
  const { blocks, searched, depth, signal } = state;
  const name = basename(path);
  try {
    const info = await Deno.stat(path);
    if (info.isDirectory) return await searchFolder(path, state);
    if (!info.isFile) return;
    if (isCid(name)) {
      blocks.add(name, { path, offset: 0, bytes: info.size });
      searched.copies++;
    } else if (depth === 0 && /\.db$/.test(name)) {
      searched.sources.push(...surveySources({ folder: dirname(path), databases: [path] }));
    } else if (depth === 0 || /^\d+$/.test(name)) {
      searched.copies += blocks.addSegment(path);
    }
  } catch (error) {
    signal.throwIfAborted();
    searched.unreadable.push(`${path}: ${messageOf(error)}`);
  }
  signal.throwIfAborted();
}

async function searchFolder(folder: string, state: Search): Promise<void> {
  const names = (await Array.fromAsync(Deno.readDir(folder))).map(({ name }) => name);
  for (const name of state.depth < depthMax ? names : []) {
    if (passedOver.test(name)) continue;
    await search(join(folder, name), { ...state, depth: state.depth + 1 });
  }
  state.searched.sources.push(...surveySources({ folder, databases: await databasesIn(folder) }));
}

async function addRecords(
  source: Source,
  { blocks, records, signal }: SearchOptions,
): Promise<void> {
  let count = 0;
  for (const record of recordsOf(source, (bytes) => blocks.addBytes(bytes))) {
    records.add(record);
    if (++count % recordsPerTurn > 0) continue;
    await waitFor(0);
    signal.throwIfAborted();
  }
}
