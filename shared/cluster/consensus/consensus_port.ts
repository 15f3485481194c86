// All inputs and outputs of the consensus machine (consensus.ts), and its state on disk. The
// machine never waits; its driver carries out the outputs in order.
//
// Rules for the driver. The outputs of all steps form one queue. After a `persist`, later outputs
// wait until its writes are on disk, all in one transaction. Reads show a persisted `row`, `floor`,
// `drop row` and `end` at once, but `stage`, `install` and `drop slot` only once they are on disk.
// `installed` passes the same queue and returns as an input; it is never lost. Messages may be
// lost, doubled, late or reordered. The driver offers the values of an ended chain to the next one
// (offer.ts).

import type { Lineage, NodeId, Slot } from "../../base/ids.ts";
import type { Prng } from "../../base/prng.ts";
import type { Roster, VoterCount } from "../ring/roster.ts";
import type { CouncilState, RevokeChange, RosterBody } from "./roster_message.ts";
import type { AcceptedRow, RecordBody, SlotAnswer, SlotQuestion } from "./register_message.ts";
import type { Ballot, Stamp, Value, Written } from "./value.ts";
import type { StrictTime } from "../../base/trusted_time.ts";

/** One message between nodes. `lineage` is "" and `epoch` 0 when the sender has no roster yet. */
export interface ConsensusMessage {
  readonly lineage: Lineage;
  readonly epoch: number;
  readonly body: RosterBody | RecordBody;
}

/** One register on disk. `promised` is never below `accepted`, and never null. */
export interface RegisterRow {
  readonly key: string;
  readonly promised: Ballot | null;
  readonly accepted: Ballot | null;
  /** null also when a read accepted again that the register is absent. */
  readonly value: Value | null;
  /** What failed its checksum. The value is then null, and with `ballots` those are too (D1). */
  readonly damage?: "value" | "ballots";
}

/** Asks for the repair of a damaged row. It does nothing to an intact one (D3). */
export interface Repair {
  readonly kind: "repair";
  readonly key: string;
  /** Replaces the row's vote. Without it, the next accept does. */
  readonly copy?: Pick<RegisterRow, "accepted" | "value"> | undefined;
}

/** Reads rows without waiting. A missing row is no error. */
export interface RegisterRows {
  get(slot: Slot, key: string): RegisterRow | undefined;
  /** Rows with key > `after`, ascending, at most `limit`. */
  scan(slot: Slot, options: { readonly after: string; readonly limit: number }): RegisterRow[];
  /** Those slots that may have rows: a handover asks about thousands, and most are empty. */
  occupied(slots: readonly Slot[]): ReadonlySet<Slot>;
  /** Whether there is no row at all. */
  empty(): boolean;
  /** Whether values of an ended chain are left to offer to the next one (F2). */
  offers(): boolean;
  /** The lowest promise of missing rows in this slot (T2). */
  floor(slot: Slot): Ballot | null;
  /**
   * Lists the rows without a value, and the tombstones stamped before `beforeMs`, in the order of
   * their positions. The machine checks them again. @returns undefined while they are being loaded
   */
  removable(query: RemovableQuery): RemovableRow[] | undefined;
}

/** Orders the removable rows. A row without a value has the time 0. */
export type ScanPosition = readonly [stampMs: number, rowNumber: number];

export interface RemovableQuery {
  readonly beforeMs: number;
  readonly after: ScanPosition | undefined;
  readonly limit: number;
}

export interface RemovableRow {
  readonly slot: Slot;
  readonly key: string;
  readonly position: ScanPosition;
}

/** The role of this node for the registers of one slot. */
export type SlotState =
  /** It never decided the slot, or all present deciders have answered since (H4, R8). */
  | { readonly kind: "none" }
  /** It has all registers up to this epoch, but does not answer now. 0: it never did. */
  | { readonly kind: "held"; readonly through: number }
  /**
   * It answers for the slot at the present epoch. `sole`: it decided alone, and no other node has
   * read the slot since. Then its vote is a majority by itself.
   */
  | { readonly kind: "answering"; readonly sole: boolean };

/** The state of a slot on disk. Slots without one have the state `none`. */
export interface SavedSlot {
  readonly slot: Slot;
  readonly state: SlotState;
}

