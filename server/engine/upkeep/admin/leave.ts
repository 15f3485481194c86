// The job with which this node leaves for good. It waits for its turn and sends every block to its
// future owners. Then the node leaves the roster, hands over newer blocks, and waits until other
// nodes have taken over its slots. At last it marks the data folder, and the node exits with 0.
//
//   ""  --turn, plan, hand off-->  "proposed"  --out of the roster, hand off, settled-->  done
//
// Blocks move before the roster changes, so they always have enough copies. Until the mark
// "proposed" the job can be cancelled. After it, a restarted node continues to leave.

import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { counted } from "../../../../shared/base/words.ts";
import type { Member } from "../../../../shared/cluster/ring/roster.ts";
import type { ConsensusDriver } from "../../cluster/consensus/consensus_driver.ts";
import {
  assertDecidable,
  handOff,
  type HandOffOptions,
  type HandOffPorts,
  hasBegunHandOff,
} from "./hand_off.ts";
import { assertRepaired, type RecordCheck } from "../records/record_upkeep.ts";
import type { JobRun } from "./jobs.ts";
import { assertPlan, type MovePlanPorts, planMoves, type Planning } from "./move_plan.ts";
import type { MovePlan } from "../../../../shared/upkeep/admin/job.ts";

export interface LeavePorts extends HandOffPorts, Omit<MovePlanPorts, "store"> {
  readonly consensus: Pick<ConsensusDriver, "status" | "propose" | "roster">;
  /** Whether the pool has all records that this node brought from an earlier pool. */
  readonly offered: () => boolean;
  /** Has all members check and repair their records. */
  readonly checkRecords: (signal: AbortSignal) => Promise<RecordCheck>;
  /** Whether this node knows which blocks the files reference. */
  readonly referencesKnown: () => boolean;
  /** Ends the rebuild of an emptied catalog, if it has since been compared with a member's. */
  readonly endCatalogRebuild: () => Promise<void>;
  /** The blocks of which this node keeps a damaged copy. */
  readonly listQuarantined: () => readonly Cid[];
  readonly nameOf: (id: string) => string;
  /** The copies that files normally have. */
  readonly replicas: () => number;
  /** While true, this node confirms no copy to others, so they keep theirs until it has left. */
  readonly setHandingOff: (on: boolean) => void;
  /** Marks the data folder durably. @returns what remains on the disk, for the admin */
  readonly markDeparted: (options: { readonly erase: boolean }) => Promise<string>;
}

/** The mark before this node asks to leave the roster. After it, the job cannot be cancelled. */
export const proposedMark = "proposed";

/** How long a plan waits until the node knows which blocks are referenced. */
export const referencesWaitMs = 20_000;
const pollMs = 200;
/** Each check reads all records of every node. */
const recheckMs = 10_000;

/** How long to wait for the references. A question has a limit, a job has none. */
export interface ReferencesWait {
  readonly signal: AbortSignal;
  readonly withinMs: number;
}

/** Plans a leave. @throws {SkyringError} conflict (last node), read_only, not_ready */
export async function planLeave(
  ports: LeavePorts,
  planning: Planning & ReferencesWait,
): Promise<MovePlan> {
  const members = withoutSelf(ports);
  await awaitReferences(ports, planning);
  return await planMoves(ports, { ...planning, action: "leave", members });
}

