/// <reference lib="webworker" />
// The other thread of thread_memory_test.ts. It answers with the question, last value first.

import { ThreadMemory } from "../../../../../server/platform/disk/thread_memory.ts";

(self as DedicatedWorkerGlobalScope).onmessage = ({ data }: MessageEvent<SharedArrayBuffer>) => {
  void new ThreadMemory(data).serve(
    (question) =>
      question.map((value) => value instanceof Uint8Array ? value.slice() : value).reverse(),
    () => true,
  );
};
