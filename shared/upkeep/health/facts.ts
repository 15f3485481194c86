// The facts from which the health of a pool follows. A node gathers them from its parts.

import type { PoolJob, UnfinishedRename } from "../admin/pool_job.ts";
import type { BackupReport } from "../../backup/backup_report.ts";
import type { Acceptance, NodeReport } from "../../cluster/membership/node_report.ts";
import type { NodeSnapshot } from "../../cluster/membership/status.ts";
import type { Form } from "../policies/form.ts";
import type { Roster } from "../../cluster/ring/roster.ts";
import type { Hold } from "../../jobs/undo/hold.ts";
import type { Layout } from "./layout.ts";
import type { NamedNode } from "./problem.ts";
import type { Refusal } from "./readiness.ts";
import type { BacklogTrend } from "./zone_backlog.ts";
import type { EarlyPurge } from "./early_purge.ts";
import type { RevocationFacts } from "./revocation_problems.ts";
import type { ComputerFacts } from "./computer_problems.ts";

/** What the netmap says of a member, and what the member reports. */
export interface MemberFacts extends
  Pick<
    NodeSnapshot,
    | "id"
    | "name"
    | "zone"
    | "state"
    | "phase"
    | "version"
    | "capacity"
    | "used"
    | "metadata"
    | "blocks"
    | "epoch"
    | "arriving"
    | "lastSeenAt"
  > {
  readonly copies?: NodeSnapshot["copies"] | undefined;
  readonly refused?: NodeSnapshot["refused"] | undefined;
  /** What its /ready answers. */
  readonly ready?: boolean | undefined;
  readonly report?: NodeReport | undefined;
}

/** A former member, and the first epoch without it. */
export interface ExpelledNode extends NamedNode {
  readonly epoch: number;
}

/** An erasure code that policies name, and its placement. The pool's own has the folder "". */
export interface CodeFacts extends Form {
  readonly folders: readonly string[];
  readonly layout: Layout;
}

/** A switch to zones-first placement that the pool needs. */
export interface PendingSwitch {
  /** The capacity that members lack for it. Without any, it waits only for offline or old nodes. */
  readonly shortages: readonly { readonly name: string; readonly bytes: number }[];
}

/** The pool as one node knows it. */
export interface PoolFacts {
  /** Milliseconds since the epoch. */
  readonly now: number;
  readonly self: NamedNode;
  /** Whether this node has run long enough to have heard from the others. */
  readonly settled: boolean;
  /** Why this node is not ready; undefined when it is. */
  readonly refusal: Refusal | undefined;
  readonly roster:
    | Pick<Roster, "lineage" | "epoch" | "council" | "voters"> & Partial<Pick<Roster, "lost">>
    | undefined;
  readonly members: readonly MemberFacts[];
  readonly layout: Layout;
  /** The part of all names, 0 to 1, whose changes are refused, and the nodes that they need. */
  readonly undecided: { readonly share: number; readonly waitsFor: readonly NamedNode[] };
  /** The copies that a file should have. With a code for the pool, those of its small files. */
  readonly replicas: number;
  readonly codes: readonly CodeFacts[];
  /** The layout of two copies, if only the policies of folders use them. */
  readonly pairLayout?: Layout | undefined;
  readonly pendingSwitch?: PendingSwitch | undefined;
  /** Whether blocks may be stored as shards. */
  readonly hasShards: boolean;
  readonly expelled: readonly ExpelledNode[];
  /** Peers with which this node has a connection, members or not. */
  readonly connected: readonly string[];
  readonly acceptance: Acceptance | undefined;
  readonly backups?: readonly BackupReport[];
  readonly computers?: readonly ComputerFacts[];
  readonly revocation?: RevocationFacts | undefined;
  readonly jobs?: readonly PoolJob[];
  /** Renames of folders that have begun and not ended, with the job that ran each one last. */
  readonly renames?: readonly UnfinishedRename[];
  readonly backlogTrend?: BacklogTrend;
  /** The trend of the number of blocks that members have yet to fetch. */
  readonly repairTrend?: BacklogTrend;
  readonly hasFiles: boolean;
  /** Files with a block that this node has looked for and found nowhere. */
  readonly unreadableFiles: readonly string[];
  /** The subjects of the internal records that this node cannot read. */
  readonly unreadableRecords?: readonly string[];
  readonly holds?: readonly Hold[];
  readonly earlyPurges?: readonly EarlyPurge[];
  /** How long earlier versions should be kept. */
  readonly retentionMs?: number;
}