/** Runs a leave to the end. @throws {SkyringError} as planLeave() and assertPlan() */
export async function runLeave(ports: LeavePorts, run: JobRun): Promise<void> {
  const force = run.params["force"] === true;
  const { report } = run;
  const replicas = ports.replicas();
  try {
    // If this node confirmed its copies, the receivers would drop theirs as surplus.
    if (hasBegunHandOff(run)) ports.setHandingOff(true);
    if (run.mark !== proposedMark) {
      // The roster may lose the mark meanwhile, by a restart or an expulsion.
      do await handOffFirst(ports, run); while (!hasTurn(ports));
      await run.setMark(proposedMark, { final: true });
    }
    ports.setHandingOff(true);
    // If the others are lost meanwhile, the next pool needs the blocks, too.
    const lineageOf = () => ports.consensus.roster()?.lineage;
    let lineage;
    do {
      lineage = lineageOf();
      await leaveRoster(ports, run);
      await handOffLast(ports, { ...run, members: () => membersOf(ports), force });
      await awaitSettled(ports, run);
    } while (lineage !== lineageOf());
    const remains = await ports.markDeparted({ erase: run.params["erase"] === true });
    const { length } = membersOf(ports);
    const few = length < replicas
      ? `, but files have only ${length} of ${replicas} copies: add a node`
      : "";
    const risk = force
      ? "; with --force, some files may have too few copies or shards, so run skyring health"
      : "";
    const done = "done, and other nodes have all its intact blocks and metadata";
    report({ note: `${done}${few || risk}. ${remains}` });
  } finally {
    ports.setHandingOff(false);
    ports.consensus.propose({ kind: "turn", leaving: false });
  }
}

/** Takes the turn and sends all blocks to their next owners. It can still be cancelled. */
async function handOffFirst(ports: LeavePorts, run: JobRun): Promise<void> {
  const force = run.params["force"] === true;
  const { signal, report } = run;
  await takeTurn(ports, run);
  report({ state: "running", note: "planning which blocks must move" });
  while (!ports.offered()) {
    report({ state: "waiting", note: "waiting for the metadata of a merged pool to be copied" });
    await ports.clock.sleep(pollMs, signal);
    signal.throwIfAborted();
  }
  if (!hasBegunHandOff(run)) {
    assertPlan(await planLeave(ports, { ...run, withinMs: Infinity }), { force });
  }
  await checkRecords(ports, run);
  ports.setHandingOff(true);
  const others = () => membersOf(ports).filter(({ id }) => id !== ports.ring.self);
  await handOffWhenKnown(ports, { ...run, members: others, force, stillOwns: true });
}

/** This node may have the last intact copy of a record that is damaged on a node that stays. */
async function checkRecords(ports: LeavePorts, { params, signal, report }: JobRun): Promise<void> {
  for (;;) {
    report({ state: "running", note: "checking the records of all nodes" });
    const check = await ports.checkRecords(signal);
    if (params["force"] === true) return;
    assertRepaired(check);
    const { length } = membersOf(ports)
      .filter(({ id }) => id !== ports.ring.self && check.silent.includes(id));
    if (length === 0) return;
    const note = `waiting for ${counted(length, "node")} to finish checking records`;
    report({ state: "waiting", note });
    await ports.clock.sleep(recheckMs, signal);
    signal.throwIfAborted();
  }
}

/** Has the members confirm every block, now that this node is out of the roster. */
async function handOffLast(ports: LeavePorts, options: HandOffOptions): Promise<void> {
  try {
    await handOffWhenKnown(ports, options);
  } catch (cause) {
    if (!hasCode(cause, "corrupt")) throw cause;
    const text = `${cause.message}. The node is no longer a member: restart it first, so that it ` +
      "rejoins";
    throw new SkyringError("corrupt", text, { data: cause.data, cause });
  }
}

/**
 * Hands off once the node knows which blocks are in use. After a long absence its catalog is
 * emptied, which can also happen during a pass, if the machine was suspended.
 */
async function handOffWhenKnown(ports: LeavePorts, options: HandOffOptions): Promise<void> {
  const { signal, report } = options;
  for (;;) {
    if (ports.referencesKnown()) {
      try {
        // No pass lists these blocks, so a repeated leave would overlook that they are lost.
        const quarantined = options.force ? [] : ports.listQuarantined();
        return await handOff(ports, { ...options, quarantined });
      } catch (error) {
        if (!hasCode(error, "not_ready")) throw error;
      }
    }
    report?.({ state: "waiting", note: "waiting until this node knows which blocks are in use" });
    // A member's rebuild ends with a sweep of its registers. A node that has left answers for none.
    if (!options.stillOwns && !ports.consensus.status().member) await ports.endCatalogRebuild();
    await ports.clock.sleep(pollMs, signal);
    signal.throwIfAborted();
  }
}