/** One change on disk. A `persist` output is one transaction of these, in order. */
export type ConsensusWrite =
  | { readonly kind: "roster"; readonly roster: Roster }
  /** Deletes the chain's rosters with an epoch below `before`. */
  | { readonly kind: "trim"; readonly before: number }
  | { readonly kind: "council"; readonly state: CouncilState | null }
  | { readonly kind: "slots"; readonly slots: readonly Slot[]; readonly state: SlotState }
  /** `isPromise`: only `promised` differs from what is on disk. */
  | {
    readonly kind: "row";
    readonly slot: Slot;
    readonly row: RegisterRow;
    readonly isPromise?: boolean;
  }
  | { readonly kind: "drop row"; readonly slot: Slot; readonly key: string }
  | { readonly kind: "floor"; readonly slot: Slot; readonly floor: Ballot }
  /**
   * Adds rows from a handover to the slot's stage. For each key the greater ballot stays.
   * `completes`: they only replace a catalog's copy of the same version by the whole value.
   */
  | {
    readonly kind: "stage";
    readonly slot: Slot;
    readonly rows: readonly AcceptedRow[];
    readonly completes?: boolean;
  }
  | { readonly kind: "unstage"; readonly slot: Slot }
  /** Replaces the slot's rows by the stage (promised := accepted). Clears floor and stage. */
  | { readonly kind: "install"; readonly slot: Slot }
  /** Deletes rows, floor and stage of the slot. Its state comes as a `slots` write. */
  | { readonly kind: "drop slot"; readonly slot: Slot }
  /** Whether this node wants to leave. */
  | { readonly kind: "node"; readonly leaving: boolean }
  /**
   * Ends the chain: its values become offers, and only its last roster is kept for late members.
   * null: only this node leaves the chain. `late`: others ended it while this node was away. Then
   * old copies are not offered, since names deleted meanwhile would come back (T4).
   */
  | { readonly kind: "end"; readonly last: Roster | null; readonly late: boolean };

/** The state on disk at the start, without the rows. */
export interface SavedConsensus {
  readonly leaving: boolean;
  readonly council: CouncilState | null;
  /** The chain: ascending epochs without gaps. */
  readonly rosters: readonly Roster[];
  readonly slots: readonly SavedSlot[];
  /** Last rosters of ended chains, oldest first. */
  readonly ended: readonly Roster[];
}

export interface ConsensusDisk {
  readonly saved: SavedConsensus;
  readonly rows: RegisterRows;
}

/** Finds the slot of a key and the deciders of a slot. The simulator uses small ones. */
export interface SlotPlacement {
  readonly slotCount: number;
  slotOf(key: string): Slot;
  /** The deciders: 3 or 5 distinct members, or 1 in a roster of one or two. In any order. */
  decidersOf(roster: Roster, slot: Slot): readonly NodeId[];
}

/**
 * The latency and liveness of other voters (CONSENSUS.md P12). Wrong values can slow consensus
 * down, but cannot make it unsafe.
 */
export interface VoterPaths {
  /** The round trip to a distant voter; 0 for this node and for a voter on its LAN. */
  distanceMs(id: NodeId): number;
  /** Reports that a voter is late, so that the network checks whether it still responds. */
  probe(id: NodeId): void;
  /** Whether a voter can vote, and has not ignored probes for longer than `silentMsMax`. */
  isResponsive(id: NodeId, silentMsMax: number): boolean;
}

/** Times in ms (CONSENSUS.md), sizes as counts. */
export interface ConsensusSettings {
  /** How long a read waits for the first majority before it asks the other deciders, too. */
  readonly fewReadMs: number;
  readonly fastReadMs: number;
  /**
   * The minimum time that a register's first write waits for all voters to accept it. After the
   * wait, the write falls back to the normal protocol, which needs a majority (CONSENSUS.md P8).
   */
  readonly createMs: number;
  readonly attemptMs: readonly [low: number, high: number];
  /**
   * How long a proposer may send requests under one ballot. The limit keeps a late request from
   * reviving an old value (CONSENSUS.md P12).
   */
  readonly attemptMsMax: number;
  readonly backoffMs: { readonly first: number; readonly most: number };
  /** Longest pause while most deciders of a slot do not answer for it yet. */
  readonly arrivingRetryMs: number;
  readonly rosterAttemptMs: number;
  readonly rosterBackoffMs: {
    readonly least: number;
    readonly first: number;
    readonly most: number;
  };
  readonly batchMs: number;
  readonly helloMs: number;
  readonly handoverRetryMs: readonly [low: number, high: number];
  /** How long a handover waits for the last answer when a majority answered but did not agree. */
  readonly handoverPatienceMs: number;
  readonly settleMs: number;
  readonly tombstoneAgeMs: number;
  /** After a start or a new roster, no tombstone is dropped for this long. */
  readonly tombstoneRestMs: number;
  /** The pause between two passes over the removable rows, and the time limit of one batch. */
  readonly tombstoneScanMs: number;
  /** The shortest time between two batches of a pass. */
  readonly tombstoneStepMs: number;
  readonly pauseMs: number;
  /** Slots read at once, slots in one message, rows in one page. */
  readonly handoverSlots: number;
  readonly slotsPerMessage: number;
  readonly rowsPerPage: number;
  /** Encoded bytes of rows in one slot-rows message. */
  readonly pageBytes: number;
  /** Number of rosters kept before the newest one at which all slots answered. */
  readonly historyKeep: number;
  readonly operationsMax: number;
  /** How long a node without a roster looks for one before it founds its own. */
  readonly lookMs: number;
}

