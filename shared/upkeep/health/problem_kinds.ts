// One row for each kind of problem. Codes are part of the API, and alert rules use them, so a code
// is never renamed. docs/problems.md is generated from the rows.

import { critical, info, type ProblemKind, warning } from "./problem_kind.ts";
import { links } from "./remedy.ts";

/** Every problem, in the order in which people should read them. */
export const problemKinds = {
  no_quorum: critical("No quorum", {
    meaning: "this node reaches [too few others](disasters.md#two-of-three-machines-are-lost) to " +
      "accept writes",
    link: links.nodes,
    subject: "writing",
    sign: "readonly",
    group: "outage",
    isPoolWide: true,
  }),
  node_read_only: critical("Read-only", {
    meaning: "this node has not found a pool, or its data folder is an outdated copy",
    subject: "writing",
    sign: "readonly",
  }),
  blocks_unavailable: critical("Files unreadable", {
    meaning: "some blocks have no reachable copy (single-copy files count too)",
    link: links.heal,
    subject: "copies",
    sign: "dead",
    group: "outage",
    isPoolWide: true,
  }),
  names_blocked: critical("Partly unavailable", {
    meaning: "a majority of the voters for some names is offline",
    link: links.nodes,
    subject: "names",
    sign: "readonly",
    group: "outage",
    isPoolWide: true,
  }),
  pool_full: critical("Full", {
    meaning: "too few nodes have space for a new file",
    link: links.freeSpace,
    subject: "space",
    sign: "full",
    isPoolWide: true,
  }),
  metadata_full: critical("Metadata full", {
    meaning: "a node's database has reached its [limit](data-folder.md#size)",
    subject: "space",
  }),
  clock_wrong: critical("Wrong clock", {
    meaning: "a node rejects changes because its clock differs from the others",
    subject: "clock",
  }),
  certificate_expired: critical("Certificate expired", {
    meaning: "an HTTPS certificate has expired",
  }),
  mass_change: warning("Mass change", {
    meaning:
      "[many files were changed at once](undo.md#after-a-mass-change); `info` once undone, " +
      "or if they look undamaged",
  }),
  version_refused: warning("Incompatible version", {
    meaning: "a node is running an [incompatible version](upgrade.md#incompatible-nodes); never " +
      "`forget` it",
    link: links.nodes,
    subject: "members",
  }),
  node_down: warning("Node offline", {
    meaning: "a node has not responded for at least five seconds",
    subject: "members",
    sign: "dead",
    group: "absence",
  }),
  node_stopped: warning("Node stopped", {
    meaning: "a node was stopped",
    subject: "members",
    sign: "stopped",
    group: "absence",
  }),
  node_expelled: warning("Node removed", {
    meaning: "a node was removed after being offline for longer than `--grace`",
    link: links.nodes,
    subject: "members",
    sign: "dead",
    group: "absence",
  }),
  link_broken: warning("Nodes disconnected", {
    meaning: "two nodes can reach the others, but not each other",
    subject: "names",
  }),
  handover_stuck: warning("Handover stuck", {
    meaning: "a new voter is making no progress in loading its file names",
    subject: "names",
  }),
  disk_full: warning("Disk full", {
    meaning: "a node's file system is full; it still serves requests through other nodes",
    subject: "space",
    sign: "full",
  }),
  node_full: warning("Node full", {
    meaning: "a node has reached its `--capacity`",
    subject: "space",
    sign: "full",
  }),
  zone_backlog_growing: warning("Zone falling behind", {
    meaning: "the [zone backlog](network.md#zone-backlog) has grown for 40 minutes",
    link: links.wanted,
  }),
  copies_missing: warning("Copies missing", {
    meaning: "blocks have too few copies",
    link: links.wanted,
    subject: "copies",
    sign: "fetching",
    isPoolWide: true,
  }),
  code_too_wide: warning("Too few nodes for erasure code", {
    meaning: "the pool has too few nodes for an [erasure code](erasure-coding.md)",
    link: links.addMachine,
    subject: "copies",
  }),
  bad_blocks: warning("Damaged blocks", {
    meaning: "a node has corrupt blocks, or found some in the last 24 hours",
    subject: "disk",
  }),
  space_low: warning("Low space", {
    meaning: "only the 10 % repair reserve is left, or a disk is nearly full",
    link: links.freeSpace,
    subject: "space",
    sign: "full",
    isPoolWide: true,
  }),
  metadata_low: warning("Low metadata space", {
    meaning: "a node's database is at 80 % of its limit",
    subject: "space",
  }),
  retention_shortened: warning("Trash purged early", {
    meaning:
      "versions or trash were [purged early](operating.md#a-full-pool) in the last three days",
    link: links.freeSpace,
  }),
  database_slow: warning("Slow database", {
    meaning: "a node's database [needs an SSD](data-folder.md#move-the-databases-to-an-ssd) or " +
      "more memory",
    subject: "disk",
  }),
  disk_slow: warning("Slow disk", {
    meaning: "a node's disk is slow to flush writes",
    subject: "disk",
  }),
  backup_orphaned: warning("Backup has no node", {
    meaning:
      "the node that ran a backup [is not in the pool](backup.md#if-the-backups-node-is-lost)",
    link: links.backups,
  }),
  backup_failed: warning("Backup failed", {
    meaning: "the last [backup](backup.md) or prune failed",
    link: links.backups,
  }),
  backup_overdue: warning("Backup overdue", {
    meaning: "a scheduled backup is late by half its interval",
    link: links.backups,
  }),
  record_damaged: critical("Damaged record", {
    meaning: "a node cannot repair a [damaged record](disasters.md#a-record-is-damaged)",
    link: links.records,
  }),
  rollback: warning("Nodes were rolled back", {
    meaning: "nodes were [restored from snapshots](disasters.md#a-snapshot-was-rolled-back)",
    link: links.nodes,
  }),
  record_unreadable: warning("Unreadable record", {
    meaning: "an [internal record](disasters.md#a-record-is-unreadable) is unreadable",
    link: links.records,
  }),
  rename_unfinished: warning("Rename unfinished", {
    meaning: "a [folder rename](folders.md#if-a-rename-is-interrupted) was cancelled or has failed",
    link: links.files,
  }),
  collector_waits: warning("Collection paused", {
    meaning: "a node [keeps unused blocks](disasters.md#garbage-collection-is-paused) because " +
      "their file names may have been lost",
    link: links.maintenance,
  }),
  index_failed: warning("File index failed", {
    meaning: "a node cannot use or finish its file index",
    subject: "disk",
  }),
  scrub_overdue: warning("Scrub overdue", {
    meaning: "a node is overdue in verifying all its blocks",
    link: links.maintenance,
    subject: "disk",
  }),
  task_overdue: warning("Upkeep overdue", {
    meaning: "a [periodic task](operating.md#periodic-tasks) is overdue; the message says why",
    link: links.maintenance,
  }),
  worker_stopped: warning("Worker stopped", {
    meaning: "a background task is paused or failing, and no missing node explains it",
  }),
  revocation_open: warning("Credentials to replace", {
    meaning:
      "a [revocation](lost-machine.md#afterwards) has left steps to do, or paused links and keys",
    link: links.revocation,
    onPage: {
      message: "The revocation is not finished.",
      action: "Review the credentials that a lost machine or a former admin may still know.",
    },
  }),
  keys_old_secret: warning("Access keys need an old secret", {
    meaning: "some access keys are still encrypted with a previous pool secret",
    link: links.accessKeys,
  }),
  certificate_ends: warning("Certificate expiry", {
    meaning: "a node's [certificate](network.md#https) expires soon, or has expired",
  }),
  certificate_failed: warning("Certificate not issued", {
    meaning: "a certificate for `--https` or `--https-lan` could not be obtained or renewed",
  }),
  certificate_bad: warning("New certificate unusable", {
    meaning: "a node cannot use its new certificate or key, and would fail to restart",
  }),
  notify_failed: warning("Notifications failing", {
    meaning: "three consecutive notifications failed",
    link: links.settings,
  }),
  sync_stopped: warning("Computer not syncing", {
    meaning: "a computer [cannot sync some files](monitoring.md#computers), or waits for an answer",
    link: links.computers,
  }),
  version_differs: warning("Versions differ", {
    meaning: "the nodes run different versions",
    link: links.nodes,
    subject: "versions",
    isPoolWide: true,
  }),
  few_copies: warning("Few copies", {
    meaning: "the pool has fewer nodes than copies, or files have only one copy",
    link: links.addMachine,
    subject: "copies",
    group: "design",
    isPoolWide: true,
  }),
  single_zone: warning("Copies in one place", {
    meaning: "some blocks have every copy on one machine or in one zone",
    link: links.addMachine,
    subject: "copies",
    group: "design",
    isPoolWide: true,
  }),
  zone_breaks_code: warning("Shards in one place", {
    meaning: "losing one machine or zone would make some erasure-coded files unreadable",
    link: links.addMachine,
    subject: "copies",
    group: "design",
    isPoolWide: true,
  }),
  zone_needed: warning("Depends on one machine", {
    meaning: "one machine or zone runs so many nodes that writes fail without it",
    link: links.addMachine,
    subject: "writing",
    group: "design",
    isPoolWide: true,
  }),
  single_relay: warning("One relay", {
    meaning: "some nodes reach each other only through a [single relay](network.md#nat-and-relays)",
    link: links.network,
    subject: "network",
    group: "design",
    isPoolWide: true,
  }),
  numeric_address: warning("Depends on one IP address", {
    meaning:
      "other sites reach the pool only at one router's [IP address](network.md#nat-and-relays)",
    link: links.network,
    subject: "network",
    group: "design",
  }),
  starting: info("Starting", {
    meaning: "a node has just started, or is catching up",
    sign: "looking",
  }),
  node_leaving: info("Node leaving", {
    meaning: "a node is handing over its copies",
    link: links.jobs,
    subject: "members",
    sign: "leaving",
  }),
  handover: info("Moving metadata", {
    meaning: "voters are changing after a node joined or left",
    subject: "writing",
    sign: "metadata",
  }),
  job_waiting: info("Job waiting", {
    meaning:
      "the node running a [job](folders.md#background-jobs) is offline; another will take over",
    link: links.jobs,
  }),
  moving_copies: info("Moving copies", {
    meaning: "nodes are rebalancing blocks that already have all their copies",
    link: links.wanted,
    sign: "fetching",
  }),
  counting: info("Counting", {
    meaning: "the nodes are counting copies",
    subject: "copies",
    sign: "picking",
  }),
} as const;

/** The stable name of a kind of problem. */
export type ProblemCode = keyof typeof problemKinds;

/** All codes, the worst first. */
export const problemCodes = Object.keys(problemKinds) as readonly ProblemCode[];

/** The row of a code; undefined for a code of a later release. */
export function kindOf(code: string): ProblemKind | undefined {
  return Object.hasOwn(problemKinds, code) ? problemKinds[code as ProblemCode] : undefined;
}
