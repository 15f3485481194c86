// The tables of docs/problems.md. The source determines their rows, and this file explains each, so
// a problem or worker cannot be added or removed without updating the manual.

import assert from "node:assert/strict";
import {
  type ProblemCode,
  problemCodes,
  problemKinds,
} from "../../shared/upkeep/health/problem.ts";
import { declaredWorkers } from "./worker_tables.ts";

const problemMeanings: Readonly<Record<ProblemCode, string>> = {
  no_quorum:
    "this node reaches [too few others](disasters.md#two-of-three-machines-are-lost) to accept " +
    "writes",
  node_read_only: "this node has not found a pool, or its data folder is an outdated copy",
  blocks_unavailable: "some blocks have no reachable copy (single-copy files count too)",
  names_blocked: "a majority of the voters for some names is offline",
  pool_full: "too few nodes have space for a new file",
  metadata_full: "a node's database has reached its [limit](data-folder.md#size)",
  clock_wrong: "a node rejects changes because its clock differs from the others",
  mass_change:
    "[many files were changed at once](undo.md#after-a-mass-change); `info` once undone, or if " +
    "they look undamaged",
  version_refused:
    "a node is running an [incompatible version](upgrade.md#incompatible-nodes); never `forget`" +
    " it",
  node_down: "a node has not responded for at least five seconds",
  node_stopped: "a node was stopped",
  node_expelled: "a node was removed after being offline for longer than `--grace`",
  link_broken: "two nodes can reach the others, but not each other",
  handover_stuck: "a new voter is making no progress in loading its file names",
  disk_full: "a node's file system is full; it still serves requests through other nodes",
  node_full: "a node has reached its `--capacity`",
  zone_backlog_growing: "the [zone backlog](network.md#zone-backlog) has grown for 40 minutes",
  copies_missing: "blocks have too few copies",
  code_too_wide: "the pool has too few nodes for an [erasure code](erasure-coding.md)",
  bad_blocks: "a node has corrupt blocks, or found some in the last 24 hours",
  space_low: "only the 10 % repair reserve is left, or a disk is nearly full",
  metadata_low: "a node's database is at 80 % of its limit",
  retention_shortened:
    "versions or trash were [purged early](operating.md#a-full-pool) in the last three days",
  database_slow:
    "a node's database [needs an SSD](data-folder.md#move-the-databases-to-an-ssd) or more memory",
  disk_slow: "a node's disk is slow to flush writes",
  backup_failed: "the last [backup](backup.md) or prune failed",
  backup_overdue: "a scheduled backup is late by half its interval",
  record_damaged: "a node cannot repair a [damaged record](disasters.md#a-record-is-damaged)",
  record_unreadable: "an [internal record](disasters.md#a-record-is-unreadable) is unreadable",
  rename_unfinished:
    "a [folder rename](folders.md#if-a-rename-is-interrupted) was cancelled or has failed",
  collector_waits:
    "a node [keeps unused blocks](disasters.md#garbage-collection-is-paused) because their file" +
    " names may have been lost",
  index_failed: "a node cannot use or finish its file index",
  scrub_overdue: "a node is overdue in verifying all its blocks",
  task_overdue: "a [periodic task](operating.md#periodic-tasks) is overdue; the message says why",
  worker_stopped: "a background task is paused or failing, and no missing node explains it",
  revocation_open:
    "a [revocation](lost-machine.md#afterwards) has left steps to do, or paused links and keys",
  keys_old_secret: "some access keys are still encrypted with a previous pool secret",
  certificate_expired: "an HTTPS certificate has expired",
  certificate_ends: "a node's [certificate](network.md#https) expires soon, or has expired",
  certificate_failed:
    "a certificate for `--https` or `--https-lan` could not be obtained or renewed",
  certificate_bad: "a node cannot use its new certificate or key, and would fail to restart",
  notify_failed: "three consecutive notifications failed",
  version_differs: "the nodes run different versions",
  few_copies: "the pool has fewer nodes than copies, or files have only one copy",
  single_zone: "some blocks have every copy on one machine or in one zone",
  zone_breaks_code: "losing one machine or zone would make some erasure-coded files unreadable",
  zone_needed: "one machine or zone runs so many nodes that writes fail without it",
  single_relay:
    "some nodes reach each other only through a [single relay](network.md#nat-and-relays)",
  numeric_address:
    "other sites reach the pool only at one router's [IP address](network.md#nat-and-relays)",
  starting: "a node has just started, or is catching up",
  node_leaving: "a node is handing over its copies",
  handover: "voters are changing after a node joined or left",
  job_waiting:
    "the node running a [job](folders.md#background-jobs) is offline; another will take over",
  moving_copies: "nodes are rebalancing blocks that already have all their copies",
  counting: "the nodes are counting copies",
};

const workerTasks: Readonly<Record<string, string>> = {
  "old records":
    "deletes expired links, audit entries, form receipts, and records of renames and restores",
  "access keys": "updates keys, links and sessions after the pool secret changes",
  "accounts": "disconnects browser peers whose tickets were revoked",
  "buckets": "creates the buckets listed in the settings",
  "capacity": "monitors free disk space",
  "catalog recovery": "restores file names that a crash removed from the catalog",
  "catalog sync": "keeps the catalog the same on all nodes",
  "clock watch": "compares the nodes' clocks",
  "collector": "deletes unused blocks",
  "commands": "finishes interrupted changes to users, keys and shares",
  "old checksums": "deletes the block checksums of 0.8.0",
  "compactor": "reclaims the disk space of deleted blocks",
  "conversion": "converts files to a new storage policy",
  "copies": "counts copies",
  "expiry": "applies the expiry rules of buckets",
  "health": "collects the data for the health report",
  "history": "collects the data for the dashboard's charts",
  "holds": "detects mass changes and places [holds](undo.md#the-hold)",
  "jobs": "resumes interrupted [jobs](folders.md#background-jobs)",
  "mesh": "maintains connections to the other nodes",
  "notify": "sends notifications",
  "offers": "imports file names after a merge or recovery",
  "provide": "announces files in the DHT",
  "record scrub": "verifies and repairs the records of files and keys",
  "record sweep": "compares the node's votes with its catalog",
  "references": "computes which blocks the node should store",
  "repair": "fetches missing copies",
  "ring": "maintains the Chord ring",
  "scrubber": "verifies stored blocks",
  "second copies": "copies small values to the other node of a two-node pool",
  "sets": "purges unused pages of file sets",
  "snapshots": "takes snapshots of the database",
  "token": "distributes the admin token",
  "tombstones": "checks that the records of deleted names expire",
  "trim": "drops surplus copies",
  "versions": "frees space in a full pool, and applies `versions-share`",
};

/** The code, severity and meaning of each problem, the worst first. */
export function problemRows(): string[][] {
  assert.deepEqual(Object.keys(problemMeanings).toSorted(), problemCodes.toSorted());
  return problemCodes.map((
    code,
  ) => [`\`${code}\``, problemKinds[code].severity, problemMeanings[code]]);
}

/** The name and task of each worker. */
export function workerRows(): string[][] {
  const names = declaredWorkers().map(({ name }) => name);
  assert.deepEqual(Object.keys(workerTasks).toSorted(), names);
  return names.map((name) => [`\`${name}\``, workerTasks[name] ?? ""]);
}
