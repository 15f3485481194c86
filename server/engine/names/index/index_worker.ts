// The thread that owns the file index. It answers requests in the order of their arrival.

import { type IndexRequest, IndexStore } from "./index_store.ts";
import { threadMain, type ThreadScope } from "../../../platform/work/thread.ts";

/** Answers the parent thread's messages. */
export function serve(scope: ThreadScope): void {
  const store = new IndexStore();
  scope.onmessage = ({ data }: MessageEvent<readonly IndexRequest[]>) =>
    scope.postMessage(data.map((request) => store.handle(request)));
}
threadMain(serve);
