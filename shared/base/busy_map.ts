// A map for work that is under way: its entries come and go thousands of times a second.
//
// A plain Map is replaced again and again inside V8, and each old table points to its entries and
// to the next table. Once one table is in the old generation, all later entries outlive their work
// until a full collection. So this map empties an entry before it deletes it.

/** Items by key, in the order of their first set(). No method throws. */
export class BusyMap<Key, Item> {
  readonly #entries = new Map<Key, { item: Item | undefined }>();

  get size(): number {
    return this.#entries.size;
  }

  get(key: Key): Item | undefined {
    return this.#entries.get(key)?.item;
  }

  set(key: Key, item: Item): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) this.#entries.set(key, { item });
    else entry.item = item;
  }

  /** Deletes an entry. @returns its item */
  take(key: Key): Item | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined) return undefined;
    const { item } = entry;
    entry.item = undefined;
    this.#entries.delete(key);
    return item;
  }

  /** All items now. */
  items(): Item[] {
    return Array.from(this.#entries.values(), ({ item }) => item as Item);
  }

  /** Deletes all entries. @returns their items */
  takeAll(): Item[] {
    return [...this.#entries.keys()].map((key) => this.take(key) as Item);
  }
}