/** Whether the roster says that this node is the one that leaves. */
function hasTurn(ports: LeavePorts): boolean {
  return membersOf(ports).some(({ id, leaving }) => id === ports.ring.self && leaving === true);
}

/**
 * Waits until the roster marks this node as leaving. One node leaves at a time, so each plan counts
 * only nodes that stay.
 */
async function takeTurn(ports: LeavePorts, run: JobRun): Promise<void> {
  const { consensus, nameOf, clock } = ports;
  for (;;) {
    await untilDecidable(ports, run);
    withoutSelf(ports);
    // After a restart the roster may still have the mark, while this node takes it back.
    consensus.propose({ kind: "turn", leaving: true });
    if (hasTurn(ports)) return;
    const leaving = membersOf(ports).find((member) => member.leaving);
    const note = leaving === undefined
      ? "waiting until this node can leave"
      : `waiting for ${nameOf(leaving.id)}: only one node can leave at a time`;
    run.report({ state: "waiting", note });
    await clock.sleep(pollMs, run.signal);
    run.signal.throwIfAborted();
  }
}

/** The members of the present roster. @throws never */
export function membersOf({ consensus }: Pick<LeavePorts, "consensus">): readonly Member[] {
  return consensus.roster()?.members ?? [];
}

/** Waits for a majority of the council. This can take a while after many nodes restarted. */
export async function untilDecidable(
  { consensus, clock }: Pick<LeavePorts, "consensus" | "clock">,
  { signal, report }: Pick<JobRun, "signal" | "report">,
): Promise<void> {
  while (consensus.status().readOnly) {
    report({ state: "waiting", note: "waiting until enough nodes can be reached" });
    await clock.sleep(pollMs, signal);
    signal.throwIfAborted();
  }
}

/** The members without this node. @throws {SkyringError} not_ready, read_only, conflict */
function withoutSelf({ consensus, ring }: LeavePorts): readonly Member[] {
  const status = consensus.status();
  const roster = status.roster;
  if (roster === undefined || !status.member) {
    throw new SkyringError("not_ready", "Cannot leave: this node is not a member of a pool");
  }
  assertDecidable(status, "leave");
  if (roster.members.length === 1) {
    const text = "Cannot leave: this is the last node and holds the whole pool; " +
      "stop it instead";
    throw new SkyringError("conflict", text);
  }
  return roster.members.filter(({ id }) => id !== ring.self);
}

/** Waits until the node knows which blocks are referenced. @throws {SkyringError} not_ready */
export async function awaitReferences(
  ports: Pick<LeavePorts, "referencesKnown" | "clock">,
  { signal, withinMs }: ReferencesWait,
): Promise<void> {
  const deadline = ports.clock.now() + withinMs;
  while (!ports.referencesKnown()) {
    signal.throwIfAborted();
    if (ports.clock.now() > deadline) {
      const text =
        "Cannot plan the change yet: this node is still determining which blocks are in use";
      throw new SkyringError("not_ready", text, { retriable: true });
    }
    await ports.clock.sleep(pollMs, signal);
  }
}

/** Waits until the roster no longer has this node. The request is durable and repeats itself. */
async function leaveRoster(
  { consensus, clock }: LeavePorts,
  { signal, report }: JobRun,
): Promise<void> {
  consensus.propose({ kind: "leave" });
  while (consensus.status().member) {
    report({ state: "running", note: "waiting for the pool to confirm this node's removal" });
    await clock.sleep(pollMs, signal);
    signal.throwIfAborted();
  }
}

async function awaitSettled(
  { consensus, clock }: LeavePorts,
  { signal, report }: JobRun,
): Promise<void> {
  for (;;) {
    const { mayExit, unsettled } = consensus.status();
    if (mayExit) return;
    const note = unsettled === 0
      ? "waiting until enough nodes have recorded that this node left"
      : `sending file metadata to other nodes (${counted(unsettled, "part")} left)`;
    report({ note });
    await clock.sleep(pollMs, signal);
    signal.throwIfAborted();
  }
}
