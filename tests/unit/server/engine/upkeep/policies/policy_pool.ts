// Policies over the real pool, with six nodes in memory and jobs that a test runs itself.

import type { JobReport, JobSnapshot } from "../../../../../../shared/upkeep/admin/job.ts";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { parseForm } from "../../../../../../shared/upkeep/policies/form.ts";
import type { JobParams, JobRunner } from "../../../../../../server/engine/upkeep/admin/jobs.ts";
import type { PushOptions } from "../../../../../../server/engine/files/write_options.ts";
import { createPool } from "../../../../../../server/engine/files/pool_service.ts";
import { OwnRecords } from "../../../../../../server/engine/files/own/own_records.ts";
import { Batches } from "../../../../../../server/engine/upkeep/policies/batches.ts";
import { registerConversions } from "../../../../../../server/engine/upkeep/policies/conversion_job.ts";
import { Converter } from "../../../../../../server/engine/upkeep/policies/converter.ts";
import { createPolicies } from "../../../../../../server/engine/upkeep/policies/policy_service.ts";
import { PolicyStore } from "../../../../../../server/engine/upkeep/policies/policy_store.ts";
import { knownPolicies } from "../../../../../../server/engine/upkeep/policies/policy_table.ts";
import { systemClock } from "../../../../../../server/platform/work/clock.ts";
import { bytesOf } from "../../../../../e2e/content.ts";
import { job as sampleJob } from "../../../../../http/fake_actions.ts";
import { createTestPool, pieces } from "../../blocks/test_pool.ts";
import { withPoolPorts } from "../../files/real_pool.ts";

/** The size from which a file is coded. */
export const MiB = 2 ** 20;

type Ports = Parameters<Parameters<typeof withPoolPorts>[1]>[0];

/** What a test gets. */
export type PolicyPool = ReturnType<typeof policyPoolOver>;

/** Runs a test with an empty pool. */
export function withPolicyPool(use: (pool: PolicyPool) => Promise<void>): Promise<void> {
  const clock = { time: Date.now() };
  return withPoolPorts(() => clock.time, (ports) => use(policyPoolOver(ports, clock)));
}

function policyPoolOver(single: Ports, clock: { time: number }) {
  const blocks = createTestPool({ nodes: 6, coded: true, clock: systemClock });
  const known = knownPolicies({ catalog: single.catalog, useFeature: () => Promise.resolve() });
  const files = { ...single, ...blocks.ports(0), replicas: () => 3, policies: known };
  const [pool, own] = [
    createPool(files),
    new OwnRecords(createPool({ ...files, isOwn: true }), { catalog: files.catalog }),
  ];
  const jobs = new Map<string, { snapshot: JobSnapshot; readonly params: JobParams }>();
  const abort = new AbortController();
  /** The test gets the turn whenever a job waits. */
  const hooks = { onWait: (): void => undefined, gone: "" };
  const quick = { now: () => clock.time, sleep: () => systemClock.sleep(0) };
  const { members } = files.ring.placement();
  const ports = {
    ...files,
    self: "here",
    nameOf: String,
    clock: quick,
    store: new PolicyStore(own),
    converter: new Converter(files),
    batches: new Batches({
      roomFor: () => Infinity,
      collect: () => Promise.resolve(),
      clock: quick,
    }),
    members: () => ({ all: 6, usable: members.filter(({ id }) => files.ring.isUsable(id)).length }),
    pool: () => ({ members, nameOf: String, freeBytes: Infinity, full: [] }),
    fresh: () => Promise.resolve(true),
    hasErasure: () => true,
    isGone: (node: string) => node === hooks.gone,
    cancel: () => abort.abort(new Error("cancelled")),
    job: (id: string) => {
      const found = jobs.get(id)?.snapshot;
      return found ? Promise.resolve(found) : Promise.reject(new SkyringError("not_found", id));
    },
    jobs: {
      start: (_: string, { what, params = {} }: { what: string; params?: JobParams }) => {
        const snapshot = { ...sampleJob, id: String(jobs.size), what };
        jobs.set(snapshot.id, { snapshot, params });
        return Promise.resolve(snapshot);
      },
    },
  };
  const policies = createPolicies(ports);
  const runners: JobRunner[] = [];
  registerConversions({ register: (_, runner) => void runners.push(runner) }, ports);
  /** Runs a job until its end. @returns its reports */
  const run = async (id = String(jobs.size - 1)): Promise<JobReport[]> => {
    const reports: JobReport[] = [];
    const report = (one: JobReport) => {
      reports.push(one);
      if (one.state === "waiting") hooks.onWait();
    };
    const { params = {} } = jobs.get(id) ?? {};
    const setMark = () => Promise.resolve();
    await runners[0]?.({ id, params, mark: "", signal: abort.signal, report, setMark });
    return reports;
  };
  const order = (folder: string, text: string | undefined, { force = true } = {}) => {
    const form = text === undefined ? undefined : parseForm(text);
    return policies.change(folder, { form, force, dryRun: false, signal: abort.signal });
  };
  const put = async (
    name: string,
    { seed = 1, size = MiB, ...options }: Partial<PushOptions> & { seed?: number; size?: number } =
      {},
  ) => {
    clock.time++;
    return (await pool.push(pieces(bytesOf(seed, size)), { name, ...options })).info;
  };
  return {
    pool,
    own,
    files,
    ports,
    policies,
    jobs,
    hooks,
    clock,
    nodes: blocks.nodes,
    run,
    order,
    put,
  };
}
