// Knows most keys and folders that a catalog lacks, so that a new name needs no query.
//
// Folders have a Bloom filter of their own. A tree can have far more folders than files, and they
// must not fill the filter of the keys, on which every write depends.

import { KeyFilter } from "../base/key_filter.ts";
import { TableFilter } from "../base/table_filter.ts";
import { registerKey } from "../cluster/consensus/register_key.ts";
import type { RecordKey } from "../cluster/consensus/value.ts";

/** Each folder's whole path is hashed, and a name can have hundreds of levels. */
const levelsMax = 16;

/** The Bloom filters of one catalog. Methods throw as those of TableFilter do. */
export class CatalogFilter {
  readonly #folders = new KeyFilter();
  readonly #keys: TableFilter;
  /** The folder that was added last. Neighbouring names mostly share it. */
  #lastFolder = "";

  /** @param pages all keys that the catalog has now. Later keys come through add(). */
  constructor(pages: Iterable<readonly RecordKey[]>) {
    this.#keys = new TableFilter(this.#registerPages(pages));
  }

  add(key: RecordKey): void {
    this.#keys.add(registerKey(key));
    this.#addFolders(key);
  }

  /** Whether the catalog may have a register key. It is false only for keys that it lacks. */
  mayHave(register: string): boolean {
    return this.#keys.mayHave(register);
  }

  /** Whether any file may be below a folder, which ends with a slash. */
  mayHaveFolder(folder: string): boolean {
    return !this.#keys.knowsAll || this.#folders.mayHave(trackedFolderOf(folder));
  }

  *#registerPages(pages: Iterable<readonly RecordKey[]>): Generator<readonly string[]> {
    for (const page of pages) {
      for (const key of page) this.#addFolders(key);
      yield page.map(registerKey);
    }
  }

  #addFolders({ kind, name }: RecordKey): void {
    if (kind !== "file") return;
    const folder = trackedFolderOf(name);
    // The folders above the last one are in the filter already.
    for (let end = folder.length; end > 0; end = folder.slice(0, end - 1).lastIndexOf("/") + 1) {
      const above = folder.slice(0, end);
      if (this.#lastFolder.startsWith(above)) break;
      this.#folders.add(above);
    }
    this.#lastFolder = folder;
  }
}

/** The deepest folder of a name that the filter holds, with its slash. */
function trackedFolderOf(name: string): string {
  let end = 0;
  for (let level = 0; level < levelsMax; level++) end = name.indexOf("/", end) + 1 || end;
  return name.slice(0, end);
}
