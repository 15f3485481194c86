// What references need, in memory: a catalog with fingerprints, and tables that outlive a start.

import type { RecordKey } from "../../../../../../../shared/cluster/consensus/value.ts";
import { toHex } from "../../../../../../../shared/base/hash.ts";
import {
  type CatalogEntry,
  type EntryMark,
  markOf,
} from "../../../../../../../shared/names/catalog_entry.ts";
import {
  FingerprintTree,
  pointsOfRange,
  type TreeRange,
} from "../../../../../../../shared/names/fingerprint_tree.ts";
import type { CatalogChange } from "../../../../../../../server/engine/names/catalog.ts";
import {
  type ReferenceFile,
} from "../../../../../../../server/engine/upkeep/replication/references/reference_file.ts";
import {
  type Tables,
  tablesInMemory,
} from "../../../../../../../server/platform/disk/memory_tables.ts";

/** The reading side of a catalog. Keys of all kinds are told apart by their names alone. */
export class MemoryCatalog {
  rebuilding = false;
  cleared = 0;
  readonly listeners: ((changes: readonly CatalogChange[]) => void)[] = [];
  readonly entries = new Map<string, CatalogEntry>();
  /** Entries and marks that were read by pages and ranges. */
  reads = 0;
  readonly #marked = new Map<string, { readonly entry: CatalogEntry; readonly mark: EntryMark }>();
  readonly #tree = new FingerprintTree();

  enter(entry: CatalogEntry): void {
    const before = this.drop(entry.key.name);
    const mark = markOf(entry);
    this.entries.set(entry.key.name, entry);
    this.#marked.set(toHex(mark.id), { entry, mark });
    this.#tree.add(mark.point, mark.id);
    for (const listener of this.listeners) listener([{ entry, mark, before }]);
  }

  /** Removes an entry, and tells nobody. */
  drop(name: string): CatalogEntry | undefined {
    const entry = this.entries.get(name);
    if (entry === undefined) return undefined;
    const { point, id } = markOf(entry);
    this.entries.delete(name);
    this.#marked.delete(toHex(id));
    this.#tree.remove(point, id);
    return entry;
  }

  onChange(listener: (changes: readonly CatalogChange[]) => void): Disposable {
    this.listeners.push(listener);
    const remove = () =>
      this.listeners.splice(0, Infinity, ...this.listeners.filter((one) => one !== listener));
    return { [Symbol.dispose]: remove };
  }

  whenCached<Result>(reads: () => Result): Result {
    return reads();
  }

  page({ after, limit }: { after: RecordKey | null; limit: number }): CatalogEntry[] {
    const page = [...this.entries.values()].filter(({ key }) => key.name > (after?.name ?? ""))
      .sort((one, other) => one.key.name < other.key.name ? -1 : 1).slice(0, limit);
    this.reads += page.length;
    return page;
  }

  count(): number {
    return this.entries.size;
  }

  getAny({ name }: RecordKey): CatalogEntry | undefined {
    return this.entries.get(name);
  }

  checksum(range: TreeRange): number {
    return this.#tree.checksum(range);
  }

  fingerprint(range: TreeRange) {
    return this.#tree.at(range);
  }

  marksIn(range: TreeRange): EntryMark[] {
    const { from, to } = pointsOfRange(range);
    const marks = [...this.#marked.values()].map(({ mark }) => mark)
      .filter(({ point }) => point >= from && point < to);
    this.reads += marks.length;
    return marks;
  }

  marked(marks: readonly EntryMark[]): CatalogEntry[] {
    return marks.flatMap(({ id }) => this.#marked.get(toHex(id))?.entry ?? []);
  }
}

/** Tables that stay when they are closed, as a file does. */
export function referenceFileInMemory(): ReferenceFile {
  let tables: Tables | undefined;
  return {
    open(migrations) {
      tables ??= tablesInMemory(migrations);
      return Promise.resolve({ ...tables, stop: () => Promise.resolve() });
    },
    async discard() {
      await tables?.stop();
      tables = undefined;
      return true;
    },
  };
}

/** The ports of a node that starts with no references. */
export function referencesInMemory(id: string) {
  const log = { warn: () => undefined };
  return { referenceFile: referenceFileInMemory(), identity: { id, boot: 1 }, log };
}
