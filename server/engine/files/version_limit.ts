// Frees space in a full pool, by collecting unused blocks. If an admin has set `versions-share`, it
// also purges earlier versions and deleted files when they exceed that share, or when the pool is
// nearly full: one member purges the oldest of the top-level folders that have the most. It changes
// the records, so all nodes agree.
//
// Invariant: it gives up no more than needed. The space of a version comes back only some minutes
// later (settlement.ts), and until then the pool looks as full as before. So after each change,
// after a conversion, and when this node takes over, it only collects for a while.
// It purges only directly after a successful collection: unused blocks may be all that fills the
// pool, and a purge frees nothing while blocks cannot be collected.

import { spareVersions } from "../../../shared/files/file_versions.ts";
import { decodeEntry, type FileEntry } from "../../../shared/files/file_entry.ts";
import type { FileContent } from "../../../shared/files/file_record.ts";
import {
  allowedBytes,
  fairShare,
  fullShare,
  type PoolSpace,
  ReleasedBytes,
} from "../../../shared/files/version_ages.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { nodesOfForm } from "../../../shared/upkeep/policies/form.ts";
import type { Condition } from "../../../shared/upkeep/worker_conditions.ts";
import type { Catalog, CatalogChange } from "../names/catalog.ts";
import type { Clock } from "../../platform/work/clock.ts";
import type { StepReport, TaskState, WorkerOptions } from "../../platform/work/workers.ts";
import { tallyContents, trimFolder } from "./spare_versions.ts";
import { estimateVersions } from "./version_estimate.ts";
import type { Pool } from "./pool.ts";
import type { HoldRules } from "./pool_ports.ts";
import {
  type ContentTally,
  permanentFiles,
  type VersionMeasure,
} from "../../../shared/files/content_tally.ts";
import { retainedFrom } from "../../../shared/files/linked_versions.ts";
import type { VersionRetention } from "../../../shared/files/version_retention.ts";
import type { EarlyPurge } from "../../../shared/upkeep/health/early_purge.ts";
import { dailyTaskOverdueMs } from "../../../shared/base/task_ledger.ts";
import type { TrustedTime } from "../../../shared/base/trusted_time.ts";
import { automatic } from "../../../shared/upkeep/admin/pool_settings.ts";

export interface VersionLimitOptions {
  readonly catalog: Pick<Catalog, "page" | "whenCached" | "cleared" | "onChange">;
  readonly pool: Pick<Pool, "giveUp">;
  readonly holds: Pick<HoldRules, "check">;
  readonly clock: Clock;
  readonly space: () => PoolSpace;
  /** The number of nodes that `space` covers. */
  readonly nodeCount: () => number;
  readonly retention: Pick<VersionRetention, "trustedCutoff">;
  /** Versions use space until they have expired by this time. */
  readonly trustedNow: () => TrustedTime;
  /** Records a purge for the health report. */
  readonly reportPurge: (purge: EarlyPurge) => Promise<void>;
  /** Whether files lie in the pool in two forms for now. */
  readonly isConverting: () => boolean;
  /** The share of the pool's capacity, from 0 to 1; `automatic` if nothing may be purged early. */
  readonly share: () => number;
  /** Removes unused blocks on all nodes. Rejects when a member does not answer. */
  readonly collect: (signal: AbortSignal) => Promise<unknown>;
}

const everyMs = 60_000;
/** A pool with enough space is looked through at this interval, if versions may take too much. */
const scanMs = 3_600_000;
/** How long the space of given up versions may take to come back. */
const patienceMs = 900_000;
/** While the pool has space, the first scan rests so many times as long as it works. */
const restTimes = 200;
const restMsMax = 5_000;
/** A collection walks all files on every node, so the next one waits this many times as long. */
const collectRestTimes = 4;
const collectRestMsMax = 4 * 3_600_000;
/** Above this share of the capacity, freeing space matters more than the speed of uploads. */
const urgentShare = 0.95;

