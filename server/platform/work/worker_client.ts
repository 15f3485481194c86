// The parent's end of a worker thread that sends one reply to each request, in order.

import { quickestThreadOf } from "../program/built_node.ts";

/** Starts a thread that runs this source file. */
export function startThread(module: URL): Worker {
  return new Worker(quickestThreadOf(module), { type: "module" });
}

/** Owns a worker. An uncaught error in the worker stops it. */
export class WorkerClient<Request, Reply> {
  readonly #worker: Worker;
  readonly #pending: PromiseWithResolvers<Reply>[] = [];
  #failure: Error | undefined;

  constructor(module: URL) {
    this.#worker = startThread(module);
    this.#worker.onmessage = ({ data }: MessageEvent<Reply>) =>
      this.#pending.shift()?.resolve(data);
    this.#worker.onerror = (event) => {
      event.preventDefault();
      this.stop(event.message);
    };
  }

  get isStopped(): boolean {
    return this.#failure !== undefined;
  }

  /** Sends a request. @throws {Error} with the reason, if the worker stops before it replies */
  request(request: Request, transfer: ArrayBuffer[] = []): Promise<Reply> {
    const reply = Promise.withResolvers<Reply>();
    // A caller with several requests in flight may await only the first that fails.
    reply.promise.catch(() => undefined);
    if (this.#failure !== undefined) reply.reject(this.#failure);
    else {
      this.#worker.postMessage(request, transfer);
      this.#pending.push(reply);
    }
    return reply.promise;
  }

  /** Terminates the worker, and fails all pending and later requests. */
  stop(reason: string = "the thread was stopped"): void {
    if (this.#failure !== undefined) return;
    this.#failure = new Error(reason);
    this.#worker.terminate();
    for (const { reject } of this.#pending.splice(0)) reject(this.#failure);
  }
}
