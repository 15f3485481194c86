// Free space on the disk, errors of a full disk, and a reserve. A delete must write before it frees
// space, so the reserve is given up when the disk is full. A full disk is no failure: the node
// still reads, and votes wait for space.

import { statfsSync } from "node:fs";
import { diskReserveBytes } from "../../../shared/base/disk_limits.ts";
import { MiB } from "../../../shared/base/limits.ts";
import { removeIfThere, statIfThere } from "./durable_file.ts";

/**
 * Bytes that this user may still write on the file system of `path`.
 * Needs `--allow-sys=statfs`. @throws when the path does not exist or the permission is missing
 */
export function freeBytes(path: string): number {
  const { bavail, bsize } = statfsSync(path);
  return bavail * bsize;
}

/** Whether an error means that the disk or the user's quota is full. @throws never */
export function isDiskFull(thrown: unknown): boolean {
  return hasCode(thrown, ["ENOSPC", "EDQUOT"]);
}

/** Whether an error means that too many files are open, which is temporary. @throws never */
export function isOutOfHandles(thrown: unknown): boolean {
  return hasCode(thrown, ["EMFILE", "ENFILE"]);
}

/** Whether an error means that the disk cannot read the bytes. @throws never */
export function isUnreadable(thrown: unknown): boolean {
  return hasCode(thrown, ["EIO"]);
}

function hasCode(thrown: unknown, codes: readonly string[]): boolean {
  if (!(thrown instanceof Error) || !("code" in thrown)) return false;
  return codes.some((code) => code === thrown.code);
}

/** A file of zeros that reserves space on the disk. */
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
  if (freeBytes(folder) >= diskReserveBytes) return;
  await giveUp(reservePath(blocksFolder(folder)));
}

/** The path of a block folder's reserve. @throws never */
export function reservePath(blocks: string): string {
  return `${blocks}/reserve`;
}

/** Opens the reserve, and fills it if there is space. @throws disk errors other than a full disk */
export async function openDiskReserve(path: string): Promise<DiskReserve> {
  const isWhole = async () => (await statIfThere(path))?.size === diskReserveBytes;
  let held = await isWhole();
  const release = async () => {
    await giveUp(path);
    held = await isWhole();
  };
  const restore = async () => {
    if (held) return true;
    try {
      await fill(path);
      held = true;
    } catch (thrown) {
      if (!isDiskFull(thrown)) throw thrown;
      await release();
    }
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
  try {
    await Deno.truncate(path, 0);
  } catch (thrown) {
    // The removal may still work, and it reports its own error.
    if (!(thrown instanceof Error)) throw thrown;
  }
  await removeIfThere(path);
}

/** Removes the reserve, unless the disk is too full even for that (copy-on-write systems). */
async function giveUp(path: string): Promise<void> {
  try {
    await freeAtOnce(path);
  } catch (thrown) {
    if (!isDiskFull(thrown)) throw thrown;
  }
}

async function fill(path: string): Promise<void> {
  const part = new Uint8Array(1 * MiB);
  using file = await Deno.open(path, { write: true, create: true, truncate: true });
  for (let done = 0; done < diskReserveBytes;) {
    done += await file.write(part.subarray(0, Math.min(part.length, diskReserveBytes - done)));
  }
}
