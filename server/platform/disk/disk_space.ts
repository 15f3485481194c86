// Free space on the disk, and a reserve. A delete must write before it frees space, so the reserve
// is given up when the disk is full. A full disk is no failure: the node still reads, and votes
// wait for space.

import fs from "node:fs";
import { dirname } from "node:path";
import { diskReserveBytes } from "../../../shared/base/disk_limits.ts";
import { undefinedIf } from "../../../shared/base/errors.ts";
import { MiB } from "../../../shared/base/limits.ts";
import { hasRoomBeside, isDiskFull, probeBytes } from "./disk_errors.ts";
import { removeIfThere, statIfThere } from "./durable_file.ts";
import { randomBytes } from "../work/random.ts";
import { spaceUnitOf } from "../work/space_unit.ts";

/** Source: BTRFS_SUPER_MAGIC in Linux */
const btrfsType = 0x9123683e;
const plan9Type = 0x0102_1997;

/**
 * Bytes that this user may still write on the file system of `path`.
 * Needs `--allow-sys=statfs`. @throws when the path does not exist or the permission is missing
 */
export function freeBytes(path: string): number {
  return spaceOf(path).free;
}

/** The free and total bytes of the file system of `path`. @throws as freeBytes() */
export function spaceOf(path: string): { readonly free: number; readonly total: number } {
  const { bavail, blocks, bsize } = fs.statfsSync(path);
  const unit = spaceUnitOf(path, { blocks, bsize });
  return { free: bavail * unit, total: blocks * unit };
}

/** Whether a folder is on btrfs; false if that cannot be determined. */
export function isOnBtrfs(folder: string): boolean {
  return fileSystemOf(folder) === btrfsType;
}

/** Whether a folder belongs to the host of a virtual machine, as in WSL or its Docker Desktop. */
export function isSharedByHost(folder: string): boolean {
  return fileSystemOf(folder) === plan9Type;
}

function fileSystemOf(folder: string): number | undefined {
  try {
    return fs.statfsSync(folder).type;
  } catch {
    return undefined; // whoever uses the folder reports what is wrong with it
  }
}

/** A file that reserves space on the disk. Its bytes are random, so no compression removes it. */
export interface DiskReserve {
  /** Whether the space is reserved. */
  held(): boolean;
  /** Frees the space, if the disk allows it. @throws disk errors other than a full disk */
  release(): Promise<void>;
  /** Reserves the space again. @returns false while the disk is full @throws other disk errors */
  restore(): Promise<boolean>;
}

/** The folder with the blocks of a data folder, and with the reserve. @throws never */
export function blocksFolder(folder: string): string {
  return `${folder}/blocks`;
}

/**
 * Frees the reserve before a start, so that a node can start on a full disk. No process may use the
 * folder. @throws disk errors other than a full disk
 */
export async function makeRoomToStart(folder: string): Promise<void> {
  const reserve = reservePath(blocksFolder(folder));
  if (await statIfThere(reserve) === undefined) return;
  if (freeBytes(folder) >= diskReserveBytes && hasRoomBeside(reserve)) return;
  await giveUp(reserve);
}

/** The path of a block folder's reserve. @throws never */
export function reservePath(blocks: string): string {
  return `${blocks}/reserve`;
}

/** Opens the reserve, and fills it if there is space. @throws disk errors other than a full disk */
export async function openDiskReserve(path: string): Promise<DiskReserve> {
  const isWhole = async () => (await statIfThere(path))?.size === diskReserveBytes;
  let held = await isWhole() && !await beginsWithZeros(path);
  const release = async () => {
    await giveUp(path);
    held = await isWhole();
  };
  const restore = async () => {
    if (held) return true;
    try {
      // A reserve that takes the last space would fill the disk by itself.
      if (freeBytes(dirname(path)) >= diskReserveBytes + probeBytes) {
        await fill(path, diskReserveBytes + probeBytes);
        await Deno.truncate(path, diskReserveBytes);
        held = true;
      }
    } catch (thrown) {
      if (!isDiskFull(thrown)) throw thrown;
    }
    if (!held) await release();
    return held;
  };
  await restore();
  return { held: () => held, release, restore };
}

/**
 * Removes a file, and returns its space before this resolves. A removed file keeps its space while
 * it is open, and Deno may close a file on another thread, a moment after close().
 * @throws disk errors
 */
export async function freeAtOnce(path: string): Promise<void> {
  // If this fails, the removal may still work, and it reports its own error.
  await Deno.truncate(path, 0).catch(() => undefined);
  await removeIfThere(path);
}

/** Removes the reserve, unless the disk is too full even for that (copy-on-write systems). */
async function giveUp(path: string): Promise<void> {
  await undefinedIf(isDiskFull, freeAtOnce(path));
}

async function fill(path: string, bytes: number): Promise<void> {
  using file = await Deno.open(path, { write: true, create: true, truncate: true });
  for (let done = 0; done < bytes;) {
    done += await file.write(randomBytes(Math.min(MiB, bytes - done)));
  }
}

/** Earlier releases wrote zeros. */
async function beginsWithZeros(path: string): Promise<boolean> {
  using file = await Deno.open(path);
  const start = new Uint8Array(64);
  await file.read(start);
  return start.every((byte) => byte === 0);
}
