// What only a member itself can know about its health: its disk, its clock, the work that waits. It
// travels in the member's profile, so all nodes judge the pool by the same facts
// (shared/upkeep/health/).
//
// A field is absent while there is nothing to tell.
// A profile is sent again whenever it changes. So a value must stay the same while its state does:
// report the time at which something began, never its duration, and round measurements.

import * as v from "valibot";
import { timeGapShape } from "../../base/trusted_time.ts";
import { claimStates } from "./name_claim.ts";

/** Other nodes that one field may name. The whole profile must fit in `profileBytesMax`. */
export const reportedNodesMax = 6;
/** Characters of another node's version. */
export const reportedVersionMax = 24;
/** The maximum length of the certificate error message in a node's report. */
export const reportedFailureCharactersMax = 240;
/** The maximum number of overdue tasks in a report, and the maximum length of each reason. */
export const reportedTasksMax = 3;
export const reportedReasonCharactersMax = 120;
/** Access keys that a report names. */
export const reportedKeysMax = 3;
/** Characters of the id of each. */
export const reportedKeyCharactersMax = 40;
/** Seeding tabs that a report names. */
export const reportedTabsMax = 4;
/** Characters of the name of each. */
export const reportedTabCharactersMax = 24;
/** Characters of a killed node's boot ID. */
export const reportedBootCharacters = 8;
/** Characters of the name of a damaged record. */
export const reportedRecordCharactersMax = 80;
/** Characters of the command that starts a node. */
export const reportedCommandCharactersMax = 400;
/** Crowd links that a report names. */
export const reportedCrowdsMax = 4;

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
/** Milliseconds since the epoch, on the member's own clock. */
const time = count;
/** The end of a node's id: see idEnding(). */
const node = v.pipe(v.string(), v.maxLength(16));
const nodes = v.pipe(v.array(node), v.maxLength(reportedNodesMax));

/** A field that this release cannot read is left out, and the rest of the profile still counts. */
function fact<Shape extends v.GenericSchema>(shape: Shape) {
  return v.fallback(v.optional(shape), undefined);
}

/** The owner's decision to keep a pool as it is. Of two, the higher `version` counts. */
export const acceptanceShape = v.object({
  version: count,
  /** The beginning of the roster's lineage, and its epoch at that time. */
  lineage: v.pipe(v.string(), v.maxLength(16)),
  epoch: count,
  /** A hash of the members and their zones; "" when the owner took the decision back. */
  members: v.pipe(v.string(), v.maxLength(16)),
  /** Limits it to these problem codes, and to the nodes that were removed until this epoch. */
  only: v.optional(v.object({
    codes: v.pipe(v.array(v.pipe(v.string(), v.maxLength(32))), v.maxLength(16), v.readonly()),
    epoch: count,
  })),
});

/** See `acceptanceShape`. */
export type Acceptance = Readonly<v.InferOutput<typeof acceptanceShape>>;

/** How to start a member again on its machine. It has no secrets. */
export const nodeStartShape = v.object({
  kind: v.picklist(["terminal", "service", "container", "cluster"]),
  /** Absent if the node does not know it, or it is too long. */
  command: v.optional(v.pipe(v.string(), v.maxLength(reportedCommandCharactersMax))),
  /** Whether the command also starts the nodes of other disks. */
  isShared: v.optional(v.boolean()),
});

/** See `nodeStartShape`. */
export type NodeStart = Readonly<v.InferOutput<typeof nodeStartShape>>;

const namedTab = v.object({
  /** As tabMark(). */
  mark: count,
  name: v.pipe(v.string(), v.maxLength(reportedTabCharactersMax)),
  blocks: count,
  /** Its blocks that files need and no online node has. */
  lastCopies: v.exactOptional(count),
});

/** A seeding tab that has told its node who it is. */
export type NamedTab = Readonly<v.InferOutput<typeof namedTab>>;

const sentByTab = v.pick(namedTab, ["mark", "blocks"]);

/** The number of blocks that a tab has sent to all nodes, by its own count. */
export type SentByTab = Readonly<v.InferOutput<typeof sentByTab>>;

const crowdCounts = v.object({
  /** The link's id. */
  link: v.pipe(v.string(), v.maxLength(24)),
  /** Pages that take part now. */
  visitors: count,
  /** Downloads that were completed. */
  finished: count,
  /** Bytes that visitors received from each other, and from nodes. */
  savedBytes: count,
  nodeBytes: count,
});

/** What the visitors of a crowd link have reported. */
export type CrowdCounts = Readonly<v.InferOutput<typeof crowdCounts>>;

