// The rename of a large file, and a second node whose collector learns of it in the worst way: it
// gets only the old name's purged tombstone.

import { linkOrLease } from "../../../../../../server/engine/files/renamed_content.ts";
import { ContentLeases } from "../../../../../../server/engine/upkeep/replication/content_leases.ts";
import { largeRenameBlocksMin } from "../../../../../../shared/base/limits.ts";
import { encodeEntry, noEntry } from "../../../../../../shared/files/file_entry.ts";
import { createTestPool, inVirtualTime } from "../../blocks/test_pool.ts";
import type { ReferenceWorld } from "./references/reference_world.ts";

/** Prepares the rename, and purges the old name in `world`, which is the second node. */
export async function beginRename(world: ReferenceWorld) {
  world.start();
  const content = world.content([...Array(largeRenameBlocksMin).keys()], { replicas: 2 });
  await world.hold(world.blocksOf(content));
  world.write("old", content);
  await world.run();
  world.now += 120_000;
  const current = { ...content, blocks: largeRenameBlocksMin, chunkBytes: 8, writer: "a" };
  const rename = { source: encodeEntry({ ...noEntry, current }) };
  let linked;
  await inVirtualTime(async (clock) => {
    const storeOf = (at: number) => at === 1 ? world.store : undefined;
    const ports = {
      ...createTestPool({ nodes: 2, clock, storeOf }).ports(0),
      clock: { now: () => world.now, sleep: (ms, signal) => clock.sleep(ms, signal) },
    };
    for (const id of world.blocksOf(content)) {
      await ports.store.put(id, await world.store.get(id), "leaf");
    }
    const ask = (_peer, { content }) => {
      world.leases.grant(content);
      return { kind: "leased" };
    };
    const leases = new ContentLeases({ ...ports, talk: { ask } });
    const leaseContent = (content) => leases.acquire(content);
    linked = await linkOrLease({ ...ports, leaseContent }, { ...content, rename });
  });
  world.write("old", undefined);
  return {
    assertLeased: () => linked.assertLeased(),
    /** Collects now, undoing the minute that collect() skips. @returns the deleted blocks */
    collect(): Promise<number> {
      world.now -= 60_000;
      return world.collect();
    },
  };
}
