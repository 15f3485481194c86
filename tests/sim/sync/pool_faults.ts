// Faults of the pool in the sync simulator.

import type { LocalNode } from "../../pool/local_pool.ts";
import { corrupt } from "../../pool/years/data_folder.ts";
import { poolFolder } from "./ledger.ts";
import type { Office } from "./office.ts";

/** Corrupts a small file on these nodes, and reads it there so that they notice. */
export async function loseBlocks(
  { ledger, colleague }: Office,
  { name, nodes }: { name: string; nodes: readonly LocalNode[] },
): Promise<void> {
  ledger.trace(`${nodes.map((node) => node.name)} LOSE the blocks of ${name}`);
  ledger.count("lost blocks");
  const text = (await colleague.contents()).get(name);
  for (const node of nodes) corrupt(node, [text]);
  for (const node of nodes) await (await node.fetch(`/api/files/${poolFolder}${name}`)).bytes();
}
