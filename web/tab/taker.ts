// Takes blocks from nodes into the tab's store. It asks the least busy connected node first, then
// the others, then the page's own node over HTTP, which searches the whole pool. All bytes are
// checked before they are stored.
//
// Invariant: a download starts only if the store has space for its result, so a full tab is idle.

import { equals } from "uint8arrays/equals";
import { SkyringError } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { blockBytesMax } from "../../shared/base/limits.ts";
import type { BlockKind } from "../../shared/blocks/block_store.ts";
import { digestOf } from "../../shared/blocks/cid.ts";
import type { NodeApi } from "./node_api.ts";
import type { NodeLink } from "./node_link.ts";
import type { TabHash } from "./tab_hash.ts";
import type { TabStore } from "./tab_store.ts";

/** A phone on a slow connection takes 1 MiB in this time. */
const wantMs = 20_000;
/** Blocks on their way at the same time: 4 MiB of the usual size. */
const lanes = 16;
/** Blocks that have arrived and are being written. */
const writesMax = 32;

/** The result for one block. `absent`: no asked node had it. */
export type Taken = "held" | "full" | "absent";

/** Where blocks come from. */
export interface BlockSources {
  readonly hash: TabHash;
  readonly api: NodeApi;
  readonly links: () => readonly NodeLink[];
}

export interface TakerOptions extends BlockSources {
  readonly store: TabStore;
  readonly onTaken: (bytes: number) => void;
}

/** A block to take. */
export interface ToTake {
  readonly cid: Cid;
  readonly kind: BlockKind;
}

interface TakeOptions {
  readonly signal: AbortSignal;
  readonly anyWay: boolean;
}

/** Takes blocks for all jobs of a tab. */
export class Taker {
  readonly #options: TakerOptions;
  readonly #coming = new Set<Cid>();
  /** Downloads that the store does not count yet. Each may turn out to be the largest block. */
  readonly #downloads = new Set<Promise<unknown>>();

  constructor(options: TakerOptions) {
    this.#options = options;
  }

  /** Whether a block is on its way. */
  isComing(cid: Cid): boolean {
    return this.#coming.has(cid);
  }

  /** Whether the store has space to download this block. */
  hasRoomFor(cid: Cid): boolean {
    return this.#options.store.hasRoom(cid, (this.#downloads.size + 1) * blockBytesMax);
  }

  /**
   * Takes many blocks in order, several at once; stops early when `onEach` says so. @throws what
   * the store throws, after all running writes have ended
   */
  async takeAll(
    blocks: readonly ToTake[],
    options: TakeOptions & {
      readonly onEach: (block: ToTake, taken: Taken) => "go on" | "enough";
    },
  ): Promise<void> {
    let next = 0;
    let enough = false;
    let failure: { readonly error: unknown } | undefined;
    const writes = new Set<Promise<void>>();
    const settle = async (block: ToTake, written: Promise<Taken>) => {
      if (options.onEach(block, await written) === "enough") enough = true;
    };
    const lane = async () => {
      for (;;) {
        const block = blocks[next++];
        if (block === undefined || enough || options.signal.aborted) return;
        const { written } = await this.#begin(block, options);
        const write = settle(block, written).catch((error) => {
          failure ??= { error };
          enough = true;
        }).finally(() => writes.delete(write));
        writes.add(write);
        if (writes.size > writesMax) await Promise.race(writes);
      }
    };
    await Promise.all(Array.from({ length: Math.min(lanes, blocks.length) }, lane));
    await Promise.all(writes);
    if (failure !== undefined) throw failure.error;
  }

  /** Takes one block. `anyWay` also allows the page's own node. Rejects only for a bug. */
  async take(block: ToTake, options: TakeOptions): Promise<Taken> {
    return await (await this.#begin(block, options)).written;
  }

  /** Resolves when the bytes have arrived; `written` resolves when they are stored. */
  async #begin(block: ToTake, options: TakeOptions): Promise<{ written: Promise<Taken> }> {
    const { store } = this.#options;
    while (!store.has(block.cid) && !this.hasRoomFor(block.cid)) {
      if (this.#downloads.size === 0) return { written: Promise.resolve("full") };
      await Promise.race(this.#downloads);
    }
    if (store.has(block.cid)) return { written: Promise.resolve("held") };
    this.#coming.add(block.cid);
    const arrival = findBytes(block.cid, this.#options, options);
    const written = arrival.then(async (bytes): Promise<Taken> => {
      if (bytes === undefined) return "absent";
      this.#options.onTaken(bytes.length);
      return (await store.put(block.cid, bytes, block.kind)).ok ? "held" : "full";
    }).finally(() => this.#coming.delete(block.cid));
    // `written` reports an error.
    const download: Promise<unknown> = Promise.allSettled([arrival]).then(() =>
      this.#downloads.delete(download)
    );
    this.#downloads.add(download);
    await download;
    return { written };
  }
}

/**
 * The checked bytes of a block from a connected node; with `anyWay` also from the whole pool, by
 * the node's HTTP API. @returns undefined when nobody sent it. Rejects only for a bug.
 */
export async function findBytes(
  cid: Cid,
  sources: BlockSources,
  { signal, anyWay }: TakeOptions,
): Promise<Uint8Array | undefined> {
  for (const link of [...sources.links()].sort((one, other) => one.inFlight - other.inFlight)) {
    if (signal.aborted) return undefined;
    const answer = await link.want(cid, { timeoutMs: wantMs, signal });
    if (answer.kind === "block") return answer.bytes;
  }
  return anyWay ? await overHttp(cid, sources, signal) : undefined;
}

async function overHttp(
  cid: Cid,
  { api, hash }: BlockSources,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  try {
    const bytes = await api.block(cid, signal);
    const digest = await hash.whole(bytes);
    return equals(digest, digestOf(cid)) ? bytes : undefined;
  } catch (error) {
    // The node is away or busy. The next round asks it again.
    if (error instanceof SkyringError || signal.aborted) return undefined;
    throw error;
  }
}
