// A KeyFilter for the keys of a table, which a start need not wait for. The questions pay for it:
// every so many of them read one more page of keys. So an idle node reads nothing, and a small
// table is known at once.

import { KeyFilter } from "./key_filter.ts";

/** A key takes a tenth of the time of a question that goes to the table. */
const keysPerQuestion = 4;

/** Pages of a table's keys. If they end with "damaged", the filter never rules out a key. */
export type KeyPages = Iterator<readonly string[], "damaged" | void>;

/** Knows most keys that a table lacks, once it has read the table. */
export class TableFilter {
  readonly #filter: KeyFilter;
  #pages: KeyPages | undefined;
  #knowsAll = false;
  #keysRead = 0;
  /** Keys that were read and that no question has paid for yet. */
  #debt = 0;

  /**
   * @param pages all keys that the table has now, each page read when it is asked for. Later keys
   * come through add().
   * @param keys about how many there are
   * @throws as `pages`, and so does mayHave()
   */
  constructor(pages: KeyPages, keys = 0) {
    this.#filter = new KeyFilter(keys);
    this.#pages = pages;
    this.#readPage();
    this.#readPage();
  }

  /** Whether it has read all pages. */
  get knowsAll(): boolean {
    return this.#knowsAll;
  }

  add(key: string): void {
    this.#filter.add(key);
  }

  /** Whether the table may have a key. It is false only for keys that it lacks. */
  mayHave(key: string): boolean {
    if (this.#knowsAll) return this.#filter.mayHave(key);
    if ((this.#debt -= keysPerQuestion) <= 0) this.#readPage();
    return true;
  }

  #readPage(): void {
    const pages = this.#pages;
    this.#pages = undefined; // a generator that has thrown looks like one that has ended
    const page = pages?.next();
    if (page === undefined) return;
    if (page.done === true) {
      this.#knowsAll = page.value !== "damaged";
      return;
    }
    for (const key of page.value) this.#filter.add(key);
    this.#debt = page.value.length;
    if ((this.#keysRead += page.value.length) <= this.#filter.keysMax) this.#pages = pages;
  }
}
