// The headline of the overview: the worst problem of the health report, or that all is well. It
// only chooses words and colours. The verdict comes from shared/upkeep/health/.

import {
  isByDesign,
  isCalmChange,
  isFault,
  type Problem,
  type ProblemCode,
  problemKinds,
} from "../../../shared/upkeep/health/problem.ts";
import { holdersMinimum } from "../../../shared/upkeep/replication/push_rule.ts";
import { countTabs } from "../../../shared/cluster/membership/tab_count.ts";
import type { Phase } from "../../../shared/cluster/membership/phase.ts";
import { isGone, type NodeSnapshot } from "../../../shared/cluster/membership/status.ts";
import type { Sign, Tone } from "../../charts/glyph.ts";
import { answers, isPaused } from "./node_sign.ts";
import type { PoolView } from "../base/pool_view.ts";
import { agreeing, counted, listed, sinceText, whole } from "../base/words.ts";

/** What the overview says first. */
export interface Headline {
  readonly tone: Tone;
  readonly sign: Sign;
  /** One or two words. */
  readonly word: string;
  readonly sentence: string;
  readonly because: string;
  /** The problem that it tells of, and the others. */
  readonly problem: Problem | undefined;
  readonly others: readonly Problem[];
}

/** A count of copies is true for this long after it was complete. */
export const freshMs = 5_000;

/** What a node does that cannot serve all files yet, or not for long. */
export const doingWords: Partial<Record<Phase, string>> = {
  "looking for peers": "is looking for the other nodes",
  "joining": "is joining the pool",
  "fetching metadata": "is fetching the list of files",
  "leaving": "is leaving the pool",
};

const signs: Partial<Record<ProblemCode, Sign>> = {
  no_quorum: "readonly",
  node_read_only: "readonly",
  names_blocked: "readonly",
  blocks_unavailable: "dead",
  node_down: "dead",
  node_expelled: "dead",
  node_stopped: "stopped",
  pool_full: "full",
  disk_full: "full",
  node_full: "full",
  space_low: "full",
  copies_missing: "fetching",
  moving_copies: "fetching",
  starting: "looking",
  node_leaving: "leaving",
  handover: "metadata",
  counting: "picking",
};

/** Problems that can make requests fail even if every block has enough online copies. */
const mayBlockReads: readonly ProblemCode[] = ["no_quorum", "names_blocked", "link_broken"];
const mayBlockWrites: readonly ProblemCode[] = ["handover_stuck", "disk_full", "node_full"];

/** The colour and the sign of a problem. */
export function lookOf({ code, severity }: Problem): { readonly tone: Tone; readonly sign: Sign } {
  const tones = { critical: "risk", warning: "wanted", info: "off" } as const;
  return { tone: tones[severity], sign: signs[code] ?? "suspect" };
}

/** The headline of a pool. While a node is offline, it begins with the effect on files. */
export function headlineOf(view: PoolView): Headline {
  const headline = problemHeadline(view);
  const hasOutage = headline.sign === "paused" ||
    hasProblem(view, ["node_down", "node_stopped", "node_expelled", "version_refused"]);
  // A ransomware alarm must not appear under a reassuring headline.
  const hasAlarm = view.health.problems.some((one) =>
    one.code === "mass_change" && !isCalmChange(one)
  );
  if (!hasOutage || hasAlarm) return headline;
  const because = `${headline.sentence} ${headline.because}`;
  return { ...headline, sentence: describeAvailability(view), because };
}

function hasProblem({ health }: PoolView, codes: readonly ProblemCode[]): boolean {
  return health.problems.some(({ code }) => codes.includes(code));
}

/** Says whether files can be read and written. It reassures only after a complete recount. */
function describeAvailability(view: PoolView): string {
  const { nodes, status, health: { problems, blocksShort } } = view;
  const online = nodes.filter((node) => answers(node, view));
  // The count includes the copies of a silent node until that node is declared dead.
  const isCounted = blocksShort !== null &&
    nodes.every((node) => online.includes(node) || isGone(node.state));
  const withoutCopy = isCounted ? freshCopies(view)?.blocks[0] : undefined;
  const isBlocked = !takesChanges(status) ||
    problems.some(({ code, severity }) => severity === "critical" && code !== "blocks_unavailable");
  const isReadOnly = hasProblem(view, ["no_quorum", "pool_full"]);
  const writes = isReadOnly ? "Writes fail." : isBlocked ? "Some writes fail." : "Writes may fail.";
  if (hasProblem(view, ["blocks_unavailable"])) {
    return `Some files ${blocksShort === null ? "may be" : "are"} unreadable. ${writes}`;
  }
  if (withoutCopy !== 0 || hasProblem(view, mayBlockReads)) {
    return isBlocked
      ? `${writes} Some files may be unreadable.`
      : "It is not known yet whether all files are readable and writable.";
  }
  // A write falls back to copies if too few nodes are online for its erasure code.
  const isWritable = !isBlocked && !hasProblem(view, mayBlockWrites) &&
    online.length >= holdersMinimum({ need: 1, replicas: 2 }, nodes.length);
  return `All files are still readable${isWritable ? " and writable." : `. ${writes}`}`;
}

