// The job that changes this node's capacity. More capacity is offered at once. Before the capacity
// shrinks, the blocks that this node will no longer own move to their next owners. So they always
// have enough copies.
//
//   ""  --hand off-->  "proposed"  --roster says so, hand off, surplus dropped-->  done
//
// The new capacity is on disk before the node asks for a new roster. So a restarted node offers it
// again by itself.

import * as v from "valibot";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import type { MovePlan } from "../../../../shared/upkeep/admin/job.ts";
import { diskCapacityOf, roundForReport } from "../../../../shared/upkeep/health/room.ts";
import type { NodeReport } from "../../../../shared/cluster/membership/node_report.ts";
import type { Member } from "../../../../shared/cluster/ring/roster.ts";
import {
  assertDecidable,
  countMoves,
  handOff,
  type HandOffPorts,
  hasBegunHandOff,
} from "./hand_off.ts";
import type { JobRun } from "./jobs.ts";
import {
  awaitReferences,
  type LeavePorts,
  membersOf,
  proposedMark,
  referencesWaitMs,
  untilDecidable,
} from "./leave.ts";
import { assertPlan, type MovePlanPorts, planMoves, type Planning } from "./move_plan.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";

export interface ResizePorts
  extends
    HandOffPorts,
    Omit<MovePlanPorts, "store">,
    Pick<LeavePorts, "consensus" | "referencesKnown" | "setHandingOff"> {
  /** The most that the disk can hold. */
  readonly possible: () => number;
  /** Saves the capacity durably for the next starts. */
  readonly keep: (bytes: number) => Promise<void>;
}

/** The smallest value of `--capacity`. */
export const capacityMin = 2 ** 20;
const pollMs = 200;
const trimPollMs = 1_000;

/**
 * Plans a change of capacity.
 * @throws {SkyringError} bad_setting, full, read_only, not_ready
 */
export async function planResize(
  ports: ResizePorts,
  bytes: number,
  planning: Planning,
): Promise<MovePlan> {
  const members = withCapacity(ports, bytes);
  await awaitReferences(ports, { signal: planning.signal, withinMs: referencesWaitMs });
  const plan = await planMoves(ports, { ...planning, action: "capacity", members });
  // With more capacity no block moves away. Repair fetches new blocks later.
  return bytes >= presentOf(ports) ? { ...plan, blocks: 0, bytes: 0, neededBytes: 0 } : plan;
}

/**
 * Refuses a capacity that is too small for the blocks this node would own.
 * @throws {SkyringError} full
 */
export function assertFits(plan: MovePlan, bytes: number): void {
  if (plan.keptBytes <= bytes) return;
  const text = `Cannot shrink to ${formatSize(bytes)}: the node would still have to store ` +
    formatSize(plan.keptBytes);
  throw new SkyringError("full", text, {
    data: { ...plan, needed: plan.keptBytes, have: bytes },
  });
}

/** Runs a change of capacity to the end. @throws {SkyringError} as planResize() */
export async function runResize(ports: ResizePorts, run: JobRun): Promise<void> {
  const bytes = Number(run.params["bytes"]);
  const force = run.params["force"] === true;
  const { signal, report } = run;
  const shrinks = bytes < ports.store.use().capacityBytes;
  const { onSent, result } = countMoves(ports, run);
  try {
    if (shrinks && run.mark !== proposedMark) {
      // If this node confirmed its copies, the receivers would drop theirs as surplus.
      if (hasBegunHandOff(run)) ports.setHandingOff(true);
      await untilDecidable(ports, run);
      await awaitReferences(ports, { signal, withinMs: Infinity });
      if (run.params["estimated"] === true && !hasBegunHandOff(run)) {
        const plan = await planResize(ports, bytes, run);
        if (!force) assertFits(plan, bytes);
        assertPlan(plan, { force });
      }
      ports.setHandingOff(true);
      const members = () => offering(ports, bytes);
      await handOff(ports, { ...run, members, force, onSent, stillOwns: true });
    }
    await run.setMark(proposedMark, { final: true });
    await ports.keep(bytes);
    ports.store.resize(bytes);
    await untilInRoster(ports, bytes, run);
    // Trim confirms each copy itself, and would pause for a repeated hand-off after every restart.
    const isTrimming = hasBegunHandOff(run) && run.checkpoints.load("trim", v.boolean());
    if (!isTrimming && ports.store.use().blockBytes > bytes) {
      ports.setHandingOff(true);
      await awaitReferences(ports, { signal, withinMs: Infinity });
      await handOff(ports, { ...run, members: () => membersOf(ports), force, onSent });
      if (hasBegunHandOff(run)) await run.checkpoints.save("trim", () => true);
    }
  } finally {
    ports.setHandingOff(false);
  }
  await untilTrimmed(ports, bytes, run);
  const note = shrinks ? "done" : "done; the node fetches its new blocks in the background";
  report({ note, ...result() });
}

