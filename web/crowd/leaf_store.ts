// The leaves of one shared file, in an IndexedDB database just for crowd links. They are Blobs,
// which browsers keep on disk, so the page's memory does not grow with the file.
//
//   CID/used    when a page last used the file, in ms since the epoch
//   CID/0 ...   its leaves
//
// Invariant: the leaves before `have` are stored, and each has matched its CID.

import { equals } from "uint8arrays/equals";
import type { LeafList } from "../../shared/api/crowd_answers.ts";
import { asCid } from "../../shared/base/ids.ts";
import { digestOf } from "../../shared/blocks/cid.ts";
import type { KeyValues } from "../tab/key_values.ts";
import type { TabHash } from "../tab/tab_hash.ts";

/** A page that is open renews its mark this often. */
export const markEveryMs = 30_000;
/** Browsers run the timers of a hidden page as rarely as once a minute. */
export const abandonedMs = 180_000;

/** The browser has refused to store a leaf, or has lost one. */
export class StorageFailure extends Error {}

/** The leaves that a visitor has so far. */
export class LeafStore {
  readonly list: LeafList;
  readonly size: number;
  readonly #values: KeyValues;
  readonly #hash: TabHash["whole"];
  #have = 0;
  #haveBytes = 0;
  #isDeleted = false;
  #grown = Promise.withResolvers<void>();

  constructor(list: LeafList, ports: { values: KeyValues; hash: TabHash["whole"] }) {
    this.list = list;
    this.size = list.leaves.reduce((sum, { size }) => sum + size, 0);
    this.#values = ports.values;
    this.#hash = ports.hash;
  }

  /** The number of stored leaves. */
  get have(): number {
    return this.#have;
  }

  get haveBytes(): number {
    return this.#haveBytes;
  }

  get isComplete(): boolean {
    return this.#have === this.list.leaves.length;
  }

  /** Resolves when the next leaf has been stored. */
  grown(): Promise<void> {
    return this.#grown.promise;
  }

  /** Tells the sweep of other pages that this file is in use. @throws {StorageFailure} */
  async markUsed(): Promise<void> {
    await this.#put("used", Date.now());
  }

  /** Verifies the leaves of an earlier visit, up to the first one that is missing or damaged. */
  async resume(): Promise<void> {
    while (!this.isComplete) {
      const index = this.#have;
      const bytes = await this.read(index).catch(() => undefined);
      if (bytes === undefined || !await this.#matches(index, bytes)) return;
      this.#advance(index);
    }
  }

  /**
   * Cuts the file's bytes, from the start of the leaf `have` on, into leaves and stores them.
   * @returns false at the first leaf that does not match its CID
   * @throws {StorageFailure} and what `chunks` throws
   */
  async fill(
    chunks: AsyncIterable<Uint8Array>,
    onStored: (leaf: { readonly next: number; readonly newBytes: number }) => void,
  ): Promise<boolean> {
    const emptyLeaf = (index: number) => new Uint8Array(this.list.leaves[index]?.size ?? 0);
    let [index, leaf, filled] = [this.#have, emptyLeaf(this.#have), 0];
    for await (let chunk of chunks) {
      while (chunk.length > 0 && leaf.length > 0) {
        const part = chunk.subarray(0, leaf.length - filled);
        leaf.set(part, filled);
        [chunk, filled] = [chunk.subarray(part.length), filled + part.length];
        if (filled < leaf.length) break;
        if (!await this.#matches(index, leaf)) return false;
        await this.#put(index, new Blob([leaf]));
        onStored({ newBytes: this.#advance(index), next: ++index });
        [leaf, filled] = [emptyLeaf(index), 0];
      }
      if (leaf.length === 0) break;
    }
    return true;
  }

  /** The bytes of a stored leaf. @throws {StorageFailure} */
  async read(index: number): Promise<Uint8Array<ArrayBuffer>> {
    return new Uint8Array(await (await this.#blobOf(index)).arrayBuffer().catch(failStorage));
  }

  /** The whole file, without reading it into memory. @throws {StorageFailure} */
  async whole(): Promise<Blob> {
    const blobs = await Promise.all(this.list.leaves.map((_, index) => this.#blobOf(index)));
    return new Blob(blobs, { type: "application/octet-stream" });
  }

  /** Deletes all leaves. A write that is still on its way is dropped. */
  async delete(): Promise<void> {
    this.#isDeleted = true;
    await deleteFiles(this.#values, [this.list.cid]);
  }

  async #matches(index: number, bytes: Uint8Array): Promise<boolean> {
    const { cid = "" } = this.list.leaves[index] ?? {};
    return equals(await this.#hash(bytes), digestOf(asCid(cid)));
  }

  /** Returns the bytes gained: none if the previous source has just stored the same leaf. */
  #advance(index: number): number {
    if (index !== this.#have) return 0;
    const { size = 0 } = this.list.leaves[this.#have++] ?? {};
    this.#haveBytes += size;
    this.#grown.resolve();
    this.#grown = Promise.withResolvers();
    return size;
  }

  async #put(key: number | "used", value: Blob | number): Promise<void> {
    if (this.#isDeleted) return;
    await this.#values.setMany([[`${this.list.cid}/${key}`, value]]).catch(failStorage);
  }

  async #blobOf(index: number): Promise<Blob> {
    const blob = await this.#values.get(`${this.list.cid}/${index}`).catch(failStorage);
    const isWhole = blob instanceof Blob && blob.size === this.list.leaves[index]?.size;
    return isWhole ? blob : failStorage(`leaf ${index} is missing`);
  }
}

/** Deletes the files that no open page uses, except `kept`. @returns whether `kept` has leaves */
export async function sweep(values: KeyValues, kept: string): Promise<boolean> {
  const keys = await values.keys();
  const abandoned: string[] = [];
  for (const cid of new Set(keys.map(fileOf))) {
    const isUsed = Math.abs(Date.now() - Number(await values.get(`${cid}/used`))) < abandonedMs;
    if (cid !== kept && !isUsed) abandoned.push(cid);
  }
  await deleteFiles(values, abandoned);
  return keys.includes(`${kept}/0`);
}

/** Deletes all that is stored of these files. */
export async function deleteFiles(values: KeyValues, cids: readonly string[]): Promise<void> {
  await values.delMany((await values.keys()).filter((key) => cids.includes(fileOf(key))));
}

function fileOf(key: string): string {
  return key.split("/")[0] ?? "";
}

function failStorage(cause: unknown): never {
  throw new StorageFailure(`Cannot use the browser's storage: ${cause}`, { cause });
}
