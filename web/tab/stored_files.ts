// Compares a file with what the pool already has under its name, before the dashboard uploads it.
//
// The browser hashes the file, and compares it with the block hashes of the stored one. It uses
// only requests that need read permission, and sends no hash, so a user learns nothing about files
// that they cannot read.

import { PoolVersion, readerOf } from "../client/changed_leaves.ts";
import { blockOf } from "../client/checked_download.ts";
import type { Connection } from "../client/connection.ts";

const namesPerLookup = 500;
/** How many numbered names, from "a (2).jpg" on, are looked up at first. */
const firstCandidates = 4;
/** A few comparisons at once hide the round trips, and leave connections for the uploads. */
const comparisonsAtOnce = 2;

interface StoredFile {
  readonly name: string;
  readonly cid: string;
  readonly size: number;
}

/** "absent" also covers a failed lookup: the upload's precondition still protects a stored file. */
export type Comparison =
  | { readonly kind: "absent" | "different" }
  | { readonly kind: "identical"; readonly name: string };

interface Lookup {
  readonly names: Set<string>;
  readonly files: Promise<ReadonlyMap<string, StoredFile>>;
}

/** The pool's files, as one page sees them. No method rejects. */
export class StoredFiles {
  readonly #connection: Connection;
  /** The next lookup, which still accepts names. */
  #pending: Lookup | undefined;
  #lastLookup: Promise<unknown> = Promise.resolve();
  /** The last comparison of each queue. */
  readonly #queues: Promise<unknown>[] = Array.from(
    { length: comparisonsAtOnce },
    () => Promise.resolve(),
  );
  /** Numbered names that this page has chosen. Their uploads may not have finished. */
  readonly #claimed = new Set<string>();

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Compares a file with the one of this name, and with the numbered copies from "Keep both". */
  async compare(
    file: Blob,
    { name, signal }: { readonly name: string; readonly signal: AbortSignal },
  ): Promise<Comparison> {
    try {
      const stored = await this.#find(name);
      if (stored === undefined) return { kind: "absent" };
      if (await this.#equals(file, { stored, signal })) return { kind: "identical", name };
      for await (const copies of this.#numberedCopies(name)) {
        if (copies.every(({ stored }) => stored === undefined)) break;
        for (const { name, stored } of copies) {
          if (stored && await this.#equals(file, { stored, signal })) {
            return { kind: "identical", name };
          }
        }
      }
      return { kind: "different" };
    } catch {
      return { kind: "absent" }; // The upload reports the error if it persists.
    }
  }

  /** Reserves the first unused name of the form "a (2).jpg". */
  async claimNumbered(name: string): Promise<string> {
    for await (const copies of this.#numberedCopies(name)) {
      const free = copies.find((copy) =>
        copy.stored === undefined && !this.#claimed.has(copy.name)
      );
      if (free === undefined) continue;
      this.#claimed.add(free.name);
      return free.name;
    }
    throw new Error("unreachable: the numbered names never end");
  }

  /** Yields ever larger groups, because a phone may give hundreds of photos the same name. */
  async *#numberedCopies(
    original: string,
  ): AsyncGenerator<{ readonly name: string; readonly stored: StoredFile | undefined }[]> {
    for (let first = 2, count = firstCandidates;; first += count, count *= 2) {
      yield await Promise.all(Array.from({ length: count }, async (_, index) => {
        const name = numbered(original, first + index);
        return { name, stored: await this.#find(name) };
      }));
    }
  }

  #equals(
    file: Blob,
    { stored, signal }: { readonly stored: StoredFile; readonly signal: AbortSignal },
  ): Promise<boolean | undefined> {
    if (file.size !== stored.size) return Promise.resolve(false);
    const result = Promise.resolve(this.#queues.shift()).then(() => {
      signal.throwIfAborted();
      const version = new PoolVersion(stored, (cid) => blockOf(this.#connection, cid, { signal }));
      return version.equals(async (leaf) => {
        signal.throwIfAborted();
        const pieces = await readerOf(file)(leaf);
        if (pieces === undefined) throw new Error("Cannot read the chosen file");
        return pieces;
      });
    });
    this.#queues.push(result.catch(() => undefined));
    return result;
  }

  /** Adds the name to the next lookup. One lookup runs at a time. */
  async #find(given: string): Promise<StoredFile | undefined> {
    const name = given.normalize("NFC");
    if (this.#pending === undefined || this.#pending.names.size >= namesPerLookup) {
      const names = new Set<string>();
      const files = this.#lastLookup.then(() => {
        if (this.#pending?.names === names) this.#pending = undefined;
        return this.#lookUp([...names]).catch(() => new Map<string, StoredFile>());
      });
      this.#lastLookup = files;
      this.#pending = { names, files };
    }
    this.#pending.names.add(name);
    return (await this.#pending.files).get(name);
  }

  async #lookUp(names: readonly string[]): Promise<ReadonlyMap<string, StoredFile>> {
    const { headers, value } = await this.#connection.askJson("POST", "/api/files", {
      json: { names },
      isRepeatable: true,
    });
    const { items } = value as { readonly items: readonly StoredFile[] };
    // A stale result may list a deleted file, which must never be reported as already stored.
    if (headers.has("skyring-stale")) return new Map();
    return new Map(items.map((file) => [file.name, file]));
  }
}

function numbered(name: string, number: number): string {
  const dot = name.lastIndexOf(".");
  const cut = dot > name.lastIndexOf("/") + 1 ? dot : name.length;
  return `${name.slice(0, cut)} (${number})${name.slice(cut)}`;
}
