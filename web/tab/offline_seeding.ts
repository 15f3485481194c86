// Lets a seeding tab serve the blocks of offline files too, without storing them twice.

import { undefinedIf } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import type { ServedBlocks } from "../../shared/peer/block_server.ts";
import { offlineName, OfflineStore } from "./offline_store.ts";

/** Adds the offline files' blocks to `own`, and follows their changes until `signal` aborts. */
export function withOfflineBlocks(own: ServedBlocks, signal: AbortSignal): ServedBlocks {
  const store = new OfflineStore();
  let sizes = new Map<Cid, number>();
  const index = async () => {
    const files = await store.files().catch(() => []); // The browser may lack IndexedDB.
    sizes = new Map(files.flatMap(({ stored }) => [...stored?.blocks ?? []]));
  };
  const channel = new BroadcastChannel(offlineName);
  channel.addEventListener("message", ({ data }) => data.t === "changed" && index());
  signal.addEventListener("abort", () => channel.close());
  void index();
  return {
    put: (...block) => own.put(...block),
    touch: (...lease) => own.touch(...lease),
    has: (cid) => own.has(cid) || sizes.has(cid),
    sizeOf: (cid) => own.sizeOf(cid) ?? sizes.get(cid),
    get: async (cid) =>
      await own.get(cid) ??
        (sizes.has(cid) ? undefinedIf("unavailable", store.block(cid)) : undefined),
  };
}
