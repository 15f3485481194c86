// What the HTTP app needs of a node, besides the pool. The node's composition root fills it in.

import type { DamagedRecords } from "../../engine/jobs/resets/damage_resets.ts";
import type { Shaped } from "../../../shared/api/fields.ts";
import type { TransferList } from "../../../shared/api/load_answers.ts";
import type { ringShape } from "../../../shared/api/ring_answers.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import type { NodeSnapshot, StatusSnapshot } from "../../../shared/cluster/membership/status.ts";
import type { PoolHistory } from "../../../shared/cluster/membership/pool_history.ts";
import type { Ticket } from "../../../shared/peer/admission.ts";
import type { FindDevice } from "../../engine/access/people/device_logins.ts";
import type { Sets } from "../../engine/files/sets/set_service.ts";
import type { HealLine } from "../../engine/upkeep/replication/heal.ts";
import type { BlockMapper } from "../../engine/upkeep/replication/block_mapper.ts";
import type { OfflineBlock } from "../../engine/upkeep/replication/offline_blocks.ts";
import type { Walk } from "../../engine/cluster/chord/ring_walk.ts";
import type { Lookup } from "../../engine/files/lookup.ts";
import type { NodeActions } from "../../engine/upkeep/admin/node_actions.ts";
import type { Keys } from "../../engine/files/keys/keys.ts";
import type { Pool } from "../../engine/files/pool.ts";
import type { Voters } from "../../engine/cluster/membership/voters.ts";
import type { Policies } from "../../engine/upkeep/policies/policy_service.ts";
import type { PoolRecords } from "../../engine/upkeep/rescue/pool_records.ts";
import type { AccessKey } from "../../engine/access/auth/derived_keys.ts";
import type { Operations } from "../../engine/jobs/folders/operations.ts";
import type { Crowds } from "../../engine/access/links/crowds.ts";
import type { LinkEngine } from "../../engine/access/links/link_records.ts";
import type { FormerKeys } from "../../engine/cluster/membership/keyring.ts";
import type { OwnRecords } from "../../engine/files/own/own_records.ts";
import type { RareBlock } from "../../engine/blocks/tabs/rare_blocks.ts";
import type { TabNews } from "../../engine/blocks/tabs/tab_names.ts";
import type { TabBlockMap } from "../../../shared/peer/tab_copies.ts";
import type { NamedTab, SentByTab } from "../../../shared/cluster/membership/node_report.ts";
import type { Thumbnails } from "../../engine/files/thumbnails/thumbnails.ts";
import type { PeerInfo } from "../../platform/net/network.ts";
import type { Log } from "../../platform/work/log.ts";
import type { Workers } from "../../platform/work/workers.ts";
import type { EventHub } from "./event_hub.ts";
import type { HttpConfig } from "../http/auth.ts";
import type { PoolCodes } from "../http/login_codes.ts";
import type { MetricFamily } from "./metrics_text.ts";
import type { Challenge } from "../http/token_proof.ts";
import type { AnswerCount } from "../http/request_end.ts";
import type { PoolHealth } from "../../engine/upkeep/health/pool_health.ts";
import { Accounts } from "../../engine/access/people/accounts.ts";
import { type Caller, tokenHolder } from "../../../shared/access/people/rights.ts";
import type { Buckets } from "../../engine/files/buckets/bucket_rules.ts";
import type { UndoFor } from "../../engine/jobs/undo/undo.ts";
import type { ChangeFeed } from "../../engine/team/changes/change_feed.ts";
import type { FileIndex } from "../../engine/names/index/file_index.ts";
import type { PoolCertificates } from "../../engine/access/https/pool_certificates.ts";
import type { CallNode } from "../../../shared/upkeep/admin/node_calls.ts";
import type { Presence } from "../../engine/team/computers/presence.ts";
import type { PoolSettings } from "../../engine/upkeep/admin/setting_changes.ts";
import type { PoolAddress } from "../../engine/access/address/pool_address.ts";
import type { Revocations } from "../../engine/upkeep/admin/revoke.ts";

/** One page of a list whose cursor is the last item's own key. */
export interface Page<Item> {
  readonly items: readonly Item[];
  readonly next: string | null;
}

/** A block this node owns and does not hold yet. */
export interface MissingBlock {
  readonly cid: Cid;
  readonly file: string | null;
  /** Inner blocks belong to every node. */
  readonly kind: "leaf" | "inner";
  /** Copies that its files want. */
  readonly replicas: number;
  /** When the last search for it failed because nobody had it, ms since the epoch. */
  readonly triedAt: number | null;
  readonly lost: boolean;
}

