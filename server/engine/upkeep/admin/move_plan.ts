// Counts what a leave or a new capacity would do to the blocks of this node. --dry-run shows the
// plan, and the node refuses an order if the plan is unsafe.
//
// An exact plan looks up every block, which takes too long for a request to a large node. That gets
// an estimate from the totals per slot instead, and its job makes the exact plan before it acts.

import * as v from "valibot";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { asCid, type NodeId } from "../../../../shared/base/ids.ts";
import { type MovePlan, planShape } from "../../../../shared/upkeep/admin/job.ts";
import {
  copiesOf,
  type Form,
  riskOfParting,
  widthOf,
} from "../../../../shared/upkeep/replication/shard_rule.ts";
import type { Member } from "../../../../shared/cluster/ring/roster.ts";
import {
  createHolderLookup,
  type HeldBlocksPorts,
  loadHeldPages,
  placerFor,
  type Placing,
} from "../replication/held_blocks.ts";
import { counted } from "../../../../shared/base/words.ts";
import type { SlotTally } from "../replication/references/reference_rows.ts";
import type { BlockKind } from "../../../../shared/blocks/block_store.ts";
import { handOffPageBlocks } from "../../../../shared/base/limits.ts";
import {
  evidenceSchema,
  extendEvidence,
  isStillValid,
  type PassRun,
} from "../replication/checkpoints.ts";

export interface MovePlanPorts extends HeldBlocksPorts {
  /** How many bytes a member says it has free. */
  readonly freeOf: (id: NodeId) => number;
  /** The number of referenced blocks in each slot of the whole pool, by form. */
  readonly tallyPages: () => AsyncIterable<readonly SlotTally[]>;
}

/** How a plan is made. */
export interface Planning extends PassRun {
  /** Whether an estimate is returned if the exact plan takes too long. */
  readonly mayEstimate?: boolean;
}

export interface PlannedAction extends Planning {
  readonly action: MovePlan["action"];
  /** The members of the future roster. */
  readonly members: readonly Member[];
}

type Counts = { -readonly [Key in keyof MovePlan]: MovePlan[Key] };

const codeSchema = v.exactOptional(v.object({ need: v.number(), replicas: v.number() }));
const checkpointSchema = v.object({
  after: v.pipe(v.string(), v.transform(asCid)),
  evidence: evidenceSchema,
  plan: planShape,
  codes: v.object({ below: codeSchema, lost: codeSchema }),
});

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

/** Counts what the action would do. @throws {SkyringError} as the store */
export async function planMoves(ports: MovePlanPorts, planned: PlannedAction): Promise<MovePlan> {
  const { blocks, blockBytes } = ports.store.use();
  // A single page is slow only while it waits for a silent member, which is worth the wait.
  if (!planned.mayEstimate || blocks <= handOffPageBlocks) {
    return await countExactly(ports, planned);
  }
  if (blocks <= exactBlocksMax) {
    const attempt = new AbortController();
    const signal = AbortSignal.any([planned.signal, attempt.signal]);
    const counting = countExactly(ports, { ...planned, signal });
    const exact = await Promise.race([counting, ports.clock.sleep(exactMsMax, signal)])
      .finally(() => attempt.abort());
    if (exact) return exact;
  }
  const plan = emptyPlan(ports, planned);
  const codes: Codes = {};
  for await (const page of estimatedGroups(ports, planned)) {
    for (const group of page) count(plan, group, codes);
    await ports.clock.sleep(0, planned.signal);
    planned.signal.throwIfAborted();
  }
  return { ...withCode(plan, codes), held: blocks, heldBytes: blockBytes, estimated: true };
}

async function countExactly(ports: MovePlanPorts, planned: PlannedAction): Promise<MovePlan> {
  const { signal, members } = planned;
  const { blocks, blockBytes } = ports.store.use();
  const checkpoints = blocks > handOffPageBlocks ? planned.checkpoints : undefined;
  let saved = checkpoints?.load("plan", checkpointSchema);
  if (saved && !await isStillValid(ports, saved.evidence, planned)) saved = undefined;
  const empty = emptyPlan(ports, planned);
  const plan: Counts = { ...saved?.plan ?? empty, freeBytes: empty.freeBytes };
  const codes: Codes = saved?.codes ?? {};
  let evidence = extendEvidence(ports, saved?.evidence);
  const lookUp = createHolderLookup(ports, planned);
  for await (const page of loadHeldPages(ports.store, saved?.after)) {
    let placed = await lookUp(page, members);
    // Another node's restart must not make a job fail after hours of planning.
    while (checkpoints && !evidence.nodes.every((id) => ports.ring.isUsable(id))) {
      if (!await isStillValid(ports, evidence, planned)) evidence = extendEvidence(ports);
      placed = await lookUp(page, members);
    }
    for (const { block: { bytes, kind }, ...placing } of placed) {
      count(plan, { ...placing, blocks: 1, bytes, kind }, codes);
    }
    const done = Math.min(plan.held, blocks);
    planned.report?.({
      state: "running",
      note: "planning",
      blocks: { done, total: blocks },
      bytes: { done: Math.min(plan.heldBytes, blockBytes), total: blockBytes },
    });
    await checkpoints?.save("plan", () => ({ after: page.at(-1)?.cid, evidence, plan, codes }));
    await ports.clock.sleep(0, signal);
    signal.throwIfAborted();
  }
  return withCode(plan, codes);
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

function emptyPlan({ ring, freeOf }: MovePlanPorts, { action, members }: PlannedAction): Counts {
  const others = members.map(({ id }) => id).filter((id) => id !== ring.self);
  const usable = others.filter((id) => ring.isUsable(id) || ring.isSilent?.(id));
  return {
    action,
    node: ring.self,
    remaining: action === "capacity" ? members.length : others.length,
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
}

function withCode(plan: Counts, codes: Codes): MovePlan {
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
    return `${counted(lost, "block")} would have no copy left`;
  }
  const files = `files with erasure code ${need}+${shards - need} would be unreadable`;
  return remaining < need
    ? `${files}: they need ${need} nodes, and ${remaining} would be left. ${remedy}`
    : `${files}: too few other nodes with their shards are online. Start the offline nodes first`;
}

function belowText({ below, codeNeed: need, codeShards: shards, remaining }: MovePlan): string {
  if (need === undefined || shards === undefined) {
    return `${counted(below, "block")} would have too few copies`;
  }
  const files = `files with erasure code ${need}+${shards - need}`;
  return remaining < shards
    ? `${files} need ${shards} nodes, and ${remaining} would be left. ${remedy}`
    : `${
      counted(below, "block")
    } would have too few copies or shards, including blocks of ${files}`;
}
