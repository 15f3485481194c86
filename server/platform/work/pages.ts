// Gathers the items that are added together into a page, which one call then handles. Bulk work
// runs hundreds of changes side by side, and they reach each step at the same moment. A lone item
// is a page of one, and waits for nothing but the code that is running.

/** A batch of items that one call handles, and the result of that call. */
export interface Page<Item, Result> {
  readonly items: readonly Item[];
  readonly result: Promise<Result>;
}

export interface PagesOptions<Item, Result> {
  readonly run: (items: readonly [Item, ...Item[]]) => Promise<Result>;
  /** Whether an item may share a page with the first one. */
  readonly fits: (item: Item, first: Item) => boolean;
  readonly itemsMax: number;
}

/** The pages of one kind of work. */
export class Pages<Item, Result> {
  readonly #options: PagesOptions<Item, Result>;
  #open: { readonly items: [Item, ...Item[]]; readonly result: Promise<Result> } | undefined;

  constructor(options: PagesOptions<Item, Result>) {
    this.#options = options;
  }

  /** Appends an item to a page. Its result rejects as `run` does, so the caller must handle it. */
  add(item: Item): Page<Item, Result> {
    const { run, fits, itemsMax } = this.#options;
    const open = this.#open;
    if (open !== undefined && open.items.length < itemsMax && fits(item, open.items[0])) {
      open.items.push(item);
      return open;
    }
    const items: [Item, ...Item[]] = [item];
    const result = Promise.resolve().then(() => {
      if (this.#open?.items === items) this.#open = undefined;
      return run(items);
    });
    return this.#open = { items, result };
  }
}
