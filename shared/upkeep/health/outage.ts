// Follows an outage from the first lost node to its end. The dashboard and the terminal show this
// state, and decide nothing themselves.
//
//   waiting ──► repairing ──► healed      A new failure leads back to waiting. Nodes that fail
//      └─────► stuck ◄──┘                 before the pool has healed belong to the same outage.
//
// Invariant: the stage is `healed` only while every member responds and has fetched all its blocks,
// a complete count finds no missing copy, and the pool has enough members for every file.
// It reads only the members' profiles, so its cost does not depend on the number of blocks.

import { swimPeriodMs, swimSuspicionMinMs } from "../../base/limits.ts";
import { isGone } from "../../cluster/membership/status.ts";
import { enoughCopies, fullMark } from "../replication/copy_count.ts";
import { isEpochAccepted } from "./acceptance.ts";
import { isScanning, unreadableBlocks } from "./copy_problems.ts";
import type { ExpelledNode, MemberFacts, PoolFacts } from "./facts.ts";
import type { NamedNode } from "./problem.ts";
import { isFull } from "./room.ts";
import { brieflyMs, type Survey, surveyOf } from "./survey.ts";
import type { FinishedRepair } from "../../cluster/membership/pool_history.ts";

/** How long the stage `healed` is shown. */
export const healedMs = 600_000;
/** A repair that has changed nothing for this long is stuck. */
export const stalledMs = 300_000;
/** For this long, a node that stopped cleanly is assumed to be restarting. */
export const restartMs = 60_000;
/** A longer pause between two updates means that this node slept, or that its clock jumped. */
const updateGapMsMax = 15_000;
/** The usual time from a failure until the node is declared dead. */
const detectionMs = 2 * swimPeriodMs + swimSuspicionMinMs;

/** The facts of the health report, and what this node knows about each member's absence. */
export interface OutageFacts extends PoolFacts {
  /** The user who killed a member's current process; "" for the admin token. */
  readonly killedBy: (id: string) => string | undefined;
  /** The remaining wait before a member is removed. It runs once the member is dead or stopped. */
  readonly removalInMs: (id: string) => number;
  /** Whether a member's current process reports that it has all its blocks. */
  readonly lacksNothing: (id: string) => boolean;
}

/** A node that was lost in this outage. Times are undefined if this node did not observe them. */
export interface LostNode extends NamedNode {
  readonly state: "offline" | "removed" | "back";
  readonly wasStopped: boolean;
  /** Whether it stopped for a restart that was requested, and is still expected back from it. */
  readonly isRestarting?: boolean;
  /** Whether the pool removed it, even if it has joined again since. */
  readonly wasRemoved?: boolean;
  /** Whether an admin has revoked or forgotten it. */
  readonly isWrittenOff?: boolean;
  readonly killedBy: string | undefined;
  readonly since: number | undefined;
  /** When the wait for it ended, by its removal or its return. */
  readonly until: number | undefined;
}

/** Why the pool cannot heal without an admin. */
export type Obstacle =
  | { readonly kind: "no_quorum" | "stalled" }
  | { readonly kind: "unreadable"; readonly blocks: number }
  | { readonly kind: "full"; readonly nodes: readonly NamedNode[] }
  | TooFewNodes;

/** Fewer nodes are online than files need. With `isForAll`, that applies to every new file. */
interface TooFewNodes {
  readonly kind: "too_few_nodes";
  readonly online: number;
  readonly needed: number;
  readonly isForAll: boolean;
}

/** Progress in blocks with too few copies. While repair runs, `total` is fixed and `left` falls. */
export interface RepairProgress {
  readonly total: number;
  readonly left: number;
}

/** What all stages have. Times are milliseconds since the epoch. */
interface OutageBase {
  /** When this state was computed. */
  readonly at: number;
  readonly nodes: readonly LostNode[];
  /** The last complete count. It is not current if a node has failed or returned since. */
  readonly lastCount:
    | { readonly at: number; readonly isCurrent: boolean; readonly isReadable: boolean }
    | undefined;
  /** Undefined until a count has found missing copies. */
  readonly progress: RepairProgress | undefined;
  readonly repairSince: number | undefined;
  /** The blocks that members have yet to fetch, including those that only move. */
  readonly wanted: number;
}

