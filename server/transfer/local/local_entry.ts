// One file, link or folder on this disk: what the disk says about it, and the CID of its content.

import { win32 } from "node:path";
import { messageOf } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { linksMaxOf } from "../../../shared/blocks/file_layout.ts";
import { cidOfDigest } from "../../../shared/blocks/cid.ts";
import { type BuiltDag, createDagBuilder } from "../../../shared/blocks/dag_builder.ts";
import { type FileKind, kindOf, modeOf } from "../../../shared/files/file_attributes.ts";
import { type DiskFile, isRecent, type Stamp } from "../../../shared/sync/sides.ts";
import { CliFailure, exitCodes } from "../../command/cli_failure.ts";
import { hashBlock } from "../../engine/blocks/block_hash.ts";
import { hashLeaves } from "./leaf_worker.ts";
import { leavesOf } from "./local_leaves.ts";

/** A file, link or folder. The size of a link is that of its target's name. */
export interface LocalEntry extends DiskFile {
  readonly path: string;
  /**
   * Below the folder that was read, in NFC, with `/` between folders and at the end of one. The
   * folder or file that was read has "" or "/".
   */
  readonly inner: string;
  readonly device: number;
  /** Whether it had changed just before, so that another change may not alter its stamp. */
  readonly isRecent: boolean;
}

/** A local file is no longer what it was when it was compared or opened. */
export class ChangedMeanwhile extends CliFailure {
  constructor(message: string) {
    super(exitCodes.failed, message);
  }
}

/** Windows has no permissions. Links and folders need a mode all the same, for their kind. */
const modesOnWindows: Readonly<Record<FileKind, number | undefined>> = {
  file: undefined,
  link: 0o777,
  folder: 0o755,
};

/** What is at a path itself, and not behind a link; undefined without anything. */
export function infoAt(path: string): Deno.FileInfo | undefined {
  try {
    return Deno.lstatSync(path);
  } catch (error) {
    if (isAbsence(error)) return undefined;
    throw error;
  }
}

/** Whether a path is a file, or a link to one. @throws if permission is denied */
export function leadsToFile(path: string): boolean {
  try {
    return Deno.statSync(path).isFile;
  } catch (error) {
    // Patterns that only this user cannot read must not count as absent.
    if (error instanceof Deno.errors.PermissionDenied) throw error;
    return false;
  }
}

/** Resolves the links in a path, or returns it unchanged if that fails. */
export function realPathOf(path: string): string {
  try {
    return Deno.realPathSync(path);
  } catch {
    return path; // Some virtual drives have no real paths. Using the path reports any other error.
  }
}

/** Removes those of the files that exist. @throws the system's error */
export function removeFiles(...paths: readonly string[]): void {
  for (const path of paths) if (infoAt(path) !== undefined) Deno.removeSync(path);
}

/** Whether an error says that nothing is at a path. */
export function isAbsence(error: unknown): boolean {
  return error instanceof Deno.errors.NotFound || error instanceof Deno.errors.NotADirectory;
}

/** The reason in an error of the system, without the call and the path that Deno adds to it. */
export function reasonOf(error: unknown): string {
  const text = messageOf(error);
  if (Deno.build.os === "windows" && /\(os error (?:5|32|33)\)/.test(text)) {
    const isDenied = text.includes("(os error 5)");
    return `${isDenied ? "access is denied, or " : ""}another program has it open`;
  }
  const reason = /^([^:]+?)\.? \(os error \d+\)/.exec(text)?.[1];
  return reason === undefined ? text : reason.charAt(0).toLowerCase() + reason.slice(1);
}

/** Whether it is a FIFO, a socket or a device. To open one may block for ever. */
export function isSpecial(info: Deno.FileInfo): boolean {
  return !info.isFile && !info.isDirectory && !info.isSymlink;
}

/**
 * The stamp of a file or folder. Deno rounds 64-bit inode numbers, so neighbors can share one. Such
 * a file counts as having none. A folder keeps it, and namesOfFolder() checks that it is unique.
 */
export function stampOf({ size, mtime, ctime, ino, isDirectory }: Deno.FileInfo): Stamp {
  const date = mtime?.getTime() || 0;
  const inode = isDirectory || Number.isSafeInteger(ino) ? ino ?? 0 : 0;
  return { size, mtime: date, ctime: ctime?.getTime() || date, inode };
}

