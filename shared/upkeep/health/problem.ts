// What can be wrong with a pool: the codes, and the report that lists them. Codes are part of the
// API, and alert rules use them. So a code is never renamed, and docs/problems.md explains each.

/**
 * `critical`: requests fail now. `warning`: they work, but somebody must act. `info`: the pool is
 * at work, or has something to report; this ends by itself.
 */
export type Severity = "critical" | "warning" | "info";

/** The verdict on a pool: the severity of its worst problem. */
export type HealthStatus = Severity | "ok";

/** From good to bad. /metrics gives a status as its index here. */
export const healthStatuses = ["ok", "info", "warning", "critical"] as const;

/** Every problem, in the order in which people should read them. */
export const problemKinds = {
  no_quorum: { severity: "critical", title: "No quorum" },
  node_read_only: { severity: "critical", title: "Read-only" },
  blocks_unavailable: { severity: "critical", title: "Files unreadable" },
  names_blocked: { severity: "critical", title: "Partly unavailable" },
  pool_full: { severity: "critical", title: "Full" },
  metadata_full: { severity: "critical", title: "Metadata full" },
  clock_wrong: { severity: "critical", title: "Wrong clock" },
  certificate_expired: { severity: "critical", title: "Certificate expired" },
  mass_change: { severity: "warning", title: "Mass change" },
  version_refused: { severity: "warning", title: "Incompatible version" },
  node_down: { severity: "warning", title: "Node offline" },
  node_stopped: { severity: "warning", title: "Node stopped" },
  node_expelled: { severity: "warning", title: "Node removed" },
  link_broken: { severity: "warning", title: "Nodes disconnected" },
  handover_stuck: { severity: "warning", title: "Handover stuck" },
  disk_full: { severity: "warning", title: "Disk full" },
  node_full: { severity: "warning", title: "Node full" },
  zone_backlog_growing: { severity: "warning", title: "Zone falling behind" },
  copies_missing: { severity: "warning", title: "Copies missing" },
  code_too_wide: { severity: "warning", title: "Too few nodes for erasure code" },
  bad_blocks: { severity: "warning", title: "Damaged blocks" },
  space_low: { severity: "warning", title: "Low space" },
  metadata_low: { severity: "warning", title: "Low metadata space" },
  retention_shortened: { severity: "warning", title: "Trash purged early" },
  database_slow: { severity: "warning", title: "Slow database" },
  disk_slow: { severity: "warning", title: "Slow disk" },
  backup_failed: { severity: "warning", title: "Backup failed" },
  backup_overdue: { severity: "warning", title: "Backup overdue" },
  record_damaged: { severity: "critical", title: "Damaged record" },
  record_unreadable: { severity: "warning", title: "Unreadable record" },
  rename_unfinished: { severity: "warning", title: "Rename unfinished" },
  collector_waits: { severity: "warning", title: "Collection paused" },
  index_failed: { severity: "warning", title: "File index failed" },
  scrub_overdue: { severity: "warning", title: "Scrub overdue" },
  task_overdue: { severity: "warning", title: "Upkeep overdue" },
  worker_stopped: { severity: "warning", title: "Worker stopped" },
  revocation_open: { severity: "warning", title: "Credentials to replace" },
  keys_old_secret: { severity: "warning", title: "Access keys need an old secret" },
  certificate_ends: { severity: "warning", title: "Certificate expiry" },
  certificate_failed: { severity: "warning", title: "Certificate not issued" },
  certificate_bad: { severity: "warning", title: "New certificate unusable" },
  notify_failed: { severity: "warning", title: "Notifications failing" },
  version_differs: { severity: "warning", title: "Versions differ" },
  few_copies: { severity: "warning", title: "Few copies" },
  single_zone: { severity: "warning", title: "Copies in one place" },
  zone_breaks_code: { severity: "warning", title: "Shards in one place" },
  zone_needed: { severity: "warning", title: "Depends on one machine" },
  single_relay: { severity: "warning", title: "One relay" },
  numeric_address: { severity: "warning", title: "Depends on one IP address" },
  starting: { severity: "info", title: "Starting" },
  node_leaving: { severity: "info", title: "Node leaving" },
  handover: { severity: "info", title: "Moving metadata" },
  job_waiting: { severity: "info", title: "Job waiting" },
  moving_copies: { severity: "info", title: "Moving copies" },
  counting: { severity: "info", title: "Counting" },
} as const satisfies Record<string, { severity: Severity; title: string }>;

/** The stable name of a kind of problem. */
export type ProblemCode = keyof typeof problemKinds;

/** All codes, the worst first. */
export const problemCodes = Object.keys(problemKinds) as readonly ProblemCode[];

/** A present or former member. */
export interface NamedNode {
  readonly id: string;
  readonly name: string;
}

/** One thing that is not as it should be. */
export interface Problem {
  readonly code: ProblemCode;
  /** Tells several mass changes in one folder apart. */
  readonly id?: string | undefined;
  readonly severity: Severity;
  readonly nodes: readonly NamedNode[];
  /** Some of the files concerned, if this node knows any. */
  readonly files: readonly string[];
  /** What is wrong, and what to do, in plain sentences. */
  readonly message: string;
  readonly action: string;
  /** Nodes that `forget` may be used on, if their disks are lost. Never one that runs. */
  readonly forget: readonly NamedNode[];
}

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

/** A problem of this code. */
export function problem(
  code: ProblemCode,
  parts: Pick<Problem, "message" | "action"> & Partial<Pick<Problem, "nodes" | "files" | "forget">>,
): Problem {
  const { message, action, nodes = [], files = [], forget = [] } = parts;
  const named = (some: readonly NamedNode[]) => some.map(({ id, name }) => ({ id, name }));
  const { severity } = problemKinds[code];
  return { code, severity, nodes: named(nodes), files, message, action, forget: named(forget) };
}

/** Whether a health problem is a mass change that shows no sign of ransomware, or was undone. */
export function isCalmChange({ code, severity }: Pick<Problem, "code" | "severity">): boolean {
  return code === "mass_change" && severity === "info";
}

/** Whether the problem is how the pool was built, and not something that broke. */
export function isByDesign(code: string): boolean {
  return [
    "few_copies",
    "single_zone",
    "zone_breaks_code",
    "zone_needed",
    "single_relay",
    "numeric_address",
  ].includes(code);
}

/** Whether the state of an outage (outage.ts) already describes this problem. */
export function isOfOutage(code: ProblemCode): boolean {
  return ["node_down", "node_stopped", "node_expelled", "copies_missing"].includes(code);
}

/** Whether the owner can accept this problem, and keep the pool as it is. */
export function isAcceptable(code: string): boolean {
  return isByDesign(code) || code === "node_expelled";
}

/** Whether `health`, `doctor` and `heal` exit with an error for it. A small pool is no error. */
export function isFault({ code, severity }: { code: string; severity: string }): boolean {
  return severity !== "info" && !isByDesign(code);
}
