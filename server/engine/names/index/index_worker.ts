// The thread that owns the file index. It answers requests in the order of their arrival.

import { type IndexRequest, IndexStore } from "./index_store.ts";
import { threadMain } from "../../../platform/work/thread.ts";

export default threadMain((scope) => {
  const store = new IndexStore();
  scope.onmessage = ({ data }: MessageEvent<readonly IndexRequest[]>) =>
    scope.postMessage(data.map((request) => store.handle(request)));
});