/** Creates the worker that purges earlier versions when they use too much space. @throws never */
export function createVersionLimit(options: VersionLimitOptions): WorkerOptions {
  const { clock, space, share, collect } = options;
  let scannedAt = -Infinity;
  let scannedNodeCount = 0;
  /** Since when this node waits for space; undefined while it is not on duty. */
  let waitsSince: number | undefined;
  let hasJustCollected = false;
  let lastCollection = { endedAt: -Infinity, tookMs: 0 };
  /** The bytes of all versions are at most these: what the last scan found, and all new ones. */
  let bytesMax = Infinity;
  const progress = () =>
    bytesMax === Infinity
      ? "earlier versions are within their space limit"
      : `earlier versions and deleted files use at most ${formatSize(bytesMax)}`;
  const released = new ReleasedBytes();
  let measure: VersionMeasure | undefined;
  options.catalog.onChange((changes) => {
    if (measure === undefined) return;
    for (const change of changes) {
      if (change.before === undefined && bytesMax === Infinity) continue;
      const { grown, dropped } = differenceOf(change, measure);
      bytesMax += grown;
      released.add(clock.now(), dropped);
    }
  });

  /** Set from a scan that finds too many versions until they are purged. */
  let isPurgePending = false;

  function completed(text: string): StepReport {
    isPurgePending = false;
    return { more: false, progress: text, completedAt: clock.now() };
  }

  function isCollectionDue(): boolean {
    const { used, capacity } = space();
    const restedMs = Math.abs(clock.now() - lastCollection.endedAt);
    // A collection across a suspension or a clock change can seem to have taken days.
    const restMs = Math.min(collectRestMsMax, collectRestTimes * lastCollection.tookMs);
    return restedMs >= restMs || used >= urgentShare * capacity;
  }

  async function collectUnused(signal: AbortSignal): Promise<StepReport> {
    if (isCollectionDue()) {
      const startedAt = clock.now();
      await collect(signal);
      lastCollection = { endedAt: clock.now(), tookMs: clock.now() - startedAt };
      hasJustCollected = true;
      scannedAt = -Infinity;
      released.forgetUntil(clock.now() - patienceMs);
    }
    return { more: false, progress: "waiting until unused blocks are deleted" };
  }

  /** A pool can stay full for weeks, so it collects often only while versions have just ended. */
  async function keepAll(signal: AbortSignal, isFull: boolean): Promise<StepReport> {
    const isDue = released.total > 0 || Math.abs(clock.now() - lastCollection.endedAt) >= scanMs;
    if (isFull && isDue) await collectUnused(signal);
    waitsSince = undefined;
    return completed("nothing is purged early, because versions-share is off");
  }

  function discardBound(error: unknown): never {
    bytesMax = Infinity;
    throw error;
  }

  /** Most first scans find little, so they run slowly while the pool has space. */
  async function scanSlowly(scan: Parameters<typeof estimateVersions>[1]): Promise<StepReport> {
    const pace = (workedMs: number): number =>
      isFullAt(space()) ? 0 : Math.min(restMsMax, restTimes * workedMs);
    const estimate = await estimateVersions(options, { ...scan, pace }).catch(discardBound);
    bytesMax += estimate.bytes;
    waitsSince = clock.now(); // a whole conversion may have passed meanwhile
    if (estimate.isResumed && bytesMax <= share() * space().capacity) {
      // A resumed estimate is no upper bound, so another scan follows at the usual interval.
      bytesMax = Infinity;
      scannedAt = clock.now();
    }
    return { more: true, progress: progress() };
  }

  async function step(
    signal: AbortSignal,
    isDiskResting?: boolean,
    task?: TaskState,
  ): Promise<StepReport> {
    const isCollected = hasJustCollected;
    hasJustCollected = false;
    const nodeCount = options.nodeCount();
    measure = measureOf(options, nodeCount);
    // A new node may add a copy of each version.
    if (nodeCount > scannedNodeCount && bytesMax > 0) bytesMax = Infinity;
    const now = space();
    const isFull = isFullAt(now);
    if (share() === automatic) return await keepAll(signal, isFull);
    if (waitsSince === undefined || options.isConverting()) waitsSince = clock.now();
    // Versions that a quota, a user or a newer version has ended fill the pool until a collection.
    const used = now.used - released.total;
    if (isFull && (clock.now() - waitsSince < patienceMs || !isFullAt({ ...now, used }))) {
      return await collectUnused(signal);
    }
    // Versions take no more space than all blocks do, which spares most starts the scan.
    const mayExceed = Math.min(bytesMax, now.used) > share() * now.capacity;
    const isDue = mayExceed && !isDiskResting && clock.now() - scannedAt >= scanMs;
    if (bytesMax === 0 || !isFull && !isDue) {
      if (!mayExceed || !isPurgePending) return completed(progress());
      return { more: false, progress: progress(), obstacle: "unused blocks must be deleted first" };
    }
    if (isFull && !isCollected) return await collectUnused(signal);
    const isFirstScan = bytesMax === Infinity;
    bytesMax = 0;
    scannedNodeCount = nodeCount;
    if (isFirstScan && !isFull) return await scanSlowly({ measure, signal, task });
    const tally = await tallyContents(options, { measure, signal }).catch(discardBound);
    const { spareBytes, permanentBytes } = tally.totals();
    const past = spareBytes.values().reduce((sum, bytes) => sum + bytes, 0);
    bytesMax += past;
    scannedAt = clock.now();
    const storedMax = now.used - permanentBytes;
    const allowed = allowedBytes({ ...now, used }, { past, storedMax, share: share() });
    if (past <= allowed) return completed(progress());
    isPurgePending = true;
    if (!isCollected) return await collectUnused(signal);
    const waited = waitsSince;
    waitsSince = clock.now();
    if (await purgeOldest(options, { tally, past, allowed, isFull, signal }) === 0) {
      waitsSince = waited;
      return completed("cannot purge earlier versions: they are on hold after a mass change");
    }
    await collect(signal);
    return completed("purged the oldest versions");
  }

  /** Another member may purge meanwhile, so the wait for space and the scan begin anew. */
  function whileWaiting(waitsFor: Condition): void {
    // A single node that stalls every few minutes would otherwise never purge.
    if (waitsFor === "isCaughtUp" && options.nodeCount() === 1) return;
    hasJustCollected = false;
    waitsSince = measure = undefined;
    bytesMax = Infinity;
  }

  return {
    name: "versions",
    needs: ["isOnDuty", "mayDelete"],
    everyMs,
    overdueMs: () => dailyTaskOverdueMs,
    step,
    whileWaiting,
  };
}

