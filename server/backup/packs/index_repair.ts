// Repairs a backup in which some pack's own index is lost, but survives in the cache or in a merged
// index. No object is ever written twice, so the pack's blocks are copied into a new pack.

import { NeededBlocks } from "./needed_blocks.ts";
import type { PackBackup } from "./pack_backup.ts";
import { PackWriter } from "./pack_writer.ts";

/**
 * Copies the blocks that some run needs, and that only such packs have. The caller has the lock.
 * @throws as the store
 */
export async function repairLostIndexes(backup: PackBackup): Promise<void> {
  const { index, reader } = backup;
  if (!index.hasPacks("suspect")) return;
  await new NeededBlocks(backup).mark(backup.runs);
  const writer = new PackWriter(backup);
  try {
    for (const pack of index.packs("suspect")) {
      const copies = index.copiesIn(pack, { isNeeded: true })
        .filter(({ cid }) => index.packOf(cid) === undefined);
      const read = await Promise.all(copies.map((copy) => copy.inner ?? reader.readCopy(copy)));
      for (const [at, { cid }] of copies.entries()) {
        const bytes = read[at];
        if (bytes !== undefined) await writer.add(cid, bytes);
      }
    }
  } finally {
    await writer.flush();
  }
}
