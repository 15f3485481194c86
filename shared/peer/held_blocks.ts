// Tells which blocks of a list a store holds. A list may name a thousand blocks, and other work
// gets its turn between them.

import type { Cid } from "../base/ids.ts";
import type { BlockStore } from "../blocks/block_store.ts";
import type { Have } from "./block_message.ts";
import { waitFor } from "./wait.ts";

/** So many lookups take about a millisecond. */
const lookupsPerTurn = 128;

/** Looks up blocks. With `lease`, it renews the leases of held ones first. @throws as the store */
export async function heldIn(
  store: Pick<BlockStore, "has" | "sizeOf" | "touch" | "preload">,
  cids: readonly Cid[],
  { lease, anyPoint }: Omit<Have, "cids">,
): Promise<readonly boolean[]> {
  const has = (cid: Cid) => anyPoint ? store.sizeOf(cid) !== undefined : store.has(cid);
  await store.preload?.(cids, has);
  const held = await lookUp(has, cids);
  if (!lease || !held.includes(true)) return held;
  const renewed = cids.filter((_, at) => held[at]);
  await store.touch(renewed);
  // A second lookup finds out which blocks were collected before their lease was on disk.
  const kept = (await lookUp(has, renewed)).values();
  return held.map((isHeld) => isHeld && kept.next().value === true);
}

async function lookUp(
  has: (cid: Cid) => boolean,
  cids: readonly Cid[],
): Promise<readonly boolean[]> {
  const held: boolean[] = [];
  for (const cid of cids) {
    if (held.length > 0 && held.length % lookupsPerTurn === 0) await waitFor(0);
    held.push(has(cid));
  }
  return held;
}