function presentOf({ consensus, ring }: ResizePorts): number {
  return consensus.roster()?.members.find(({ id }) => id === ring.self)?.capacity ?? 0;
}

/** The members, with the requested capacity for this node. @throws {SkyringError} */
function withCapacity(ports: ResizePorts, bytes: number): readonly Member[] {
  const { consensus } = ports;
  if (!Number.isSafeInteger(bytes) || bytes < capacityMin) {
    throw new SkyringError(
      "bad_setting",
      `Cannot use a capacity of ${bytes} bytes: it must be a whole number of at least ` +
        `${capacityMin} bytes`,
      { data: { min: capacityMin } },
    );
  }
  const possible = ports.possible();
  if (bytes > possible) {
    throw new SkyringError(
      "full",
      `Cannot set the capacity to ${formatSize(bytes)}: the disk has space for only ` +
        `${formatSize(possible)}`,
      {
        data: { needed: bytes, have: possible },
      },
    );
  }
  const status = consensus.status();
  if (status.roster === undefined || !status.member) {
    throw new SkyringError("not_ready", "Cannot resize: this node is not a member of a pool");
  }
  assertDecidable(status, "resize");
  return offering(ports, bytes);
}

/** The present members, with a new capacity for this node. @throws never */
function offering(ports: ResizePorts, capacity: number): readonly Member[] {
  return membersOf(ports).map((one) => one.id === ports.ring.self ? { ...one, capacity } : one);
}

async function untilInRoster(
  ports: ResizePorts,
  bytes: number,
  { signal, report }: JobRun,
): Promise<void> {
  ports.consensus.propose({ kind: "resize", capacity: bytes });
  while (presentOf(ports) !== bytes) {
    report({
      state: "running",
      note: `waiting for the pool to confirm a capacity of ${formatSize(bytes)}`,
    });
    await ports.clock.sleep(pollMs, signal);
    signal.throwIfAborted();
  }
}

/** Waits until trim has dropped enough surplus copies, which their owners must confirm first. */
async function untilTrimmed(
  { store, clock }: ResizePorts,
  bytes: number,
  { signal, report }: JobRun,
): Promise<void> {
  let total = 0;
  for (let used = store.use().blockBytes; used > bytes; used = store.use().blockBytes) {
    total = Math.max(total, used - bytes);
    report({
      state: "running",
      bytes: { done: total - (used - bytes), total },
      note: "removing surplus copies",
    });
    await clock.sleep(trimPollMs, signal);
    signal.throwIfAborted();
  }
}

export interface GrowthPorts extends Pick<ResizePorts, "possible"> {
  readonly store: {
    use(): { readonly capacityBytes: number; readonly blockBytes: number };
    resize(capacityBytes: number): void;
  };
  readonly consensus: Pick<ResizePorts["consensus"], "propose">;
  /** The capacity by an operator's order, the settings, or the node's share of its disk. */
  readonly asked: () => number;
}

const everyMs = 10_000;
/** Each new capacity moves blocks between nodes, so a smaller growth is not worth it. */
const growthMin = 1.1;

/**
 * Creates the worker that looks for more space. The disk may limit the capacity at the start, for
 * example if it is full of other files. When there is space again, the node offers more, up to
 * what was asked for.
 * A disk that fills later leaves the capacity as it is, because a smaller one would move blocks.
 * `report` is what the node reports of such a disk. `review` may change what is asked for.
 */
export function createGrowth(
  ports: GrowthPorts & {
    readonly review: () => Promise<void>;
    readonly diskMark: () => Promise<string | undefined>;
  },
): {
  readonly worker: WorkerOptions;
  readonly report: () => Pick<NodeReport, "diskCapacity" | "disk">;
} {
  let possibleBytes = Infinity;
  let disk: NodeReport["disk"];
  const step = async () => {
    await ports.review();
    const mark = disk?.mark ?? await ports.diskMark();
    possibleBytes = ports.possible();
    const freeBytes = roundForReport(Math.max(0, possibleBytes - ports.store.use().blockBytes));
    disk = mark === undefined ? undefined : { mark, freeBytes };
    return grow({ ...ports, possible: () => possibleBytes });
  };
  return {
    worker: { name: "capacity", needs: [], everyMs, step },
    report: () => ({
      diskCapacity: diskCapacityOf(ports.store.use().capacityBytes, possibleBytes),
      disk,
    }),
  };
}

/**
 * Offers what the disk has room for, if that is much more than before, and never more than is asked
 * for. @throws as statfs
 */
export function grow({ store, possible, consensus, asked }: GrowthPorts): StepReport {
  const before = store.use().capacityBytes;
  const capacity = before < asked() ? Math.min(asked(), possible()) : asked();
  const changes = capacity >= before * growthMin || asked() < before;
  if (changes) {
    store.resize(capacity);
    consensus.propose({ kind: "resize", capacity });
  }
  return { more: false, progress: `capacity is ${formatSize(changes ? capacity : before)}` };
}
