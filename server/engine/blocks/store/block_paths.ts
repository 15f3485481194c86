// Files and folders of the block store.
//
//   blocks/segments/17         blocks, one after the other (segment_format.ts)
//   blocks/lists/17.list       the headers of that segment, once it is full (segment_list.ts)
//   blocks/quarantine/<cid>    did not match its CID; kept for inspection, never served
//   blocks/000001/<cid>        a loose block of an earlier version (loose_blocks.ts)

import { quarantinedBlocksMax } from "../../../../shared/base/disk_limits.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { isBlockId } from "../../../../shared/blocks/shard_id.ts";
import type { Database } from "../../../platform/disk/database.ts";
import { isDiskFull } from "../../../platform/disk/disk_errors.ts";
import { namesIn, removeIfThere, statIfThere } from "../../../platform/disk/durable_file.ts";
import { syncFolder } from "../../../platform/work/system.ts";

/** Paths of one block store. @throws never */
export function createBlockPaths(root: string) {
  return {
    root,
    segments: `${root}/segments`,
    segment: (id: number) => `${root}/segments/${id}`,
    quarantine: `${root}/quarantine`,
    loose: (folder: number, cid: Cid) => `${root}/${String(folder).padStart(6, "0")}/${cid}`,
  };
}

export type BlockPaths = ReturnType<typeof createBlockPaths>;

/** The index and files of a store, and the clock that dates its rows. */
export interface StoreDisk {
  readonly database: Database;
  readonly paths: BlockPaths;
  readonly now: () => number;
}

/** Creates the folders. @returns the existing segments, lowest first. @throws disk errors */
export async function openFolders(paths: BlockPaths): Promise<number[]> {
  await Deno.mkdir(paths.quarantine, { recursive: true });
  await Deno.mkdir(paths.segments, { recursive: true });
  await syncFolder(paths.root);
  await syncFolder(`${paths.root}/..`);
  const segments = await Array.fromAsync(Deno.readDir(paths.segments), ({ name }) => Number(name));
  return segments.filter(Number.isSafeInteger).sort((a, b) => a - b);
}

/** Keeps a bad block's bytes for inspection, if there is space. @throws disk errors */
export async function keepForInspection(
  paths: BlockPaths,
  block: { readonly cid: Cid; readonly bytes: Uint8Array },
): Promise<void> {
  const path = `${paths.quarantine}/${block.cid}`;
  try {
    await Deno.writeFile(path, block.bytes);
  } catch (thrown) {
    if (!isDiskFull(thrown)) throw thrown;
    await removeIfThere(path);
  }
  const names = await Array.fromAsync(Deno.readDir(paths.quarantine), ({ name }) => name);
  if (names.length <= quarantinedBlocksMax) return;
  const dated = await Promise.all(names.map(async (name) => {
    return { name, at: await changedAt(`${paths.quarantine}/${name}`) };
  }));
  dated.sort((a, b) => a.at - b.at);
  for (const { name } of dated.slice(0, names.length - quarantinedBlocksMax)) {
    await removeIfThere(`${paths.quarantine}/${name}`);
  }
}

/** The blocks whose damaged bytes are kept, even if they were repaired since. */
export function listQuarantined(paths: BlockPaths): Cid[] {
  return namesIn(paths.quarantine).filter(isBlockId);
}

/** 0 for a file that another call has removed meanwhile: it is the first that need not be kept. */
async function changedAt(path: string): Promise<number> {
  return (await statIfThere(path))?.ctime?.getTime() ?? 0;
}
