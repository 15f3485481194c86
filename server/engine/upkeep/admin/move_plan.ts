// Counts what a leave or a new capacity would do to the blocks of this node. --dry-run shows the
// plan, and the node refuses an order if the plan is unsafe.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import type { MovePlan } from "../../../../shared/upkeep/admin/job.ts";
import {
  copiesOf,
  type Form,
  riskOfParting,
  widthOf,
} from "../../../../shared/upkeep/replication/shard_rule.ts";
import type { Member } from "../../../../shared/cluster/ring/roster.ts";
import {
  type HeldBlocksPorts,
  type PlacedBlock,
  placedBlocks,
} from "../replication/held_blocks.ts";
import { formatCount } from "../../../../shared/base/units.ts";

export interface MovePlanPorts extends HeldBlocksPorts {
  /** How many bytes a member says it has free. */
  readonly freeOf: (id: NodeId) => number;
}

export interface PlannedAction {
  readonly action: MovePlan["action"];
  /** The members of the future roster. */
  readonly members: readonly Member[];
  readonly signal: AbortSignal;
}

type Counts = { -readonly [Key in keyof MovePlan]: MovePlan[Key] };

/** The widest code among the shards with each risk. */
type Codes = Partial<Record<"below" | "lost", Form>>;

/** Counts what the action would do. @throws {SkyringError} as placedBlocks() */
export async function planMoves(ports: MovePlanPorts, planned: PlannedAction): Promise<MovePlan> {
  const { ring, freeOf } = ports;
  const { action, members } = planned;
  const others = members.map(({ id }) => id).filter((id) => id !== ring.self);
  const usable = others.filter((id) => ring.isUsable(id) || ring.isSilent?.(id));
  const plan: Counts = {
    action,
    node: ring.self,
    remaining: others.length,
    held: 0,
    heldBytes: 0,
    blocks: 0,
    bytes: 0,
    below: 0,
    lost: 0,
    neededBytes: 0,
    freeBytes: usable.reduce((sum, id) => sum + freeOf(id), 0),
    keptBytes: 0,
  };
  if (action === "capacity") plan.remaining = members.length;
  const codes: Codes = {};
  for await (const page of placedBlocks(ports, planned)) {
    for (const one of page) count(plan, one, codes);
  }
  const code = plan.lost > 0 ? codes.lost : codes.below;
  return code === undefined ? plan : { ...plan, codeNeed: code.need, codeShards: widthOf(code) };
}

function count(plan: Counts, one: PlacedBlock, codes: Codes): void {
  const { block, mine, owners, holders, need, parting } = one;
  plan.held += 1;
  if (block.kind === "leaf") plan.heldBytes += block.bytes;
  if (plan.action === "stop") {
    if (holders.length < need + (mine ? 1 : 0)) plan.below += 1;
    // A leaf that no file needs often has too few shards, and is no loss.
    const matters = parting.need === 1 || parting.replicas > 0;
    if (matters && copiesOf(parting, holders.length) === 0) plan.lost += 1;
    return;
  }
  if (plan.action === "capacity" && mine) {
    if (block.kind === "leaf") plan.keptBytes += block.bytes;
    return;
  }
  const risk = riskOfParting(parting);
  if (risk !== "none") {
    plan.below += 1;
    if (risk === "lost") plan.lost += 1;
    const known = codes[risk];
    if (parting.need > 1 && (known === undefined || widthOf(parting) > widthOf(known))) {
      codes[risk] = parting;
    }
  }
  const missing = owners.length === 0
    ? Math.max(0, need - holders.length)
    : owners.filter((id) => !holders.includes(id)).length;
  plan.blocks += missing;
  plan.bytes += missing * block.bytes;
  if (block.kind === "leaf") plan.neededBytes += missing * block.bytes;
}

/**
 * Refuses a plan that would lose blocks, leave too few copies, or not fit on the other nodes. The
 * error's data is the plan. `force` allows everything except the loss of the last copy or k shards.
 * @throws {SkyringError} conflict (409), full (507)
 */
export function assertPlan(plan: MovePlan, { force }: { readonly force: boolean }): void {
  const data = { ...plan };
  const doing = plan.action === "leave" ? "leave" : "shrink";
  if (plan.lost > 0) {
    const text = `Cannot ${doing}: ${lostText(plan)}`;
    throw new SkyringError("conflict", text, { data });
  }
  if (force) return;
  if (plan.below > 0) {
    const text = `Cannot ${doing}: ${belowText(plan)}`;
    throw new SkyringError("conflict", text, { data });
  }
  if (plan.neededBytes > plan.freeBytes) {
    const text = `Cannot ${doing}: the other nodes lack space for its blocks`;
    throw new SkyringError("full", text, {
      data: { ...data, needed: plan.neededBytes, have: plan.freeBytes },
    });
  }
}

const remedy = "Add a node first, or use skyring policy to switch to copies or to a smaller code";

function lostText({ lost, codeNeed: need, codeShards: shards, remaining }: MovePlan): string {
  if (need === undefined || shards === undefined) {
    return `${formatCount(lost, "block")} would have no copy left`;
  }
  const files = `files with erasure code ${need}+${shards - need} would be unreadable`;
  return remaining < need
    ? `${files}: they need ${need} nodes, and ${remaining} would be left. ${remedy}`
    : `${files}: too few other nodes with their shards are online. Start the offline nodes first`;
}

function belowText({ below, codeNeed: need, codeShards: shards, remaining }: MovePlan): string {
  if (need === undefined || shards === undefined) {
    return `${formatCount(below, "block")} would have too few copies`;
  }
  const files = `files with erasure code ${need}+${shards - need}`;
  return remaining < shards
    ? `${files} need ${shards} nodes, and ${remaining} would be left. ${remedy}`
    : `${
      formatCount(below, "block")
    } would have too few copies or shards, including blocks of ${files}`;
}