/** Conditions compare `version`, not the accepted ballot. Absent and deleted are equal (P7). */
export type Condition =
  | { readonly kind: "any" }
  | { readonly kind: "absent" }
  | { readonly kind: "present" }
  | { readonly kind: "version"; readonly version: Ballot }
  /** Absent, or with an older stamp. Offers from an ended chain use it. */
  | { readonly kind: "older"; readonly stamp: Stamp };

/**
 * Computes the new value from the current one; undefined rejects the change (outcome `failed`). It
 * may run several times. If it takes effect, its last run was on the value that it replaced. That
 * run's result may be discarded, so generate random IDs outside it if the caller needs them.
 */
export type Edit = (current: Value | undefined) => Written | undefined;

export type Change =
  /** `settle`: no short cut (P2, P4). Afterwards no value that lost can be decided later. */
  | { readonly kind: "get"; readonly settle?: boolean }
  | {
    readonly kind: "put";
    readonly body: Uint8Array;
    readonly stamp: Stamp;
    readonly condition: Condition;
  }
  | { readonly kind: "delete"; readonly stamp: Stamp; readonly condition: Condition }
  /**
   * Calls `edit` once for each attempt, also with a tombstone. It may refuse a later attempt, but
   * must not change its result. A register that has the mark of `request` stays as it is.
   */
  | { readonly kind: "edit"; readonly edit: Edit; readonly request?: string | undefined };

export type Outcome =
  /**
   * The decided value (a tombstone after a delete), undefined when absent. `sole`: the only node
   * that accepted it, if one decided alone.
   */
  | {
    readonly kind: "ok";
    readonly value: Value | undefined;
    readonly version: Ballot | undefined;
    readonly sole?: NodeId;
  }
  /** The condition failed on this value. `thrown`: the error with which an edit refused it. */
  | { readonly kind: "failed"; readonly value: Value | undefined; readonly thrown?: unknown }
  /** Nothing was written. `seen`: what single deciders showed to a get. It may be undecided. */
  | { readonly kind: "no_quorum"; readonly seen?: readonly Value[] }
  /** It may have been written, now or later. */
  | { readonly kind: "unknown" }
  /** Too many operations at once: nothing was tried. */
  | { readonly kind: "busy" };

/** Changes of the roster that the driver asks for. The machine adds their conditions. */
export type Proposal =
  | { readonly kind: "leave" }
  | { readonly kind: "expel"; readonly id: NodeId }
  | { readonly kind: "resize"; readonly capacity: number }
  /** This node wants to hand over its blocks, or does not any more. */
  | { readonly kind: "turn"; readonly leaving: boolean }
  | { readonly kind: "forget"; readonly id: NodeId }
  /** R9: all members of roster `at` know this feature. */
  | { readonly kind: "feature"; readonly name: string; readonly at: number }
  /** R11: so many members should vote on a name. It is asked under roster `at`. */
  | { readonly kind: "voters"; readonly count: VoterCount; readonly at: number }
  /** D2: a roster must follow roster `at`, even if nothing changes. */
  | { readonly kind: "renew"; readonly at: number }
  | RevokeChange
  /** F3: the operator declares these disks lost, and a majority of the council with them. */
  | {
    readonly kind: "force";
    /** V7: takes effect in the same roster. */
    readonly revocation?: RevokeChange["revocation"];
    readonly lost: readonly NodeId[];
    readonly foundedAt: number;
    readonly salt: string;
  };

/** The installed rows of these slots are on disk: the node may read them and answer. */
export interface Installed {
  readonly kind: "installed";
  readonly ask: number;
  readonly slots: readonly Slot[];
}

