// Lists and finds the jobs of all nodes. Each node reports its own, and the pool's records add
// those whose node is down or has restarted.

import * as v from "valibot";
import { jobEnded, jobId, type JobSnapshot } from "../../../../shared/upkeep/admin/job.ts";
import { isStartedBy, type PoolJob, snapshotOf } from "../../../../shared/upkeep/admin/pool_job.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { asNodeId, type NodeId } from "../../../../shared/base/ids.ts";
import { listed } from "../../../../shared/base/words.ts";
import { isGone, type NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";
import type { Control } from "./control.ts";
import type { Jobs } from "./jobs.ts";

/** The jobs of the pool, as one node knows them. */
export interface KnownJobs {
  /** Jobs of this node and known jobs of others; the newest is last. */
  jobs(): readonly JobSnapshot[];
  /** The unfinished jobs that a caller has started. */
  jobsOf(caller: Caller): readonly JobSnapshot[];
  /** A job of any node. @throws {SkyringError} not_found; unavailable: a silent node may have it */
  job(id: string): Promise<JobSnapshot>;
}

/** Where a node learns of jobs. */
export interface KnownJobPorts {
  readonly self: NodeId;
  readonly nodes: () => readonly NodeSnapshot[];
  readonly control: Control;
  readonly jobs: Jobs;
  /** The unfinished jobs that are recorded in the pool. */
  readonly poolJobs?: () => readonly PoolJob[];
  /** Peers that can be asked about jobs: members, and leaving nodes that still run. */
  readonly peers: () => readonly NodeId[];
  /** The name of a present or former member. */
  readonly nameOf: (id: NodeId) => string;
}

const askMsMax = 2_000;

/** Creates the view of one node. */
export function knownJobs(ports: KnownJobPorts): KnownJobs {
  const { self, jobs, control, poolJobs = () => [] } = ports;
  const reportOf = (id: string): JobSnapshot | undefined =>
    jobs.get(id) ?? control.told().find((job) => job.id === id);
  const shown = (job: PoolJob, reported = reportOf(job.id)): JobSnapshot => {
    const isUp = ports.nodes().some(({ id, state }) => id === job.node && state === "alive");
    const name = ports.nameOf(asNodeId(job.node));
    return snapshotOf(job, { reported, name, isUp: isUp || job.node === self });
  };
  return {
    jobs() {
      // A job that this node has taken over is still known under its former node.
      const others = control.told().filter(({ node }) => node !== self)
        .map((job) => markIfOffline(ports, job));
      const all = new Map([...others, ...jobs.list()].map((job) => [job.id, job]));
      for (const job of poolJobs()) all.set(job.id, shown(job));
      return [...all.values()].sort((one, other) => one.startedAt - other.startedAt);
    },
    jobsOf: (caller) =>
      poolJobs().filter((job) => isStartedBy(job, caller)).map((job) => shown(job))
        .filter((job) => !jobEnded(job)),
    async job(id) {
      const recorded = poolJobs().find((job) => job.id === id);
      if (recorded === undefined) return jobs.get(id) ?? await askFor(ports, id);
      return shown(recorded, jobs.get(id) ?? await askFor(ports, id).catch(() => undefined));
    },
  };
}

/** The last report of an offline node would promise progress that it cannot make. */
function markIfOffline({ nodes }: KnownJobPorts, job: JobSnapshot): JobSnapshot {
  if (jobEnded(job) || !isGone(nodes().find(({ id }) => id === job.node)?.state)) return job;
  return { ...job, note: `waiting for ${job.name}, which is offline`, timeLeftMs: null };
}

async function askFor(ports: KnownJobPorts, id: string): Promise<JobSnapshot> {
  const { control, peers, nodes, nameOf } = ports;
  if (!v.is(jobId, id)) throw new SkyringError("not_found", "Cannot find that job");
  const told = control.told().find((job) => job.id === id);
  const asked = told === undefined ? peers() : [asNodeId(told.node)];
  const answers = await Promise.allSettled(
    asked.map((peer) => control.ask(peer, { kind: "jobs", id }, { timeoutMs: askMsMax })),
  );
  for (const answer of answers) {
    if (answer.status !== "fulfilled" || answer.value.kind !== "jobs") continue;
    const [job] = answer.value.jobs;
    if (job === undefined) continue;
    control.note(job);
    return job;
  }
  if (told !== undefined) return markIfOffline(ports, told);
  const silent = asked.filter((peer, at) =>
    answers[at]?.status === "rejected" &&
    nodes().some((one) => one.id === peer && !isGone(one.state))
  );
  if (silent.length > 0) {
    const text = `Cannot find that job: no response from ${listed(silent.map(nameOf))}`;
    throw new SkyringError("unavailable", text, { retriable: true });
  }
  throw new SkyringError("not_found", "Cannot find that job");
}
