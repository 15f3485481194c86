// What can be wrong with a pool, and the report that lists it.

import type { Severity } from "./problem_kind.ts";
import { kindOf, type ProblemCode, problemKinds } from "./problem_kinds.ts";
import { type Link, links, plainText, type Remedy, type Wording } from "./remedy.ts";

/** The verdict on a pool: the severity of its worst problem. */
export type HealthStatus = Severity | "ok";

/** From good to bad. /metrics gives a status as its index here. */
export const healthStatuses = ["ok", "info", "warning", "critical"] as const;

/** A present or former member. */
export interface NamedNode {
  readonly id: string;
  readonly name: string;
}

/** One thing that is not as it should be. */
export interface Problem {
  readonly code: ProblemCode;
  /** Distinguishes mass changes, backups and computers. */
  readonly id?: string | undefined;
  readonly severity: Severity;
  readonly nodes: readonly NamedNode[];
  /** Some of the files concerned, if this node knows any. */
  readonly files: readonly string[];
  /** What is wrong, and what to do, in plain sentences. */
  readonly message: string;
  readonly action: string;
  /** The same action in parts. Read it with wordingOf(), since it is optional in the API. */
  readonly remedy?: Remedy | undefined;
  /** Nodes that `forget` may be used on, if their disks are lost. Never one that runs. */
  readonly forget: readonly NamedNode[];
}

/** The codes of advice, each with the page of its remedy. docs/monitoring.md explains them. */
export const adviceLinks: Readonly<Record<string, Link>> = {
  blocks_emptied: links.nodes,
  clock_unconfirmed: links.nodes,
  name_conflict: links.address,
  node_sleeps: links.settings,
  node_overloaded: links.nodes,
  not_a_service: links.nodes,
  quota_shortened_retention: links.quotas,
  reads_need_both: links.addMachine,
  single_address: links.address,
};

/** A recommendation. Unlike a problem, it affects no status, exit code, metric or notification. */
export interface Advice extends Pick<Problem, "message" | "action"> {
  readonly code: string;
  /** The suggested value of the setting `grace`. */
  readonly graceDays?: number | undefined;
}

/** How often a node verifies all its blocks, and when it last finished (null: never). */
export interface ScrubPeriod extends NamedNode {
  readonly periodDays: number;
  readonly lastAt: number | null;
}

/** Bytes of files, each counted once however many copies it has. */
export interface Room {
  readonly used: number;
  readonly free: number;
  /** The copies that a new file gets within that room. */
  readonly copies: number;
  /** The k of the code k+m that a new file gets instead; m is `copies` - 1. */
  readonly need?: number;
  /** The node that is full first, if much of the others' space is of no use then. */
  readonly limitedBy: string | null;
}

/** Data that should survive the loss of a zone, but has not been copied to other zones yet. */
export interface ZoneBacklog {
  readonly bytes: number;
  /** The estimated time until the backlog is cleared; null while it is not shrinking. */
  readonly catchUpSeconds: number | null;
  readonly isGrowing: boolean;
}

/** The answer of /api/health. */
export interface HealthReport {
  readonly status: HealthStatus;
  /** The message of the worst problem; without one, what the pool can bear. */
  readonly summary: string;
  /** The worst first. */
  readonly problems: readonly Problem[];
  /** Problems that the owner has accepted. They do not count for the status. */
  readonly accepted: readonly Problem[];
  readonly advice?: readonly Advice[];
  readonly scrubs?: readonly ScrubPeriod[];
  /** Former members that the pool gave up for their silence, and that nothing has replaced. */
  readonly expelled: readonly NamedNode[];
  readonly room: Room;
  /** Blocks with too few copies; null while the members count. */
  readonly blocksShort: number | null;
  /** Data not yet copied to other zones; null while nodes are counting blocks or one is offline. */
  readonly zoneBacklog: ZoneBacklog | null;
}

interface ProblemParts extends Partial<Pick<Problem, "id" | "nodes" | "files" | "forget">> {
  readonly message: string;
  readonly action: string | Wording;
  /** Replaces the link in the problem's row. */
  readonly link?: Link | undefined;
}

/** A problem of this code. */
export function problem(code: ProblemCode, parts: ProblemParts): Problem {
  const { id, message, action, nodes = [], files = [], forget = [] } = parts;
  const named = (some: readonly NamedNode[]) => some.map(({ id, name }) => ({ id, name }));
  const [{ severity, link: usual }, [node]] = [problemKinds[code], nodes];
  const link: Link = parts.link ?? usual ??
    (node ? [`Check ${node.name}`, `/ui/nodes/${node.id}`] : links.maintenance);
  return {
    code,
    ...id !== undefined && { id },
    severity,
    nodes: named(nodes),
    files,
    message,
    action: plainText(action),
    remedy: { wording: [action].flat(), link },
    forget: named(forget),
  };
}

/** The action of a problem, in parts. */
export function wordingOf({ action, remedy }: Pick<Problem, "action" | "remedy">): Wording {
  return remedy?.wording ?? [action];
}

/** Whether a health problem is a mass change that shows no sign of ransomware, or was undone. */
export function isCalmChange({ code, severity }: Pick<Problem, "code" | "severity">): boolean {
  return code === "mass_change" && severity === "info";
}

/** Whether the problem is how the pool was built, and not something that broke. */
export function isByDesign(code: string): boolean {
  return kindOf(code)?.group === "design";
}

/** Whether the state of an outage (outage.ts) already describes this problem. */
export function isOfOutage(code: ProblemCode): boolean {
  return problemKinds[code].group === "absence" || code === "copies_missing";
}

/** Whether the owner can accept this problem, and keep the pool as it is. */
export function isAcceptable(code: string): boolean {
  return isByDesign(code) || code === "node_expelled";
}

/** Whether `health`, `doctor` and `heal` exit with an error for it. A small pool is no error. */
export function isFault({ code, severity }: { code: string; severity: string }): boolean {
  return severity !== "info" && !isByDesign(code);
}
