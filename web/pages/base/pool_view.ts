// The data for pages: snapshots of the pool, which the server collects once per request. Types
// only, so tests can draw the same pages from sample data.

import type { RingArc } from "../../charts/ring_layout.ts";
import type { JobSnapshot } from "../../../shared/upkeep/admin/job.ts";
import type { Incident, PoolMinute } from "../../../shared/cluster/membership/pool_history.ts";
import type { BlocksByCopies } from "../../../shared/upkeep/replication/copy_count.ts";
import type { NodeSnapshot, StatusSnapshot } from "../../../shared/cluster/membership/status.ts";
import type { HealthReport } from "../../../shared/upkeep/health/problem.ts";
import type { Outage } from "../../../shared/upkeep/health/outage.ts";
import type { fileAnswer } from "../../../shared/api/file_answers.ts";
import type { Shaped } from "../../../shared/api/fields.ts";
import type { peerListAnswer } from "../../../shared/api/node_answers.ts";

/** A page of a list, whose names begin with `prefix`. */
export interface ListView<Row> {
  readonly now: number;
  readonly prefix: string;
  readonly items: readonly Row[];
  /** Where this page begins and the next one; null for the first and after the last. */
  readonly cursor: string | null;
  readonly next: string | null;
}

/** The pool as this node sees it now. */
export interface PoolView {
  readonly now: number;
  readonly status: StatusSnapshot;
  readonly health: HealthReport;
  /** The current outage, or one that has just healed. */
  readonly outage?: Outage | undefined;
  /** All members by name, including those that were stopped. */
  readonly nodes: readonly NodeSnapshot[];
  readonly ring: RingSummary | null;
  readonly traffic: Traffic;
  /** What has happened, newest first. */
  readonly incidents: readonly Incident[];
  /** The last hour, the oldest minute first. */
  readonly minutes: readonly PoolMinute[];
  /** Names in the catalog; null when the node cannot tell. */
  readonly files: number | null;
  /**
   * Whether this node has run long enough to have heard from the others. Before that, a silent node
   * may be well, and the numbers of copies are not known.
   */
  readonly settled: boolean;
  /** Long jobs of all nodes that have not ended. */
  readonly jobs: readonly JobSnapshot[];
  /** The processes of a cluster; null when the page did not come through its gateway. */
  readonly cluster: ClusterView | null;
}

/** The processes that a cluster supervises. */
export interface ClusterView {
  readonly processes: readonly ClusterProcess[];
  /** Why the last order to a process was refused. */
  readonly refusal: string | null;
}

/** One supervised process; `waiting` is between two runs. */
export interface ClusterProcess {
  readonly name: string;
  readonly state: "running" | "paused" | "waiting" | "ended";
  readonly port: number;
}

/** The ring with slots grouped by their first owner. */
export interface RingSummary {
  readonly epoch: number;
  readonly slotCount: number;
  /** In ring order. */
  readonly arcs: readonly RingArc[];
  /** Slots of which no owner answers. */
  readonly uncovered: number;
  /** The last complete count of copies; null before the first. */
  readonly copies: CopiesView | null;
  /** How many owners a slot should have: three, or all nodes if there are fewer. */
  readonly replicas: number;
}

/** How many copies the blocks of the pool have. */
export interface CopiesView {
  readonly blocks: BlocksByCopies;
  /** Blocks with fewer copies than they should have. */
  readonly short: number;
  /** When the count was complete and right. */
  readonly at: number;
}

/** Recent traffic of this node, one point every few seconds while somebody looks. */
export interface Traffic {
  /** Bytes a second, oldest first. */
  readonly taken: readonly number[];
  readonly given: readonly number[];
  /** Wanted copies that arrive per second; 0 when none came. */
  readonly copiesPerSecond: number;
  /** Bytes a second now, by peer id. */
  readonly peers: ReadonlyMap<string, { readonly taken: number; readonly given: number }>;
}

/**
 * One listed file. `replicas` counts in copies, even if it has an erasure code (`need`). `mtime` is
 * the time on the disk that it came from, if the upload had one.
 */
export type FileRow = Shaped<typeof fileAnswer>;

/** A version that was replaced or deleted, and can be restored until `keptUntil`. */
export interface VersionRow {
  readonly cid: string;
  readonly size: number;
  readonly replicas: number;
  readonly writtenAt: number;
  readonly replacedAt: number;
  readonly keptUntil: number;
  /** The users who stored it and deleted it, if users did. */
  readonly by?: string | undefined;
  readonly deletedBy?: string | undefined;
}

/** A file in the trash. */
export interface DeletedRow extends VersionRow {
  readonly name: string;
  readonly deletedAt: number;
  /** True if the trash has other files with this name. */
  readonly sharesName?: boolean;
}

/** One leaf of a file. */
export interface PieceRow {
  readonly index: number;
  readonly cid: string;
  readonly size: number;
  readonly owners: readonly string[];
  readonly holders: readonly string[];
}

/** One connection of this node. */
export type PeerRow = Omit<Shaped<typeof peerListAnswer>["items"][number], "protocol" | "rates"> & {
  readonly roundTripMs?: number;
};
