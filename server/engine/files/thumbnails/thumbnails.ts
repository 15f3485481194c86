// Makes thumbnails on demand, one at a time and in a thread of its own, and keeps them by CID. It
// has no rule of access: callers bring a file that they were allowed to open.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { MiB } from "../../../../shared/base/limits.ts";
import {
  pictureBytesMax,
  thumbnailBudget,
  tileSide,
} from "../../../../shared/files/thumbnails/thumbnail_rules.ts";
import { Semaphore } from "../../../platform/work/semaphore.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import { WorkerClient } from "../../../platform/work/worker_client.ts";
import type { OpenFile } from "../read_results.ts";
import { ThumbnailCache } from "./thumbnail_cache.ts";
import type { ThumbnailOrder } from "./thumbnail_worker.ts";
import { join } from "node:path";

/** About 12,000 photos. */
const cacheBytesMax = 256 * MiB;
/** For each size of preview. They have their own caches, so that they evict no thumbnails. */
const previewCacheBytesMax = 64 * MiB;
const waitingMax = 256;
const decodeMsMax = 60_000;
/** Then the thread ends and frees its memory. */
const idleMs = 10_000;
const none = new Uint8Array(0);

type Picture = Pick<OpenFile, "read"> & {
  readonly info: Pick<OpenFile["info"], "cid" | "size">;
};

/** The finished and the pending pictures of one size. */
interface SizeClass {
  readonly shortSide: number;
  readonly cache: ThumbnailCache;
  readonly making: Map<Cid, Promise<Uint8Array>>;
}

/** The thumbnails of one node. */
export class Thumbnails {
  readonly #folder: string;
  readonly #classes = new Map<number, SizeClass>();
  readonly #budget: ReturnType<typeof thumbnailBudget>;
  /** Files in memory. One is decoded while the others arrive. */
  readonly #reads = new Semaphore(() => this.#budget.filesAtOnce);
  readonly #thread = new Semaphore(() => 1);
  #worker: WorkerClient<ThumbnailOrder, Uint8Array> | undefined;
  #idle: ReturnType<typeof setTimeout> | undefined;
  #isStopped = false;

  constructor(folder: string, memoryBytes: number = Infinity) {
    this.#budget = thumbnailBudget(memoryBytes);
    this.#folder = folder;
  }

  /**
   * A JPEG or PNG file; undefined if the file is no picture, is damaged or is over a limit.
   * @throws {SkyringError} busy, and as reading the file
   */
  async of(
    file: Picture,
    { signal, shortSide = tileSide }: {
      readonly signal?: AbortSignal;
      readonly shortSide?: number;
    } = {},
  ): Promise<Uint8Array | undefined> {
    if (file.info.size > pictureBytesMax) return undefined;
    const sizeClass = this.#classOf(shortSide);
    const bytes = await this.#known(file.info.cid, sizeClass) ??
      await this.#make(file, { sizeClass, signal });
    return bytes.length > 0 ? bytes : undefined;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#endThread();
    await Promise.allSettled(
      [...this.#classes.values()].flatMap(({ making }) => [...making.values()]),
    );
  }

  #classOf(shortSide: number): SizeClass {
    const known = this.#classes.get(shortSide);
    if (known !== undefined) return known;
    const cache = shortSide === tileSide
      ? new ThumbnailCache(this.#folder, cacheBytesMax)
      : new ThumbnailCache(join(this.#folder, String(shortSide)), previewCacheBytesMax);
    const created: SizeClass = { shortSide, cache, making: new Map() };
    this.#classes.set(shortSide, created);
    return created;
  }

  #known(cid: Cid, { making, cache }: SizeClass): Promise<Uint8Array | undefined> {
    return making.get(cid) ?? cache.get(cid);
  }

  async #make(
    file: Picture,
    { sizeClass, signal }: {
      readonly sizeClass: SizeClass;
      readonly signal: AbortSignal | undefined;
    },
  ): Promise<Uint8Array> {
    const { cid, size } = file.info;
    if (this.#reads.waiting >= waitingMax) {
      throw new SkyringError("busy", "Cannot make a thumbnail: too many requests are waiting", {
        retriable: true,
      });
    }
    return await this.#reads.run(async () => {
      signal?.throwIfAborted();
      const known = await this.#known(cid, sizeClass);
      if (known !== undefined) return known;
      const bytes = new Uint8Array(size);
      let at = 0;
      for await (const piece of file.read({ start: 0, end: size }, signal)) {
        bytes.set(piece, at);
        at += piece.length;
      }
      const making = sizeClass.making.get(cid) ??
        this.#decode(bytes, { ...sizeClass, cid }).finally(() => sizeClass.making.delete(cid));
      sizeClass.making.set(cid, making);
      return await making;
    });
  }

  async #decode(
    bytes: Uint8Array<ArrayBuffer>,
    { cid, cache, shortSide }: SizeClass & { readonly cid: Cid },
  ): Promise<Uint8Array> {
    return await this.#thread.run(async () => {
      // If the decoder ends the process, the next start does not try this picture again at once.
      if (!this.#isStopped) await cache.set(cid, none);
      if (this.#isStopped) {
        throw new SkyringError("stopped", "Cannot make a thumbnail: the node is stopping");
      }
      const thumbnail = await within(this.#ask(bytes, shortSide), decodeMsMax).catch(() =>
        undefined
      );
      if (thumbnail === undefined) this.#endThread();
      else if (thumbnail.length > 0) await cache.set(cid, thumbnail);
      if (this.#worker !== undefined) this.#idle = setTimeout(() => this.#endThread(), idleMs);
      return thumbnail ?? none;
    });
  }

  #ask(bytes: Uint8Array<ArrayBuffer>, shortSide: number): Promise<Uint8Array> {
    clearTimeout(this.#idle);
    this.#worker ??= new WorkerClient(new URL("./thumbnail_worker.ts", import.meta.url));
    const order: ThumbnailOrder = {
      file: bytes,
      shortSide,
      decodedBytes: this.#budget.decodedBytes,
    };
    return this.#worker.request(order, [bytes.buffer]);
  }

  #endThread(): void {
    clearTimeout(this.#idle);
    this.#worker?.stop();
    this.#worker = undefined;
  }
}
