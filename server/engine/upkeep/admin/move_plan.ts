// Counts what a leave or a new capacity would do to the blocks of this node. --dry-run shows the
// plan, and the node refuses an order if the plan is unsafe.
//
// An exact plan looks up every block, which takes too long for a request to a large node. That gets
// an estimate from the totals per slot instead, and its job makes the exact plan before it acts.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import type { JobReport, MovePlan } from "../../../../shared/upkeep/admin/job.ts";
import {
  copiesOf,
  type Form,
  riskOfParting,
  widthOf,
} from "../../../../shared/upkeep/replication/shard_rule.ts";
import type { Member } from "../../../../shared/cluster/ring/roster.ts";
import {
  type HeldBlocksPorts,
  placedBlocks,
  placerFor,
  type Placing,
} from "../replication/held_blocks.ts";
import { formatCount } from "../../../../shared/base/units.ts";
import type { SlotTally } from "../replication/references/reference_rows.ts";
import type { BlockKind } from "../../../../shared/blocks/block_store.ts";
import { handOffPageBlocks } from "../../../../shared/base/limits.ts";

export interface MovePlanPorts extends HeldBlocksPorts {
  /** How many bytes a member says it has free. */
  readonly freeOf: (id: NodeId) => number;
  /** The number of referenced blocks in each slot of the whole pool, by form. */
  readonly tallyPages: () => AsyncIterable<readonly SlotTally[]>;
}

/** How a plan is made. */
export interface Planning {
  readonly signal: AbortSignal;
  /** Whether an estimate is returned if the exact plan takes too long. */
  readonly mayEstimate?: boolean;
  /** Receives the progress of an exact plan. */
  readonly report?: (report: JobReport) => void;
}

export interface PlannedAction extends Planning {
  readonly action: MovePlan["action"];
  /** The members of the future roster. */
  readonly members: readonly Member[];
}

type Counts = { -readonly [Key in keyof MovePlan]: MovePlan[Key] };

/** The widest code among the shards with each risk. */
type Codes = Partial<Record<"below" | "lost", Form>>;

/** Blocks that a plan treats alike, and their total size. */
interface BlockGroup extends Placing {
  readonly blocks: number;
  readonly bytes: number;
  readonly kind: BlockKind;
}

const exactMsMax = 3_000;
/** No machine looks up more blocks in that time, so it is not worth trying. */
const exactBlocksMax = 200_000;

/** Counts what the action would do. @throws {SkyringError} as placedBlocks() */
export async function planMoves(ports: MovePlanPorts, planned: PlannedAction): Promise<MovePlan> {
  const { blocks, blockBytes } = ports.store.use();
  const countExactly = (signal: AbortSignal): Promise<MovePlan> =>
    sumUp(ports, { ...planned, pages: heldGroups(ports, { ...planned, signal }) });
  // A single page is slow only while it waits for a silent member, which is worth the wait.
  if (!planned.mayEstimate || blocks <= handOffPageBlocks) {
    return await countExactly(planned.signal);
  }
  if (blocks <= exactBlocksMax) {
    const attempt = new AbortController();
    const signal = AbortSignal.any([planned.signal, attempt.signal]);
    const exact = await Promise.race([countExactly(signal), ports.clock.sleep(exactMsMax, signal)])
      .finally(() => attempt.abort());
    if (exact) return exact;
  }
  const plan = await sumUp(ports, { ...planned, pages: estimatedGroups(ports, planned) });
  return { ...plan, held: blocks, heldBytes: blockBytes, estimated: true };
}

async function* heldGroups(
  ports: MovePlanPorts,
  planned: PlannedAction,
): AsyncGenerator<readonly BlockGroup[]> {
  for await (const page of placedBlocks(ports, planned)) {
    yield page.map((one) => ({ ...one, blocks: 1, bytes: one.block.bytes, kind: one.block.kind }));
  }
}

/** Assumes that every online owner has its blocks, and that all leaves have the same size. */
async function* estimatedGroups(
  { ring, store, tallyPages }: MovePlanPorts,
  planned: PlannedAction,
): AsyncGenerator<readonly BlockGroup[]> {
  const current = ring.placement();
  const ownersOf = (tally: SlotTally): readonly NodeId[] =>
    current.ownersOf(tally.slot, widthOf(tally));
  const pages = await Array.fromAsync(
    tallyPages(),
    (page) => page.filter((tally) => ownersOf(tally).includes(ring.self)),
  );
  const leaves = pages.flat().reduce((sum, { blocks, need }) => sum + blocks / need, 0);
  const leafBytes = store.use().blockBytes / leaves;
  const place = placerFor(ring, planned);
  for (const page of pages) {
    yield page.map((tally) => {
      const { slot, blocks, need } = tally;
      const holders = ownersOf(tally).filter((id) => ring.isUsable(id));
      const bytes = Math.floor(leafBytes * blocks / need);
      return { ...place({ form: tally, slot, holders }), blocks, bytes, kind: "leaf" };
    });
  }
}

async function sumUp(
  ports: MovePlanPorts,
  planned: PlannedAction & { readonly pages: AsyncIterable<readonly BlockGroup[]> },
): Promise<MovePlan> {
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
  const { blocks, blockBytes } = ports.store.use();
  for await (const page of planned.pages) {
    for (const group of page) count(plan, group, codes);
    const done = Math.min(plan.held, blocks);
    planned.report?.({
      state: "running",
      note: `planning: checked ${done} of ${formatCount(blocks, "block")}`,
      blocks: { done, total: blocks },
      bytes: { done: Math.min(plan.heldBytes, blockBytes), total: blockBytes },
    });
    await ports.clock.sleep(0, planned.signal);
    planned.signal.throwIfAborted();
  }
  const code = plan.lost > 0 ? codes.lost : codes.below;
  return code === undefined ? plan : { ...plan, codeNeed: code.need, codeShards: widthOf(code) };
}

function count(plan: Counts, group: BlockGroup, codes: Codes): void {
  const { blocks, bytes, kind, mine, owners, holders, need, parting } = group;
  plan.held += blocks;
  if (kind === "leaf") plan.heldBytes += bytes;
  if (plan.action === "stop") {
    if (holders.length < need + (mine ? 1 : 0)) plan.below += blocks;
    // A leaf that no file needs often has too few shards, and is no loss.
    const matters = parting.need === 1 || parting.replicas > 0;
    if (matters && copiesOf(parting, holders.length) === 0) plan.lost += blocks;
    return;
  }
  if (plan.action === "capacity" && mine) {
    if (kind === "leaf") plan.keptBytes += bytes;
    return;
  }
  const risk = riskOfParting(parting);
  if (risk !== "none") {
    plan.below += blocks;
    if (risk === "lost") plan.lost += blocks;
    const known = codes[risk];
    if (parting.need > 1 && (known === undefined || widthOf(parting) > widthOf(known))) {
      codes[risk] = parting;
    }
  }
  const missing = owners.length === 0
    ? Math.max(0, need - holders.length)
    : owners.filter((id) => !holders.includes(id)).length;
  plan.blocks += missing * blocks;
  plan.bytes += missing * bytes;
  if (kind === "leaf") plan.neededBytes += missing * bytes;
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
