// Snapshots for the API, the pages and the metrics.

import type { CopyCount } from "../../upkeep/replication/copy_count.ts";
import type { PhaseNow } from "./phase.ts";

export type Liveness = "alive" | "suspect" | "dead" | "left";

/** Whether a member is known not to run. A suspect is only silent, and has all that it had. */
export function isGone(state: Liveness | undefined): boolean {
  return state === "dead" || state === "left";
}

/** What a node reports about its tabs. `marks`: their smallest 32-bit hashes, ascending. */
export interface TabSketch {
  readonly count: number;
  readonly marks: readonly number[];
}

/** What a member says of itself and all others show. Sizes are bytes. */
export interface NodeFacts {
  readonly name: string;
  readonly zone: string;
  readonly phase: PhaseNow;
  readonly version: string;
  /** The features that its program knows. Absent until the node has been heard from. */
  readonly features?: readonly string[];
  /** HTTP base URL and address of the line protocol. */
  readonly http: string | null;
  readonly line: string | null;
  /** libp2p multiaddrs for dialling it, best first. */
  readonly addresses: readonly string[];
  readonly capacity: number;
  readonly used: number;
  readonly metadata: number;
  readonly blocks: {
    readonly held: number;
    readonly wanted: number;
    readonly surplus: number;
    /** The held blocks that no file needs, and that await deletion; absent if there are none. */
    readonly unused?: number;
  };
  /** Its roster epoch, and the number of slots whose registers it is still reading. */
  readonly epoch: number;
  readonly arriving: number;
  /** Tabs that are connected to it. A tab may be connected to several nodes. */
  readonly tabs?: TabSketch;
  /** The copies of the blocks that it counts, which are those of the slots that it owns first. */
  readonly copies?: CopyCount;
}

/** One row of the netmap, as /api/nodes shows it. */
export interface NodeSnapshot extends NodeFacts {
  readonly id: string;
  readonly state: Liveness;
  readonly tokens: number;
  /** Share of all owned slots, copies counted, 0 to 1. */
  readonly share: number;
  readonly roundTripMs: number | null;
  /** The id of the member that relays between this node and it, if one must. */
  readonly via?: string;
  /** Time of its last message; 0 if there was none since this node started. */
  readonly lastSeenAt: number;
  /** Set while it runs, but cannot work with this node's program. Its state is `left`. */
  readonly refused?: { readonly version: string; readonly mustUpgrade: "it" | "this node" };
}

/** One background loop, as /api/workers shows it. */
export interface WorkerSnapshot {
  readonly name: string;
  readonly state: "running" | "idle" | "paused" | "failed";
  readonly progress: string;
  /** The name of the condition that it is waiting for, if any. */
  readonly waitsFor?: string | undefined;
  readonly lastError: string | null;
  readonly lastErrorAt: number | null;
}

/** This node, as /api/status shows it. */
export interface StatusSnapshot extends NodeSnapshot {
  readonly group: string;
  readonly startedAt: number;
  readonly bootId: string;
  readonly roster: {
    readonly epoch: number;
    readonly lineage: string;
    /** When this lineage began, and the beginnings of those that forced removals ended. */
    readonly foundedAt?: number;
    readonly formerLineages?: readonly string[];
    readonly members: number;
    readonly council: readonly string[];
    /** The features that the pool has enabled. */
    readonly features: readonly string[];
  };
  /** Equal on nodes whose catalogs have the same entries. */
  readonly catalogDigest: string;
  /** Whether a council majority and the deciders can be reached. */
  readonly writable: boolean;
  /**
   * The part of all names (0 to 1) that cannot be changed until one of these nodes is back, because
   * most of their owners are dead or stopped.
   */
  readonly undecided: { readonly share: number; readonly waitsFor: readonly string[] };
  /** Bytes a second over all connections since the last request for status; 0 at first. */
  readonly rates: { readonly bytesIn: number; readonly bytesOut: number };
  readonly workers: readonly WorkerSnapshot[];
}