type Stage =
  /** `repairInMs` is undefined if too few nodes would remain for a repair. */
  | { readonly stage: "waiting"; readonly repairInMs: number | undefined }
  | { readonly stage: "repairing" }
  /** `copies` is set if every block has that many. */
  | { readonly stage: "healed"; readonly healedAt: number; readonly copies: number | undefined }
  | { readonly stage: "stuck"; readonly obstacle: Obstacle };

/** The state of an outage. */
export type Outage = OutageBase & Stage;

/** What one update passes to the next. Start with `{}`. */
export interface OutageMemory {
  /** The state to show; undefined if there is no outage. */
  readonly outage?: Outage | undefined;
  /** The last healed outage. It is kept, but not shown, while its invariant is in doubt. */
  readonly healed?: Extract<Outage, { stage: "healed" }> | undefined;
  /** The last epoch in which no copy was missing. Earlier removals start no outage. */
  readonly completeEpoch?: number | undefined;
  /** The figures of the repair at the last update, and for how long they have not changed. */
  readonly unchanged?: { readonly figures: string; readonly ms: number } | undefined;
  /** The number of members at the last update. */
  readonly members?: number;
  /** False until the first update, which cannot tell when an offline node failed. */
  readonly isWatching?: boolean;
}

interface Pool extends Survey, Omit<OutageFacts, keyof PoolFacts> {
  /** Members that are away, or were killed a moment ago. */
  readonly offline: readonly MemberFacts[];
  /** Removed nodes that nobody has replaced, forgotten or accepted as lost. */
  readonly unreplaced: readonly ExpelledNode[];
  /** The members that the most demanding file needs. */
  readonly needed: number;
  readonly wanted: number;
}

/** How the outage has developed. */
interface Course {
  readonly previous?: Outage | undefined;
  readonly nodes: readonly LostNode[];
  readonly isStalled?: boolean;
}

interface Update extends Course {
  readonly stage: Stage;
}

/** Updates the state of the outage. Call it about once a second. @throws never */
export function followOutage(memory: OutageMemory, facts: OutageFacts): OutageMemory {
  if (!facts.settled || facts.roster === undefined) return {};
  const pool = poolOf(facts);
  const missed = missedRemovals(pool, memory);
  const completeEpoch = isComplete(pool) ? facts.roster.epoch : memory.completeEpoch;
  const next = { completeEpoch, members: pool.members.length, isWatching: true };
  const { healed } = memory;
  // A retirement is newer than the outage, and so ends its report.
  const hasShrunk = pool.members.length < (memory.members ?? 0);
  if (healed && pool.offline.length + missed.length === 0 && !hasShrunk && isRecent(healed, pool)) {
    return { ...next, ...afterHealing(healed, pool) };
  }
  const previous = healed ? undefined : memory.outage;
  const nodes = trackNodes(previous?.nodes ?? [], { pool, missed, isWatching: memory.isWatching });
  if (nodes.length === 0) return next;
  const figures = `${pool.copies?.short} ${pool.wanted}`;
  const isIdle = figures === memory.unchanged?.figures && pool.offline.length === 0 &&
    !isScanning(pool);
  const passedMs = Math.min(updateGapMsMax, Math.max(0, pool.now - (previous?.at ?? pool.now)));
  const unchanged = { figures, ms: isIdle ? (memory.unchanged?.ms ?? 0) + passedMs : 0 };
  const stage = stageOf(pool, { previous, nodes, isStalled: unchanged.ms >= stalledMs });
  if (stage === undefined) return next;
  const outage = { ...baseOf(pool, { previous, nodes, stage }), ...stage };
  return { ...next, outage, unchanged, healed: outage.stage === "healed" ? outage : undefined };
}

