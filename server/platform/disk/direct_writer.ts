// Appends bytes to a file past the page cache (direct_io.ts), on a thread of its own.
//
//   pieces -> one aligned buffer:  | head | whole pages | tail |
//
// Only whole pages can be written directly. Head and tail go through the page cache.
// If the thread fails, the caller writes everything again, which exposes any disk error.

import { assert } from "../../../shared/base/assert.ts";
import { alignedMemory, hasDirectIo, pageBytes } from "./direct_io.ts";
import type { DirectAnswer, DirectMemory, DirectWrite } from "./direct_worker.ts";
import { hasSpareHandles } from "./disk_errors.ts";
import { ThreadMemory } from "./thread_memory.ts";

const idleMs = 10_000;
/** Fits a request with the longest path that Linux allows. */
const requestBytesMax = 16_384;
const wordBytes = 8;
/** Small enough to stay in the processor's cache. */
const stagingBytes = 16_384;

/** Bytes for the end of a file. */
export interface Appended {
  readonly path: string;
  /** The length of the file, or an earlier offset to overwrite it. */
  readonly offset: number;
  readonly pieces: readonly Uint8Array[];
  /** Writes at `offset` through the page cache. */
  readonly write: (bytes: Uint8Array) => Promise<void>;
}

/** Makes one append at a time. Its thread and memory are released when it is idle. */
export class DirectWriter {
  readonly #bytesMax: number;
  readonly #staging: Uint8Array = new Uint8Array(stagingBytes + wordBytes);
  #state: "unused" | "starting" | "ready" | "over" = hasDirectIo ? "unused" : "over";
  #worker: Worker | undefined;
  #requests: ThreadMemory | undefined;
  #pending: PromiseWithResolvers<DirectAnswer> | undefined;
  #started: Promise<DirectAnswer> | undefined;
  #buffer: Uint8Array = new Uint8Array(0);
  #idleTimer: ReturnType<typeof setTimeout> | undefined;

  /** @param bytesMax the most bytes of one append */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /**
   * Starts the thread, which takes about 70 ms. `path` is any file that may be read.
   * @returns whether it is ready @throws never
   */
  start(path: string): boolean {
    if (this.#state !== "unused") return this.#state === "ready";
    if (!hasSpareHandles(path)) return false;
    const buffer = alignedMemory(this.#bytesMax + pageBytes, { isShared: true });
    this.#state = buffer === undefined ? "over" : "starting";
    if (buffer === undefined) return false;
    this.#buffer = buffer;
    const requests = new SharedArrayBuffer(requestBytesMax);
    this.#requests = new ThreadMemory(requests);
    this.#worker = new Worker(new URL("./direct_worker.ts", import.meta.url), { type: "module" });
    this.#worker.onerror = (event) => {
      event.preventDefault();
      this.stop();
    };
    this.#worker.postMessage({ requests, buffer } satisfies DirectMemory);
    this.#started = this.#ask([]);
    return false;
  }

  /** Like start(), but waits for the thread. */
  async whenReady(path: string): Promise<boolean> {
    this.start(path);
    await this.#started;
    return this.#state === "ready";
  }

  /** Writes all pieces, without a sync. Call it only after start() was true. @throws as `write` */
  async append({ path, offset, pieces, write }: Appended): Promise<void> {
    assert(this.#state === "ready", "a direct write needs its thread");
    clearTimeout(this.#idleTimer);
    // Each byte has the same place in its page as in the file.
    const start = offset % pageBytes;
    let end = start;
    for (const piece of pieces) {
      this.#copy(piece, end);
      end += piece.length;
    }
    const bytes = this.#buffer.subarray(start, end);
    if (await this.#ask([path, offset, bytes.length]) !== "written") await write(bytes);
  }

  /** Ends the thread. Call it only while nothing is being written. @throws never */
  stop(): void {
    this.#release("over");
  }

  #release(state: "unused" | "over"): void {
    clearTimeout(this.#idleTimer);
    this.#state = state;
    this.#buffer = new Uint8Array(0);
    this.#worker?.terminate();
    // A failed thread never responds, so the caller must write through the page cache.
    this.#pending?.resolve("unsupported");
  }

  /** V8 copies into shared memory byte by byte, unless both sides have the same word alignment. */
  #copy(piece: Uint8Array, offset: number): void {
    const shift = offset % wordBytes;
    if (piece.byteOffset % wordBytes === shift) return this.#buffer.set(piece, offset);
    for (let at = 0; at < piece.length; at += stagingBytes) {
      const part = piece.subarray(at, at + stagingBytes);
      this.#staging.set(part, shift);
      this.#buffer.set(this.#staging.subarray(shift, shift + part.length), offset + at);
    }
  }

  async #ask(request: DirectWrite | []): Promise<DirectAnswer> {
    const { promise, resolve, reject } = this.#pending = Promise.withResolvers<DirectAnswer>();
    this.#requests?.ask(request).then(([reply]) => resolve(reply as DirectAnswer), reject);
    const answer = await promise;
    if (answer === "ready" && this.#state === "starting") this.#state = "ready";
    if (answer === "unsupported") this.stop();
    if (this.#state === "ready") {
      this.#idleTimer = setTimeout(() => this.#release("unused"), idleMs);
    }
    return answer;
  }
}