/** The ring as /api/ring shows it; slots as runs of equal owners. */
export interface RingSnapshot extends Shaped<typeof ringShape> {
  /** This node's own pointers on the Chord ring; null before it has joined. */
  readonly chord: ChordPointers | null;
}

/** What one node keeps of the Chord ring: ids of nodes, and positions as hex. */
export interface ChordPointers {
  readonly position: string;
  readonly predecessor: string;
  /** The next nodes clockwise; the first one is the successor. */
  readonly successors: readonly string[];
  /** Fingers `first` to `last` are the node that follows `start`, 2^first after this node. */
  readonly fingers: readonly {
    readonly first: number;
    readonly last: number;
    readonly start: string;
    readonly node: string;
  }[];
}

/** A provider of content, for Delegated Routing. */
export interface ContentProvider {
  readonly id: string;
  readonly addresses: readonly string[];
}

export type Ready = { readonly ready: true } | { readonly ready: false; readonly reason: string };

export interface Services {
  /** Whom these services are for (caller_services.ts). Routes for strangers must ignore it. */
  readonly caller: Caller;
  readonly accounts: Accounts;
  /** It applies the rights of the caller. */
  readonly pool: Pool;
  readonly buckets: Buckets;
  readonly poolSettings: PoolSettings;
  readonly undoFor: UndoFor;
  /** Moves, copies and deletes many files. Each operation has the permissions of its caller. */
  readonly operations: Pick<
    Operations,
    "undoOf" | "run" | "start" | "follow" | "withResumedAccess"
  >;
  readonly own: OwnRecords;
  /** Whether this node was started with --allow-despite-lock. */
  readonly allowsDespiteLock?: boolean;
  readonly damagedRecords?: DamagedRecords;
  /** The access key of this node's settings. */
  readonly rootKey?: AccessKey | undefined;
  /** All other records, for a backup. */
  readonly poolRecords: PoolRecords;
  readonly sets: Sets;
  readonly keys: Keys;
  readonly changes: Pick<ChangeFeed, "read" | "mayBeRenamed">;
  readonly presence: Presence;
  readonly config: HttpConfig;
  readonly log: Log;
  readonly now: () => number;
  readonly codes: PoolCodes;
  /** The headers that prove this node's tokens to a gateway. */
  readonly prove: (challenge: Challenge) => Promise<Record<string, string>>;
  /** The keys that prove this node's address to clients, newest first; none until it joins. */
  readonly addressKeys: () => readonly string[];
  /** Whether an admin token is the one that the pool's nodes share. */
  readonly isPoolToken: (token: string) => boolean;
  /** Makes this the pool's only admin token. @returns names of members that have not confirmed */
  readonly changeToken: (token: string) => Promise<readonly string[]>;
  /** Whether clients reach this node, and no other one, at a host (`name:port`). */
  readonly isOwnHost: (host: string) => boolean;
  readonly address: Pick<PoolAddress, "status" | "set">;
  readonly events: EventHub;
  readonly history: PoolHistory;
  readonly thumbnails: Pick<Thumbnails, "of">;
  readonly fileIndex: Pick<FileIndex, "status" | "check" | "rebuild">;
  readonly status: () => StatusSnapshot;
  readonly nodes: () => readonly NodeSnapshot[];
  readonly ready: () => Ready;
  readonly health: PoolHealth;
  /** This node's own --notify. */
  readonly notifyUrl?: string | undefined;
  /** This node's --repair-rate, in bytes per second. */
  readonly repairRate?: number | undefined;
  readonly ring: () => RingSnapshot;
  /** The nodes in a node's finger table; null if it does not answer. */
  readonly fingers: (node: string) => Promise<readonly string[] | null>;
  /** Walks the Chord ring over the network; null before this node has joined it. */
  readonly walk: () => Promise<Walk | null>;
  readonly peers: () => readonly PeerInfo[];
  /** Bytes that this node has passed on between other members. */
  readonly relayedBytes: () => number;
  /** What pages that seed need. */
  readonly tabs: TabService;
  readonly workers: Pick<Workers, "snapshot" | "setPaused" | "completedAt">;
  /** An invitation, with addresses and the pool secret. */
  readonly invite: () => Promise<string>;
  /** Names in the catalog, without walking it. */
  readonly fileCount: () => number;
  /** File sets or key-value entries in the catalog, without walking it. */
  readonly recordCount: (kind: "set" | "key") => number;
  readonly wanted: (after: string | undefined, limit: number) => Page<MissingBlock>;
  /** A sample of the blocks that lack copies because their owners are offline. */
  readonly offlineBlocks: () => Promise<readonly OfflineBlock[]>;
  readonly blockMap: BlockMapper;
  /**
   * The answering nodes that hold each block, in the order of the blocks. With `isQuick`, a
   * member's folders are not searched, so a block of theirs may get none.
   */
  readonly holders: (
    cids: readonly Cid[],
    options?: { readonly isQuick: boolean },
  ) => Promise<readonly (readonly string[])[]>;
  /** Whether a block lies on this node (`Cache-Control: only-if-cached`). */
  readonly holds: (cid: Cid) => boolean;
  /** Set for a member that refuses plain HTTP; "lan" if it has HTTPS at its own addresses. */
  readonly httpsOnlyOf: (id: string) => "public" | "lan" | undefined;
  readonly providers: (cid: Cid, signal: AbortSignal) => Promise<readonly ContentProvider[]>;
  /** The secret key of the group's share links, 32 bytes. @throws {SkyringError} not_ready */
  readonly shareKey: () => Uint8Array;
  readonly links: LinkEngine;
  readonly crowds: Crowds;
  /** Makes the secrets of access keys, the newest first. @throws {SkyringError} not_ready */
  readonly accessKeys: () => readonly Uint8Array[];
  /** The access keys that revocations have retired. They only decrypt earlier backups. */
  readonly retiredKeys: () => readonly Uint8Array[];
  /** Defined while links and keys await their carry-over to the pool's first secret. */
  readonly formerKeys: () => FormerKeys | undefined;
  readonly revocations: Revocations;
  /** What operators do to nodes; and jobs. */
  readonly nodeActions: NodeActions;
  /**
   * Sends a request to any node of the pool, to read its log or manage its settings and backups.
   */
  readonly callNode: CallNode;
  readonly findRemoteDevice: FindDevice;
  readonly policies: Policies;
  readonly voters: Voters;
  readonly certificates: Pick<PoolCertificates, "request" | "list" | "change">;
  /** Where a key belongs; `cid` is the key as a CID, when it is one. */
  readonly lookup: (key: string, cid: Cid | undefined) => Promise<Lookup>;
  /** Checks and repairs the whole pool; the last line is the report. */
  readonly heal: (signal: AbortSignal) => AsyncIterable<HealLine>;
  /** The answers that the HTTP server has given. */
  readonly requests: () => readonly AnswerCount[];
  /** The running transfers of all nodes that the caller may see. */
  readonly transfers: (caller: Caller) => Promise<TransferList>;
  /** Metrics of the engines. */
  readonly metrics: () => readonly MetricFamily[];
}

