// Makes files that are already written durable. A file survives a power failure only if its content
// and every directory entry that leads to it are on disk. Flushing many paths concurrently lets the
// file system combine them into a few journal commits.

import { dirname } from "node:path";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { forEachConcurrent } from "../work/semaphore.ts";
import { syncFile, syncFolder } from "../work/system.ts";

/** The number of concurrent fsync calls, each of which holds a file descriptor and a thread. */
export const flushesAtOnce = 32;
/**
 * The errors of file systems that do not implement fsync, such as CD-ROMs and some network shares.
 * EROFS is not among them: ext4 returns it after a write error, when the data is lost.
 */
const unsupportedCodes = ["EINVAL", "ENOSYS", "ENOTSUP", "EOPNOTSUPP"];

/** Flushes the content and attributes of files and folders. @throws {SkyringError} disk_failed */
export async function flushContents(paths: readonly string[]): Promise<void> {
  await forEachConcurrent(paths, flushesAtOnce, flush);
}

/**
 * Flushes all folders above these paths, which makes their creation, renaming or deletion durable.
 * @throws {SkyringError} disk_failed
 */
export async function flushNames(paths: readonly string[]): Promise<void> {
  const folders = new Set<string>();
  for (const path of paths) {
    for (let up = dirname(path); !folders.has(up); up = dirname(up)) folders.add(up);
  }
  // Append "/." so that, if a folder is a symbolic link, its target is flushed.
  await flushContents([...folders].map((folder) => `${folder}/.`));
}

/** Flushes files and the folders above them. @throws {SkyringError} disk_failed */
export async function flushFiles(paths: readonly string[]): Promise<void> {
  await flushContents(paths);
  await flushNames(paths);
}

async function flush(path: string): Promise<void> {
  try {
    const info = Deno.lstatSync(path);
    if (info.isDirectory) await syncFolder(path);
    if (!info.isFile) return;
    // Windows flushes a file only through a handle with write access.
    using file = Deno.openSync(path, { read: true, write: Deno.build.os === "windows" });
    await syncFile(file);
  } catch (cause) {
    if (cannotBeFlushed(cause)) return;
    const message = `Cannot flush ${path} to disk: ${messageOf(cause)}. ` +
      "Check the disk and its free space, and try again";
    throw new SkyringError("disk_failed", message, { cause, data: { path } });
  }
}

/** Whether an error means that the path is gone or cannot be opened, not that a write failed. */
function cannotBeFlushed(error: unknown): boolean {
  const { NotFound, NotADirectory, PermissionDenied, NotCapable, FilesystemLoop } = Deno.errors;
  const kinds = [NotFound, NotADirectory, PermissionDenied, NotCapable, FilesystemLoop];
  if (kinds.some((kind) => error instanceof kind)) return true;
  const code = error instanceof Error && "code" in error ? String(error.code) : "";
  // Deno omits some codes. On Windows, these numbers mean write-protected, in use and locked.
  const numbers = Deno.build.os === "windows" ? /error (19|32|33)\)/ : /error (22|38|95)\)/;
  if (code === "ENAMETOOLONG") return true;
  return unsupportedCodes.includes(code) || numbers.test(String(error));
}
