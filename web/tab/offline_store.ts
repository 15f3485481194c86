// The files that a user keeps in this browser. Pages, the service worker and the seeding worker
// use this store at the same time, so it caches nothing.
//
// It has a database of its own: seeding must never evict these blocks, and a logout must remove
// all of them, with their names, in one transaction.
//
// Invariant: a version is recorded as `stored` only after all of its blocks have been written.

import { equals } from "uint8arrays/equals";
import { SkyringError, undefinedIf } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { digestOf } from "../../shared/blocks/cid.ts";
import { hashPieces } from "../client/checked_download.ts";
import { type Content, partsOf } from "./file_parts.ts";
import { databaseValues, type KeyValues } from "./key_values.ts";

/** The name of the database, and of the channel on which its changes are announced. */
export const offlineName = "skyring-offline";
// web/dashboard/login.ts deletes all keys that sort before the state's.
const [stateKey, filePrefix, blockPrefix] = ["state", "file ", "block "];

/** A file that the user chose to keep, or a folder with its trailing slash. */
export interface Mark {
  readonly name: string;
  /** The logical time from which to follow renames of its folder. */
  readonly since?: number | undefined;
}

export interface OfflineState {
  /** The user's ID, or "" for the admin token. */
  readonly owner: string;
  /** Part of each file's URL, so that other sites cannot probe which files are kept. */
  readonly secret: string;
  readonly marks: readonly Mark[];
  /** The change feed position that the file records reflect. Without it, they are listed again. */
  readonly cursor?: string | undefined;
  /** True from the end of the owner's session until their next login. */
  readonly isLoggedOut?: boolean;
  /** The size of a file that did not fit. Files at least as large wait until the user retries. */
  readonly refusedBytes?: number | undefined;
}

/** A complete version, with the size of each of its blocks. */
export interface StoredVersion extends Content {
  readonly blocks: ReadonlyMap<Cid, number>;
}

/** A file's latest known version in the pool. `stored` is older while an update is incomplete. */
export interface OfflineFile extends Content {
  readonly name: string;
  readonly id?: string | undefined;
  readonly stored?: StoredVersion | undefined;
}

/** Whether bytes are the block with this CID. */
export async function matchesCid(cid: Cid, bytes: Uint8Array): Promise<boolean> {
  return equals(await hashPieces([bytes]), digestOf(cid));
}

/** Typed access to the database. Writes throw QuotaExceededError if the browser is full. */
export class OfflineStore {
  readonly #values: KeyValues;

  constructor(values: KeyValues = databaseValues(offlineName)) {
    this.#values = values;
  }

  /** Returns undefined if this browser keeps nothing. */
  async state(): Promise<OfflineState | undefined> {
    return await this.#values.get(stateKey) as OfflineState | undefined;
  }

  /** Changes the state atomically. An empty store stays empty unless `initial` is given. */
  change(
    edit: (old: OfflineState) => Partial<OfflineState>,
    initial?: OfflineState,
  ): Promise<void> {
    return this.#values.update(stateKey, (saved) => {
      const old = saved as OfflineState | undefined ?? initial;
      return old && { ...old, ...edit(old) };
    });
  }

  async file(name: string): Promise<OfflineFile | undefined> {
    return await this.#values.get(filePrefix + name) as OfflineFile | undefined;
  }

  async files(): Promise<OfflineFile[]> {
    return await this.#values.startingWith(filePrefix) as OfflineFile[];
  }

  save(files: readonly OfflineFile[]): Promise<void> {
    return this.#values.setMany(files.map((file) => [filePrefix + file.name, file]));
  }

  /** Removes records. sweep() then frees their blocks. */
  remove(files: readonly OfflineFile[]): Promise<void> {
    return this.#values.delMany(files.map(({ name }) => filePrefix + name));
  }

  hasBlocks(cids: Iterable<Cid>): Promise<boolean> {
    return this.#values.hasAll([...cids].map((cid) => blockPrefix + cid));
  }

  /** Stores a block that the caller has verified. */
  putBlock(cid: Cid, bytes: Uint8Array): Promise<void> {
    // The database would store the whole buffer of a view.
    const content = bytes.length === bytes.buffer.byteLength ? bytes : bytes.slice();
    return this.#values.setMany([[blockPrefix + cid, content]]);
  }

  /** Reads and verifies a block. A corrupt one is deleted. @throws {SkyringError} unavailable */
  async block(cid: Cid): Promise<Uint8Array> {
    const bytes = await this.#values.get(blockPrefix + cid);
    if (bytes instanceof Uint8Array && await matchesCid(cid, bytes)) return bytes;
    if (bytes !== undefined) await this.#values.delMany([blockPrefix + cid]);
    throw new SkyringError("unavailable", "Cannot read the file: the browser has lost part of it");
  }

  /** Yields verified content, one block at a time. @throws as block() */
  async *read(content: Content): AsyncGenerator<Uint8Array> {
    for await (const part of partsOf(content, (cid) => this.block(cid))) {
      if (part.kind === "data") yield part.bytes;
      else yield (await this.block(part.cid)).subarray(part.from, part.to);
    }
  }

  /**
   * Deletes the blocks that no file needs. Partial downloads of files smaller than `refusedBytes`
   * stay, so that they can resume. @returns the files whose latest version is not complete
   */
  async sweep(refusedBytes = Infinity): Promise<OfflineFile[]> {
    const keys = (await this.#values.keys()).filter((key) => key.startsWith(blockPrefix));
    const [present, unused] = [new Set(keys), new Set(keys)];
    const retain = (cid: Cid) => unused.delete(blockPrefix + cid);
    const incomplete: OfflineFile[] = [];
    for (const file of await this.files()) {
      const blocks = [...file.stored?.blocks.keys() ?? []];
      blocks.forEach(retain);
      const isIntact = blocks.every((cid) => present.has(blockPrefix + cid));
      if (isIntact && file.stored?.cid === file.cid) continue;
      incomplete.push(file);
      if (file.size >= refusedBytes || !present.has(blockPrefix + file.cid)) continue;
      await undefinedIf((error) => error instanceof SkyringError, this.#visit(file, retain));
    }
    await this.#values.delMany([...unused]);
    return incomplete;
  }

  /** Removes all files and blocks at the end of a session. The marks stay. */
  async removeFiles(): Promise<void> {
    const reset = () => this.change(() => ({ isLoggedOut: true, cursor: undefined }));
    // The cursor must not outlast the records, but a full store accepts writes only without them.
    await reset().catch(() => undefined);
    await this.#values.delMany((await this.#values.keys()).filter((key) => key !== stateKey));
    await reset();
  }

  clear(): Promise<void> {
    return this.#values.clear();
  }

  async #visit(content: Content, visit: (cid: Cid) => void): Promise<void> {
    const parts = partsOf(content, (cid) => {
      visit(cid);
      return this.block(cid);
    });
    for await (const part of parts) if (part.kind === "leaf") visit(part.cid);
  }
}
