// Makes data durable that a failed fsync may have left only in the page cache. Linux marks rejected
// pages as clean: they stay readable, and a second fsync succeeds without writing them.
//
// Writing them again through the cache is not enough on ext4. While a rejected, newly allocated
// page is cached, its extent stays marked as unwritten, so it reads as zeros after a reboot. A
// direct write evicts the page and updates the extent.
//
// Invariant: bytes are replaced only by themselves. A crash can leave less than a page of zeros at
// the end of the file, which logs and segments treat as a torn write.

import { undefinedIf } from "../../../shared/base/errors.ts";
import { MiB } from "../../../shared/base/limits.ts";
import { pageBytes, wholePages } from "./direct_io.ts";
import { DirectWriter } from "./direct_writer.ts";
import { isDiskFull, isMissingFile, isUnreadable } from "./disk_errors.ts";
import { diskFailure } from "./disk_failure.ts";
import { isOnBtrfs } from "./disk_space.ts";
import { writeAll } from "./durable_file.ts";

const chunkBytes = 4 * MiB;

/**
 * Rewrites the write-ahead log of a closed SQLite database, and the pages that a checkpoint may
 * have appended to the database. SQLite's next checkpoint rewrites the other pages.
 * @throws {SkyringError} disk_failed
 */
export async function rewriteDatabase(path: string): Promise<void> {
  // If the log is inaccessible, SQLite reports that.
  const logBytes = await Deno.stat(`${path}-wal`).then(({ size }) => size, () => 0);
  if (logBytes === 0) return;
  await rewriteTail(`${path}-wal`, logBytes);
  // Every appended page is also in the log. On btrfs, this rewrite would only use up free space.
  if (!isOnBtrfs(path)) await rewriteTail(path, logBytes);
}

/**
 * Rewrites at least the last `tailBytes` of a file, and syncs it. Nothing else may be writing it.
 * @returns false if the file is missing, or a copy-on-write disk is too full to rewrite it
 * @throws {SkyringError} disk_failed
 */
export async function rewriteTail(path: string, tailBytes: number): Promise<boolean> {
  const direct = new DirectWriter(chunkBytes);
  try {
    using file = await Deno.open(path, { read: true, write: true });
    const { size } = await file.stat();
    const buffer = new Uint8Array(chunkBytes);
    const from = Math.max(0, size - tailBytes);
    for (let offset = from - from % pageBytes; offset < size;) {
      await file.seek(offset, Deno.SeekMode.Start);
      // An unreadable page is not cached, so skip it. The file's owner reports or repairs it.
      const count = await undefinedIf(isUnreadable, file.read(buffer)) ?? 0;
      const write = async () => {
        await file.seek(offset, Deno.SeekMode.Start);
        await writeAll(file, buffer.subarray(0, count));
      };
      // btrfs allocates a new extent for every write, and does not compress direct ones.
      if (!isOnBtrfs(path) && await direct.whenReady(path)) {
        const padded = offset + count === size ? wholePages(size) - offset : count;
        const pieces = [buffer.subarray(0, padded).fill(0, count)];
        await direct.append({ path, offset, pieces, write });
        if (padded > count) await file.truncate(size);
      } else await write();
      offset += count || pageBytes;
    }
    await file.syncData();
    return true;
  } catch (thrown) {
    if (isMissingFile(thrown) || isDiskFull(thrown)) return false;
    throw diskFailure(thrown, { action: "write", path });
  } finally {
    direct.stop();
  }
}
