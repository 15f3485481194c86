// Writes rescued items into a folder that was empty. Their paths come from damaged disks, so each
// is checked. An item that cannot have its path, such as `a/b` beside a file `a`, goes to
// lost+found.
//
// Invariants: only the leftovers of an interrupted run are replaced, nothing is written outside the
// folder or through a link, and a file gets its name only when all its bytes were checked.

import { Buffer } from "node:buffer";
import { dirname, join } from "node:path";
import { sha256Text, toHex } from "../../shared/base/hash.ts";
import { kindOf } from "../../shared/files/file_attributes.ts";
import { type RescuedItem, unnamedFolder } from "../engine/upkeep/rescue/rescued_items.ts";
import { ifExists, isDiskFull } from "../platform/disk/disk_errors.ts";
import { removeIfThere } from "../platform/disk/durable_file.ts";
import { appendSparse } from "../transfer/local/sparse_file.ts";
import type { DiskMap } from "./disk_map.ts";

/** The longest target of a link that systems take. */
const linkBytesMax = 4_095;
/** A small file is read first, and then written with synchronous calls, which are faster. */
const smallBytesMax = 64 * 1024;
/** The resolution of modification times on a FAT file system. */
const fatTickMs = 2_000;

/** The temporary name of the item that is being written. */
export const partFileName = ".skyring-part";

/** A rescued file, link or folder, with a stream of its verified content. */
export interface ItemContent {
  readonly item: RescuedItem;
  readonly pieces: AsyncIterable<Uint8Array>;
}

/** Makes something at a free path. @throws AlreadyExists */
type Put = (path: string) => void;

/**
 * Writes one item. It may replace a file in `leftovers`, and then removes its path from that set.
 * @returns its path below the folder, which may be another than its own
 * @throws what `pieces` throws; system errors
 */
export async function writeItem(
  folder: string,
  { item, pieces, leftovers }: ItemContent & { readonly leftovers?: DiskMap },
): Promise<string> {
  const kind = item.path.endsWith("/") && item.size === 0 ? "folder" : kindOf(item);
  const part = join(folder, partFileName);
  let isMoved = false;
  const put: Put = (path) => {
    const present = ifExists(() => Deno.lstatSync(path));
    const isReplaced = present && !mayBeEdited(present, item) && leftovers?.delete(path);
    if (present === undefined || isReplaced) {
      Deno.renameSync(part, path);
      isMoved = true;
    } else if (!present.isDirectory || kind !== "folder") throw new Deno.errors.AlreadyExists(path);
  };
  try {
    // Its owner must still be able to put the files into a folder.
    if (kind === "folder") await Deno.mkdir(part, { mode: (item.mode ?? 0o777) & 0o777 | 0o700 });
    else if (item.size > smallBytesMax) await writeFile(part, { item, pieces });
    else writeSmall(part, { item, bytes: Buffer.concat(await Array.fromAsync(pieces)) });
    if (kind === "link" && item.size <= linkBytesMax) await turnIntoLink(part);
    return placeItem(folder, { item, put });
  } finally {
    if (!isMoved) await removeIfThere(part);
  }
}

/** Whether the user may have edited a rescued file, which then no longer has the item's date. */
function mayBeEdited({ isFile, size, mtime }: Deno.FileInfo, item: RescuedItem): boolean {
  if (!isFile || size === 0) return false;
  return item.mtime === undefined || Math.abs((mtime?.getTime() ?? 0) - item.mtime) > fatTickMs;
}

function placeItem(
  folder: string,
  { item, put }: { readonly item: RescuedItem; readonly put: Put },
): string {
  const segments = item.path.replace(/\/$/, "").split("/");
  if (place(put, { folder, segments })) return item.path;
  const other = [unnamedFolder, toHex(sha256Text(item.path)).slice(0, 32)];
  if (place(put, { folder, segments: other })) return other.join("/");
  throw new Error(`Cannot write into ${join(folder, unnamedFolder)}`);
}

function writeSmall(
  path: string,
  { item, bytes }: { readonly item: RescuedItem; readonly bytes: Uint8Array },
): void {
  using file = createFile(path, item);
  for (let at = 0; at < bytes.length;) at += file.writeSync(bytes.subarray(at));
  setDate(file, item);
}

function createFile(path: string, item: RescuedItem): Deno.FsFile {
  const mode = kindOf(item) === "file" ? (item.mode ?? 0o666) & 0o777 : 0o600;
  return Deno.openSync(path, { write: true, createNew: true, mode });
}

function setDate(file: Deno.FsFile, { mtime }: RescuedItem): void {
  if (mtime !== undefined && mtime >= 0) file.utimeSync(new Date(), new Date(mtime));
}

async function writeFile(
  path: string,
  { item, pieces }: ItemContent,
): Promise<void> {
  using file = createFile(path, item);
  let length = 0;
  for await (const bytes of pieces) {
    await appendSparse(file, { bytes, length });
    length += bytes.length;
  }
  setDate(file, item);
}

/** A target that no link can have stays a file. */
async function turnIntoLink(path: string): Promise<void> {
  const target = Buffer.from(await Deno.readFile(path)).toString("utf8");
  if (target === "" || target.includes("\0")) return;
  await Deno.remove(path);
  await Deno.symlink(target, path).catch(() => Deno.writeTextFile(path, target));
}

/** @returns false when the path cannot be used @throws when the disk is full */
function place(
  put: Put,
  { folder, segments }: { readonly folder: string; readonly segments: readonly string[] },
): boolean {
  if (segments.some((segment) => ["", ".", ".."].includes(segment))) return false;
  const path = join(folder, ...segments);
  try {
    let parent = folder;
    for (const segment of segments.slice(0, -1)) {
      parent = join(parent, segment);
      const info = ifExists(() => Deno.lstatSync(parent));
      if (info === undefined) Deno.mkdirSync(parent);
      else if (!info.isDirectory) return false;
    }
    if (dirname(path) !== parent) return false;
    put(path);
    return true;
  } catch (error) {
    if (isDiskFull(error)) throw error;
    return false; // the name is taken or too long, or has a character that this file system refuses
  }
}
