// Compares a file with what the pool already has under its name, before the dashboard uploads it.
//
// The browser hashes the file, and compares it with the block hashes of the stored one. It uses
// only requests that need read permission, and sends no hash, so a user learns nothing about files
// that they cannot read.

import { fileApi } from "../../../shared/api/endpoints/file_endpoints.ts";
import { callApi, requestFor } from "../../client/api_call.ts";
import { PoolVersion, readerOf } from "../../client/changed_leaves.ts";
import { blockOf } from "../../client/checked_download.ts";
import type { Connection } from "../../client/connection.ts";
import { doubtsOf, readFileInfo } from "../../client/file_info.ts";
import { hasCode } from "../../../shared/base/errors.ts";
import { numberedName } from "../../../shared/base/paths.ts";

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

/**
 * "damaged" is an identical file with an unavailable block, which an upload repairs.
 * "unknown" means that the comparison failed.
 */
export type Comparison =
  | { readonly kind: "absent" }
  | { readonly kind: "unknown" }
  | { readonly kind: "identical" | "damaged" | "different"; readonly stored: StoredFile };

interface Candidate {
  readonly stored: StoredFile;
  readonly signal: AbortSignal;
}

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
      const result = await this.#enqueue(file, { stored, signal });
      if (result.kind !== "different") return result;
      for await (const copies of this.#numberedCopies(name)) {
        if (copies.every(({ stored }) => stored === undefined)) break;
        for (const { stored } of copies) {
          const copy = stored && await this.#enqueue(file, { stored, signal });
          if (copy !== undefined && copy.kind !== "different") return copy;
        }
      }
      return result;
    } catch {
      return { kind: "unknown" };
    }
  }

  /** Reserves the first unused name of the form "a (2).jpg"; undefined if a lookup fails. */
  async claimNumbered(name: string): Promise<string | undefined> {
    try {
      for await (const copies of this.#numberedCopies(name)) {
        const free = copies.find((copy) => !copy.stored && !this.#claimed.has(copy.name));
        if (free === undefined) continue;
        this.#claimed.add(free.name);
        return free.name;
      }
    } catch {
      return undefined;
    }
  }

  /** Yields ever larger groups, because a phone may give hundreds of photos the same name. */
  async *#numberedCopies(
    original: string,
  ): AsyncGenerator<{ readonly name: string; readonly stored: StoredFile | undefined }[]> {
    for (let first = 2, count = firstCandidates;; first += count, count *= 2) {
      yield await Promise.all(Array.from({ length: count }, async (_, index) => {
        const name = numberedName(original, first + index);
        return { name, stored: await this.#find(name) };
      }));
    }
  }

  #enqueue(file: Blob, { stored, signal }: Candidate): Promise<Comparison> {
    if (file.size !== stored.size) return Promise.resolve({ kind: "different", stored });
    const result = Promise.resolve(this.#queues.shift())
      .then(() => this.#compareContent(file, { stored, signal }));
    this.#queues.push(result.catch(() => undefined));
    return result;
  }

  async #compareContent(file: Blob, { stored, signal }: Candidate): Promise<Comparison> {
    signal.throwIfAborted();
    const version = new PoolVersion(stored, (cid) => blockOf(this.#connection, cid, { signal }));
    const isEqual = await version.equals(async (leaf) => {
      signal.throwIfAborted();
      const pieces = await readerOf(file)(leaf);
      if (pieces === undefined) throw new Error("Cannot read the chosen file");
      return pieces;
    }).catch((error) => {
      // The stored file has lost its list of blocks, so the user must be able to replace it.
      if (hasCode(error, "not_found", "unavailable")) return false;
      throw error;
    });
    if (!isEqual) return { kind: "different", stored };
    // Users delete what is reported as stored, so confirm that the file and all its blocks exist.
    const target = { params: { name: stored.name }, query: { view: "info" } } as const;
    const request = requestFor(fileApi.getFile, { ...target, signal, stale: true });
    const { value, headers } = await this.#connection.askJson(...request);
    const info = readFileInfo(value);
    if (doubtsOf(headers).stale || info.cid !== stored.cid) return { kind: "unknown" };
    return { kind: info.replicas.least > 0 ? "identical" : "damaged", stored };
  }

  /** Adds the name to the next lookup. One lookup runs at a time. */
  async #find(given: string): Promise<StoredFile | undefined> {
    const name = given.normalize("NFC");
    if (this.#pending === undefined || this.#pending.names.size >= namesPerLookup) {
      const names = new Set<string>();
      const files = this.#lastLookup.then(() => {
        if (this.#pending?.names === names) this.#pending = undefined;
        return this.#lookUp([...names]);
      });
      this.#lastLookup = files.catch(() => undefined);
      this.#pending = { names, files };
    }
    this.#pending.names.add(name);
    return (await this.#pending.files).get(name);
  }

  async #lookUp(names: readonly string[]): Promise<ReadonlyMap<string, StoredFile>> {
    const { items } = await callApi(this.#connection, fileApi.findFiles, {
      json: { names },
      // A match is confirmed through a quorum before it counts as stored.
      stale: true,
      isRepeatable: true,
    });
    return new Map(items.map((file) => [file.name, file]));
  }
}