function problemHeadline(view: PoolView): Headline {
  const { problems, summary, status } = view.health;
  const problem = problems.find((one) => !isCalmChange(one));
  const others = problems.filter((one) => one !== problem);
  const paused = view.nodes.filter((node) => isPaused(node, view));
  if (paused.length > 0 && status !== "critical") return pausedHeadline(paused, problems);
  // An empty pool has nothing to lose yet. Its design problems are listed below the welcome.
  const isNew = view.files === 0 && !problems.some(isFault);
  if (isNew && isByDesign(problem?.code ?? "")) return welcome(view);
  if (problem === undefined) {
    const count = view.nodes.length;
    const because = count === 1 ? "This is the only node." : `All ${count} nodes are online.`;
    const look = { tone: "held", sign: "seeding", word: "Healthy" } as const;
    return { ...look, sentence: summary, because, problem, others };
  }
  return {
    ...lookOf(problem),
    word: wordOf(problem, problems),
    sentence: problem.message,
    because: `${problem.action}${progressOf(problem, view)}`,
    problem,
    others,
  };
}

function welcome({ nodes, health }: PoolView): Headline {
  const ready = nodes.length === 1 ? "This node is" : `${counted(nodes.length, "node")} are`;
  return {
    tone: "held",
    sign: "seeding",
    word: "Ready",
    sentence: `Welcome to Skyring. ${ready} ready for your files.`,
    because: "Store your first file now, and add other machines when you like.",
    problem: undefined,
    others: health.problems,
  };
}

/** A cluster knows that it has paused a process before the pool misses it. */
function pausedHeadline(paused: readonly NodeSnapshot[], problems: readonly Problem[]): Headline {
  const names = listed(paused.map(({ name }) => name));
  const isTold = ({ code, nodes }: Problem) =>
    code === "node_down" && paused.some(({ id }) => id === nodes[0]?.id);
  return {
    tone: "wanted",
    sign: "paused",
    word: `Paused: ${names}`,
    sentence: `${names} ${agreeing(paused.length, "is")} paused.`,
    because: "Resume each paused node. If a node is paused for too long, the pool removes it.",
    problem: undefined,
    others: problems.filter((one) => !isTold(one)),
  };
}

function wordOf({ code }: Problem, all: readonly Problem[]): string {
  const isAway = (one: ProblemCode) => one === "node_down" || one === "node_stopped";
  if (!isAway(code)) return problemKinds[code].title;
  const names = all.filter((one) => isAway(one.code)).flatMap(({ nodes }) => nodes);
  return `Waiting for ${
    names.length < 3 ? listed(names.map(({ name }) => name)) : counted(names.length, "node")
  }`;
}

/** How far a leave has come. */
function progressOf({ code, nodes }: Problem, { jobs }: PoolView): string {
  const job = jobs.find(({ kind, node }) => kind === "leave" && node === nodes[0]?.id);
  if (code !== "node_leaving" || job === undefined || job.blocks.total === 0) return "";
  const left = job.timeLeftMs === null ? "" : `, ${sinceText(job.timeLeftMs)} left`;
  return ` So far ${whole(job.blocks.done)} of ${whole(job.blocks.total)}${left}.`;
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

/** For so long "All well" may be old. */
const oldMs = 2_000;

/**
 * The memory of one headline. A push makes nodes fetch and count single blocks all the time. So
 * such work replaces "All well" only once it has lasted a moment. All other news come at once.
 */
export function createSteadyHeadline(): (headline: Headline, now: number) => Headline {
  let well: { readonly headline: Headline; readonly at: number } | undefined;
  return (headline, now) => {
    const isWork = ["moving_copies", "counting"].includes(headline.problem?.code ?? "");
    if (isWork && well !== undefined && now - well.at < oldMs) return well.headline;
    well = headline.tone === "held" ? { headline, at: now } : undefined;
    return headline;
  };
}
