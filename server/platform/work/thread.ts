// The entry of a worker thread. A worker's module keeps its state inside the function that it
// exports by default, so the simulator can run several instances on one thread.

/** The part of a worker's global scope that it uses to talk to its parent. */
export interface ThreadScope {
  onmessage: ((event: MessageEvent) => unknown) | null;
  postMessage(message: unknown, transfer?: ArrayBuffer[]): void;
  fetch: typeof fetch;
}

/** Calls `serve` if this thread is a worker. @returns `serve`, for the module's default export */
export function threadMain(serve: (scope: ThreadScope) => void): typeof serve {
  if ("WorkerGlobalScope" in globalThis) serve(globalThis as unknown as ThreadScope);
  return serve;
}
