// Limits the space of earlier versions and deleted files. When they take more than their share, or
// when the pool gets full, one member gives up the oldest of the top folders that have the most. It
// changes the records, so all nodes agree.
//
// Invariant: it gives up no more than needed. The space of a version comes back only some minutes
// later (settlement.ts), and until then the pool looks as full as before. So after each change,
// after a conversion, and when this node takes over, it only collects for a while.

import { spareVersions } from "../../../shared/files/file_versions.ts";
import { topFolderOf } from "../../../shared/base/name.ts";
import { decodeEntry } from "../../../shared/files/file_entry.ts";
import type { ExpiringVersion } from "../../../shared/files/file_record.ts";
import {
  allowedBytes,
  fairShare,
  fullShare,
  type PoolSpace,
  ReleasedBytes,
} from "../../../shared/files/version_ages.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { costOfForm } from "../../../shared/upkeep/policies/form.ts";
import type { Catalog } from "../names/catalog.ts";
import type { Clock } from "../../platform/work/clock.ts";
import type { StepReport, Workers } from "../../platform/work/workers.ts";
import { trimFolder } from "./spare_versions.ts";
import type { Pool } from "./pool.ts";
import { scanCatalog } from "../names/catalog_scan.ts";
import type { HoldRules } from "./pool_ports.ts";

