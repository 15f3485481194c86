// The tables of docs/problems.md. The source determines their rows. This file explains each worker,
// so none can be added or removed without updating the manual.

import assert from "node:assert/strict";
import { problemCodes, problemKinds } from "../../shared/upkeep/health/problem_kinds.ts";
import { asCode, declaredWorkers } from "./worker_tables.ts";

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
  "old checksums": "deletes block checksums in an obsolete format",
  "compactor": "reclaims the disk space of deleted blocks",
  "conversion": "converts files to a new storage policy",
  "copies": "counts copies",
  "expiry": "applies the expiry rules of buckets",
  "health": "collects the data for the health report",
  "history": "collects the data for the dashboard's charts",
  "holds": "detects mass changes and places [holds](../undo.md#the-hold)",
  "jobs": "resumes interrupted [jobs](../folders.md#background-jobs)",
  "mesh": "maintains connections to the other nodes",
  "notify": "sends notifications",
  "offers": "imports file names after a merge or recovery",
  "provide": "announces files in the DHT",
  "record scrub": "verifies and repairs the records of files and keys",
  "record sweep": "compares the node's votes with its catalog",
  "references": "computes which blocks the node should store",
  "repair": "fetches missing copies",
  "rollback watch": "notices restored snapshots, and saves the files that they overwrote",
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
  return problemCodes.map((
    code,
  ) => [`\`${code}\``, problemKinds[code].severity, problemKinds[code].meaning]);
}

/** The name, task, conditions and file of each worker. */
export function workerRows(): string[][] {
  const workers = declaredWorkers();
  assert.deepEqual(Object.keys(workerTasks).toSorted(), workers.map(({ name }) => name));
  return workers.map((
    { name, needs, path },
  ) => [asCode([name]), workerTasks[name] ?? "", asCode(needs), asCode([path])]);
}