/** Describes one path. @throws the system's error */
export function entryOf(
  path: string,
  { inner, info, system = Deno.build.os }: {
    readonly inner: string;
    readonly info: Deno.FileInfo;
    readonly system?: typeof Deno.build.os;
  },
): LocalEntry {
  const kind: FileKind = isLink(path, info) ? "link" : info.isDirectory ? "folder" : "file";
  const size = kind === "link" ? targetOf(path).length : kind === "folder" ? 0 : info.size;
  const mode = (system === "windows" ? null : info.mode) ?? modesOnWindows[kind];
  const stamp = stampOf(info);
  return {
    ...stamp,
    path,
    inner,
    size,
    born: info.birthtime?.getTime() || 0,
    device: info.dev,
    isRecent: isRecent(stamp, Date.now()),
    ...(mode === undefined ? {} : { mode: modeOf(kind, mode) }),
  };
}

/** On Windows, Deno also sets `isSymlink` for other reparse points, such as deduplicated files. */
function isLink(path: string, { isSymlink, isFile, isDirectory }: Deno.FileInfo): boolean {
  if (!isSymlink || !isFile && !isDirectory) return isSymlink;
  try {
    Deno.readLinkSync(path);
    return true;
  } catch (error) {
    // An unreadable link must not be followed.
    return error instanceof Deno.errors.PermissionDenied;
  }
}

/** What is at a path now. @throws {ChangedMeanwhile} for a special file; the system's error */
export function entryAt(path: string): LocalEntry | undefined {
  const info = infoAt(path);
  if (info !== undefined && isSpecial(info)) {
    throw new ChangedMeanwhile(`Cannot use ${path}: it is not a regular file`);
  }
  return info && entryOf(path, { inner: "", info });
}

/**
 * Requires that a path still holds what was found there. A change of ctime alone does not count,
 * because it also comes from the file's other hard links.
 * @throws {ChangedMeanwhile}
 */
export function requireAsFound(path: string, found: LocalEntry | undefined): void {
  const now = entryAt(path);
  const isSame = found === undefined || now === undefined
    ? found === now
    : kindOf(now) === kindOf(found) &&
      (kindOf(now) === "folder" || (now.mtime === found.mtime && now.size === found.size));
  if (!isSame) throw changedMeanwhile(path);
}

/** The error for a local file that is to be replaced, moved or deleted. */
export function changedMeanwhile(path: string): ChangedMeanwhile {
  return new ChangedMeanwhile(`Cannot change ${path}: it was modified in the meantime`);
}

/** The content of a link: its target in UTF-8, with slashes. @throws the system's error */
export function targetOf(path: string): Uint8Array {
  const target = Deno.readLinkSync(path);
  const isRelativeOnWindows = Deno.build.os === "windows" && !win32.isAbsolute(target);
  return new TextEncoder().encode(isRelativeOnWindows ? target.replaceAll("\\", "/") : target);
}

/**
 * The CID that the pool gives to this content in blocks of `chunkBytes`.
 * @throws the system's error
 */
export async function cidOfLocal(
  entry: Pick<LocalEntry, "path" | "mode">,
  chunkBytes: number,
  onRead?: (bytes: number) => void,
): Promise<Cid> {
  return (await dagOfLocal(entry, { chunkBytes, onRead })).root;
}

/**
 * Like cidOfLocal(), but also gives the sizes. `bytesMax` limits it to the beginning of a file.
 * @throws the system's error
 */
export async function dagOfLocal(
  { path, ...entry }: Pick<LocalEntry, "path" | "mode">,
  { chunkBytes, bytesMax, onRead }: {
    readonly chunkBytes: number;
    readonly bytesMax?: number;
    readonly onRead?: ((bytes: number) => void) | undefined;
  },
): Promise<BuiltDag> {
  const dag = createDagBuilder({ linksMax: linksMaxOf(chunkBytes), hash: hashBlock });
  const kind = kindOf(entry);
  let isEmpty = true;
  const leaves = kind === "file" ? leavesOf(path, chunkBytes, bytesMax) : [];
  for await (const { digest, size } of leaves) {
    dag.add({ cid: cidOfDigest(digest, "raw"), size });
    isEmpty = false;
    onRead?.(size);
  }
  if (isEmpty) {
    const content = kind === "link" ? targetOf(path) : new Uint8Array(0);
    dag.add({ cid: cidOfDigest(hashBlock(content), "raw"), size: content.length });
  }
  return dag.finish();
}

/** The CID of a file's first block; undefined if it is empty. @throws the system's error */
export function firstCidOfLocal(path: string, chunkBytes: number): Cid | undefined {
  const [leaf] = hashLeaves({ path, chunkBytes, first: 0, count: 1 });
  return leaf && cidOfDigest(leaf.digest, "raw");
}
