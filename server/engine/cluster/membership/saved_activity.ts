// Keeps what a node has seen of the others across its restarts: the events of nodes, and their
// finished jobs. A node that has left can never report its jobs again.

import * as v from "valibot";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import type { PoolHistory } from "../../../../shared/cluster/membership/pool_history.ts";
import { jobEnded, jobShape, type JobSnapshot } from "../../../../shared/upkeep/admin/job.ts";
import { isFileJob } from "../../../../shared/upkeep/admin/pool_job.ts";
import type { Database, Migrations } from "../../../platform/disk/database.ts";

/** The table, for openDatabase(). */
export const activityMigrations: Migrations = {
  name: "activity",
  steps: [],
  additions: `CREATE TABLE IF NOT EXISTS activity (
    one INTEGER PRIMARY KEY CHECK (one = 1), json TEXT NOT NULL
  )`,
};

interface ActivityPorts {
  readonly database: Database;
  readonly history: PoolHistory;
  /** The jobs that other nodes have reported. */
  readonly reported: { told(): readonly JobSnapshot[]; note(job: JobSnapshot): void };
}

const jobsMax = 100;
const [name, time] = [v.string(), v.number()];
const incidentShape = v.variant("kind", [
  v.object({
    kind: v.literal("away"),
    name,
    from: time,
    until: time,
    expelledAt: v.nullable(time),
    repaired: v.nullable(v.object({ blocks: v.number(), ms: v.number(), at: time })),
  }),
  v.object({ kind: v.literal("joined"), name, from: time }),
  v.object({ kind: v.literal("revoked"), name, until: time }),
  v.object({ kind: v.literal("left"), name, from: time, until: time }),
]);
const savedShape = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ incidents: v.array(incidentShape), jobs: v.array(jobShape) }),
);

/** Loads the saved activity. @returns a function that saves it, if it has changed */
export function restoreActivity({ database, history, reported }: ActivityPorts) {
  const [row] = database.read<{ json: string }>("SELECT json FROM activity");
  // It is only a report, so an unreadable one must not keep the node from starting.
  const { success, output } = v.safeParse(savedShape, row?.json);
  if (success) {
    history.restore(output.incidents);
    for (const job of output.jobs) reported.note(job);
  }
  const current = (): string => {
    // Recent changes list what jobs have done to files, and these would push out the others.
    const jobs = reported.told().filter((job) => jobEnded(job) && !isFileJob(job));
    return JSON.stringify({ incidents: history.endedNodeEvents(), jobs: jobs.slice(-jobsMax) });
  };
  let saved = current();
  return async (): Promise<void> => {
    const json = current();
    if (json === saved) return;
    const sql = "INSERT OR REPLACE INTO activity (one, json) VALUES (1, ?)";
    await undefinedIf("metadata_full", database.write([{ sql, params: [json] }]));
    saved = json;
  };
}
