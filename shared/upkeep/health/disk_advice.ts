// Advice on how a pool's machines and disks are set up. It causes no alert, since the owner may
// have chosen it.

import { colocationOf, zoneCopiesMax } from "../../cluster/ring/colocation.ts";
import { colocationWarning } from "../admin/colocation_warning.ts";
import type { PoolFacts } from "./facts.ts";
import type { Advice } from "./problem.ts";
import { counted } from "../../base/words.ts";
import { badBlocksMs } from "./node_problems.ts";
import { namesOf, type Survey, verbFor } from "./survey.ts";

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

/** Reports nodes that have found their block folder empty, as on a new or unmounted disk. */
export function emptiedAdvice({ present, now }: Survey): Advice[] {
  return present.flatMap(({ name, report }) => {
    const { emptied = 0, lastAt = 0 } = report?.badBlocks ?? {};
    return emptied === 0 || now - lastAt > badBlocksMs ? [] : [{
      code: "blocks_emptied",
      message: `${name} started with an empty block folder, and had to fetch ${
        counted(emptied, "block")
      } again.`,
      action: "If you did not replace or empty its disk, check that the disk is mounted.",
    }];
  });
}

/** Reports nodes on a network that would stay offline after their machine restarts. */
export function serviceAdvice({ present }: Survey): Advice[] {
  const nodes = present.filter(({ report }) => report?.noService);
  return nodes.length === 0 ? [] : [{
    code: "not_a_service",
    message: `${namesOf(nodes)} ${
      verbFor(nodes, [
        "does not run as a service, so it stays",
        "do not run as services, so they stay",
      ])
    } offline after a reboot.`,
    action:
      "On each such machine, stop the node, and run `skyring service install` with its flags.",
  }];
}
