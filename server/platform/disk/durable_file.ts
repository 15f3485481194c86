// Writes small files that are complete after any crash. The new file is written beside the old one,
// synced and renamed, and the folder is synced. Readers see the old or the new bytes, never a mix.

import { basename, dirname, join } from "node:path";
import { undefinedIf } from "../../../shared/base/errors.ts";
import { ifExists, isMissingFile } from "./disk_errors.ts";
import { diskFailure } from "./disk_failure.ts";
import { syncFile, syncFolder, whenReleased } from "../work/system.ts";

/** Replaces a file safely. It is private by default. @throws {SkyringError} disk_failed */
export async function writeDurably(
  path: string,
  content: Uint8Array | string | Iterable<string>,
  options: { readonly mode: number } = { mode: 0o600 },
): Promise<void> {
  const pieces = typeof content === "string" || content instanceof Uint8Array ? [content] : content;
  const temporary = `${path}.new`;
  try {
    await removeIfThere(temporary);
    const file = await Deno.open(temporary, { write: true, createNew: true, mode: options.mode });
    try {
      for (const piece of pieces) {
        await writeAll(file, typeof piece === "string" ? new TextEncoder().encode(piece) : piece);
      }
      await syncFile(file);
    } finally {
      file.close();
    }
    await whenReleased(() => Deno.rename(temporary, path));
    await syncFolder(dirname(path));
  } catch (cause) {
    throw diskFailure(cause, { action: "write", path });
  }
}

/** The bytes of a file; undefined when it does not exist. @throws {SkyringError} disk_failed */
export async function readIfThere(path: string): Promise<Uint8Array | undefined> {
  try {
    return await Deno.readFile(path);
  } catch (cause) {
    if (cause instanceof Deno.errors.NotFound) return undefined;
    throw diskFailure(cause, { action: "read", path });
  }
}

/** What is at a path; undefined when it does not exist. @throws other disk errors */
export function statIfThere(path: string): Promise<Deno.FileInfo | undefined> {
  return undefinedIf(isMissingFile, Deno.stat(path));
}

/** Resolves symbolic links in a path whose last parts need not exist yet. @throws disk errors */
export async function realPathOf(path: string): Promise<string> {
  if (await statIfThere(path)) return await Deno.realPath(path);
  return join(await realPathOf(dirname(path)), basename(path));
}

/** Removes a file; false when there is none. @throws other disk errors */
export async function removeIfThere(
  path: string,
  options: Deno.RemoveOptions = {},
): Promise<boolean> {
  const removal = whenReleased(() => Deno.remove(path, options)).then(() => true);
  return await undefinedIf(isMissingFile, removal) ?? false;
}

/** The names in a folder; none when it does not exist. @throws other disk errors */
export function namesIn(folder: string): string[] {
  return ifExists(() => [...Deno.readDirSync(folder)].map(({ name }) => name)) ?? [];
}

/** Reads exactly this many bytes, with zeros where the file ends early. @throws disk errors */
export function readAt(file: Deno.FsFile, offset: number, length: number): Uint8Array {
  return readInto(file, offset, new Uint8Array(length));
}

/** Fills `room`, or as much of it as the file has left. @throws disk errors */
export function readInto(file: Deno.FsFile, offset: number, room: Uint8Array): Uint8Array {
  file.seekSync(offset, Deno.SeekMode.Start);
  for (let at = 0; at < room.length;) {
    const count = file.readSync(room.subarray(at));
    if (count === null) break;
    at += count;
  }
  return room;
}

/** Writes all bytes at the file's position. @throws disk errors */
export async function writeAll(file: Deno.FsFile, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length;) at += await file.write(bytes.subarray(at));
}
