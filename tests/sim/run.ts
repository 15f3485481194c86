// One run of the simulator. A pool is founded and filled, and suffers faults. Then it must become
// whole again, and each key's history must be one chain of versions. At the end an operator
// declares lost disks that slots or the council still wait for. Only changes that rule H5 allows to
// be lost may be missing.

import type { ConsensusSettings } from "../../shared/cluster/consensus/consensus_port.ts";
import type { NodeId } from "../../shared/base/ids.ts";
import { councilMax } from "../../shared/base/limits.ts";
import { checkKey } from "./chain.ts";
import { ask, type Request, simKeys, startClients } from "./clients.ts";
import type { Operation } from "./history.ts";
import { calm, populate, startNemesis } from "./nemesis.ts";
import type { Profile } from "./profiles.ts";
import { forgive, operateOnce } from "./operator.ts";
import type { SimNode } from "./sim_node.ts";
import { checkSettlements, startSettlement } from "./settlements.ts";
import { operationMsMax } from "./sim_settings.ts";
import { type Counts, createWorld, upNodes, type World } from "./world.ts";
import { hasConfinedSlot } from "./upgrade.ts";
import { checkVerdict } from "./verdict.ts";
import { askForVoters } from "./voters.ts";

export interface RunOptions {
  readonly seed: number;
  readonly profile: Profile;
  readonly settings?: Partial<ConsensusSettings>;
  readonly trace?: (line: string) => void;
}

/** The result of a run. */
export interface RunReport {
  readonly seed: number;
  readonly counts: Counts;
  /** Broken safety rules, in words. */
  readonly violations: readonly string[];
  /** What was not whole again in time; null when all was. */
  readonly stuck: string | null;
  /** Milliseconds from the end of the faults until all was whole. */
  readonly settledMs: number;
  /** Whether the operator had to declare disks lost. */
  readonly gaveUp: boolean;
}

const verdictEveryMs = 250;
const populateMs = 6_000;
/** Several times the longest pause of any rule. */
const settleMs = 25_000;
const operatorMs = 60_000;
/** Longer than a node waits outside a pool that is lost. */
const lostMs = 40_000;

/** Runs one seed of one profile. @throws an error in a machine: the run has failed */
export function run({ seed, profile, settings, trace }: RunOptions): RunReport {
  const world = createWorld({
    seed,
    profile,
    ...(settings === undefined ? {} : { settings }),
    ...(trace === undefined ? {} : { trace }),
  });
  let gaveUp = false;
  let stuck: string | null = null;
  let settledMs = 0;
  try {
    torment(world);
    const calmAt = world.queue.now;
    calm(world);
    stuck = settleWithin(world, settleMs);
    // Nobody waits for a member that has left. Only lost disks may need the operator.
    if (stuck !== null && world.counts.wipes > 0) {
      gaveUp = true;
      stuck = isDestroyed(world) ? null : operate(world);
    }
    settledMs = world.queue.now - calmAt;
    if (!isDestroyed(world)) stuck ??= finalOperations(world) ?? unanswered(world);
  } catch (thrown) {
    world.violations.push(`thrown: ${thrown instanceof Error ? thrown.stack : String(thrown)}`);
  }
  judge(world);
  const { violations, counts } = world;
  return { seed, counts, violations, stuck, settledMs, gaveUp };
}

function judge(world: World): void {
  for (const [key, history] of world.history) {
    world.counts.tombstones += history.dropped.size;
    const judged = forgive(history);
    world.violations.push(...checkKey(key, judged));
    world.violations.push(...checkSettlements(key, judged, world.settlements));
  }
}

function torment(world: World): void {
  const { profile, prng, queue } = world;
  populate(world, profile.nodesMin + prng.int(profile.nodesMax - profile.nodesMin + 1));
  settleWithin(world, populateMs);
  if (profile.votersEveryMs > 0) {
    // One request switches the feature on, and the next one sets the voters.
    for (let asked = 0; asked < 2; asked++) {
      askForVoters(world, standing(world)[0]);
      const until = queue.now + 1_000;
      while (queue.runNext(until));
    }
  }
  const until = queue.now + profile.lengthMs;
  startClients(world, { until });
  world.settlements = startSettlement(world, until);
  startNemesis(world, until);
  for (let turn = 0; queue.now < until; turn++) {
    const next = Math.min(until, queue.now + verdictEveryMs);
    while (queue.runNext(next));
    checkVerdict(world, turn);
  }
}

