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
import { topFolderOf } from "../../../shared/base/name.ts";
import { VersionAges } from "../../../shared/files/version_ages.ts";
import { isHeld } from "../../../shared/files/held_versions.ts";
import type { FilePorts } from "./history_changes.ts";
import type { Pool } from "./pool.ts";
import { scanCatalog, type ScanPorts } from "../names/catalog_scan.ts";
import type { HoldRules } from "./pool_ports.ts";

/** How far the versions of a folder are cut. */
interface Trim {
  /** A top folder; undefined for the files outside of folders. */
  readonly folder: string | undefined;
  readonly bytesOf: (version: ExpiringVersion) => number;
  /** The bytes that may stay. */
  readonly allowed: number;
  readonly giveUp: Pool["giveUp"];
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
    const bytesOf = ({ size }: ExpiringVersion) => size;
    await trimFolder(ports, { folder, allowed, giveUp, now: ports.now(), bytesOf });
  });
  // The write itself has succeeded.
  await undefinedIf(isSkyringError, trimming);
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
  let [left, freed] = [excess.bytes, 0];
  // During a rename, the old and the new name list the same versions. Evicting one frees space
  // only if it is removed from both names.
  const evicted = new Set<Cid>();
  for await (const page of versionsIn(ports, trim)) {
    // A mass change may go on during this walk.
    const heldSince = trim.folder === undefined
      ? undefined
      : await ports.holds.check(`${trim.folder}/`);
    const due = page.flatMap(({ name, versions, isRenamed }) => {
      let last: number | undefined;
      const keeps = new Set(versions.map(({ cid }) => cid));
      for (const { cid, replacedAt, neededAt, bytes } of versions.toReversed()) {
        if (isHeld({ replacedAt }, heldSince) || neededAt >= until) continue;
        if (neededAt >= before && left <= 0 && !(isRenamed && evicted.has(cid))) continue;
        if (isRenamed) evicted.add(cid);
        if (neededAt >= before) left -= bytes;
        [last, freed] = [replacedAt, freed + bytes];
        keeps.delete(cid);
      }
      return last === undefined ? [] : [{ name, last, keeps: [...keeps] }];
    });
    await forEachConcurrent(due, namesAtOnce, async ({ name, last, keeps }) => {
      await trim.giveUp(name, last, keeps);
    });
  }
  return freed;
}

/** The versions of one name, the last replaced one first. */
interface NamedVersions {
  readonly name: string;
  readonly isRenamed: boolean;
  readonly versions: readonly (Pick<ExpiringVersion, "cid" | "replacedAt"> & {
    readonly bytes: number;
    /**
     * Versions with the earliest time are evicted first. It is based on when the version was
     * replaced or, if later, when its last share link expires.
     */
    readonly neededAt: number;
  })[];
}

/** During a rename, two names list the same versions. Those have their bytes only at the first. */
async function* versionsIn(
  ports: ScanPorts,
  { folder, signal, bytesOf }: Trim,
): AsyncGenerator<readonly NamedVersions[]> {
  const prefix = folder === undefined ? "" : `${folder}/`;
  const ofRenamed = new Set<Cid>();
  const isCounted = (cid: Cid) => ofRenamed.has(cid) || !ofRenamed.add(cid);
  for await (const page of scanCatalog(ports, { kind: "file", prefix, signal })) {
    yield page.filter(({ key }) => topFolderOf(key.name) === folder).map(
      ({ key, value }) => {
        const entry = decodeEntry(value);
        const isRenamed = entry.current?.isRenamed === true;
        const versions = spareVersions(entry).map((version) => ({
          cid: version.cid,
          replacedAt: version.replacedAt,
          neededAt: retainedFrom(version),
          bytes: isRenamed && isCounted(version.cid) ? 0 : bytesOf(version),
        }));
        return { name: key.name, isRenamed, versions };
      },
    );
  }
}
