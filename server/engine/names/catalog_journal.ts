// The keys of the last changes of a catalog, in order. A member that has read everything up to a
// mark lacks only what came after it. So a list gets the newest names in one round trip, also while
// others write. Comparing two catalogs that change takes up to five.

import { catalogJournalMax, catalogPageEntriesMax } from "../../../shared/base/limits.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { type JournalMark, withinPage } from "../../../shared/names/catalog_message.ts";
import { registerKey } from "../../../shared/cluster/consensus/register_key.ts";
import type { RecordKey } from "../../../shared/cluster/consensus/value.ts";

/** Changed entries, as many as one message has room for, and the mark after them. */
export interface JournalPage {
  readonly changes: readonly CatalogEntry[];
  readonly mark: JournalMark;
  readonly more: boolean;
}

/** The changes of one node's catalog since its start, or since it was emptied. */
export class CatalogJournal {
  readonly #id = crypto.randomUUID();
  readonly #last: RecordKey[] = [];
  #count = 0;

  /** Notes changes. Never throws. */
  add(keys: readonly RecordKey[]): void {
    this.#count += keys.length;
    this.#last.push(...keys);
    // Half of them go at once, since each removal moves the rest.
    if (this.#last.length > 2 * catalogJournalMax) this.#last.splice(0, catalogJournalMax);
  }

  /** The place after the last change. */
  get mark(): JournalMark {
    return [this.#id, this.#count];
  }

  /** The keys that changed after a mark; undefined when it is too old, or another journal's. */
  keysSince([id, from]: JournalMark): readonly RecordKey[] | undefined {
    const missed = this.#count - from;
    if (id !== this.#id || missed < 0 || missed > this.#last.length) return undefined;
    return this.#last.slice(this.#last.length - missed);
  }

  /**
   * Reads the entries of the keys that changed after a mark.
   * @returns undefined as keysSince() does. @throws as `read` does
   */
  since(
    mark: JournalMark,
    read: (key: RecordKey) => CatalogEntry | undefined,
  ): JournalPage | undefined {
    const missed = this.keysSince(mark);
    if (missed === undefined) return undefined;
    const keys = missed.slice(0, catalogPageEntriesMax);
    const distinct = new Map(keys.map((key) => [registerKey(key), key]));
    const entries = [...distinct.values()].flatMap((key) => read(key) ?? []);
    const changes = withinPage(entries);
    const told = changes.length < entries.length ? changes.length : keys.length;
    return { changes, mark: [mark[0], mark[1] + told], more: told < missed.length };
  }
}
