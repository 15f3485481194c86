// The headline of the overview: the outage, the worst problem of the health report, or that all is
// well. It only chooses words and colours. The verdicts come from shared/upkeep/health/.

import { type Reach, reachOf } from "../../../../shared/access/address/reach.ts";
import { isRestart, type Outage } from "../../../../shared/upkeep/health/outage.ts";
import {
  countdownText,
  describeOutage,
  stageWordOf,
} from "../../../../shared/upkeep/health/outage_words.ts";
import {
  isByDesign,
  isCalmChange,
  isFault,
  isOfOutage,
  type Problem,
  wordingOf,
} from "../../../../shared/upkeep/health/problem.ts";
import {
  type ProblemCode,
  problemCodes,
  problemKinds,
} from "../../../../shared/upkeep/health/problem_kinds.ts";
import { holdersMinimum } from "../../../../shared/upkeep/replication/push_rule.ts";
import { countTabs } from "../../../../shared/cluster/membership/tab_count.ts";
import type { Phase } from "../../../../shared/cluster/membership/phase.ts";
import { isGone, type NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { Sign, Tone } from "../../../charts/glyph.ts";
import { answers, isPaused } from "./node_sign.ts";
import type { BriefState } from "../../base/pool_state.tsx";
import type { PoolView } from "../../base/pool_view.ts";
import { agreeing, counted, listed, percent, sinceText, whole } from "../../base/words.ts";
import type { Wording } from "../../../../shared/upkeep/health/remedy.ts";

/** What the overview says first. */
export interface Headline extends BriefState {
  readonly sentence: string;
  readonly because: string | Wording;
  /** The problem whose buttons it has, or the outage that it describes. */
  readonly problem?: Problem | undefined;
  readonly outage?: Outage;
  /** The problems that it describes, and those that are left for the next steps. */
  readonly covered: readonly Problem[];
  readonly others: readonly Problem[];
  /** Whether the pool runs on one machine, and no other machine can reach it. */
  readonly isTrial: boolean;
}

/** The header needs only the word, so it omits what is expensive to collect. */
export type HeadlineView =
  & Pick<
    PoolView,
    "now" | "status" | "health" | "outage" | "nodes" | "files" | "settled" | "cluster" | "incidents"
  >
  & Partial<Pick<PoolView, "ring" | "jobs">>;

/** Who is looking. */
interface Visitor {
  /** Undefined for the admin token. */
  readonly name?: string | undefined;
  /** Who could open a link that this visitor creates. */
  readonly linkReach?: Reach;
}

type Words = Omit<Headline, "others" | "isTrial">;

/** A count of copies is true for this long after it was complete. */
export const freshMs = 5_000;

/** What a node does that cannot serve all files yet, or not for long. */
export const doingWords: Partial<Record<Phase, string>> = {
  "looking for peers": "is looking for the other nodes",
  "joining": "is joining the pool",
  "fetching metadata": "is fetching the list of files",
  "leaving": "is leaving the pool",
};

const stageSigns = {
  waiting: "suspect",
  repairing: "fetching",
  healed: "seeding",
  stuck: "dead",
} as const satisfies Record<Outage["stage"], Sign>;

/** The work that follows every change of members. It shares one headline, which keeps still. */
const routineCodes: readonly ProblemCode[] = ["starting", "handover", "moving_copies", "counting"];
const routineWord = "Updating";
/** For this long after a node has joined, it explains missing copies that nobody is fetching. */
const joinMs = 60_000;

/** Problems that can make requests fail even if every block has enough online copies. */
const mayBlockReads: readonly ProblemCode[] = ["no_quorum", "names_blocked", "link_broken"];
const mayBlockWrites: readonly ProblemCode[] = ["handover_stuck", "disk_full", "node_full"];

/** The colour and the sign of a problem. */
export function lookOf({ code, severity }: Problem): { readonly tone: Tone; readonly sign: Sign } {
  const tones = { critical: "risk", warning: "wanted", info: "off" } as const;
  return { tone: tones[severity], sign: problemKinds[code].sign ?? "suspect" };
}

/** The headline of a pool, for one visitor. */
export function headlineOf(pool: HeadlineView, visitor: Visitor = {}): Headline {
  const { name = "", linkReach = "machine" } = visitor;
  // A proxy can publish a pool whose nodes listen only on loopback.
  const isTrial = linkReach === "machine" && isLoopbackPool(pool);
  const words = outageHeadline(pool, name) ??
    withAvailability(problemHeadline(pool, isTrial), pool);
  const others = pool.health.problems.filter((one) => !words.covered.includes(one));
  return { ...words, others, isTrial };
}

function isLoopbackPool({ nodes }: HeadlineView): boolean {
  const isLocal = ({ http, addresses, zone }: NodeSnapshot): boolean =>
    zone === nodes[0]?.zone &&
    (http === null || URL.canParse(http) && reachOf(http) === "machine") &&
    addresses.every((address) => /^\/(ip4\/127\.|ip6\/::1\/|dns[46]?\/localhost\/)/.test(address));
  return nodes.length > 0 && nodes.every(isLocal);
}

/** Undefined without an outage, or if something more urgent has happened. */
function outageHeadline(view: HeadlineView, viewer: string): Words | undefined {
  const { outage, health: { problems } } = view;
  if (outage === undefined || view.nodes.some((node) => isPaused(node, view))) return undefined;
  const isHealed = outage.stage === "healed";
  // Good news also yields to every problem that puts copies at risk.
  const lastUrgent = problemCodes.indexOf(isHealed ? "bad_blocks" : "version_refused");
  const isUrgent = (one: Problem): boolean =>
    isFault(one) && !isOfOutage(one.code) && problemCodes.indexOf(one.code) <= lastUrgent;
  if (problems.some(isUrgent)) return undefined;
  // A removed node becomes a step once the admin has to decide about it.
  const isOver = isHealed || outage.stage === "stuck";
  const covered = problems.filter(({ code }) =>
    code === "node_expelled" ? !isOver : isOfOutage(code) || routineCodes.includes(code)
  );
  const { sentence, background, action } = describeOutage(outage, viewer);
  const because = [background, isHealed ? "" : describeAvailability(view)].filter(Boolean).join(
    " ",
  );
  return {
    tone: isHealed ? "held" : "wanted",
    sign: stageSigns[outage.stage],
    word: stageWordOf(outage),
    figure: figureOf(outage),
    isNews: true,
    sentence,
    because: action === "" ? because : [because && `${because} `, action].flat(),
    outage,
    covered,
  };
}

function figureOf(outage: Outage): string | undefined {
  const { stage, progress } = outage;
  if (isRestart(outage)) return undefined;
  if (stage === "waiting") return outage.repairInMs ? countdownText(outage.repairInMs) : undefined;
  if (stage !== "repairing" || progress === undefined) return undefined;
  return percent(Math.min(0.99, 1 - progress.left / progress.total));
}

/** While a node is offline, a headline begins with the effect on files. */
function withAvailability(words: Words, view: HeadlineView): Words {
  const hasOutage = words.sign === "paused" ||
    words.problem !== undefined &&
      hasProblem(view, ["node_down", "node_stopped", "node_expelled", "version_refused"]);
  // A ransomware alarm must not appear under a reassuring headline.
  const hasAlarm = view.health.problems.some((one) =>
    one.code === "mass_change" && !isCalmChange(one)
  );
  if (!hasOutage || hasAlarm) return words;
  const because = [`${words.sentence} `, words.because].flat();
  return { ...words, sentence: describeAvailability(view), because };
}

function hasProblem({ health }: HeadlineView, codes: readonly ProblemCode[]): boolean {
  return health.problems.some(({ code }) => codes.includes(code));
}

/** Whether the count of copies is complete, and includes no node that has fallen silent. */
export function isCountCurrent(view: HeadlineView): boolean {
  // The count includes the copies of a silent node until that node is declared dead.
  return view.health.blocksShort !== null && view.outage?.lastCount?.isCurrent !== false &&
    view.nodes.every((node) => answers(node, view) || isGone(node.state));
}

/** Says whether files can be read and written. During a recount, it gives the last verdict. */
function describeAvailability(view: HeadlineView): string {
  const { nodes, status, health: { problems, blocksShort } } = view;
  const online = nodes.filter((node) => answers(node, view));
  const lastCount = view.outage?.lastCount;
  const isBlocked = !takesChanges(status) ||
    problems.some(({ code, severity }) => severity === "critical" && code !== "blocks_unavailable");
  const isReadOnly = hasProblem(view, ["no_quorum", "pool_full"]);
  const writes = isReadOnly ? "Writes fail." : isBlocked ? "Some writes fail." : "Writes may fail.";
  if (hasProblem(view, ["blocks_unavailable"])) {
    return `Some files ${blocksShort === null ? "may be" : "are"} unreadable. ${writes}`;
  }
  if (!isCountCurrent(view) || hasProblem(view, mayBlockReads)) {
    if (isBlocked) return `${writes} Some files may be unreadable.`;
    return lastCount?.isReadable && !hasProblem(view, mayBlockReads)
      ? `All files were readable at the last count, ${sinceText(view.now - lastCount.at)} ago.`
      : "It is not known yet whether all files are readable and writable.";
  }
  // A write falls back to copies if too few nodes are online for its erasure code.
  const isWritable = !isBlocked && !hasProblem(view, mayBlockWrites) &&
    online.length >= holdersMinimum({ need: 1, replicas: 2 }, nodes.length);
  return `All files are still readable${isWritable ? " and writable." : `. ${writes}`}`;
}

function problemHeadline(view: HeadlineView, isTrial: boolean): Words {
  const { problems, status } = view.health;
  const paused = view.nodes.filter((node) => isPaused(node, view));
  if (paused.length > 0 && status !== "critical") return pausedHeadline(paused, problems);
  const isEmpty = view.files === 0 && !problems.some(isFault);
  // An empty pool has nothing to lose yet. During a count, the warning's figures may be wrong.
  const isDesignStep = isEmpty || isTrial || hasProblem(view, ["counting"]);
  const isStep = (one: Problem): boolean =>
    isByDesign(one.code)
      ? isDesignStep
      : one.code === "node_expelled"
      ? isTrial
      : isCalmChange(one);
  const candidates = problems.filter((one) => !isStep(one));
  const [problem] = candidates;
  if (isEmpty && problems.some(({ code }) => isByDesign(code))) return welcome(view);
  if (problem === undefined) return healthy(view);
  if (view.settled && isRoutine(problem, view)) {
    return routineHeadline(problem, {
      view,
      covered: candidates.filter((one) => isRoutine(one, view)),
    });
  }
  return {
    ...lookOf(problem),
    word: problemKinds[problem.code].title,
    isNews: isFault(problem),
    sentence: problem.message,
    because: [...wordingOf(problem), progressOf(problem, view)],
    problem,
    covered: [problem],
  };
}

/** Copies are also missing while a small pool grows, until its new nodes have fetched them. */
function isRoutine({ code, nodes }: Problem, view: HeadlineView): boolean {
  if (code !== "copies_missing") return routineCodes.includes(code);
  // A count can show the gap before a new node reports it, and after that node has filled it. A
  // new node has not seen itself join.
  const last = view.incidents.find(({ kind }) => kind !== "files");
  const isNew = view.now - view.status.startedAt < joinMs;
  const joinedAt = last?.kind === "joined" ? last.from : isNew && !last ? view.now : -Infinity;
  const hasJoined = ({ name }: Problem["nodes"][number]): boolean =>
    view.incidents.find((one) => one.kind !== "files" && one.name === name)?.kind === "joined";
  const isCalm = view.nodes.every(({ state, phase }) => !isGone(state) && phase.phase !== "full");
  return isCalm && (view.now - joinedAt < joinMs || nodes.length > 0 && nodes.every(hasJoined));
}

function routineHeadline(
  problem: Problem,
  { view, covered }: { readonly view: HeadlineView; readonly covered: readonly Problem[] },
): Words {
  // A report of missing copies is more recent than the last complete count.
  const isCounting = view.health.blocksShort === null && problem.code !== "copies_missing";
  const last = isCounting ? view.ring?.copies : undefined;
  const verdict = last && ` At the last count, ${sinceText(view.now - last.at)} ago, ` +
      `${last.short === 0 ? "no block" : counted(last.short, "block")} lacked a copy.`;
  return {
    tone: lookOf(problem).tone,
    sign: "fetching",
    word: routineWord,
    sentence: "The nodes are updating their copies.",
    because: [`${problem.message}${verdict ?? ""} `, ...wordingOf(problem)],
    covered,
  };
}

function healthy({ nodes, health: { problems, summary } }: HeadlineView): Words {
  const look = { tone: "held", sign: "seeding", word: "Healthy", covered: [] } as const;
  const online = nodes.length === 1
    ? "This is the only node"
    : `All ${nodes.length} nodes are online`;
  if (problems.every(isCalmChange)) {
    return { ...look, sentence: summary, because: `${online}.` };
  }
  // Health's own summary warns about having one machine, which "Next steps" already shows.
  const sentence = problems.some(({ code }) => code === "few_copies")
    ? "Your files are stored on this machine."
    : "Every file has all its copies.";
  return { ...look, sentence, because: `${online}${nodes.length > 1 ? ", on one machine" : ""}.` };
}

function welcome({ nodes }: HeadlineView): Words {
  const ready = nodes.length === 1 ? "This node is" : `${counted(nodes.length, "node")} are`;
  return {
    tone: "held",
    sign: "seeding",
    word: "Ready",
    sentence: `Welcome to Skyring. ${ready} ready for your files.`,
    because: "Store your first file now, and add other machines when you like.",
    covered: [],
  };
}

/** A cluster knows that it has paused a process before the pool misses it. */
function pausedHeadline(paused: readonly NodeSnapshot[], problems: readonly Problem[]): Words {
  const names = listed(paused.map(({ name }) => name));
  return {
    tone: "wanted",
    sign: "paused",
    word: `Paused: ${names}`,
    isNews: true,
    sentence: `${names} ${agreeing(paused.length, "is")} paused.`,
    because: "Resume each paused node. If a node is paused for too long, the pool removes it.",
    covered: problems.filter(({ code, nodes }) =>
      code === "node_down" && paused.some(({ id }) => id === nodes[0]?.id)
    ),
  };
}

/** How far a leave has come. */
function progressOf({ code, nodes }: Problem, { jobs = [] }: HeadlineView): string {
  const job = jobs.find(({ kind, node }) => kind === "leave" && node === nodes[0]?.id);
  if (code !== "node_leaving" || job === undefined || job.blocks.total === 0) return "";
  const left = job.timeLeftMs === null ? "" : `, ${sinceText(job.timeLeftMs)} left`;
  return ` So far ${whole(job.blocks.done)} of ${whole(job.blocks.total)} blocks checked${left}.`;
}

/** Whether files can be stored, changed and deleted through this node. */
export function takesChanges({ writable, phase }: PoolView["status"]): boolean {
  return writable && phase.phase !== "read-only";
}

/** The count of copies, if it is right now. @throws never */
export function freshCopies({ ring, now, files }: Pick<PoolView, "ring" | "now" | "files">) {
  const copies = ring?.copies ?? undefined;
  if (copies === undefined || now - copies.at >= freshMs) return undefined;
  // The first files are not counted yet.
  return files !== null && files > 0 && copies.blocks.every((count) => count === 0)
    ? undefined
    : copies;
}

/** Copies that nodes should have and still lack. @throws never */
export function wantedOf(nodes: readonly NodeSnapshot[]): number {
  return nodes.reduce((sum, node) => sum + (node.state === "alive" ? node.blocks.wanted : 0), 0);
}

/** Tabs that seed at living nodes, each counted once; estimated if many. @throws never */
export function tabsOf(nodes: readonly NodeSnapshot[]): number {
  return countTabs(
    nodes.filter(({ state }) => state === "alive").flatMap(({ tabs }) => tabs ?? []),
  );
}

/** Routine work replaces "Healthy" only after this time. */
const routineMs = 3_000;
/** A headline that was seen longer ago is not kept. */
const keptMsMax = 10_000;

/**
 * The memory of one headline. An upload makes nodes fetch and count single blocks all the time, so
 * such work replaces "Healthy" only once it has lasted a moment. All other news comes at once.
 */
export function createSteadyHeadline(): (headline: Headline, now: number) => Headline {
  let well: { readonly headline: Headline; readonly at: number } | undefined;
  let routineSince: number | undefined;
  return (headline, now) => {
    if (headline.word === routineWord && headline.tone === "off") {
      routineSince ??= now;
      const isBrief = now - routineSince < routineMs && now - (well?.at ?? -Infinity) < keptMsMax;
      return well && isBrief ? { ...well.headline, others: headline.others } : headline;
    }
    routineSince = undefined;
    // "Healed" is never kept, because it promises a complete count.
    well = headline.tone === "held" && !headline.outage ? { headline, at: now } : undefined;
    return headline;
  };
}
