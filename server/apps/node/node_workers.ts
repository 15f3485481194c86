// The list of a node's workers. Each is defined in its own file, with the conditions that it needs
// (shared/upkeep/worker_conditions.ts). This list only supplies its parts.

import { dhtReplication } from "../../../shared/base/connection_limits.ts";
import { asNodeId } from "../../../shared/base/ids.ts";
import { poolSettingsFeature } from "../../../shared/base/version.ts";
import { poolSpaceOf } from "../../../shared/files/version_ages.ts";
import { nodesOfForm } from "../../../shared/upkeep/policies/form.ts";
import { copiesKnown } from "../../api/rest/files/copies_known.ts";
import { createAccountWorker } from "../../engine/access/people/account_work.ts";
import { createCredentialWorker } from "../../engine/access/revocation/credential_worker.ts";
import { createOldSumsWorker } from "../../engine/blocks/store/old_sums.ts";
import { createTombstoneTask } from "../../engine/cluster/consensus/tombstone_task.ts";
import { restoreActivity } from "../../engine/cluster/membership/saved_activity.ts";
import { createHistoryWorker } from "../../engine/cluster/membership/history_loop.ts";
import { createBucketWorker } from "../../engine/files/buckets/wanted_buckets.ts";
import { createVersionLimit } from "../../engine/files/version_limit.ts";
import { createJobSweep } from "../../engine/jobs/bulk/job_sweep.ts";
import { createRecordCleanup } from "../../engine/jobs/record_cleanup.ts";
import { createCommandSweep } from "../../engine/team/shares/interrupted_commands.ts";
import { carryOverSettings } from "../../engine/upkeep/admin/merged_settings.ts";
import { createExpiryTask } from "../../engine/upkeep/lifecycle/expiry_task.ts";
import { takesRoom } from "../../engine/upkeep/policies/conversion_job.ts";
import { createCompactor } from "../../engine/upkeep/replication/compactor.ts";
import { createProvider } from "../../engine/upkeep/replication/provide.ts";
import { systemClock } from "../../platform/work/clock.ts";
import type { WorkerOptions } from "../../platform/work/workers.ts";
import type { NodeParts } from "./node_parts.ts";

/** The workers that this node needs, in the order in which they start. */
export function listWorkers(parts: NodeParts): WorkerOptions[] {
  const { config, live, disk, network, conditions, engines, view, control, tokens } = parts;
  const { self, host, netmap, consensus, features, keyring, report } = network;
  const { catalog, pool, own, accounts, files, repair, blockFiles, activity } = engines;
  const { database } = disk;
  const workers = [
    // The pool
    engines.mesh.worker(),
    parts.tokenTalk.worker(),
    engines.chord.worker(),
    parts.clock.worker(),
    control.growth.worker,

    // Names
    engines.sync.worker(),
    engines.recovery.worker(),
    engines.offers.worker((offered) => {
      const hasSettings = features.isOn(poolSettingsFeature);
      return carryOverSettings({ self, live, own, hasSettings }, offered);
    }),
    parts.recordSweep.worker(),
    engines.recordUpkeep.worker(),
    engines.rollbacks.worker(),
    parts.secondContents.worker,
    parts.snapshots.worker,
    createTombstoneTask({
      database,
      netmap,
      now: disk.awake.now,
      strictNow: network.clock.strict,
      maintenanceTime: live.maintenanceTime,
    }),

    // Blocks
    repair.workers.references,
    repair.workers.repair,
    repair.workers.trim,
    repair.workers.collector,
    repair.workers.scrubber,
    repair.workers.copies,
    createCompactor({ blocks: blockFiles, activity, clock: systemClock }),
    createOldSumsWorker({ database, isDiskFull: blockFiles.isDiskFull, clock: systemClock }),
    createProvider({
      catalog,
      ring: netmap,
      providers: host.providers,
      isPublic: config.public,
      needed: () => config.public || (netmap.roster()?.members.length ?? 0) > dhtReplication,
      now: Date.now,
    }),

    // Files
    engines.sets.worker(),
    createBucketWorker(engines.wantedBuckets),
    createExpiryTask({ pool, own, accounts, catalog, now: network.clock.trusted }),
    files.holds.worker(),
    createVersionLimit({
      catalog,
      pool: engines.wholePool,
      holds: files.holds,
      retention: live.retention,
      trustedNow: network.clock.trusted,
      clock: systemClock,
      share: () => live.get("versions-share"),
      nodeCount: () => view.nodes().filter(({ capacity }) => capacity > 0).length,
      space() {
        const form = engines.policies.table().get("") ?? { replicas: live.get("replicas") };
        // An offline member counts with its last figures, because purged versions never return.
        return poolSpaceOf(view.nodes(), nodesOfForm(form));
      },
      isConverting: () =>
        control.actions.jobs()
          .some((job) => takesRoom(job, Date.now()) && netmap.isUsable(asNodeId(job.node))),
      reportPurge: files.reportPurge,
      collect: control.collect,
    }),
    control.policies.worker,
    createJobSweep({ bulkJobs: control.bulkJobs, files, conditions }),
    createRecordCleanup({ own, retentionMs: () => live.retention.periodMs() }),

    // Access
    createCredentialWorker({
      credentials: parts.credentials,
      keyring,
      handover: parts.network.handover,
      consensus,
      conditions,
      report,
    }),
    createAccountWorker({
      accounts,
      tokens,
      conditions,
      tabs: {
        connected: () => host.peers().filter(({ role }) => role === "tab"),
        drop: (tab) => host.dropTab(tab, "the ticket of this browser peer was revoked"),
      },
    }),
    createCommandSweep(parts.services),

    // Reports
    parts.health.workers.health,
    parts.health.workers.notify,
    createHistoryWorker({
      history: parts.history,
      save: restoreActivity({
        database: parts.disk.database,
        history: parts.history,
        reported: parts.control.channel,
      }),
      repair: parts.health.lastRepair,
      nodes: view.nodes,
      roster: netmap.roster,
      settled: () => copiesKnown({ status: view.status, nodes: view.nodes, now: Date.now }),
      now: Date.now,
    }),
  ];
  return workers.filter((worker) => worker !== undefined);
}
