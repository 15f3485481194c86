// Rows that fail their checksums, and their repair (CONSENSUS.md D1-D3). Damage strikes any number
// of voters, so it can block a key. The end of the faults therefore undoes it.

import { ask } from "./clients.ts";
import { feed, type SimNode } from "./sim_node.ts";
import type { World } from "./world.ts";

/** Damages the value or the ballots of one row. */
export function damageRow({ prng }: World, node: SimNode | undefined): void {
  const row = prng.pick(node?.disk.rows() ?? []);
  if (node === undefined || row === undefined || node.disk.damaged.has(row)) return;
  node.disk.damaged.set(row, prng.chance(0.5) ? "value" : "ballots");
}

/** Tries to repair each damaged row, by a round or with a copy of the same version. */
export function repairRows(world: World, node: SimNode): void {
  const { damaged } = node.disk;
  if (damaged.size === 0) return;
  const rows = node.disk.rows().filter((row) => damaged.has(row));
  world.counts.repairs += damaged.size - rows.length;
  for (const row of damaged.keys()) if (!rows.includes(row)) damaged.delete(row);
  for (const { key, accepted, value } of rows) {
    const copy = world.prng.chance(0.5) ? { accepted, value } : undefined;
    feed(world, node, { kind: "repair", key, copy });
    if (copy !== undefined) continue;
    const request = { key, kind: "get", settle: true, condition: { kind: "none" } } as const;
    ask(world, { node, request, then: () => {} });
  }
}
