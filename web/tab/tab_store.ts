// The blocks of a tab, in IndexedDB or memory. The index is in memory; it is made from the keys,
// which hold size and kind, so no blocks are read at the start. Writes share a transaction while
// the one before it runs.
//
// Blocks of files that the user keeps have priority. The others only help the pool, and the oldest
// of them are removed when space is needed. Every read checks the hash, because the browser's disk
// may have damaged the bytes. A block that exists nowhere else is never evicted.
//
// Invariant: stored bytes and bytes being written are together at most `quotaBytes`.

import { equals } from "uint8arrays/equals";
import type { Cid } from "../../shared/base/ids.ts";
import { blockBytesMax } from "../../shared/base/limits.ts";
import type { BlockKind, PutOutcome } from "../../shared/blocks/block_store.ts";
import { digestOf, parseCid } from "../../shared/blocks/cid.ts";
import type { ServedBlocks } from "../../shared/peer/block_server.ts";
import type { KeyValues } from "./key_values.ts";

/** Most bytes in one transaction, which are lost if it fails. */
const batchBytesMax = 8 * 1024 * 1024;

interface Held {
  readonly bytes: number;
  readonly kind: BlockKind;
}

interface Write extends Held {
  readonly cid: Cid;
  readonly content: Uint8Array;
  readonly done: PromiseWithResolvers<PutOutcome>;
}

/** What a tab stores now. */
export interface TabUse {
  readonly blocks: number;
  readonly bytes: number;
  readonly quotaBytes: number;
  /** The browser refused bytes although the quota had space for them. */
  readonly refused: boolean;
}

export interface TabStoreOptions {
  readonly values: KeyValues;
  readonly quotaBytes: number;
  readonly hash: (bytes: Uint8Array) => Promise<Uint8Array>;
}

/** The store; openTabStore() makes it. */
export class TabStore implements ServedBlocks {
  readonly #values: KeyValues;
  readonly #hash: TabStoreOptions["hash"];
  readonly #held = new Map<Cid, Held>();
  readonly #kept = new Set<Cid>();
  readonly #writes = new Map<Cid, Write>();
  #queue: Write[] = [];
  #flushing = false;
  #bytes = 0;
  #quotaBytes: number;
  /** The bytes that were stored when the browser refused more. */
  #ceilingBytes = Infinity;
  #sole: ReadonlySet<Cid> = new Set();

  constructor(options: TabStoreOptions, keys: readonly string[]) {
    this.#values = options.values;
    this.#hash = options.hash;
    this.#quotaBytes = options.quotaBytes;
    for (const key of keys) {
      const block = readKey(key);
      if (block === undefined) continue;
      this.#held.set(block.cid, { bytes: block.bytes, kind: block.kind });
      this.#bytes += block.bytes;
    }
  }

  has(cid: Cid): boolean {
    return this.#held.has(cid);
  }

