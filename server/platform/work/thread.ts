// The entry of a worker thread. A worker's module keeps its state inside the serve() function
// that it exports, so the simulator can run several instances on one thread.

/** The part of a worker's global scope that it uses to talk to its parent. */
export interface ThreadScope {
  onmessage: ((event: MessageEvent) => unknown) | null;
  postMessage(message: unknown, transfer?: ArrayBuffer[]): void;
  fetch: typeof fetch;
}

/** Calls `serve` if this thread is a worker. */
export function threadMain(serve: (scope: ThreadScope) => void): void {
  if ("WorkerGlobalScope" in globalThis) serve(globalThis as unknown as ThreadScope);
}
