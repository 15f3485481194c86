// Tells the node of the page how many blocks this tab keeps, which the ring shows beside its star.

import { waitFor } from "../../shared/peer/wait.ts";
import type { NodeApi } from "./node_api.ts";

const lookMs = 5_000;
/** A node that has started again knows nothing of its tabs. */
const repeatMs = 60_000;

/** Tells each change until `signal` aborts. Never rejects. */
export async function tellBlocks(
  { api, peer, blocks }: { readonly api: NodeApi; readonly peer: string; blocks(): number },
  signal: AbortSignal,
): Promise<void> {
  let told = { blocks: 0, at: -Infinity };
  while (!signal.aborted) {
    const now = { blocks: blocks(), at: performance.now() };
    if (now.blocks !== told.blocks || now.at - told.at >= repeatMs) {
      told = now;
      // Only a label depends on it.
      await api.tell({ peer, blocks: now.blocks }, signal).catch(() => undefined);
    }
    await waitFor(lookMs, signal);
  }
}