/** What a node does for tabs. */
export interface TabService {
  /**
   * @throws {SkyringError} busy: this peer is blocked for a while, or all places for tabs are taken
   */
  ticket(peer: string, lifeMs?: number): Ticket;
  /** Blocks of live files that this node holds, fewest copies first. */
  rare(options: { readonly limit: number; readonly seed: number }): Promise<readonly RareBlock[]>;
  /**
   * Those of the blocks that files use and no online node has.
   * @throws {SkyringError} not_ready: this node does not know yet which blocks are in use
   */
  missing(
    cids: readonly Cid[],
  ): Promise<{ readonly cids: readonly Cid[]; readonly isComplete: boolean }>;
  /** Takes what a tab tells about itself. */
  note(news: TabNews): void;
  /** The tabs that have told any member their names lately. */
  named(): readonly NamedTab[];
  /** The mark of the tab that seeds with this browser session, if its page came from this node. */
  markOf(session: string): number | undefined;
  /** What tabs have sent; a tab has one entry for each member to which it has reported. */
  sent(): readonly SentByTab[];
  /** Which of these blocks the admins' directly connected tabs have. It asks no other tab. */
  holdings(cids: readonly Cid[]): Promise<readonly TabBlockMap[]>;
  /** Where this node itself listens. */
  addresses(): readonly string[];
  /** How many tabs may be connected at once. */
  readonly max: number;
}

/** The IDs of all links and keys that a revocation has paused, whoever asks. */
export function pausedByRevocationOf({ revocations }: Services): ReadonlySet<string> {
  return new Set(revocations.status(tokenHolder).paused.map(({ id }) => id));
}
