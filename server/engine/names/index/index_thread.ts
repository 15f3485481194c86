// Sends requests to the index's worker, which starts on first use. Requests made in the same turn
// share a message, so a page for a member with many shares needs few round trips.

import { startThread } from "../../../platform/work/worker_client.ts";
import type { IndexReply, IndexRequest } from "./index_store.ts";

/** The main thread's end of the worker. */
export class IndexThread {
  #worker: Worker | undefined;
  readonly #unsent: IndexRequest[] = [];
  readonly #waiting: ((reply: IndexReply) => void)[] = [];

  /** Sends a request to the index worker, which runs requests in order. Never rejects. */
  handle(request: IndexRequest): Promise<IndexReply> {
    const worker = this.#worker ??= this.#start();
    if (this.#unsent.push(request) === 1) {
      queueMicrotask(() => worker.postMessage(this.#unsent.splice(0)));
    }
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Stops the worker, and fails all unanswered requests. */
  close(message = "the index is closed"): void {
    this.#worker?.terminate();
    this.#worker = undefined;
    for (const resolve of this.#waiting.splice(0)) resolve({ fault: "damaged", message });
  }

  #start(): Worker {
    const worker = startThread(new URL("./index_worker.ts", import.meta.url));
    worker.onmessage = ({ data }: MessageEvent<readonly IndexReply[]>) => {
      for (const reply of data) this.#waiting.shift()?.(reply);
    };
    worker.onerror = (event) => {
      event.preventDefault();
      this.close(event.message);
    };
    return worker;
  }
}
