/// <reference lib="webworker" />
// The thread that owns the file index. It answers requests in the order of their arrival.

import { type IndexRequest, IndexStore } from "./index_store.ts";

if (typeof WorkerGlobalScope !== "undefined" && self instanceof WorkerGlobalScope) {
  const [scope, store] = [self as DedicatedWorkerGlobalScope, new IndexStore()];
  scope.onmessage = ({ data }: MessageEvent<readonly IndexRequest[]>) =>
    scope.postMessage(data.map((request) => store.handle(request)));
}