function poolOf(facts: OutageFacts): Pool {
  const survey = surveyOf(facts);
  const offline = survey.members.filter((member) =>
    survey.away.includes(member) || facts.killedBy(member.id) !== undefined
  );
  const widths = survey.present.map(({ report }) => report?.widest ?? 0);
  return {
    ...facts,
    ...survey,
    offline,
    unreplaced: facts.expelled.filter(({ epoch }) => !isEpochAccepted(facts, epoch)),
    needed: Math.max(facts.replicas, survey.copies?.narrow?.nodes ?? 0, ...widths),
    wanted: survey.present.reduce((sum, node) => sum + (isFull(node) ? 0 : node.blocks.wanted), 0),
  };
}

/** Whether the count reflects every failure. It includes a silent node until that is dead. */
function isCounted({ copies, members, killedBy }: Pool): boolean {
  return copies !== undefined &&
    members.every(({ id, state }) =>
      isGone(state) || state === "alive" && killedBy(id) === undefined
    );
}

/** Whether every block has all the copies that the current members can hold. */
function isComplete(pool: Pool): boolean {
  // After a short absence, counts from before it are valid again. They miss what was uploaded
  // meanwhile, so each member must confirm its blocks. A full member cannot, and only a new count
  // shows whether stand-ins hold them.
  const isCaughtUp = (node: MemberFacts): boolean =>
    pool.lacksNothing(node.id) || node.phase.phase === "leaving" ||
    isFull(node) && hasCountedFullMembers(pool);
  return pool.offline.length === 0 && isCounted(pool) && pool.copies?.short === 0 &&
    pool.wanted === 0 && pool.members.every(isCaughtUp);
}

/** Whether every count began after the full members were back, and had reported being full. */
function hasCountedFullMembers({ members }: Pool): boolean {
  const full = members.filter(({ phase }) => phase.phase === "full").map(({ id }) => id);
  return members.every(({ id, copies }) =>
    copies?.full === fullMark(full.filter((other) => other !== id))
  );
}

/** Removed nodes that still matter, even if this node was not running when they failed. */
function missedRemovals(pool: Pool, { completeEpoch }: OutageMemory): readonly NamedNode[] {
  if (pool.members.length < pool.needed) return pool.unreplaced;
  if (completeEpoch === undefined) return pool.copies?.short ? pool.unreplaced : [];
  return pool.unreplaced.filter(({ epoch }) => epoch > completeEpoch);
}

function isRecent({ healedAt }: { readonly healedAt: number }, { now }: Pool): boolean {
  return Math.abs(now - healedAt) < healedMs;
}

/** A silence hides `healed` at once, but does not end it unless the silence lasts. */
function afterHealing(healed: NonNullable<OutageMemory["healed"]>, pool: Pool): OutageMemory {
  const silent = pool.members.filter(({ state }) => state !== "alive");
  if (silent.length > 0) {
    const doubtful = { ...pool, offline: silent };
    const nodes = trackNodes([], { pool: doubtful, missed: [], isWatching: true });
    const stage = waitingStage(doubtful, nodes);
    return { healed, outage: { ...baseOf(doubtful, { nodes, stage }), ...stage } };
  }
  const nodes = trackNodes(healed.nodes, { pool, missed: [], isWatching: true });
  const kept = { ...healed, nodes, at: pool.now, copies: uniformCopies(pool) };
  const holds = isComplete(pool) && pool.members.length >= pool.needed;
  return { healed: kept, outage: holds ? kept : undefined };
}