export type ConsensusInput =
  /** In milliseconds since the epoch. `wallMs` is null while this node's clock is in doubt. */
  | { readonly kind: "tick"; readonly wallMs: number | null; readonly strictMs: StrictTime }
  | Installed
  | Repair
  | { readonly kind: "message"; readonly from: NodeId; readonly message: ConsensusMessage }
  | {
    readonly kind: "operation";
    /** Unique within this boot, and not negative. `result` repeats it. */
    readonly id: number;
    readonly key: string;
    readonly change: Change;
    /** This node's catalog value. It was decided, so the register must not show less (H5). */
    readonly known?: Value | undefined;
    /** Whether `known` lacks a content that only registers have (B2). */
    readonly needsContent?: boolean;
    /** The key is probably new: this node's catalog is complete, and does not have it (P8). */
    readonly isNew?: boolean;
    readonly deadlineAt: number;
  }
  /** Once a start, unless the node is still leaving: it joins a pool or founds one (F1). */
  | {
    readonly kind: "begin";
    readonly capacity: number;
    readonly zone: string;
    /** For a founding: 16 random bytes as hex, and the time in milliseconds since the epoch. */
    readonly salt: string;
    readonly wallMs: number;
    /** Whether it founds a pool if it finds none: at once, after a while, or never. */
    readonly founds: "at once" | "if alone" | "never";
    /** The features that a pool has from its founding. */
    readonly features?: readonly string[];
  }
  /** Answers a `catalog read` for some of its slots. */
  | { readonly kind: "catalog rows"; readonly ask: number; readonly slots: readonly SlotAnswer[] }
  | { readonly kind: "propose"; readonly proposal: Proposal }
  /** Peers that seem alive, with this node. Safety does not depend on it. */
  | { readonly kind: "liveness"; readonly alive: readonly NodeId[] }
  /** Facts from the members' profiles. They allow the machine to trim old rosters. */
  | {
    readonly kind: "reports";
    readonly reports: readonly {
      readonly id: NodeId;
      readonly epoch: number;
      readonly arriving: number;
    }[];
  }
  /** This node's catalog is the second copy of all registers under this roster (H4). */
  | { readonly kind: "copied"; readonly epoch: number }
  /** Running operations end as unknown, and no new one begins. */
  | { readonly kind: "stop" };

export type ConsensusOutput =
  | { readonly kind: "persist"; readonly writes: readonly ConsensusWrite[] }
  | { readonly kind: "send"; readonly to: NodeId; readonly message: ConsensusMessage }
  | Installed
  | { readonly kind: "result"; readonly id: number; readonly outcome: Outcome }
  | { readonly kind: "adopted"; readonly roster: Roster }
  /**
   * Asks for catalog entries in slots whose registers were lost (H5), after a comparison with all
   * living members. The machine repeats this until `catalog rows` answers.
   */
  | { readonly kind: "catalog read"; readonly ask: number; readonly slots: readonly SlotQuestion[] }
  /** Most voters lack this version, which the catalog has (B1), or a roster was forgotten (B4). */
  | { readonly kind: "forgotten"; readonly version: Ballot }
  /** A decided value, for the catalog. Only the node that saw the majority gets this. */
  | { readonly kind: "decided"; readonly key: string; readonly value: Value };

export interface ConsensusStatus {
  readonly roster: Roster | undefined;
  readonly member: boolean;
  readonly arriving: number;
  /** The first slots that this node waits for, with the members that have not answered. */
  readonly waiting: readonly { readonly slot: Slot; readonly for: readonly NodeId[] }[];
  /** Nodes that are away and that slots wait for, each with the oldest epoch that needs it. */
  readonly awaited: ReadonlyMap<NodeId, number>;
  /** Slots that it does not decide any more, but still keeps or answers questions about. */
  readonly unsettled: number;
  /** It has left, and all its former slots are settled: it may exit for good (R8). */
  readonly mayExit: boolean;
  /** Council members that seem alive, and are not in another pool. */
  readonly livingCouncil: number;
  /** They are no majority: no new roster and no writes (R6). */
  readonly readOnly: boolean;
  /** An operator declared this node lost. It can only return with a new identity. */
  readonly forgotten: boolean;
  readonly operations: number;
  /** Members of another pool that this node must connect to, since the two pools will join. */
  readonly toMeet: readonly NodeId[];
  /** It has no roster, and founds one soon unless it finds one. */
  readonly founds: boolean;
  /** The last epoch at which all members answered for all slots; 0: none since the start. */
  readonly settledEpoch: number;
}

export interface ConsensusOptions {
  readonly self: NodeId;
  /** Number of this start. It is on disk before the machine starts. */
  readonly boot: number;
  readonly prng: Prng;
  readonly disk: ConsensusDisk;
  readonly placement: SlotPlacement;
  /** Voter latency and liveness. If omitted, voters count as local, and no deadline is extended. */
  readonly paths?: VoterPaths | undefined;
  readonly settings: ConsensusSettings;
}

export interface Consensus {
  /** `now`: milliseconds of a clock that never goes back, and that no other node uses. */
  step(input: ConsensusInput, now: number): readonly ConsensusOutput[];
  status(): ConsensusStatus;
  /** Whether this node answers for the slot's registers now. */
  answers(slot: Slot): boolean;
  /** The rosters that this node keeps, oldest first. */
  history(): readonly Roster[];
  /** The last rosters of chains that ended, oldest first. */
  ended(): readonly Roster[];
}
