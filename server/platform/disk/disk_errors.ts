// Tells what an error of a disk means. The database's thread loads this file, so it imports nothing
// from `node:`: those modules would take longer to load than all the rest of that thread.

import { KiB, MiB } from "../../../shared/base/limits.ts";

/** Deno gives EDQUOT no `code`. Only the message has its number. */
const quotaText = `(os error ${Deno.build.os === "linux" ? 122 : 69})`;
/** Enough for a start, and for most commits. */
export const probeBytes = 1 * MiB;
/** For one call of getRandomValues(). */
const randomBytesMax = 64 * KiB;
const handlesPerThread = 64;

/**
 * Whether a small file can be written beside `path` now. The free space does not tell: it knows
 * nothing of a quota. @throws disk errors other than a full disk
 */
export function hasRoomBeside(path: string): boolean {
  const probe = `${path}.probe`;
  const bytes = new Uint8Array(probeBytes);
  for (let at = 0; at < probeBytes; at += randomBytesMax) {
    crypto.getRandomValues(bytes.subarray(at, at + randomBytesMax));
  }
  try {
    Deno.writeFileSync(probe, bytes, { mode: 0o600 });
    return true;
  } catch (thrown) {
    if (!isDiskFull(thrown)) throw thrown;
    return false;
  } finally {
    try {
      Deno.removeSync(probe);
    } catch {
      // It was never made, or the disk is too full even for this. The next probe replaces it.
    }
  }
}

/** A full quota counts too: both end when space is freed, so neither is a failed disk. */
export function isDiskFull(thrown: unknown): boolean {
  if (hasCode(thrown, ["ENOSPC", "EDQUOT"])) return true;
  return thrown instanceof Error && thrown.message.includes(quotaText) &&
    // An error of ours that quotes this text has decided already what it means.
    thrown.name !== "SkyringError";
}

/** Too many files are open. That passes, so callers try again and do not stop the node. */
export function isOutOfHandles(thrown: unknown): boolean {
  return hasCode(thrown, ["EMFILE", "ENFILE"]);
}

/**
 * Whether enough file handles are free to start a thread. Deno aborts the process if they are not.
 * `path` should be a file that is already open, so that opening it needs no disk access.
 */
export function hasSpareHandles(path: string): boolean {
  const files: Deno.FsFile[] = [];
  try {
    while (files.length < handlesPerThread) files.push(Deno.openSync(path));
    return true;
  } catch {
    return false;
  } finally {
    for (const file of files) file.close();
  }
}

/** Whether an error from Deno's or Node's file API means that the file does not exist. */
export function isMissingFile(thrown: unknown): boolean {
  return thrown instanceof Deno.errors.NotFound || hasCode(thrown, ["ENOENT"]);
}

/** The disk cannot give these bytes, as at a bad sector. Others may still be readable. */
export function isUnreadable(thrown: unknown): boolean {
  return hasCode(thrown, ["EIO"]);
}

/** Whether an empty folder could not be removed because something is mounted on it. */
export function isMountPoint(thrown: unknown): boolean {
  return hasCode(thrown, ["EBUSY"]);
}

function hasCode(thrown: unknown, codes: readonly string[]): boolean {
  if (!(thrown instanceof Error) || !("code" in thrown)) return false;
  return codes.some((code) => code === thrown.code);
}

/** Runs a synchronous file operation; undefined if its path does not exist. @throws other errors */
export function ifExists<Result>(operation: () => Result): Result | undefined {
  try {
    return operation();
  } catch (thrown) {
    if (isMissingFile(thrown)) return undefined;
    throw thrown;
  }
}
