// The storage of a tab: an IndexedDB database, or memory where the browser offers none (private
// modes). Both have the same interface.

import { clear, createStore, delMany, get, keys, promisifyRequest, update } from "idb-keyval";
import { messageOf } from "../../shared/base/errors.ts";

/** Values by text key. When a change resolves, it is committed. */
export interface KeyValues {
  get(key: string): Promise<unknown>;
  /** All or none. @throws when the browser is full (QuotaExceededError) or lost the database */
  setMany(entries: readonly (readonly [string, unknown])[]): Promise<void>;
  delMany(keys: readonly string[]): Promise<void>;
  keys(): Promise<string[]>;
  /** The values of all keys that have this prefix. */
  startingWith(prefix: string): Promise<unknown[]>;
  /** Whether all of these keys exist. It reads no values. */
  hasAll(keys: readonly string[]): Promise<boolean>;
  /** Changes one value. No tab can write between the read and the write. */
  update(key: string, change: (old: unknown) => unknown): Promise<void>;
  clear(): Promise<void>;
  readonly kept: "indexeddb" | "memory";
}

/** IndexedDB under this name, or memory when it cannot be used. Never rejects. */
export async function openKeyValues(name: string, onLost?: () => void): Promise<KeyValues> {
  let values: KeyValues | undefined;
  try {
    values = databaseValues(name, onLost);
    // A test write, because some private modes fail only then.
    await values.setMany([["probe", 1]]);
    await values.delMany(["probe"]);
    return values;
  } catch (error) {
    // A full database still has the tab's identity and blocks. The page shows the other case.
    return values !== undefined && isStorageFull(error) ? values : memoryValues();
  }
}

/** Whether the browser has refused a write because the site's quota or the disk is full. */
export function isStorageFull(error: unknown): boolean {
  return error instanceof Error && error.name === "QuotaExceededError";
}

/** The message of an error. Chromium gives none for a full storage. */
export function reasonOf(error: unknown): string {
  return isStorageFull(error) ? "The browser's storage is full" : messageOf(error);
}

/**
 * IndexedDB under this name. It opens on first use, and can be read even if it is full. `onLost` is
 * called when the browser closes the database, as it does to delete it. The next use reopens it.
 */
export function databaseValues(name: string, onLost?: () => void): KeyValues {
  const opened = createStore(name, "values");
  const store: typeof opened = (mode, use) =>
    opened(mode, (table) => {
      if (onLost !== undefined) table.transaction.db.addEventListener("close", onLost);
      return use(table);
    });
  return {
    kept: "indexeddb",
    get: (key) => get<unknown>(key, store),
    setMany: (entries) =>
      store("readwrite", (table) =>
        new Promise<void>((resolve, reject) => {
          for (const [key, value] of entries) table.put(value, key);
          table.transaction.oncomplete = () => resolve();
          // The library's setMany() can reject before the transaction's error is set.
          table.transaction.onabort = () => reject(table.transaction.error);
        })),
    delMany: (some) => delMany([...some], store),
    keys: () => keys<string>(store),
    startingWith: (prefix) =>
      store(
        "readonly",
        (table) => promisifyRequest(table.getAll(IDBKeyRange.bound(prefix, `${prefix}\uffff`))),
      ),
    hasAll: (some) =>
      store("readonly", async (table) => {
        const found = await Promise.all(some.map((key) => promisifyRequest(table.getKey(key))));
        return !found.includes(undefined);
      }),
    update: (key, change) => update<unknown>(key, change, store),
    clear: () => clear(store),
  };
}

/** The same in memory; it ends with the tab. */
export function memoryValues(): KeyValues {
  const values = new Map<string, unknown>();
  const done = Promise.resolve();
  return {
    kept: "memory",
    get: (key) => Promise.resolve(values.get(key)),
    setMany(entries) {
      for (const [key, value] of entries) values.set(key, value);
      return done;
    },
    delMany(some) {
      for (const key of some) values.delete(key);
      return done;
    },
    keys: () => Promise.resolve([...values.keys()]),
    startingWith: (prefix) =>
      Promise.resolve([...values].flatMap(([key, value]) => key.startsWith(prefix) ? [value] : [])),
    hasAll: (some) => Promise.resolve(some.every((key) => values.has(key))),
    update(key, change) {
      values.set(key, change(values.get(key)));
      return done;
    },
    clear() {
      values.clear();
      return done;
    },
  };
}
