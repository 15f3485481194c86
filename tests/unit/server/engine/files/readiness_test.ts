// When a node refuses a new file for want of room.

import assert from "node:assert/strict";
import { assertRoom } from "../../../../../server/engine/files/readiness.ts";
import type { Netmap } from "../../../../../server/engine/cluster/membership/netmap.ts";
import { GiB } from "../../../../../shared/base/limits.ts";
import type { StoreUse } from "../../../../../shared/blocks/block_store.ts";

/** The first of so many members, whose metadata is over its limit. */
function askFirstOf(count: number, { isDiskFull }: { readonly isDiskFull: boolean }): void {
  const ids = ["a", "b", "c"].slice(0, count);
  const members = ids.map((id) => ({ id, since: 1, capacity: GiB, zone: id }));
  const roster = { lineage: "aa", epoch: 3, placement: 1, members, council: ids, lost: [] };
  const netmap = {
    self: "a",
    roster: () => roster,
    stateOf: () => "alive",
    profileOf: () => undefined,
  } as unknown as Netmap;
  const use = { blockBytes: 0, metadataBytes: 3 * GiB, metadataBytesMax: 2 * GiB } as StoreUse;
  assertRoom(1, { use, isDiskFull, netmap });
}

Deno.test("assertRoom() lets a full disk with much metadata pass files on, if others vote", () => {
  assert.doesNotThrow(() => askFirstOf(3, { isDiskFull: true }));
  assert.throws(() => askFirstOf(1, { isDiskFull: true }), { code: "metadata_full" });
  assert.throws(() => askFirstOf(3, { isDiskFull: false }), { code: "metadata_full" });
});
