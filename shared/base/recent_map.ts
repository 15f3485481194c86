// A map that keeps the entries that were used last, up to a total size.

interface Kept<Item> {
  readonly item: Item;
  readonly size: number;
}

/** A map with a limit on the sum of its entries' sizes. No method throws. */
export class RecentMap<Key, Item> {
  readonly #sizeMax: number;
  /** The entry that was not used for longest is first. */
  readonly #kept = new Map<Key, Kept<Item>>();
  /** It stays where the last entry was dropped. A new one would first pass all dropped ones. */
  #eldest = this.#kept.keys();
  /** Uses since `#eldest` moved. V8 keeps all tables that a map has outgrown since then. */
  #uses = 0;
  #size = 0;
  /** Its entry is already last. Moving it again would make V8 rebuild the map often. */
  #newest: Key | undefined;

  /** @param sizeMax in the unit of the sizes given to set(); by default a number of entries */
  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  /** The number of entries. */
  get count(): number {
    return this.#kept.size;
  }

  /** The entry under a key, which counts as used now. */
  get(key: Key): Item | undefined {
    const kept = this.#kept.get(key);
    if (kept === undefined || key === this.#newest) return kept?.item;
    this.#kept.delete(key);
    this.#kept.set(key, kept);
    this.#newest = key;
    this.#noteUse();
    return kept.item;
  }

  /** Keeps an entry, and drops others until all fit. */
  set(key: Key, item: Item, size = 1): void {
    const old = this.#kept.get(key);
    if (old !== undefined && key !== this.#newest) this.#kept.delete(key);
    this.#kept.set(key, { item, size });
    this.#newest = key;
    this.#size += size - (old?.size ?? 0);
    this.#noteUse();
    while (this.#size > this.#sizeMax) {
      this.#uses = 0;
      const eldest = this.#eldest.next();
      if (eldest.done) this.#eldest = this.#kept.keys();
      else this.delete(eldest.value);
    }
  }

  /** The entry under a key. If there is none, it is created with the size 1. */
  getOrCreate(key: Key, create: () => Item): Item {
    let item = this.get(key);
    if (item === undefined) this.set(key, item = create());
    return item;
  }

  /** All entries, first the one that was not used for longest. */
  entries(): [Key, Item][] {
    return Array.from(this.#kept, ([key, { item }]) => [key, item]);
  }

  #noteUse(): void {
    if (++this.#uses <= this.#kept.size) return;
    this.#eldest = this.#kept.keys();
    this.#uses = 0;
  }

  delete(key: Key): void {
    this.#size -= this.#kept.get(key)?.size ?? 0;
    this.#kept.delete(key);
  }

  clear(): void {
    this.#kept.clear();
    // The old iterator would keep the old table alive, with all its entries.
    this.#eldest = this.#kept.keys();
    this.#size = 0;
  }
}
