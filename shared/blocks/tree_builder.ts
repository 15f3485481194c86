// Computes the CID of a folder while its listing streams by. Only the folders on the path to the
// current name are in memory, so memory follows the largest folder, and not the whole tree.
//
// Invariant: the blocks equal those that Kubo makes from the same names and file CIDs, with the
// profile unixfs-v1-2025.

import { assert } from "../base/assert.ts";
import { FolderEntries, type FolderPorts, type TreeLink } from "./folder_blocks.ts";

/** Even small folders take time, so there is a pause after this many. */
const foldersPerTurn = 256;

interface OpenFolder {
  readonly name: string;
  readonly entries: FolderEntries;
}

/**
 * Builds one tree. Paths are relative to its root, and everything in one folder must come in a row,
 * as in a listing or a depth-first walk. Wait for each call before making the next.
 *
 * Methods throw {SkyringError} conflict if two entries of a folder have one name.
 */
export class TreeBuilder {
  readonly #ports: FolderPorts;
  readonly #root: FolderEntries;
  /** The open folders below the root, outermost first. */
  readonly #open: OpenFolder[] = [];
  #closed = 0;

  constructor(ports: FolderPorts) {
    this.#ports = ports;
    this.#root = new FolderEntries("", ports);
  }

  /** Adds a file, and the folders above it. */
  async addFile(path: string, file: TreeLink): Promise<void> {
    const folders = path.split("/");
    const name = folders.pop() ?? "";
    assert(name !== "", "the path of a file ends with a name");
    await this.#enter(folders);
    this.#innermost().add(name, file);
  }

  /** Adds a folder, which may stay empty. A slash ends its path; the root's is "". */
  async addFolder(path: string): Promise<void> {
    const folders = path.split("/");
    assert(folders.pop() === "", "the path of a folder ends with a slash");
    await this.#enter(folders);
  }

  /** Ends the tree. @returns its root, whose block is the last that `onBlock` receives */
  async finish(): Promise<TreeLink> {
    await this.#enter([]);
    return await this.#root.encode();
  }

  /** Encodes the open folders that are not on this path, and opens the missing ones. */
  async #enter(folders: readonly string[]): Promise<void> {
    const open = this.#open;
    let shared = 0;
    while (shared < open.length && open[shared]?.name === folders[shared]) shared++;
    while (open.length > shared) {
      const { name, entries } = open.pop() as OpenFolder;
      this.#innermost().add(name, await entries.encode());
      if (++this.#closed % foldersPerTurn === 0) await this.#ports.pause();
    }
    for (const name of folders.slice(shared)) {
      const path = `${folders.slice(0, open.length + 1).join("/")}/`;
      open.push({ name, entries: new FolderEntries(path, this.#ports) });
    }
  }

  #innermost(): FolderEntries {
    return this.#open.at(-1)?.entries ?? this.#root;
  }
}
