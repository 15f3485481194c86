// A map of strings in a temporary database, for collections that can grow with the number of files.

import { IndexDatabase } from "./packs/index_database.ts";

/** Like a Map, in insertion order. Methods throw if the temporary folder is full. */
export class DiskMap implements Disposable {
  readonly #database = new IndexDatabase();
  #size = 0;

  constructor() {
    this.#database.exec(
      "CREATE TEMP TABLE entry (number INTEGER PRIMARY KEY, key TEXT UNIQUE, value TEXT)",
    );
  }

  get size(): number {
    return this.#size;
  }

  get(key: string): string | undefined {
    if (this.#size === 0) return undefined;
    const sql = "SELECT value FROM entry WHERE key = ?";
    return this.#database.all<{ value: string }>(sql, key)[0]?.value;
  }

  has(key: string): boolean {
    return this.get(key) !== undefined;
  }

  /** Adds an entry, unless its key already has one. @returns whether it did */
  add(key: string, value = ""): boolean {
    if (this.has(key)) return false;
    this.#database.run("INSERT INTO entry (key, value) VALUES (?, ?)", key, value);
    this.#size++;
    return true;
  }

  /** @returns whether the key had an entry */
  delete(key: string): boolean {
    if (!this.has(key)) return false;
    this.#database.run("DELETE FROM entry WHERE key = ?", key);
    this.#size--;
    return true;
  }

  clear(): void {
    this.#database.run("DELETE FROM entry");
    this.#size = 0;
  }

  *keys(): Generator<string> {
    const sql = "SELECT number, key FROM entry WHERE true";
    for (const { key } of this.#database.scan<{ number: number; key: string }>(sql)) yield key;
  }

  [Symbol.dispose](): void {
    this.#database[Symbol.dispose]();
  }
}
