// A resumable download. Data goes to a temporary "part file", which is renamed to the destination
// once it is complete and flushed. A progress file records the CID and the number of flushed bytes.
// A download resumes from that offset, because a power failure can corrupt the bytes after it.
//
// Invariants: an OS lock allows only one process to write a part file. Two files downloaded by one
// command never overwrite each other, even `A` and `a` on a case-insensitive disk.

import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { CliFailure, exitCodes } from "../../command/cli_failure.ts";
import { ifExists } from "../../platform/disk/disk_errors.ts";
import { infoAt, realPathOf, removeFiles, stampOf } from "./local_entry.ts";
import { partName } from "./local_name.ts";
import { appendSparse } from "./sparse_file.ts";
import { syncFile, syncFileNow } from "../../platform/work/system.ts";
import { flushContents } from "../../platform/disk/flush.ts";

/** How often another process may finish a part between its opening and its locking. */
const opensMax = 5;
/** How often a download saves its progress, which bounds the work lost in a crash. */
const checkpointEveryMs = 5_000;

/** The files that one command has written or is writing, by their identity on disk. */
export type Claims = Set<string>;

/** A part file that only this process writes. */
export type PartFile = ReturnType<typeof partFile>;

/**
 * Opens the part of the file at `path`; the expected content is `cid`.
 * @throws {CliFailure} when another process pulls to the same path; or a system error
 */
export async function openPart(
  path: string,
  { cid, claims, mode = 0o666 }: {
    readonly cid: string;
    readonly claims: Claims;
    readonly mode?: number;
  },
): Promise<PartFile> {
  Deno.mkdirSync(dirname(path), { recursive: true });
  const part = join(dirname(path), partName(basename(path)));
  const file = openLocked(part, { path, mode });
  const identity = realPathOf(part);
  try {
    refuseClaimed(identity, { path, claims });
    claims.add(identity);
    // The exception for a missing file costs ten times as much as existsSync().
    const note = existsSync(`${part}.cid`)
      ? ifExists(() => Deno.readTextFileSync(`${part}.cid`))
      : undefined;
    // Earlier releases recorded only the CID, so a missing length means the whole partial file.
    const [notedCid, noted = Infinity] = note?.trimEnd().split("\n") ?? [];
    const length = notedCid === cid ? Math.min(Number(noted) || 0, (await file.stat()).size) : 0;
    return partFile({ path, part, file, identity, claims, length, hasNote: note !== undefined });
  } catch (error) {
    file.close();
    throw error;
  }
}

interface Opened {
  readonly path: string;
  readonly part: string;
  readonly file: Deno.FsFile;
  readonly identity: string;
  readonly claims: Claims;
  readonly length: number;
  readonly hasNote: boolean;
}

function partFile({ path, part, file, identity, claims, length, hasNote }: Opened) {
  let isOpen = true;
  let end = 0;
  let unfinishedCid: string | undefined;
  let checkpointAt = performance.now();
  const writeNote = () => {
    Deno.writeTextFileSync(`${part}.cid`, `${unfinishedCid}\n${end}`);
    hasNote = true;
  };
  const close = () => {
    if (!isOpen) return;
    isOpen = false;
    using _closing = file;
    if (unfinishedCid === undefined) return;
    try {
      syncFileNow(file);
      writeNote();
    } catch {
      // Ignore a failure to save progress: the next download resumes from the last saved length.
    }
  };
  return {
    path: part,
    /** Bytes that an earlier pull of the same content left. */
    length,
    /**
     * Cuts the part to `from` bytes of content `cid` and continues after them. A file that
     * `isSmall` is not worth resuming, so it gets a progress file only if it is interrupted.
     */
    async begin(from: number, cid: string, { isSmall = false } = {}): Promise<void> {
      if (file.statSync().size !== from) await file.truncate(from);
      file.seekSync(from, Deno.SeekMode.Start);
      [unfinishedCid, end] = [cid, from];
      const hadNote = hasNote;
      if (hadNote || !isSmall) writeNote();
      // Flush the progress file, so a power failure cannot bring back its outdated CID and length.
      if (hadNote) await flushContents([`${part}.cid`]);
    },
    async write(bytes: Uint8Array): Promise<void> {
      await appendSparse(file, { bytes, length: end });
      end += bytes.length;
      if (performance.now() - checkpointAt < checkpointEveryMs) return;
      await syncFile(file);
      writeNote();
      checkpointAt = performance.now();
    },
    /**
     * Syncs the part and gives it its name. `onPlace` is called in between, and may throw.
     * @throws {CliFailure} when a pulled file is there
     */
    async finish(onPlace?: () => Promise<void> | void): Promise<void> {
      await syncFile(file);
      await onPlace?.();
      // No wait between check and rename, so no other file of this command comes between.
      const there = identityAt(path);
      if (there !== undefined) refuseClaimed(there, { path, claims });
      Deno.renameSync(part, path);
      unfinishedCid = undefined;
      const now = identityAt(path);
      if (now !== undefined) claims.add(now);
      if (hasNote) await Deno.remove(`${part}.cid`);
    },
    /** Closes and deletes the part. */
    discard(): void {
      unfinishedCid = undefined;
      close();
      claims.delete(identity);
      removeFiles(part, `${part}.cid`);
    },
    /** Keeps an unfinished part for the next pull. */
    close,
  };
}

/** Opens a part and locks it. It tries again when another process finished the part meanwhile. */
function openLocked(
  part: string,
  { path, mode }: { readonly path: string; readonly mode: number },
): Deno.FsFile {
  for (let opens = 0; opens < opensMax; opens++) {
    const file = Deno.openSync(part, { read: true, write: true, create: true, mode });
    if (!tryLock(file)) {
      file.close();
      break;
    }
    // Inode numbers may be rounded or missing, so the sizes must match too.
    const [opened, named] = [file.statSync(), infoAt(part)];
    if (named?.isFile && named.ino === opened.ino && named.size === opened.size) return file;
    file.close();
  }
  throw new CliFailure(
    exitCodes.failed,
    `Cannot download to ${path}: another process is already downloading it`,
  );
}

/** Takes an exclusive lock; false if another process holds it. @throws never */
export function tryLock(file: Deno.FsFile): boolean {
  try {
    return file.tryLockSync(true);
  } catch {
    return true; // Some network disks have no locks. Pulls work there without them.
  }
}

function refuseClaimed(
  identity: string,
  { path, claims }: { readonly path: string; readonly claims: Claims },
): void {
  if (!claims.has(identity)) return;
  throw new CliFailure(
    exitCodes.failed,
    `Cannot download to ${path}: this file system cannot distinguish its name from that of ` +
      "another downloaded file",
  );
}

/** The identity of the file at a path; undefined when there is none or only a link. */
function identityAt(path: string): string | undefined {
  const info = infoAt(path);
  if (info === undefined || info.isSymlink) return undefined;
  // An exact inode number also reveals aliases that Linux's real paths do not, such as `A` for `a`
  // on FAT. But empty files can share one, and a deleted file's number is reused.
  const { inode, size, mtime } = stampOf(info);
  return inode && size > 0 ? `${info.dev} ${inode} ${size} ${mtime}` : realPathOf(path);
}
