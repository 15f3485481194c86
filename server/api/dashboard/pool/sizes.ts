// The sizes that the page "Resize" offers for a node, and the shares of the ring that follow.

import { sizeSteps } from "../../../../shared/upkeep/admin/size_steps.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { asNodeId } from "../../../../shared/base/ids.ts";
import { replicasDefault } from "../../../../shared/base/limits.ts";
import { formatSize, parseSize, sizeAdvice, sizeSlip } from "../../../../shared/base/units.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { type Placement, placement, usualRule } from "../../../../shared/cluster/ring/placement.ts";
import { placementRuleOf } from "../../../../shared/cluster/ring/roster.ts";
import type { NodeActions } from "../../../engine/upkeep/admin/node_actions.ts";
import { capacityMin } from "../../../engine/upkeep/admin/resize.ts";

/** A node takes no new blocks beyond this share of its capacity. */
const fullShare = .9;

/** The nodes of a pool, and the features that it has enabled. */
export interface SizedPool {
  readonly nodes: readonly NodeSnapshot[];
  readonly features: readonly string[];
}

/** The placement among these nodes, if one of them had another capacity. */
export function placementOf(
  { nodes, features }: SizedPool,
  changed?: { readonly id: string; readonly bytes: number },
): Placement {
  const members = nodes.map(({ id, capacity, zone }) => ({
    id: asNodeId(id),
    since: 0,
    zone,
    capacity: id === changed?.id ? changed.bytes : capacity,
  }));
  const rule = placementRuleOf(features);
  return placement({ members, placement: rule === 1 ? usualRule : rule });
}

/**
 * The capacities that the node can have, ascending. The lower end is estimated from its share of
 * the ring; the plan of a chosen size counts its blocks. @throws {SkyringError} as resize()
 */
export async function possibleSizes(
  node: NodeSnapshot,
  { actions, ...pool }: SizedPool & { readonly actions: NodeActions },
): Promise<number[]> {
  const { id, used, capacity: present } = node;
  const others = pool.nodes.filter((other) => other.id !== id && other.state === "alive");
  const free = others.reduce(
    (sum, one) => sum + Math.max(0, one.capacity * fullShare - one.used),
    0,
  );
  const fits = (bytes: number) => {
    if (bytes >= present || used === 0) return true;
    const share = placementOf(pool, { id, bytes }).shares(replicasDefault).get(asNodeId(id)) ?? 0;
    const kept = used * Math.min(1, share / node.share);
    return kept <= bytes * fullShare && used - kept <= free;
  };
  return sizeSteps({ present, most: await diskRoom(id, actions) ?? present, fits });
}

/** Nodes of all releases tell how much their disk can hold when they refuse more. */
export async function diskRoom(id: string, actions: NodeActions): Promise<number | undefined> {
  try {
    await actions.resize(id, Number.MAX_SAFE_INTEGER, { dryRun: true, force: false });
    return undefined;
  } catch (error) {
    const have = error instanceof SkyringError && hasCode(error, "full") && error.data["have"];
    if (typeof have === "number") return have;
    throw error;
  }
}

/** The bytes of a typed size. The page shows the present one rounded. @throws bad_setting */
export function bytesOf(
  size: string,
  { name, capacity }: Pick<NodeSnapshot, "name" | "capacity">,
): number {
  if (size.trim() === formatSize(capacity)) return capacity;
  const [bytes, slip] = [parseSize(size), sizeSlip(size)];
  if (bytes === undefined || bytes <= 0 || slip !== undefined) {
    throw new SkyringError("bad_setting", `Cannot use size: ${slip ?? sizeAdvice(size)}`);
  }
  if (bytes >= capacityMin) return bytes;
  const reason = `a node needs at least ${formatSize(capacityMin)}, and space for its blocks`;
  throw new SkyringError("bad_setting", `Cannot give ${name} only ${formatSize(bytes)}: ${reason}`);
}