function isFullAt({ used, capacity }: PoolSpace): boolean {
  return used > fullShare * capacity;
}

/** Measures bytes on disk. A node stores at most one copy or shard of a block. */
function measureOf(
  { retention, trustedNow }: VersionLimitOptions,
  nodeCount: number,
): VersionMeasure {
  return {
    cutoff: retention.trustedCutoff(trustedNow()),
    bytesOf: (file) => file.size * Math.min(nodesOfForm(file), nodeCount) / (file.need ?? 1),
  };
}

/** Upper bounds for the bytes of versions that a change adds, and for those that it releases. */
function differenceOf(
  { before, entry: { key, value } }: CatalogChange,
  { cutoff, bytesOf }: VersionMeasure,
): { readonly grown: number; readonly dropped: number } {
  if (key.kind !== "file") return { grown: 0, dropped: 0 };
  const old = decodeEntry(before?.value);
  const next = decodeEntry(value);
  const unexpired = (entry: FileEntry) =>
    spareVersions(entry).filter((version) => retainedFrom(version) > cutoff);
  const bytesBeyond = (files: readonly FileContent[], others: readonly FileContent[]) =>
    files.reduce((sum, file) => {
      const same = others.find(({ cid }) => cid === file.cid);
      return sum + Math.max(0, bytesOf(file) - (same ? bytesOf(same) : 0));
    }, 0);
  const kept = [...permanentFiles(next), ...next.expiring];
  return {
    // If a file skips the trash, another name's version may become the last use of its content.
    grown: bytesBeyond(unexpired(next), unexpired(old)) + bytesBeyond(permanentFiles(old), kept),
    dropped: bytesBeyond(unexpired(old), kept),
  };
}

/** @returns the purged bytes */
async function purgeOldest(
  options: VersionLimitOptions,
  { tally, past, allowed, isFull, signal }: {
    readonly tally: ContentTally;
    readonly past: number;
    readonly allowed: number;
    readonly isFull: boolean;
    readonly signal: AbortSignal;
  },
): Promise<number> {
  const { spareBytes } = tally.totals();
  const share = fairShare(spareBytes.values(), allowed);
  const now = options.clock.now();
  let reportedAgeMs = Infinity;
  // The report comes first, so that a crash cannot hide a purge.
  const beforePurge = async ({ ageMs }: Pick<EarlyPurge, "ageMs">): Promise<void> => {
    if (ageMs >= reportedAgeMs) return;
    reportedAgeMs = ageMs;
    await options.reportPurge({ at: now, ageMs, isFull });
  };
  const trim = { tally, giveUp: options.pool.giveUp, beforePurge, now, signal };
  let excess = past - allowed;
  for (const [folder, bytes] of [...spareBytes].sort(([, one], [, other]) => other - one)) {
    if (excess <= 0) break;
    const kept = Math.max(share, bytes - excess);
    excess -= await trimFolder(options, { ...trim, folder, allowed: kept });
  }
  return past - allowed - excess;
}
