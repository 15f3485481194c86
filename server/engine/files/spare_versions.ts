// Purges earlier versions and deleted files of one top-level folder: when they exceed the folder's
// quota, and when the pool needs space (version_limit.ts).
//
// Invariant: the last version of a deleted file is purged only if the trash alone exceeds the
// limit. It may be the only copy, whereas an earlier version has a successor.

import { isSkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { retainedFrom } from "../../../shared/files/linked_versions.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { expireVersions } from "../../../shared/files/entry_changes.ts";
import { decodeEntry, type FileEntry } from "../../../shared/files/file_entry.ts";
import type { ExpiringVersion } from "../../../shared/files/file_record.ts";
import { spareVersions } from "../../../shared/files/file_versions.ts";
import { topFolderOf } from "../../../shared/base/paths.ts";
import { type Excess, VersionAges } from "../../../shared/files/version_ages.ts";
import { isHeld } from "../../../shared/files/held_versions.ts";
import type { EarlyPurge } from "../../../shared/upkeep/health/early_purge.ts";
import type { FilePorts } from "./history_changes.ts";
import type { Pool } from "./pool.ts";
import { type Scan, scanCatalog, type ScanPorts } from "../names/catalog_scan.ts";
import type { HoldRules } from "./pool_ports.ts";
import { ContentTally, trashOf, type VersionMeasure } from "../../../shared/files/content_tally.ts";

/** How far the versions of a folder are cut. */
interface Trim {
  /** A top folder; undefined for the files outside of folders. */
  readonly folder: string | undefined;
  /** Covers at least this folder. */
  readonly tally: ContentTally;
  /** The bytes that may stay. */
  readonly allowed: number;
  readonly giveUp: Pool["giveUp"];
  /** Called before the first purge of versions, and of the trash. */
  readonly beforePurge: (purge: Pick<EarlyPurge, "ageMs" | "isTrash">) => Promise<void>;
  readonly now: number;
  readonly signal?: AbortSignal | undefined;
}

type TrimPorts = ScanPorts & { readonly holds: Pick<HoldRules, "check"> };

const namesAtOnce = 8;

/** Keeps the versions of a name's top folder within its quota, unless the pool refuses that. */
export async function trimToQuota(ports: FilePorts, name: string): Promise<void> {
  // A move that is under way knows its files by their time, and the trash is sorted by it.
  const giveUp: Pool["giveUp"] = async (one, until, keeps) => {
    const edit = (entry: FileEntry) => expireVersions(entry, until, keeps);
    await ports.histories.change(one, { edit, keepsTime: true });
  };
  const trimming = ports.buckets.quotas.whenOverrun(name, async ({ folder, quota: allowed }) => {
    // The usage that triggers this trim includes expired versions, so they must leave the records.
    // They are the oldest, and no part of the trash, so they do not displace newer versions.
    const measure: VersionMeasure = {
      cutoff: -Infinity,
      trashCutoff: ports.retention.cutoff(ports.now()),
      bytesOf: ({ size }) => size,
    };
    const tally = await tallyContents(ports, { measure, prefix: `${folder}/` });
    if ((tally.totals().spareBytes.get(folder) ?? 0) <= allowed) return;
    const beforePurge: Trim["beforePurge"] = async (purge) => {
      if (purge.ageMs >= ports.retention.periodMs()) return;
      await ports.reportPurge?.({ ...purge, at: ports.now(), isFull: false, quotaFolder: folder });
    };
    await trimFolder(ports, { folder, allowed, giveUp, beforePurge, now: ports.now(), tally });
  });
  // The write itself has succeeded.
  await undefinedIf(isSkyringError, trimming);
}

/** Scans the files of the pool, or those below a prefix. @throws as scanCatalog() */
export async function tallyContents(
  ports: ScanPorts,
  { measure, ...scan }: Scan & { readonly measure: VersionMeasure },
): Promise<ContentTally> {
  const tally = new ContentTally(measure);
  for await (const page of scanCatalog(ports, { ...scan, kind: "file" })) {
    for (const { key, value } of page) tally.add(key.name, decodeEntry(value));
  }
  return tally;
}

/**
 * Purges a folder's earlier versions, and then its trash, each oldest first. Held versions stay.
 * @returns the purged bytes @throws as Pool
 */
export async function trimFolder(ports: TrimPorts, trim: Trim): Promise<number> {
  const [earlier, trash] = [new VersionAges(trim.now), new VersionAges(trim.now)];
  let trashBytes = 0;
  for await (const page of versionsIn(ports, trim)) {
    for (const { neededAt, bytes, isTrash } of page.flatMap(({ versions }) => versions)) {
      (isTrash ? trash : earlier).add(neededAt, bytes);
      if (isTrash) trashBytes += bytes;
    }
  }
  // Once the trash is over the limit, all earlier versions go, even those that take no space.
  // Otherwise one of them could take its purged file's place in the trash.
  const purges = [
    { isTrash: false, excess: earlier.excessOver(trim.allowed - trashBytes) },
    { isTrash: true, excess: trash.excessOver(trim.allowed) },
  ];
  let freed = 0;
  for (const { isTrash, excess } of purges) {
    if (excess !== undefined) freed += await purgeExcess(ports, { ...trim, isTrash, excess });
  }
  return freed;
}

/** Purges the oldest of either the earlier versions or the trash. @returns their bytes */
async function purgeExcess(
  ports: TrimPorts,
  trim: Trim & { readonly isTrash: boolean; readonly excess: Excess },
): Promise<number> {
  const { excess, isTrash } = trim;
  const { before, until } = excess;
  let left = excess.bytes;
  let freed = 0;
  let hasPurged = false;
  // Content that several names list is freed only if it is removed from all of them.
  const evicted = new Set<Cid>();
  for await (const page of versionsIn(ports, trim)) {
    // A mass change may go on during this walk.
    const heldSince = trim.folder === undefined
      ? undefined
      : await ports.holds.check(`${trim.folder}/`);
    const due = page.flatMap(({ name, versions }) => {
      let last: number | undefined;
      const keeps = new Set(versions.map(({ cid }) => cid));
      const candidates = versions.filter((version) => version.isTrash === isTrash);
      for (const { cid, replacedAt, neededAt, bytes } of candidates.toReversed()) {
        if (isHeld({ replacedAt }, heldSince) || neededAt >= until) continue;
        if (neededAt >= before && left <= 0 && !evicted.has(cid)) continue;
        if (neededAt >= before) {
          evicted.add(cid);
          left -= bytes;
        }
        last = replacedAt;
        freed += bytes;
        keeps.delete(cid);
      }
      return last === undefined ? [] : [{ name, last, keeps: [...keeps] }];
    });
    if (due.length === 0) continue;
    if (!hasPurged) await trim.beforePurge({ ageMs: Math.max(0, trim.now - until), isTrash });
    hasPurged = true;
    await forEachConcurrent(due, namesAtOnce, async ({ name, last, keeps }) => {
      await trim.giveUp(name, last, keeps);
    });
  }
  return freed;
}

/** The versions of one name, the last replaced one first. */
interface NamedVersions {
  readonly name: string;
  readonly versions: readonly (Pick<ExpiringVersion, "cid" | "replacedAt"> & {
    readonly bytes: number;
    /** Whether it is the last version of a deleted file. */
    readonly isTrash: boolean;
    /**
     * Versions with the earliest time are evicted first. It is based on when the version was
     * replaced or, if later, when its last share link expires.
     */
    readonly neededAt: number;
  })[];
}

async function* versionsIn(
  ports: ScanPorts,
  { folder, signal, tally }: Trim,
): AsyncGenerator<readonly NamedVersions[]> {
  const prefix = folder === undefined ? "" : `${folder}/`;
  for await (const page of scanCatalog(ports, { kind: "file", prefix, signal })) {
    yield page.filter(({ key }) => topFolderOf(key.name) === folder).map(
      ({ key, value }) => {
        const entry = decodeEntry(value);
        const trash = trashOf(entry, tally.measure);
        const versions = spareVersions(entry).map((version) => ({
          cid: version.cid,
          replacedAt: version.replacedAt,
          neededAt: retainedFrom(version),
          isTrash: trash.includes(version),
          bytes: tally.bytesOf(key.name, version),
        })).filter(({ neededAt }) => neededAt > tally.measure.cutoff);
        return { name: key.name, versions };
      },
    );
  }
}
