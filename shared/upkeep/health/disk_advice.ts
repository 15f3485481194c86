// Advice on how a pool's disks are set up. It causes no alert, since the owner may have chosen it.

import { colocationOf, zoneCopiesMax } from "../../cluster/ring/colocation.ts";
import { colocationWarning } from "../admin/colocation_warning.ts";
import type { PoolFacts } from "./facts.ts";
import type { Advice } from "./problem.ts";

/** The code of the advice that some blocks have two copies on one machine. */
export const colocatedCode = "copies_colocated";

/** Reports blocks with too many copies in one zone, but not those with every copy there. */
export function colocationAdvice({ members, replicas, layout }: PoolFacts): Advice[] {
  const zoneOf = new Map(members.map(({ id, zone }) => [id, zone]));
  const zoneCount = new Set(zoneOf.values()).size;
  if (zoneCount === 1 || zoneCount === members.length) return [];
  if (zoneCopiesMax(members, replicas) + 1 >= Math.min(replicas, members.length)) return [];
  const isSeparated = layout.owners
    .every(({ nodes }) => new Set(nodes.map((id) => zoneOf.get(id))).size === nodes.length);
  if (isSeparated) return [];
  const colocation = colocationOf(members, { replicas });
  const warning = colocation.share > 0 &&
    colocationWarning(colocation, { nodes: members, replicas });
  return warning ? [{ code: colocatedCode, message: warning.message, action: warning.action }] : [];
}
