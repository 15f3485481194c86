// Writes what a pulled file is beside its bytes: its date, its mode, or that it is a link or an
// empty folder. Also writes this program's own small files.

import { existsSync } from "node:fs";
import { basename, dirname, join, relative, sep } from "node:path";
import { dateOf, kindOf } from "../../../shared/files/file_attributes.ts";
import type { KnownFile } from "../../../web/client/file_info.ts";
import { syncFileNow } from "../../platform/work/system.ts";
import { CliFailure, exitCodes } from "../../command/cli_failure.ts";
import { removeFiles } from "./local_entry.ts";
import { partName } from "./local_name.ts";

/** More than any system allows for the target of a link. */
export const linkBytesMax = 64 * 1024;

/** Files must still fit into a folder that was read-only. */
const permissionsOfOwner = 0o700;

/** A link that is not made, because a later pull would write through it. */
export class OutwardLink extends CliFailure {}

/** What a symbolic link points to. */
export interface LinkTarget {
  readonly target: string;
  /** Whether a folder is yet to be downloaded to this path. */
  readonly expectsFolder?: ((path: string) => boolean) | undefined;
}

/** Gives a file its date and permissions. A folder only becomes more private. */
export function setAttributes(path: string, file: KnownFile): void {
  const kind = kindOf(file);
  if (kind === "link") return;
  if (kind === "file") ifKept(() => Deno.utimeSync(path, new Date(), new Date(dateOf(file))));
  const { mode } = file;
  if (mode === undefined) return;
  const here = kind === "file" ? null : Deno.statSync(path).mode;
  setMode(path, mode & (here ?? mode));
}

/** Gives a file or folder the permissions in a mode. @throws the system's error */
export function setMode(path: string, mode: number): void {
  const owner = kindOf({ mode }) === "folder" ? permissionsOfOwner : 0;
  if (Deno.build.os !== "windows") ifKept(() => Deno.chmodSync(path, mode & 0o777 | owner));
}

/** FAT and many network disks refuse permissions or dates. The file is worth having without. */
function ifKept(change: () => void): void {
  try {
    change();
  } catch (error) {
    const code = error instanceof Error && "code" in error ? String(error.code) : "";
    const isRefused = ["EPERM", "ENOSYS", "ENOTSUP", "EOPNOTSUPP", "EINVAL"].includes(code);
    if (!isRefused && !/\(os error (1|38|95)\)/.test(String(error))) throw error;
  }
}

/**
 * Makes a link below `root`, in the place of another link or file. Others chose its target, so it
 * must lead to a place below `root`. `onPlace` is called before anything is replaced.
 * @throws {OutwardLink}; the system's error
 */
export async function makeLink(
  path: string,
  { target, root, onPlace, expectsFolder }: LinkTarget & {
    readonly root: string;
    readonly onPlace: () => Promise<void> | void;
  },
): Promise<void> {
  Deno.mkdirSync(dirname(path), { recursive: true });
  if (!leadsInside(target, { folder: dirname(path), root })) {
    throw new OutwardLink(
      exitCodes.failed,
      `Cannot create symbolic link ${path}: its target ${target} is not in the downloaded folder`,
    );
  }
  // Made beside its place, so that a disk without links loses no file over it.
  const part = join(dirname(path), `${partName(basename(path))}.link`);
  removeFiles(part);
  createSymlink(part, { target, expectsFolder });
  try {
    await onPlace();
    Deno.renameSync(part, path);
  } catch (error) {
    Deno.removeSync(part);
    throw error;
  }
}

/** Creates a symbolic link. Windows needs backslashes, and the type of the target. */
function createSymlink(path: string, { target, expectsFolder }: LinkTarget): void {
  if (Deno.build.os !== "windows") return Deno.symlinkSync(target, path);
  const resolved = join(dirname(path), target);
  const isFolder = existsSync(resolved)
    ? Deno.statSync(resolved).isDirectory
    : expectsFolder?.(resolved);
  Deno.symlinkSync(target.replaceAll("/", "\\"), path, { type: isFolder ? "dir" : "file" });
}

/**
 * Whether a link in `folder` stays below `root`. `..` is allowed only at the beginning, because
 * after a name it may follow another link.
 */
export function leadsInside(
  target: string,
  { folder, root }: { readonly folder: string; readonly root: string },
): boolean {
  const parts = target.split("/").filter((part) => part !== "" && part !== ".");
  const ups = parts.findIndex((part) => part !== "..");
  const [up, down] = ups === -1 ? [parts.length, []] : [ups, parts.slice(ups)];
  const below = relative(Deno.realPathSync(root), Deno.realPathSync(folder));
  const depth = below === "" ? 0 : below.split(sep).length;
  const isBelow = below.split(sep)[0] !== "..";
  return target !== "" && !/^\/|[\\\0]/.test(target) && !down.includes("..") && isBelow &&
    up <= depth;
}

/** Writes a text in one step, which also survives a loss of power. @throws the system's error */
export function replaceText(path: string, text: string): void {
  const bytes = new TextEncoder().encode(text);
  try {
    using file = Deno.openSync(`${path}.new`, { write: true, create: true, truncate: true });
    for (let at = 0; at < bytes.length;) at += file.writeSync(bytes.subarray(at));
    syncFileNow(file);
  } catch (error) {
    removeFiles(`${path}.new`);
    throw error;
  }
  Deno.renameSync(`${path}.new`, path);
  if (Deno.build.os === "windows") return;
  using folder = Deno.openSync(dirname(path));
  ifKept(() => syncFileNow(folder));
}