const overdueTask = v.object({
  /** The name of its worker. */
  name: v.pipe(v.string(), v.maxLength(64)),
  completedAt: time,
  reason: v.pipe(v.string(), v.maxLength(reportedReasonCharactersMax)),
});

/** A periodic task that has not completed in time. */
export type OverdueTask = Readonly<v.InferOutput<typeof overdueTask>>;

/** The shape of a report. */
export const nodeReportShape = v.object({
  /** Damaged blocks: found on this disk, those of them not replaced yet, and the last find. */
  badBlocks: fact(
    v.object({
      found: count,
      unrepaired: count,
      lastAt: time,
      /** Those of `found` that were missing because the whole block folder was empty. */
      emptied: v.optional(count),
    }),
  ),
  /** Records that it cannot repair: how many, and which one it found first. */
  damagedRecords: fact(
    v.object({ count, first: v.pipe(v.string(), v.maxLength(reportedRecordCharactersMax)) }),
  ),
  /** Present for a day after it noticed that voters had forgotten decided changes. */
  rollback: fact(v.object({ at: time })),
  /** When all blocks had last been read back (null: never), and whether that is too long ago. */
  scrub: fact(
    v.object({ lastAt: v.nullable(time), isOverdue: v.boolean(), periodDays: v.optional(count) }),
  ),
  overdue: fact(v.pipe(v.array(overdueTask), v.maxLength(reportedTasksMax))),
  /** Offline members, each with the last SWIM incarnation in which it is known to have run. */
  absent: fact(
    v.pipe(v.array(v.object({ node, incarnation: count })), v.maxLength(reportedNodesMax)),
  ),
  /** Nodes that are regularly offline beyond the grace period, each with its longest absence. */
  sleepers: fact(v.pipe(v.array(v.object({ node, hours: count })), v.maxLength(reportedNodesMax))),
  /** Members whose current process was killed through this one; `by` is "" for the admin token. */
  killed: fact(v.pipe(
    v.array(v.object({
      node,
      boot: v.pipe(v.string(), v.length(reportedBootCharacters)),
      by: v.pipe(v.string(), v.maxLength(64)),
    })),
    v.maxLength(reportedNodesMax),
  )),
  /** The most owners that a block in its count needs, if that exceeds three or the pool's size. */
  widest: fact(count),
  /** Present while syncs of the disk are slow: how long a typical one takes. */
  slowDisk: fact(v.object({ syncMs: count })),
  /** Present while its process keeps stalling. */
  overloaded: fact(v.literal(true)),
  /** Present while reads of the database often wait for a hard disk. */
  slowDatabase: fact(v.literal(true)),
  /** Present while the file system has no space, whatever the node's capacity says. */
  diskFull: fact(v.literal(true)),
  /** True while the node's file index cannot be used or completed; otherwise absent. */
  indexFailed: fact(v.literal(true)),
  /** Present while there is not even space for votes. */
  cannotVote: fact(v.literal(true)),
  /** Present while the disk can hold much less than the capacity: how many bytes of blocks. */
  diskCapacity: fact(count),
  /** Its file system, by a `mark` that all nodes on it share, and the bytes that they can add. */
  disk: fact(v.object({ mark: v.pipe(v.string(), v.maxLength(16)), freeBytes: count })),
  /** Present while the clock is wrong: how far it is ahead of the others (negative: behind). */
  clock: fact(v.object({ aheadMs: v.pipe(v.number(), v.safeInteger()) })),
  /** Present while a gap in its clock is not believed. */
  timeGap: fact(timeGapShape),
  /** Its strict time (trusted_time.ts), while only members on the same machine could confirm it. */
  strictTime: fact(time),
  /** Present while its HTTPS certificate ends soon, or has ended. */
  certificateEndsAt: fact(time),
  /** Present while its files for HTTPS hold no usable pair. */
  certificateUnusable: fact(v.literal(true)),
  /** Why the node cannot obtain or renew a certificate, for itself or for a gateway. */
  certificateFailure: fact(v.pipe(v.string(), v.maxLength(reportedFailureCharactersMax))),
  /** The limit for the profile's `metadata`, in bytes. */
  metadataMax: fact(count),
  /** Present while the collector deletes nothing, to be safe. `reason` follows "because". */
  collectorWaits: fact(v.object({ since: time, reason: v.pipe(v.string(), v.maxLength(160)) })),
  /** Present while the registers of some slots have not come any closer since that time. */
  handoverStuck: fact(v.object({ since: time })),
  /** Nodes that run, and that this one refuses for their version ("" if they do not tell it). */
  refused: fact(v.pipe(
    v.array(v.object({ node, version: v.pipe(v.string(), v.maxLength(reportedVersionMax)) })),
    v.maxLength(reportedNodesMax),
  )),
  /** Members that answer others, and not this one. */
  unreached: fact(nodes),
  /** Present while it needs a relay: the members that it reaches so, and those without one. */
  links: fact(v.object({ relayed: nodes, direct: nodes })),
  /** Present if it listens on a network, and no service manager has started it. */
  noService: fact(v.literal(true)),
  start: fact(nodeStartShape),
  /** Present from a request to restart until the node has stopped. */
  restarts: fact(v.literal(true)),
  /** Present with --no-relay. */
  noRelay: fact(v.literal(true)),
  /** Present with --https; "lan" if its own addresses have HTTPS too. It then has no `mdns`. */
  httpsOnly: fact(v.picklist(["public", "lan"])),
  /** Whether the node runs with --stale-reads. A shortened report omits it. */
  staleReads: fact(v.boolean()),
  /** Present while other sites can find the pool only at the IP address of this node's router. */
  needsDns: fact(v.literal(true)),
  /** Present if it can answer an mDNS name. Only nodes on the pool's port claim one. */
  mdns: fact(
    v.object({
      port: count,
      name: v.optional(v.pipe(v.string(), v.maxLength(69))),
      state: v.optional(v.picklist(claimStates)),
    }),
  ),
  /** Former members without which the registers of this node's waiting slots cannot be read. */
  awaited: fact(v.pipe(
    v.array(v.object({ node, name: v.pipe(v.string(), v.maxLength(128)) })),
    v.maxLength(reportedNodesMax),
  )),
  /** The oldest roster whose deciders it must read for that. */
  awaitedEpoch: fact(count),
  /** Background loops that are paused, or whose last step failed. */
  stoppedWorkers: fact(v.pipe(
    v.array(v.pipe(v.string(), v.maxLength(64))),
    v.maxLength(reportedNodesMax),
  )),
  /** Stored access keys that the newest group secret of this member does not open. */
  keysOfOldSecret: fact(v.object({
    count,
    ids: v.pipe(
      v.array(v.pipe(v.string(), v.maxLength(reportedKeyCharactersMax))),
      v.maxLength(reportedKeysMax),
    ),
  })),
  /** Tabs whose pages come from this member. */
  tabs: fact(v.pipe(v.array(namedTab), v.maxLength(reportedTabsMax))),
  /** Those of them that have sent blocks. */
  tabsSent: fact(v.pipe(v.array(sentByTab), v.maxLength(reportedTabsMax))),
  /** Crowd links whose visitors meet at this member. */
  crowds: fact(v.pipe(v.array(crowdCounts), v.maxLength(reportedCrowdsMax))),
  /** The newest acceptance that this member knows. */
  accepted: fact(acceptanceShape),
  /**
   * Present with an address for notifications, of which `target` is a hash. `posted` has the keys
   * of the problems that this member has posted and not ended, joined
   * (shared/upkeep/health/notices.ts).
   */
  notify: fact(v.object({
    target: v.pipe(v.string(), v.maxLength(16)),
    posted: v.pipe(v.string(), v.maxLength(256)),
    isFailing: v.boolean(),
  })),
});

