// The main thread's end of database_worker.ts. A thread takes about 10 MiB, so an idle one can be
// suspended: it ends, and the next request starts another. The reading connection keeps the
// write-ahead log open meanwhile, so neither step writes to the disk.

import { startThread } from "../work/worker_client.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import type { Opened, Opening } from "./database_messages.ts";
import { hasSpareHandles } from "./disk_errors.ts";
import { type SqlValue, ThreadMemory } from "./thread_memory.ts";

/** How long a suspended thread waits for the file handles that it needs to start. */
const handleRetries = { countMax: 300, pauseMs: 200 };

/** Runs one request at a time. */
export class WriterThread {
  /** Called after an uncaught error in the thread. Its request gets no response. */
  onCrash: (message: string) => void = () => {};
  readonly #opening: Opening;
  readonly #memory: ThreadMemory;
  #worker: Worker | undefined;
  #suspended: Promise<void> | undefined;

  constructor(opening: Opening) {
    this.#opening = opening;
    this.#memory = new ThreadMemory(opening.memory);
  }

  /** Starts the thread, which opens the database. */
  start(): Promise<Opened> {
    const isResumed = this.#worker !== undefined;
    const worker = this.#worker = startThread(new URL("./database_worker.ts", import.meta.url));
    worker.postMessage({ ...this.#opening, isResumed } satisfies Opening);
    return new Promise((resolve) => {
      worker.onmessage = ({ data }: MessageEvent<Opened>) => resolve(data);
      worker.onerror = (event) => {
        event.preventDefault();
        resolve({ kind: "refused", failure: { kind: "disk", message: event.message } });
        this.onCrash(event.message);
      };
    });
  }

  /** @throws as ThreadMemory.ask(), or if the database cannot be opened again */
  ask(request: readonly SqlValue[]): Promise<SqlValue[]> {
    if (this.#suspended === undefined) return this.#memory.ask(request);
    return this.#resume().then(() => this.#memory.ask(request));
  }

  /** Call it only between requests. */
  suspend(): void {
    this.#suspended ??= this.#memory.ask(["suspend"]).then(() => this.terminate());
  }

  terminate(): void {
    this.#worker?.terminate();
  }

  async #resume(): Promise<void> {
    await this.#suspended;
    const { path } = this.#opening;
    // SQLite would replace a deleted file with an empty one, while the reader keeps the old one.
    await Promise.all(["", "-wal"].map((ending) => Deno.stat(path + ending)));
    // Closing a handle of the database file itself would release SQLite's locks.
    for (let retries = 0; !hasSpareHandles(`${path}-wal`); retries++) {
      if (retries === handleRetries.countMax) throw new Error("too many open files");
      await waitFor(handleRetries.pauseMs);
    }
    const opened = await this.start();
    if (opened.kind === "refused") throw new Error(opened.failure.message);
    this.#suspended = undefined;
  }
}
