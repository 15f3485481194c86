// Makes thumbnails on demand, one at a time and in a thread of its own, and keeps them by CID. It
// has no rule of access: callers bring a file that they were allowed to open.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { MiB } from "../../../../shared/base/limits.ts";
import {
  pictureBytesMax,
  thumbnailBudget,
} from "../../../../shared/files/thumbnails/thumbnail_rules.ts";
import { Semaphore } from "../../../platform/work/semaphore.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import { WorkerClient } from "../../../platform/work/worker_client.ts";
import type { OpenFile } from "../pool.ts";
import { ThumbnailCache } from "./thumbnail_cache.ts";
import type { ThumbnailOrder } from "./thumbnail_worker.ts";

/** About 12,000 photos. */
const cacheBytesMax = 256 * MiB;
const waitingMax = 256;
const decodeMsMax = 60_000;
/** Then the thread ends and frees its memory. */
const idleMs = 10_000;
const none = new Uint8Array(0);

type Picture = Pick<OpenFile, "read"> & {
  readonly info: Pick<OpenFile["info"], "cid" | "size">;
};

/** The thumbnails of one node. */
export class Thumbnails {
  readonly #cache: ThumbnailCache;
  readonly #budget: ReturnType<typeof thumbnailBudget>;
  /** Files in memory. One is decoded while the others arrive. */
  readonly #reads = new Semaphore(() => this.#budget.filesAtOnce);
  readonly #thread = new Semaphore(() => 1);
  readonly #making = new Map<Cid, Promise<Uint8Array>>();
  #worker: WorkerClient<ThumbnailOrder, Uint8Array> | undefined;
  #idle: ReturnType<typeof setTimeout> | undefined;
  #isStopped = false;

  constructor(folder: string, memoryBytes: number = Infinity) {
    this.#budget = thumbnailBudget(memoryBytes);
    this.#cache = new ThumbnailCache(folder, cacheBytesMax);
  }

  /**
   * A JPEG or PNG file; undefined if the file is no picture, is damaged or is over a limit.
   * @throws {SkyringError} busy, and as reading the file
   */
  async of(file: Picture, signal?: AbortSignal): Promise<Uint8Array | undefined> {
    if (file.info.size > pictureBytesMax) return undefined;
    const bytes = await this.#known(file.info.cid) ?? await this.#make(file, signal);
    return bytes.length > 0 ? bytes : undefined;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#endThread();
    await Promise.allSettled(this.#making.values());
  }

  #known(cid: Cid): Promise<Uint8Array | undefined> {
    return this.#making.get(cid) ?? this.#cache.get(cid);
  }

  async #make(file: Picture, signal: AbortSignal | undefined): Promise<Uint8Array> {
    const { cid, size } = file.info;
    if (this.#reads.waiting >= waitingMax) {
      throw new SkyringError("busy", "Cannot make a thumbnail: too many requests are waiting", {
        retriable: true,
      });
    }
    return await this.#reads.run(async () => {
      signal?.throwIfAborted();
      const known = await this.#known(cid);
      if (known !== undefined) return known;
      const bytes = new Uint8Array(size);
      let at = 0;
      for await (const piece of file.read({ start: 0, end: size }, signal)) {
        bytes.set(piece, at);
        at += piece.length;
      }
      const making = this.#making.get(cid) ??
        this.#decode(cid, bytes).finally(() => this.#making.delete(cid));
      this.#making.set(cid, making);
      return await making;
    });
  }

  async #decode(cid: Cid, bytes: Uint8Array<ArrayBuffer>): Promise<Uint8Array> {
    return await this.#thread.run(async () => {
      // If the decoder ends the process, the next start does not try this picture again at once.
      if (!this.#isStopped) await this.#cache.set(cid, none);
      if (this.#isStopped) {
        throw new SkyringError("stopped", "Cannot make a thumbnail: the node is stopping");
      }
      const thumbnail = await within(this.#ask(bytes), decodeMsMax).catch(() => undefined);
      if (thumbnail === undefined) this.#endThread();
      else if (thumbnail.length > 0) await this.#cache.set(cid, thumbnail);
      if (this.#worker !== undefined) this.#idle = setTimeout(() => this.#endThread(), idleMs);
      return thumbnail ?? none;
    });
  }

  #ask(bytes: Uint8Array<ArrayBuffer>): Promise<Uint8Array> {
    clearTimeout(this.#idle);
    this.#worker ??= new WorkerClient(new URL("./thumbnail_worker.ts", import.meta.url));
    const order: ThumbnailOrder = { file: bytes, decodedBytes: this.#budget.decodedBytes };
    return this.#worker.request(order, [bytes.buffer]);
  }

  #endThread(): void {
    clearTimeout(this.#idle);
    this.#worker?.stop();
    this.#worker = undefined;
  }
}
