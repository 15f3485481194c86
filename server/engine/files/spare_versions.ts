// Gives up the oldest earlier versions and deleted files of one top folder: when they exceed the
// folder's quota, and when the pool needs room (version_limit.ts).

import { isSkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { retainedFrom } from "../../../shared/files/linked_versions.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { expireVersions } from "../../../shared/files/entry_changes.ts";
import { decodeEntry, type FileEntry } from "../../../shared/files/file_entry.ts";
import type { ExpiringVersion } from "../../../shared/files/file_record.ts";
import { spareVersions } from "../../../shared/files/file_versions.ts";
import { topFolderOf } from "../../../shared/base/paths.ts";
import { VersionAges } from "../../../shared/files/version_ages.ts";
import { isHeld } from "../../../shared/files/held_versions.ts";
import type { FilePorts } from "./history_changes.ts";
import type { Pool } from "./pool.ts";
import { type Scan, scanCatalog, type ScanPorts } from "../names/catalog_scan.ts";
import type { HoldRules } from "./pool_ports.ts";
import { ContentTally, type VersionMeasure } from "../../../shared/files/content_tally.ts";

/** How far the versions of a folder are cut. */
interface Trim {
  /** A top folder; undefined for the files outside of folders. */
  readonly folder: string | undefined;
  /** Covers at least this folder. */
  readonly tally: ContentTally;
  /** The bytes that may stay. */
  readonly allowed: number;
  readonly giveUp: Pool["giveUp"];
  /** Called before the first purge, with the age of the newest versions to be purged. */
  readonly beforePurge: (ageMs: number) => Promise<void>;
  readonly now: number;
  readonly signal?: AbortSignal | undefined;
}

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
    // They are the oldest, so counting them does not displace newer versions.
    const measure: VersionMeasure = { cutoff: -Infinity, bytesOf: ({ size }) => size };
    const tally = await tallyContents(ports, { measure, prefix: `${folder}/` });
    if ((tally.totals().spareBytes.get(folder) ?? 0) <= allowed) return;
    const beforePurge = async (ageMs: number): Promise<void> => {
      if (ageMs >= ports.retention.periodMs()) return;
      await ports.reportPurge?.({ at: ports.now(), ageMs, isFull: false, quotaFolder: folder });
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

/** Gives up a folder's oldest versions, but no held one. @returns their bytes @throws as Pool */
export async function trimFolder(
  ports: ScanPorts & { readonly holds: Pick<HoldRules, "check"> },
  trim: Trim,
): Promise<number> {
  const ages = new VersionAges(trim.now);
  for await (const page of versionsIn(ports, trim)) {
    for (const { neededAt, bytes } of page.flatMap(({ versions }) => versions)) {
      ages.add(neededAt, bytes);
    }
  }
  const excess = ages.excessOver(trim.allowed);
  if (excess === undefined) return 0;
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
      for (const { cid, replacedAt, neededAt, bytes } of versions.toReversed()) {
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
    if (!hasPurged) await trim.beforePurge(Math.max(0, trim.now - until));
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
        const versions = spareVersions(entry).map((version) => ({
          cid: version.cid,
          replacedAt: version.replacedAt,
          neededAt: retainedFrom(version),
          bytes: tally.bytesOf(key.name, version),
        })).filter(({ neededAt }) => neededAt > tally.measure.cutoff);
        return { name: key.name, versions };
      },
    );
  }
}