export interface VersionLimitOptions {
  readonly catalog: Pick<Catalog, "page" | "whenCached" | "cleared" | "onChange">;
  readonly pool: Pick<Pool, "giveUp">;
  readonly holds: Pick<HoldRules, "check">;
  readonly workers: Pick<Workers, "start">;
  readonly clock: Clock;
  /** Whether this node does the work, and not another member. */
  readonly isOnDuty: () => boolean;
  readonly space: () => PoolSpace;
  /** Whether files lie in the pool in two forms for now. */
  readonly isConverting: () => boolean;
  /** The share of the pool's capacity, from 0 to 1. */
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

/** Starts the loop. @throws never */
export function startVersionLimit(options: VersionLimitOptions): void {
  const { workers, clock, isOnDuty, space, share, collect } = options;
  let scannedAt = -Infinity;
  /** Since when this node waits for space; undefined while it is not on duty. */
  let waitsSince: number | undefined;
  /** The bytes of all versions are at most these: what the last scan found, and all new ones. */
  let bytesMax = Infinity;
  const progress = () =>
    bytesMax === Infinity
      ? "earlier versions are within their space limit"
      : `earlier versions and deleted files use at most ${formatSize(bytesMax)}`;
  const released = new ReleasedBytes();
  options.catalog.onChange((changes) => {
    if (waitsSince === undefined) return;
    for (const { entry, before } of changes) {
      if (before === undefined && bytesMax === Infinity) continue;
      const { grown, dropped } = differenceOf(before, entry);
      bytesMax += grown;
      released.add(clock.now(), dropped);
    }
  });

  const step = async (signal: AbortSignal, isDiskResting = false): Promise<StepReport> => {
    if (!isOnDuty()) {
      [waitsSince, bytesMax] = [undefined, Infinity];
      return { more: false, progress: "another node is responsible" };
    }
    const now = space();
    const isFull = isFullAt(now);
    if (waitsSince === undefined || options.isConverting()) waitsSince = clock.now();
    // Versions that a quota, a user or a newer version has ended fill the pool until a collection.
    const used = now.used - released.total;
    if (isFull && (clock.now() - waitsSince < patienceMs || !isFullAt({ ...now, used }))) {
      await collect(signal);
      released.forgetUntil(clock.now() - patienceMs);
      return { more: false, progress: "waiting until unused blocks are deleted" };
    }
    // Versions take no more space than all blocks do, which spares most starts the scan.
    const mayExceed = Math.min(bytesMax, now.used) > share() * now.capacity;
    const isDue = mayExceed && !isDiskResting && clock.now() - scannedAt >= scanMs;
    if (bytesMax === 0 || !isFull && !isDue) return { more: false, progress: progress() };
    // Most first scans find little, so they go slowly. Nothing is given up on their old figures.
    const isPaced = !isFull && bytesMax === Infinity;
    bytesMax = 0;
    const byFolder = await bytesByFolder(options, { signal, isPaced }).catch((error) => {
      bytesMax = Infinity;
      throw error;
    });
    const past = byFolder.values().reduce((sum, bytes) => sum + bytes, 0);
    bytesMax += past;
    if (isPaced) {
      waitsSince = clock.now(); // a whole conversion may have passed meanwhile
      return { more: true, progress: progress() };
    }
    scannedAt = clock.now();
    const allowed = allowedBytes({ ...now, used }, { past, share: share() });
    if (past <= allowed) return { more: false, progress: progress() };
    const waited = waitsSince;
    waitsSince = clock.now();
    if (await giveUpOldest(options, { byFolder, past, allowed, signal }) === 0) {
      waitsSince = waited;
      return {
        more: false,
        progress: "cannot purge earlier versions: they are on hold after a mass change",
      };
    }
    await collect(signal);
    return { more: false, progress: "purged the oldest versions" };
  };
  workers.start({ name: "versions", everyMs, step });
}

function isFullAt({ used, capacity }: PoolSpace): boolean {
  return used > fullShare * capacity;
}

/** The bytes by which a change lets the versions of a name grow, and those that it ends. */
function differenceOf(
  before: CatalogEntry | undefined,
  { key, value }: CatalogEntry,
): { readonly grown: number; readonly dropped: number } {
  if (key.kind !== "file") return { grown: 0, dropped: 0 };
  const entry = decodeEntry(value);
  const [old, spare] = [spareVersions(decodeEntry(before?.value)), spareVersions(entry)];
  const kept = new Set([entry.current, ...entry.expiring].map((one) => one?.cid));
  return {
    grown: Math.max(0, bytesOfAll(spare) - bytesOfAll(old)),
    dropped: bytesOfAll(old.filter(({ cid }) => !kept.has(cid))),
  };
}

function bytesOf(version: ExpiringVersion): number {
  return version.size * costOfForm(version);
}

function bytesOfAll(versions: readonly ExpiringVersion[]): number {
  return versions.reduce((sum, version) => sum + bytesOf(version), 0);
}

/** The bytes of the versions in each top folder that has any. */
async function bytesByFolder(
  options: VersionLimitOptions,
  { signal, isPaced }: { readonly signal: AbortSignal; readonly isPaced: boolean },
): Promise<ReadonlyMap<string | undefined, number>> {
  const sums = new Map<string | undefined, number>();
  const pace = (workedMs: number) =>
    isPaced && !isFullAt(options.space()) ? Math.min(restMsMax, restTimes * workedMs) : 0;
  for await (const page of scanCatalog(options, { kind: "file", signal, pace })) {
    for (const { key: { name }, value } of page) {
      const [folder, bytes] = [topFolderOf(name), bytesOfAll(spareVersions(decodeEntry(value)))];
      if (bytes > 0) sums.set(folder, (sums.get(folder) ?? 0) + bytes);
    }
  }
  return sums;
}

/** @returns the bytes that it gave up */
async function giveUpOldest(
  options: VersionLimitOptions,
  { byFolder, past, allowed, signal }: {
    readonly byFolder: ReadonlyMap<string | undefined, number>;
    readonly past: number;
    readonly allowed: number;
    readonly signal: AbortSignal;
  },
): Promise<number> {
  const share = fairShare(byFolder.values(), allowed);
  const trim = { bytesOf, giveUp: options.pool.giveUp, now: options.clock.now(), signal };
  let excess = past - allowed;
  for (const [folder, bytes] of [...byFolder].sort(([, one], [, other]) => other - one)) {
    if (excess <= 0) break;
    const kept = Math.max(share, bytes - excess);
    excess -= await trimFolder(options, { ...trim, folder, allowed: kept });
  }
  return past - allowed - excess;
}
