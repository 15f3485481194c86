// Remembers which local files are known to have which content, so that `upload -r` and
// `download -r` do not hash them again. Times alone cannot show that for a file that changed
// shortly before or after its transfer, because this machine's clock and a node's may differ.
//
// An entry has the file's whole stamp, which any later edit changes, and the CID. Each local folder
// has one list in the cache, which keeps only the entries that its last transfer used. Losing a
// list costs only time, so errors here are ignored.

import { dirname, join, sep } from "node:path";
import { sha256Text, toHex } from "../../shared/base/hash.ts";
import type { Command } from "../command/command.ts";
import { namesIn, readIfThere, writeDurably } from "../platform/disk/durable_file.ts";
import { infoAt, type LocalEntry, removeFiles } from "./local/local_entry.ts";

/** Beyond this number of lists, those that were written longest ago are deleted. */
const listsMax = 100;

/** The list of one local folder. No method throws. */
export class ConfirmedFiles {
  readonly #path: string;
  readonly #saved: ReadonlySet<string>;
  readonly #used = new Set<string>();

  private constructor(path: string, saved: readonly string[]) {
    this.#path = path;
    this.#saved = new Set(saved);
  }

  /** Reads the list for these absolute paths. @returns undefined if the command must not use one */
  static async open(
    { cacheRoot, args: { flags } }: Command<{ recursive: boolean; force: boolean }>,
    paths: readonly string[],
  ): Promise<ConfirmedFiles | undefined> {
    if (cacheRoot === undefined || !flags.has("recursive") || flags.has("force")) return undefined;
    const name = toHex(sha256Text(commonFolderOf(paths))).slice(0, 32);
    const path = join(cacheRoot, "transfer-cache", name);
    const text = new TextDecoder().decode(await readIfThere(path).catch(() => undefined));
    return new ConfirmedFiles(path, text.split("\n").filter(Boolean));
  }

  /** Whether the file had this content earlier, and has not changed since. */
  has(local: LocalEntry, cid: string): boolean {
    const line = lineOf(local, cid);
    if (this.#saved.has(line)) this.#used.add(line);
    return this.#used.has(line);
  }

  /** Notes the content that was read from the file after `local` was taken. */
  add(local: LocalEntry, cid: string): void {
    if (!local.isRecent) this.#used.add(lineOf(local, cid));
  }

  /** Writes the entries that this transfer has used to the cache, unless it has exactly those. */
  async save(): Promise<void> {
    if (this.#used.symmetricDifference(this.#saved).size === 0) return;
    const folder = dirname(this.#path);
    await Deno.mkdir(folder, { recursive: true, mode: 0o700 })
      .then(() => writeDurably(this.#path, [...this.#used].join("\n")))
      .then(() => removeOldest(folder))
      .catch(() => undefined);
  }
}

function lineOf({ device, inode, size, mtime, ctime, path }: LocalEntry, cid: string): string {
  // Some file systems have no usable inode numbers.
  return JSON.stringify([inode === 0 ? path : [device, inode], size, mtime, ctime, cid]);
}

function commonFolderOf([first = "", ...others]: readonly string[]): string {
  let folder = dirname(first);
  for (const path of others) {
    while (!`${path}${sep}`.startsWith(folder + sep) && dirname(folder) !== folder) {
      folder = dirname(folder);
    }
  }
  return folder;
}

function removeOldest(folder: string): void {
  const lists = namesIn(folder).map((name) => join(folder, name))
    .map((path) => ({ path, writtenAt: infoAt(path)?.mtime?.getTime() ?? 0 }))
    .sort((one, other) => other.writtenAt - one.writtenAt);
  removeFiles(...lists.slice(listsMax).map(({ path }) => path));
}
