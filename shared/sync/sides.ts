// What a round of `sync` knows: the folder on the disk ("here"), the folder in the pool ("there"),
// and what both had in common after the last round. All three use the same names: paths below the
// synced folder, in NFC, with `/` at the end of a folder.

import type { FileAttributes } from "../files/file_attributes.ts";

/** What the disk says about a file without reading it. Times in ms since the epoch. */
export interface Stamp {
  readonly size: number;
  readonly mtime: number;
  /** The last change of any kind. Programs can set mtime back, but not ctime. */
  readonly ctime: number;
  /** 0 on disks without inode numbers. */
  readonly inode: number;
}

/** What a rename keeps and a copy does not. A value is 0 or absent if the disk does not have it. */
export interface FileIdentity {
  readonly inode?: number | undefined;
  /** The creation time. A new file often gets the inode of one that was just deleted. */
  readonly born?: number | undefined;
}

/** A file, link or folder on the disk. */
export interface DiskFile extends Stamp, Pick<FileIdentity, "born">, Pick<FileAttributes, "mode"> {}

/** Content in the pool. */
export interface Content extends FileAttributes {
  /** Identifies the file across renames, if it is known. */
  readonly id?: string | undefined;
  readonly cid: string;
  readonly size: number;
  readonly chunkBytes?: number | undefined;
  /**
   * The CID that these bytes got when a local file was hashed. It differs from `cid` for a file
   * that was joined from uneven parts.
   */
  readonly hash?: string | undefined;
  /** When the pool got it, by the pool's clock. */
  readonly modifiedAt?: number | undefined;
}

/** A version that both sides had. `mode` and the stamp are those of the disk. */
export interface CommonFile extends Content, FileIdentity {
  readonly chunkBytes: number;
  readonly mtime: number;
  /** Without it the stamp proves nothing, and the file is hashed. */
  readonly ctime?: number | undefined;
  /** The mode in the pool. A disk may not be able to keep it. */
  readonly poolMode?: number | undefined;
  /** The stamp was taken so soon after a change that another change may not alter it. */
  readonly isRecent?: boolean | undefined;
  /** Nobody watched the name for a while, so its absence on one side is no deletion. */
  readonly wasIgnored?: boolean | undefined;
  /**
   * True if the local file may have been removed to free space. If it is missing, `wasIgnored` is
   * set, so that the pool's file is not deleted. If it is still there, it syncs as usual.
   */
  readonly isFreed?: boolean | undefined;
  /** True if the transfer has already flushed the file's content. It is not stored. */
  readonly isFlushed?: boolean | undefined;
  /** Why the flush before its upload failed. A second fsync would hide that. It is not stored. */
  readonly flushError?: unknown;
  /** True if fsync failed for the local file, so its content may exist only in the page cache. */
  readonly isUnflushed?: boolean | undefined;
  /**
   * True if the file's folder was renamed after the file was synced. The recorded `modifiedAt` then
   * belongs to the old path, and cannot be compared with the pool's time for the new path.
   */
  readonly wasMoved?: boolean | undefined;
}

/** Why a name, and all below it, is left as it is on both sides. */
export interface Hold {
  /** Without it the name just waits for a later round. */
  readonly why?: string | undefined;
  /** Whether that is a fault also when the pool has nothing under this name. */
  readonly isFault?: boolean | undefined;
}

/** Both sides and their common past. */
export interface Sides {
  readonly here: ReadonlyMap<string, DiskFile>;
  readonly there: ReadonlyMap<string, Content>;
  readonly common: ReadonlyMap<string, CommonFile>;
  /** By names without a slash at the end. */
  readonly held: ReadonlyMap<string, Hold>;
  readonly unplanned?: UnplannedFiles | undefined;
}

/**
 * A summary of the synced files that a sync pass does not examine. It is needed to judge what
 * fraction of all files a deletion affects.
 */
export interface UnplannedFiles {
  readonly files: number;
  /** The latest modification time of any synced file, as recorded by the pool. */
  readonly newestAt: number;
}

/** A name that cannot be synced. */
export interface Fault {
  readonly name: string;
  readonly why: string;
}

/** What is done about a name. */
export type Deed =
  | "push"
  | "pull"
  | "delete here"
  | "delete there"
  | "move here"
  | "move there"
  /** The file was renamed and edited. It is renamed in the pool, and the next round uploads it. */
  | "move edited"
  /** A rename in the pool that must precede all other steps for its names (reused_names.ts). */
  | "move early"
  | "set mode here"
  | "set mode there"
  /** The local file becomes a conflict copy, and the pool's file takes its place. */
  | "keep both"
  /** The local file or folder becomes a conflict copy. The next round fills its place. */
  | "set aside"
  /** The local file or folder gets the capitals that it has in the pool now. */
  | "respell"
  /** A folder with files is no longer private, so the pool needs no mark for it. */
  | "delete mark";

/** One change. */
export interface Step {
  readonly deed: Deed;
  readonly name: string;
  /** The old name of what is moved or respelled. */
  readonly from?: string;
  /** How many moves must run after this one, each to the name that the one before has freed. */
  readonly followers?: number;
  /** The CID of the file in the pool that a move may overwrite. */
  readonly replaces?: string | undefined;
  /** The name under which an upload is stored, if that is not `name` (upload_names.ts). */
  readonly to?: string | undefined;
}

/** FAT keeps times in steps of two seconds, and Deno cuts ctime to whole seconds. */
const coarseMs = 3_000;
/** A ctime further ahead comes from a clock that was set back, not from a file server's clock. */
const aheadMsMax = 86_400_000;

/** Whether a file can change at the time `now` and still keep this stamp. */
export function isRecent({ mtime, ctime }: Stamp, now: number): boolean {
  return Math.abs(now - mtime) <= coarseMs || (now - ctime <= coarseMs && ctime - now < aheadMsMax);
}

/** Whether both stamps are equal. */
export function isSameStamp(stamp: Stamp, other: Stamp | CommonFile): boolean {
  return stamp.size === other.size && stamp.mtime === other.mtime &&
    stamp.ctime === other.ctime && stamp.inode === other.inode;
}

/** Whether both are certain to be the same file or folder. */
export function isSameIdentity(one: FileIdentity, other: FileIdentity | undefined): boolean {
  return Boolean(one.inode && one.born) && one.inode === other?.inode && one.born === other?.born;
}
