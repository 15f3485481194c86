// Knows which internal records are unreadable, for health and for the admin who resets them. It
// reads every record once, and then checks each change. Only unreadable records stay in memory.

import type { CatalogEntry } from "../../../../shared/names/catalog_entry.ts";
import { isOwnName, ownFolders } from "../../../../shared/names/own_names.ts";
import type { UnreadableRecord } from "../../../../shared/names/unreadable_record.ts";
import { type FollowedCatalog, type IndexedKind, readEntry } from "./record_index.ts";
import { allPages, type CursorPage } from "../../../../shared/base/paging.ts";

/** The internal folders whose records have values. The others can be much larger. */
const scannedFolders = [
  ownFolders.access,
  ownFolders.records,
  ownFolders.revoked,
  ownFolders.secret,
];
const pageRows = 256;

/** Follows the records of the given kinds in a node's catalog. */
export class UnreadableWatch {
  readonly #catalog: FollowedCatalog;
  readonly #kinds: readonly IndexedKind<unknown>[];
  readonly #found = new Map<string, UnreadableRecord>();
  #cleared: number;
  #scan: Promise<void> | undefined;

  constructor(catalog: FollowedCatalog, kinds: readonly IndexedKind<unknown>[]) {
    [this.#catalog, this.#kinds, this.#cleared] = [catalog, kinds, catalog.cleared];
    catalog.onChange((changes) => {
      for (const { entry } of changes) {
        if (entry.key.kind === "file" && isOwnName(entry.key.name)) this.#check(entry);
      }
    });
  }

  /** The records found so far, sorted by name. It reads nothing. */
  known(): UnreadableRecord[] {
    this.#forgetIfCleared();
    return [...this.#found.values()].sort((one, other) => one.name < other.name ? -1 : 1);
  }

  /** All unreadable records. The first call reads the catalog, and can throw its errors. */
  async all(): Promise<UnreadableRecord[]> {
    await (this.#scan ??= this.#readAll().catch((error) => {
      this.#scan = undefined;
      throw error;
    }));
    return this.known();
  }

  async #readAll(): Promise<void> {
    for (const prefix of scannedFolders) {
      const read = async (after: string | undefined) =>
        await this.#catalog.whenCached(() => this.#checkPage(prefix, after));
      for await (const { next } of allPages(read)) {
        // A long audit log must not hold up requests.
        if (next !== undefined) await new Promise((resolve) => setTimeout(resolve));
      }
    }
  }

  /** Reads and checks in one step, so that an old page cannot undo a later change. */
  #checkPage(prefix: string, after: string | undefined): CursorPage<string> {
    const entries = this.#catalog.names("file", { prefix, after, limit: pageRows });
    for (const entry of entries) this.#check(entry);
    return { next: entries[pageRows - 1]?.key.name };
  }

  #check(entry: CatalogEntry): void {
    this.#forgetIfCleared();
    const { name } = entry.key;
    const kind = this.#kinds.find(({ folder }) => name.startsWith(folder));
    // A damaged record has its own repair and reset.
    const unreadable = kind && !entry.value.deleted && !entry.isDamaged &&
      readEntry(kind, entry)?.unreadable;
    if (unreadable) this.#found.set(name, unreadable);
    else this.#found.delete(name);
  }

  /** An emptied catalog receives its records again as changes. */
  #forgetIfCleared(): void {
    if (this.#cleared !== this.#catalog.cleared) this.#found.clear();
    this.#cleared = this.#catalog.cleared;
  }
}