/** Lets time pass until the pool is whole. @returns what is missing, or null */
export function settleWithin(world: World, ms: number): string | null {
  const { queue } = world;
  const end = queue.now + ms;
  for (;;) {
    const missing = missingOf(world);
    if (missing === null || queue.now >= end) return missing;
    const until = queue.now + 200;
    while (queue.runNext(until));
  }
}

/**
 * What the pool still lacks: one epoch, every node a member, leavers gone, all slots answered for.
 */
function missingOf(world: World): string | null {
  let newest: string | undefined;
  const staying = new Set<NodeId>();
  for (const node of world.nodes.values()) {
    if (node.state !== "gone" && node.leaving) return `${node.id} has not left`;
    if (node.state === "gone") continue;
    staying.add(node.id);
    const status = node.machine?.status();
    if (status?.roster === undefined) return `${node.id} has no roster`;
    if (!status.member) return `${node.id} is outside at epoch ${status.roster.epoch}`;
    const name = `${status.roster.lineage}/${status.roster.epoch}`;
    newest ??= name;
    if (newest !== name) return `${node.id} is at ${name}, others at ${newest}`;
    if (status.arriving > 0) {
      return `${node.id} has ${status.arriving} slots arriving: ${JSON.stringify(status.waiting)}`;
    }
    const { council, members } = status.roster;
    const isUpgraded = world.profile.upgradeEveryMs > 0 && !node.isOld;
    if (isUpgraded && hasConfinedSlot(world, status.roster)) return "one zone has three voters";
    const seats = Math.min(councilMax, members.length - (1 - members.length % 2));
    // A council that is spread over zones may be smaller.
    const isOneZone = members.every(({ zone }) => zone === members[0]?.zone);
    if (council.length < (isOneZone ? seats : Math.min(3, seats))) {
      return `the council has ${council.length} of ${seats} members`;
    }
    if (status.roster.members.length > staying.size) {
      const extra = status.roster.members.find(({ id }) => world.nodes.get(id)?.state === "gone");
      if (extra !== undefined) return `${extra.id} is gone but a member`;
    }
  }
  return null;
}

/**
 * The operator declares dead disks lost until the pool is whole. @returns what is missing, or null
 */
function operate(world: World): string | null {
  const end = world.queue.now + operatorMs;
  for (;;) {
    const isLast = !operateOnce(world);
    const missing = settleWithin(world, isLast ? lostMs : 1_000);
    if (missing === null || isLast || world.queue.now >= end) return missing;
  }
}

/** Every disk of the present roster is lost, so no rule can save anything. */
function isDestroyed(world: World): boolean {
  return standing(world).length === 0;
}

/** Running members, those with the newest roster first. */
function standing(world: World): SimNode[] {
  const epoch = (node: SimNode) => node.machine?.status().roster?.epoch ?? 0;
  return upNodes(world)
    .filter((node) => node.machine?.status().member === true)
    .sort((a, b) => epoch(b) - epoch(a));
}

/** Get, put and get of every key must succeed in a calm pool. @returns what failed, or null */
export function finalOperations(world: World): string | null {
  for (const kind of ["get", "put", "get"] as const) {
    for (const key of simKeys) {
      const failure = finalOperation(world, {
        key,
        kind,
        condition: { kind: "none" },
        final: true,
      });
      if (failure !== null) return failure;
    }
  }
  return null;
}

/** Every operation at a living node must be answered by its deadline, with any extension. */
function unanswered(world: World): string | null {
  const until = world.queue.now + operationMsMax(world.profile) + 100;
  while (world.queue.runNext(until));
  const open = [...world.results.keys()];
  return open.length === 0 ? null : `operations never answered: ${open.join(" ")}`;
}

function finalOperation(world: World, request: Request): string | null {
  const node = world.prng.pick(upNodes(world));
  if (node === undefined) return null;
  let told: Operation | undefined;
  ask(world, { node, request, then: (operation) => told = operation });
  const end = world.queue.now + 6_000;
  while (told === undefined && world.queue.runNext(end));
  return told?.outcome === "ok"
    ? null
    : `final ${request.kind} of ${request.key} at ${node.id}: ${told?.outcome ?? "no answer"}`;
}
