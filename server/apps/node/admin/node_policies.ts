// Connects the policies to a node: their orders, the job that converts, and their worker.

import { asNodeId } from "../../../../shared/base/ids.ts";
import { erasureFeature, zonesFirstFeature } from "../../../../shared/base/version.ts";
import { capacityOf, withSharedDisks } from "../../../../shared/upkeep/health/room.ts";
import { formsInUse } from "../../../../shared/upkeep/health/zones_first.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { Form } from "../../../../shared/upkeep/policies/form.ts";
import { fillingOf, whyFull } from "../../../../shared/upkeep/policies/room.ts";
import type { Jobs } from "../../../engine/upkeep/admin/jobs.ts";
import type { NodeActions } from "../../../engine/upkeep/admin/node_actions.ts";
import { isGone } from "../../../../shared/cluster/membership/status.ts";
import { Batches } from "../../../engine/upkeep/policies/batches.ts";
import { registerConversions } from "../../../engine/upkeep/policies/conversion_job.ts";
import { createPolicies, type Policies } from "../../../engine/upkeep/policies/policy_service.ts";
import { PolicyStore } from "../../../engine/upkeep/policies/policy_store.ts";
import { systemClock } from "../../../platform/work/clock.ts";
import type { CommonParts } from "../base/engine_parts.ts";
import type { NodeEngines } from "../engines/node_engines.ts";
import { createConversionWorker } from "../../../engine/upkeep/policies/conversion_worker.ts";
import type { WorkerOptions } from "../../../platform/work/workers.ts";

interface PolicyParts extends Pick<CommonParts, "live" | "log" | "network"> {
  readonly engines: NodeEngines;
  readonly nodes: () => readonly NodeSnapshot[];
  readonly jobs: Jobs;
  readonly actions: Pick<NodeActions, "job">;
  readonly collect: (signal: AbortSignal) => Promise<string>;
}

/** The orders about policies. The caller starts the worker. */
export function makePolicies(parts: PolicyParts): Policies & { readonly worker: WorkerOptions } {
  const { engines, network: { self, netmap, features }, jobs, log } = parts;
  const takers = () =>
    withSharedDisks(
      parts.nodes().filter(({ state }) => !isGone(state))
        .map((node) => ({ ...node, report: netmap.profileOf(asNodeId(node.id))?.report })),
    ).map((node) => {
      const free = node.phase.phase === "full" ? 0 : Math.max(0, capacityOf(node) - node.used);
      const zone = netmap.roster()?.placement === 3 ? node.zone : undefined;
      return { name: node.name, load: node.capacity, free, zone };
    });
  const roomFor = (form: Form) => {
    const copies = Math.min(form.replicas, netmap.roster()?.members.length ?? 1);
    return fillingOf(takers(), form.need === 1 ? { need: 1, replicas: copies } : form).bytes;
  };
  const full = () => takers().filter(({ free }) => free === 0).map(({ name }) => name);
  const nameOf = (id: string) => netmap.nameOf(asNodeId(id));
  const diskOf = (id: string) => {
    const { used = 0, report } = netmap.profileOf(asNodeId(id)) ?? {};
    return { used, report };
  };
  const ports = {
    self,
    nameOf,
    jobs,
    catalog: engines.catalog,
    policies: engines.policies,
    converter: engines.converter,
    store: new PolicyStore(engines.own),
    batches: new Batches({
      roomFor,
      whyFull: (form) => whyFull(form, { members: takers().length, full: full() }),
      collect: parts.collect,
      clock: systemClock,
    }),
    replicas: () => parts.live.get("replicas"),
    clock: systemClock,
    now: Date.now,
    fresh: () => engines.freshCatalog(),
    job: (id: string) => parts.actions.job(id),
    cancel: (id: string) =>
      void jobs.cancel(id).catch((error) => log.warn("job_failed", { id, error })),
    isGone: (id: string) => ["dead", "left", undefined].includes(netmap.stateOf(asNodeId(id))),
    hasErasure: () => features.isOn(erasureFeature),
    members: () => {
      const all = netmap.roster()?.members ?? [];
      return { all: all.length, usable: all.filter(({ id }) => netmap.isUsable(id)).length };
    },
    pool: () => {
      const roster = netmap.roster();
      const freeBytes = takers().reduce((sum, { free }) => sum + free, 0);
      const forms = formsInUse(engines.policies.table(), parts.live.get("replicas"));
      const hasOldNodes = !features.isSupported(zonesFirstFeature);
      return roster && { ...roster, nameOf, diskOf, forms, hasOldNodes, freeBytes, full: full() };
    },
  };
  registerConversions(jobs, ports);
  return { ...createPolicies(ports), worker: createConversionWorker(ports) };
}