function trackNodes(
  known: readonly LostNode[],
  { pool, missed, isWatching }: {
    readonly pool: Pool;
    readonly missed: readonly NamedNode[];
    readonly isWatching: boolean | undefined;
  },
): LostNode[] {
  const nodes = new Map<string, LostNode>();
  for (const node of known) {
    const isMember = pool.members.some(({ id }) => id === node.id);
    // A node that came back and then left the pool properly is no loss.
    if (!isMember && node.state === "back") continue;
    const until = node.state === "offline" ? pool.now : node.until;
    const wasRemoved = !isMember || node.state === "removed" || node.wasRemoved === true;
    nodes.set(node.id, { ...node, state: isMember ? "back" : "removed", until, wasRemoved });
  }
  for (const { id, name, state, lastSeenAt, report } of pool.offline) {
    const before = known.find((node) => node.id === id && node.state === "offline");
    const killedBy = before?.killedBy ?? pool.killedBy(id);
    const failedAt = killedBy === undefined ? Math.max(lastSeenAt, pool.now - brieflyMs) : pool.now;
    const since = before ? before.since : isWatching ? failedAt : undefined;
    const wasStopped = state === "left";
    const isRestarting = wasStopped && report?.restarts === true &&
      pool.now - (since ?? -Infinity) < restartMs;
    const cause = { wasStopped, isRestarting, killedBy };
    nodes.set(id, { id, name, state: "offline", ...cause, since, until: undefined });
  }
  for (const { id, name } of missed.filter(({ id }) => !nodes.has(id))) {
    const unobserved = { killedBy: undefined, since: undefined, until: undefined };
    nodes.set(id, {
      id,
      name,
      state: "removed",
      wasRemoved: true,
      wasStopped: false,
      ...unobserved,
    });
  }
  const lost = new Set<string>(pool.roster?.lost);
  return [...nodes.values()].map((node) => ({ ...node, isWrittenOff: lost.has(node.id) }));
}

/** Returns undefined if the pool is as complete as its owner wants it, but has too few nodes. */
function stageOf(pool: Pool, course: Course): Stage | undefined {
  const obstacle = obstacleOf(pool, course);
  if (obstacle !== undefined) return { stage: "stuck", obstacle };
  if (pool.offline.length > 0) return waitingStage(pool, course.nodes);
  if (!isComplete(pool)) return { stage: "repairing" };
  if (pool.members.length < pool.needed) return undefined;
  return { stage: "healed", healedAt: pool.now, copies: uniformCopies(pool) };
}

function waitingStage(pool: Pool, nodes: readonly LostNode[]): Stage {
  const { members, offline, replicas, now } = pool;
  const waits = offline.map(({ id, state }) => {
    const silentMs = now - (nodes.find((node) => node.id === id)?.since ?? now);
    return pool.removalInMs(id) + (isGone(state) ? 0 : Math.max(0, detectionMs - silentMs));
  });
  const canRepair = members.length - offline.length >= replicas;
  return { stage: "waiting", repairInMs: canRepair ? Math.min(...waits) : undefined };
}

function obstacleOf(pool: Pool, { previous, nodes, isStalled }: Course): Obstacle | undefined {
  const { members, offline, unreplaced, replicas, needed, copies } = pool;
  // A node that was stopped, or is only silent so far, is expected back.
  const hasFailed = offline.some(({ id, state }) =>
    state === "dead" || pool.killedBy(id) !== undefined
  );
  const mayBeRestart = !hasFailed &&
    nodes.some(({ state, wasStopped, since = -Infinity }) =>
      wasStopped && state !== "removed" && pool.now - since < restartMs
    );
  if (!mayBeRestart && pool.lacksQuorum) return { kind: "no_quorum" };
  const blocks = unreadableBlocks(pool);
  if (!mayBeRestart && blocks > 0) return { kind: "unreadable", blocks };
  const online = members.length - offline.length;
  // An earlier removal is no obstacle if the remaining members are enough.
  const hasFewerThan = (count: number): boolean =>
    hasFailed ? online < count : unreplaced.length > 0 && members.length < count;
  if (hasFewerThan(replicas)) {
    return { kind: "too_few_nodes", online, needed: replicas, isForAll: true };
  }
  // Files that need fewer nodes are repaired first. Later uploads do not restart that repair.
  const wasShort = previous?.stage === "stuck" && previous.obstacle.kind === "too_few_nodes" &&
    previous.obstacle.online === online;
  if (hasFewerThan(needed) && (wasShort || isComplete(pool))) {
    return { kind: "too_few_nodes", online, needed, isForAll: false };
  }
  if (offline.length > 0 || !copies?.short) return undefined;
  const full = members.filter(isFull).map(({ id, name }) => ({ id, name }));
  const lacksSpace = online - full.length < needed && pool.wanted === 0 && !isScanning(pool);
  if (full.length > 0 && (lacksSpace || isStalled)) return { kind: "full", nodes: full };
  return isStalled ? { kind: "stalled" } : undefined;
}

