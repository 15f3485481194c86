// The jobs of a simulated process: the product's leave, resize and conversion, with the loop that
// takes a conversion over. A job goes on after a kill, from its row in the database.

import { SkyringError } from "../../../shared/base/errors.ts";
import { GiB } from "../../../shared/base/limits.ts";
import { has } from "../../../shared/cluster/consensus/roster_change.ts";
import { Jobs } from "../../../server/engine/upkeep/admin/jobs.ts";
import { type LeavePorts, runLeave } from "../../../server/engine/upkeep/admin/leave.ts";
import { runResize } from "../../../server/engine/upkeep/admin/resize.ts";
import { Batches } from "../../../server/engine/upkeep/policies/batches.ts";
import { registerConversions } from "../../../server/engine/upkeep/policies/conversion_job.ts";
import { createPolicies } from "../../../server/engine/upkeep/policies/policy_service.ts";
import { PolicyStore } from "../../../server/engine/upkeep/policies/policy_store.ts";
import { systemClock as clock } from "../../../server/platform/work/clock.ts";
import { untilKilled } from "./memory_database.ts";
import type { Engines, Machine, Orders } from "./process.ts";
import type { World } from "./world.ts";
import {
  createConversionWorker,
} from "../../../server/engine/upkeep/policies/conversion_worker.ts";

/** No run fills a disk. */
const roomBytes = 1_000 * GiB;

interface Parts {
  readonly machine: Machine;
  readonly engines: Engines;
}

/** The orders of one process. */
export function ordersOf(world: World, parts: Parts): Orders {
  const { machine: { id, database }, engines: { workers, repair, killed } } = parts;
  const jobs = new Jobs({
    database: untilKilled(database, killed),
    node: id,
    name: id,
    now: Date.now,
    onChange: ({ what, state, note }) => world.trace(`job of ${id}: ${what}, ${state}: ${note}`),
    onFailed: ({ what }, error) => world.failed(`${what} of ${id}`, error),
  });
  const moves = movePorts(world, parts);
  const ports = conversionPorts(world, { ...parts, jobs });
  jobs.register("leave", (run) => runLeave(moves, run));
  jobs.register("resize", (run) => runResize(moves, run));
  registerConversions(jobs, ports);
  const start = () => {
    const conversion = createConversionWorker(ports);
    const step = (signal: AbortSignal) => {
      repair.profilesChanged();
      return conversion.step(signal);
    };
    const whileWaiting: typeof conversion.whileWaiting = (waitsFor) => {
      repair.profilesChanged();
      return conversion.whileWaiting?.(waitsFor);
    };
    workers.start({ ...conversion, step, whileWaiting });
    jobs.resume();
  };
  return { jobs, policies: createPolicies(ports), start };
}

function movePorts(world: World, { machine, engines }: Parts) {
  const { netmap: { roster, self }, blocks, repair, state, killed } = engines;
  const status = () => {
    const member = has(roster(), self);
    return { roster: roster(), member, readOnly: false, mayExit: !member, unsettled: 0 };
  };
  const propose: LeavePorts["consensus"]["propose"] = (proposal) => {
    const { kind } = proposal;
    if (killed.aborted || (kind !== "leave" && kind !== "turn" && kind !== "resize")) return;
    world.decide({ ...proposal, ...world.stayOf(self) } as Parameters<World["decide"]>[0]);
  };
  return {
    ...blocks,
    consensus: { roster, propose, status: status as unknown as LeavePorts["consensus"]["status"] },
    setHandingOff: (on: boolean) => void (state.handsOff = on),
    replicasOf: repair.sureReplicasOf,
    referencesKnown: () => repair.view.known,
    presumeReplicas: repair.presumeReplicas,
    askIfComplete: repair.askIfComplete,
    remoteCopies: repair.remoteCopies,
    filesWith: repair.filesWith,
    endCatalogRebuild: () => Promise.resolve(),
    listQuarantined: () => [],
    tallyPages: repair.tallyPages,
    freeOf: () => roomBytes,
    possible: () => roomBytes,
    keep: () => Promise.resolve(),
    offered: () => true,
    checkRecords: () => Promise.resolve({ rows: 0, damaged: 0, unrepaired: [], silent: [] }),
    replicas: () => 3,
    nameOf: (id: string) => id,
    markDeparted: () => {
      world.note("left", self);
      world.machines.delete(machine);
      world.judge.departed(machine.disk);
      machine.process?.kill();
      return Promise.resolve();
    },
  };
}

function conversionPorts(world: World, { engines, jobs }: Parts & { readonly jobs: Jobs }) {
  const { netmap: { roster, self, isUsable }, catalog, policies, converter, own } = engines;
  const usable = () => roster().members.filter(({ id }) => isUsable(id));
  const collect = async (signal: AbortSignal) => {
    const all = world.running().map(({ repair, killed }) =>
      Promise.race([repair.collect(AbortSignal.any([signal, killed])), clock.sleep(60_000, killed)])
    );
    if ((await Promise.allSettled(all)).every(({ status }) => status === "fulfilled")) return;
    throw new SkyringError("unavailable", "Cannot collect: a member refused", { retriable: true });
  };
  const job = (id: string) => {
    const found = world.running().flatMap(({ orders }) => orders.jobs.get(id) ?? []).at(0);
    if (found !== undefined) return Promise.resolve(found);
    return Promise.reject(new SkyringError("not_found", `Cannot find job ${id}`));
  };
  const nameOf = (id: string) => id;
  return {
    self,
    nameOf,
    jobs,
    job,
    catalog,
    policies,
    converter,
    clock,
    store: new PolicyStore(own),
    batches: new Batches({ roomFor: () => roomBytes, collect, clock }),
    replicas: () => 3,
    now: Date.now,
    fresh: engines.catchUp,
    cancel: (id: string) => void jobs.cancel(id).catch((error) => world.failed("cancel", error)),
    isGone: (node: string) => !usable().some(({ id }) => id === node),
    hasErasure: () => true,
    members: () => ({ all: roster().members.length, usable: usable().length }),
    pool: () => ({ members: roster().members, nameOf, freeBytes: roomBytes, full: [] }),
  };
}