  cids(): Cid[] {
    return [...this.#held.keys()];
  }

  sizeOf(cid: Cid): number | undefined {
    return this.#held.get(cid)?.bytes;
  }

  use(): TabUse {
    return {
      blocks: this.#held.size,
      bytes: this.#bytes,
      quotaBytes: this.#quotaBytes,
      refused: this.#ceilingBytes < this.#quotaBytes,
    };
  }

  /** Free bytes, if all blocks that only help the pool are removed. */
  roomFor(purpose: "pool" | "kept"): number {
    const free = this.#freeBytes;
    if (purpose === "pool") return free;
    let spare = 0;
    for (const [cid, { bytes }] of this.#held) if (this.#isSpare(cid)) spare += bytes;
    return free + spare;
  }

  /** Whether this many bytes of the block fit the limit, and what the browser has accepted. */
  hasRoom(cid: Cid, bytes: number): boolean {
    return bytes <= this.#freeBytes || this.#kept.has(cid) && bytes <= this.roomFor("kept");
  }

  /** Sets the blocks that exist nowhere else. @returns the bytes that they use here */
  protect(cids: Iterable<Cid>): number {
    this.#sole = new Set(cids);
    return [...this.#sole].reduce((sum, cid) => sum + (this.sizeOf(cid) ?? 0), 0);
  }

  /** Tries the whole limit again, after the browser has refused bytes. */
  forgetRefusal(): void {
    this.#ceilingBytes = Infinity;
  }

  /** The number of blocks that only help the pool. */
  get helping(): number {
    let count = 0;
    for (const cid of this.#held.keys()) if (!this.#kept.has(cid)) count += 1;
    return count;
  }

  /** Sets the blocks that belong to kept files. They may still be missing. */
  setKept(cids: Iterable<Cid>): void {
    this.#kept.clear();
    for (const cid of cids) this.#kept.add(cid);
  }

  keep(cids: Iterable<Cid>): void {
    for (const cid of cids) this.#kept.add(cid);
  }

  async put(cid: Cid, bytes: Uint8Array, kind: BlockKind): Promise<PutOutcome> {
    if (this.#held.has(cid)) return { ok: true, fresh: false };
    const under = this.#writes.get(cid);
    if (under !== undefined) {
      const outcome = await under.done.promise;
      return outcome.ok ? { ok: true, fresh: false } : outcome;
    }
    // Reserved before the first wait, so that two calls cannot use the same space.
    const [freeBytes, hasRoom] = [this.#quotaBytes - this.#bytes, this.hasRoom(cid, bytes.length)];
    // Bytes that are already here are worth another try after a refusal by the browser.
    if (!hasRoom && bytes.length > freeBytes) return { ok: false, code: "full", freeBytes };
    const freed = this.#letGo(this.#oldest(hasRoom ? bytes.length - this.#freeBytes : 0, "pool"));
    this.#bytes += bytes.length;
    // The database would store the whole buffer of a view.
    const content = bytes.length === bytes.buffer.byteLength ? bytes : bytes.slice();
    const done = Promise.withResolvers<PutOutcome>();
    const write: Write = { cid, content, bytes: bytes.length, kind, done };
    this.#writes.set(cid, write);
    this.#queue.push(write);
    void this.#flush();
    const [outcome] = await Promise.all([done.promise, freed]);
    return outcome;
  }

  async get(cid: Cid): Promise<Uint8Array | undefined> {
    const held = this.#held.get(cid);
    if (held === undefined) return undefined;
    const content = await this.#values.get(keyOf(cid, held));
    if (content instanceof Uint8Array && content.length === held.bytes) {
      if (equals(await this.#hash(content), digestOf(cid))) return content;
    }
    // The browser lost or damaged the block, so it is taken again like any missing one.
    await this.remove(cid);
    return undefined;
  }

  touch(_cids: readonly Cid[]): Promise<void> {
    return Promise.resolve(); // a tab needs no leases, because its copies are not counted
  }

  async remove(cid: Cid): Promise<void> {
    await this.#letGo([cid]);
  }

  /** Sets a new limit and removes what exceeds it, blocks that only help the pool first. */
  async resize(quotaBytes: number): Promise<void> {
    this.#quotaBytes = quotaBytes;
    this.forgetRefusal();
    const over = this.#bytes - quotaBytes;
    if (over > 0) await this.#letGo(this.#oldest(over, "all"));
  }

  /** Forgets the blocks that the browser has deleted. */
  async recount(): Promise<void> {
    const indexed = [...this.#held].map(([cid, held]) => ({ cid, key: keyOf(cid, held) }));
    const keys = new Set(await this.#values.keys());
    await this.#letGo(indexed.filter(({ key }) => !keys.has(key)).map(({ cid }) => cid));
    // The writes that the deletion has interrupted did not fail for lack of space.
    this.forgetRefusal();
  }

  /** Removes everything. */
  async clear(): Promise<void> {
    this.#held.clear();
    this.#kept.clear();
    for (const { done } of this.#queue) done.resolve({ ok: false, code: "full", freeBytes: 0 });
    this.#queue = [];
    this.#writes.clear();
    this.#bytes = 0;
    await this.#values.clear();
  }

  get #freeBytes(): number {
    return Math.min(this.#quotaBytes, this.#ceilingBytes) - this.#bytes;
  }

  #isSpare(cid: Cid): boolean {
    return !this.#kept.has(cid) && !this.#sole.has(cid);
  }

  /** The oldest blocks whose removal frees `bytes`; kept ones last, or not at all. */
  #oldest(bytes: number, which: "pool" | "all"): Cid[] {
    const chosen: Cid[] = [];
    let freed = 0;
    for (const kept of which === "all" ? [false, true] : [false]) {
      for (const [cid, held] of this.#held) {
        if (freed >= bytes) return chosen;
        if (this.#kept.has(cid) !== kept || this.#sole.has(cid)) continue;
        chosen.push(cid);
        freed += held.bytes;
      }
    }
    return chosen;
  }

  async #letGo(cids: readonly Cid[]): Promise<void> {
    const keys: string[] = [];
    for (const cid of cids) {
      const held = this.#held.get(cid);
      if (held === undefined) continue;
      this.#held.delete(cid);
      this.#bytes -= held.bytes;
      keys.push(keyOf(cid, held));
    }
    if (keys.length > 0) await this.#values.delMany(keys);
  }

  async #flush(): Promise<void> {
    if (this.#flushing) return;
    this.#flushing = true;
    let isNearlyFull = false;
    while (this.#queue.length > 0) {
      const batch = isNearlyFull ? this.#queue.splice(0, 1) : nextBatch(this.#queue);
      let failed = false;
      try {
        await this.#values.setMany(batch.map((write) => [keyOf(write.cid, write), write.content]));
      } catch {
        failed = true; // the device is full, although it promised more space
      }
      if (failed && batch.length > 1) {
        // Some of these blocks may still fit.
        isNearlyFull = true;
        this.#queue.unshift(...batch);
        continue;
      }
      for (const write of batch) this.#settle(write, failed);
      // Without this, each job would download blocks again that the browser then refuses.
      if (failed) {
        this.#ceilingBytes = [...this.#held.values()].reduce((sum, one) => sum + one.bytes, 0);
      }
    }
    this.#flushing = false;
  }

  #settle(write: Write, failed: boolean): void {
    const { cid, bytes, kind, done } = write;
    // The block was removed during the write.
    if (this.#writes.get(cid) !== write) {
      const gone = () => done.resolve({ ok: false, code: "full", freeBytes: 0 });
      this.#values.delMany([keyOf(cid, write)]).then(gone, done.reject);
      return;
    }
    this.#writes.delete(cid);
    if (failed) {
      this.#bytes -= bytes;
      return done.resolve({ ok: false, code: "full", freeBytes: 0 });
    }
    this.#held.set(cid, { bytes, kind });
    done.resolve({ ok: true, fresh: true });
  }
}

/** Opens the store over these values and indexes the blocks in them. */
export async function openTabStore(options: TabStoreOptions): Promise<TabStore> {
  const store = new TabStore(options, await options.values.keys());
  await store.resize(options.quotaBytes);
  return store;
}

function nextBatch(queue: Write[]): Write[] {
  const batch: Write[] = [];
  let bytes = 0;
  for (let next = queue[0]; next !== undefined; next = queue[0]) {
    if (batch.length > 0 && bytes + next.bytes > batchBytesMax) break;
    queue.shift();
    batch.push(next);
    bytes += next.bytes;
  }
  return batch;
}

function keyOf(cid: Cid, { bytes, kind }: Held): string {
  return `${cid}.${bytes}.${kind}`;
}

function readKey(key: string): (Held & { readonly cid: Cid }) | undefined {
  const match = /^([a-z2-7]+)\.(\d+)\.(leaf|inner)$/.exec(key);
  const parsed = parseCid(match?.[1] ?? "");
  const bytes = Number(match?.[2]);
  if (!parsed.ok || !(bytes <= blockBytesMax)) return undefined;
  return { cid: parsed.cid, bytes, kind: match?.[3] === "inner" ? "inner" : "leaf" };
}