function uniformCopies({ copies, hasShards, needed }: Pool): number | undefined {
  const [none = 0, one = 0, two = 0, three = 0] = copies?.blocks ?? [];
  return !hasShards && needed === 3 && none + one + two === 0 && three > 0 ? 3 : undefined;
}

function baseOf(pool: Pool, update: Update): OutageBase {
  const { previous, nodes, stage } = update;
  const { now, copies, wanted } = pool;
  const count = copies && { at: now, isReadable: unreadableBlocks(pool) === 0 };
  const last = isCounted(pool) ? count : previous?.lastCount ?? count;
  const isRepairing = stage.stage !== "waiting" && pool.offline.length === 0 &&
    pool.members.length >= pool.replicas;
  return {
    at: now,
    nodes,
    wanted,
    lastCount: last && { ...last, isCurrent: isCounted(pool) },
    progress: progressOf(pool, { ...update, isRepairing }),
    repairSince: isRepairing ? previous?.repairSince ?? now : undefined,
  };
}

function progressOf(
  pool: Pool,
  { previous, nodes, stage, isRepairing }: Update & { readonly isRepairing: boolean },
): RepairProgress | undefined {
  // A node that fails takes more copies with it, and one that returns brings its own back.
  // A pool that has become too small also lists its earlier removals, which lose nothing more.
  const isTooSmall = pool.members.length < pool.needed;
  const isSameLoss = nodes.every(({ id, state }) =>
    isTooSmall && state === "removed" ||
    previous?.nodes.some((old) => old.id === id && (old.state === state || state === "removed"))
  );
  const before = isSameLoss ? previous?.progress : undefined;
  const short = isCounted(pool) ? blocksToRepair(pool) : undefined;
  if (!isRepairing || before === undefined) {
    if (short === undefined) return before;
    return short > 0 ? { total: short, left: short } : undefined;
  }
  if (stage.stage === "healed") return { ...before, left: 0 };
  // The backlog is more recent than a count, but too low until every member has found its gaps.
  const isBacklogKnown = pool.members.every(({ epoch, phase: { phase } }) =>
    epoch === pool.roster?.epoch && (phase === "seeding" || phase === "fetching blocks")
  );
  const backlog = isBacklogKnown && pool.wanted > 0 ? pool.wanted : Infinity;
  return { ...before, left: Math.min(before.left, short ?? Infinity, backlog) };
}

/** A count expects no more copies than there are members, but the next member will fetch them. */
function blocksToRepair({ copies, members: { length }, replicas }: Pool): number | undefined {
  if (copies === undefined || length >= Math.min(replicas, enoughCopies)) return copies?.short;
  return copies.blocks.slice(0, length + 1).reduce((sum, blocks) => sum + blocks);
}

/** Whether the pool only waits for requested restarts. */
export function isRestart({ stage, nodes }: Outage): boolean {
  return stage === "waiting" &&
    nodes.every((node) => node.state !== "offline" || node.isRestarting);
}

/** Undefined until the pool has healed, and if no copy had to be recreated. */
export function finishedRepairOf(outage: Outage | undefined): FinishedRepair | undefined {
  if (outage?.stage !== "healed") return undefined;
  const { progress, repairSince, healedAt: at } = outage;
  if (progress === undefined || repairSince === undefined) return undefined;
  return { blocks: progress.total, ms: at - repairSince, at };
}