/** The facts of one member. */
export type NodeReport = Readonly<v.InferOutput<typeof nodeReportShape>>;

/** The report for a profile that is too long. Every fault stays in it, with fewer details. */
export function briefReport(
  { tabs: _tabs, crowds: _crowds, sleepers: _sleepers, absent: _absent, ...longer }: NodeReport,
): NodeReport {
  const { tabsSent: _tabsSent, killed: _killed, noService: _noService, ...shorter } = longer;
  const { timeGap: _timeGap, strictTime: _strictTime, disk: _disk, ...shortest } = shorter;
  const { staleReads: _staleReads, ...report } = shortest;
  const { awaited, collectorWaits, keysOfOldSecret, mdns, refused, stoppedWorkers } = report;
  const reason = "they may belong to files whose metadata was lost";
  return {
    ...report,
    ...report.certificateFailure && { certificateFailure: "see the log" },
    ...awaited && { awaited: awaited.map(({ node }) => ({ node, name: node })) },
    ...collectorWaits && { collectorWaits: { ...collectorWaits, reason } },
    ...keysOfOldSecret && { keysOfOldSecret: { ...keysOfOldSecret, ids: [] } },
    ...mdns?.state && { mdns: { port: mdns.port, state: mdns.state } },
    ...report.overdue &&
      { overdue: report.overdue.slice(0, 1).map((task) => ({ ...task, reason: "" })) },
    ...refused && { refused: refused.map(({ node }) => ({ node, version: "" })) },
    ...stoppedWorkers && { stoppedWorkers: stoppedWorkers.slice(0, 1) },
  };
}
