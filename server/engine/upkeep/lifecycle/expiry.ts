// Applies the lifecycle rules of a bucket, and its days in the trash. Files expire whichever API
// wrote them, and go to the trash as after any delete.
//
// Invariants: the rules are read through a quorum before each page. A rule is judged again inside
// the change of a name, so a new upload is never hit. A lock is never overridden.

import { hasCode } from "../../../../shared/base/errors.ts";
import {
  dayMs,
  dueAfter,
  expiryOf,
  type Filtered,
  type LifecycleRule,
  rulesFor,
} from "../../../../shared/files/buckets/lifecycle.ts";
import { tagsOf } from "../../../../shared/files/buckets/tags.ts";
import { writtenAtOf } from "../../files/file_info.ts";
import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import { moveHeader } from "../../../../shared/files/file_labels.ts";
import {
  isSharedFolder,
  keepEmptiedFolders,
  type SharePorts,
} from "../../access/links/shared_folders.ts";
import { systemClock } from "../../../platform/work/clock.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import type { KnownFile } from "../../files/read_results.ts";
import type { VersionInfo } from "../../files/version_queries.ts";
import { versionPages } from "../../files/version_lists.ts";
import type { BucketPorts } from "../../files/buckets/buckets.ts";
import { currentSettings } from "../../files/buckets/settings.ts";
import { dropUpload, uploadsTo } from "../../files/buckets/uploads.ts";
import { scanCatalog, type ScanPorts } from "../../names/catalog_scan.ts";
import type { TrustedTime } from "../../../../shared/base/trusted_time.ts";
import { labelOf } from "../../../../shared/files/frozen.ts";

export interface ExpiryPorts extends Omit<BucketPorts, "now">, Omit<SharePorts, "now"> {
  readonly catalog: ScanPorts["catalog"];
  readonly now: () => TrustedTime;
}

interface ExpiryRequest {
  readonly bucket: string;
  readonly signal: AbortSignal;
  /** Resumes the lifecycle rules after this name. */
  readonly after?: string | undefined;
  /** Receives names from which an interrupted call can resume. */
  readonly onProgress?: (name: string) => void;
}

type Walk = ExpiryPorts & ExpiryRequest;

/** A version, with the number of replaced ones that are newer. */
type Ranked = VersionInfo & { readonly newer: number };

const namesAtOnce = 8;

/** Deletes what is due in a bucket. @returns how many versions ended @throws as Pool */
export async function expireIn(
  ports: ExpiryPorts,
  request: ExpiryRequest,
): Promise<number> {
  const { bucket } = request;
  const walk = { ...ports, ...request };
  const { lifecycle = [], trashDays } = await currentSettings(ports.own, bucket);
  const ended = lifecycle.length === 0 ? 0 : await expireVersions(walk);
  for await (const upload of uploadsTo(ports.own, bucket)) {
    const isDue = rulesFor(lifecycle, { key: upload.key, size: 0, tags: [] })
      .some(({ uploadDays }) => dueAfter(upload.begunAt, uploadDays) <= ports.now());
    if (isDue) await dropUpload(ports.own, upload);
  }
  if (trashDays !== undefined) await emptyTrash(walk, ports.now() - trashDays * dayMs);
  return ended;
}

async function expireVersions(walk: Walk): Promise<number> {
  const { pool, own, bucket, signal } = walk;
  let [ended, newer] = [0, 0];
  const after = walk.after === undefined ? undefined : { name: walk.after };
  for await (const page of versionPages(pool.kept, { prefix: `${bucket}/`, after, fresh: true })) {
    signal.throwIfAborted();
    const { lifecycle: rules = [] } = await currentSettings(own, bucket);
    const ranked = page.filter(({ name }) => name !== `${bucket}/`).map((version) => {
      newer = version.isLatest ? -1 : newer + 1;
      return { ...version, newer };
    });
    const names = Map.groupBy(ranked, ({ name }) => name).values();
    await forEachConcurrent([...names], namesAtOnce, async (versions) => {
      let left = versions.length;
      // The oldest first, so that a marker goes in the same walk as what lay below it.
      for (const version of versions.toReversed()) {
        if (!await expire(walk, { version, rules, mayBeAlone: left === 1 })) continue;
        ended++;
        left--;
      }
    });
    // The versions of the last name may continue on the next page.
    const finished = ranked.findLast(({ name }) => name !== ranked.at(-1)?.name);
    if (finished !== undefined) walk.onProgress?.(finished.name);
  }
  return ended;
}

async function expire(
  { pool, own, accounts, bucket, signal, now }: Walk,
  { version, rules, mayBeAlone }: {
    readonly version: Ranked;
    readonly rules: readonly LifecycleRule[];
    readonly mayBeAlone: boolean;
  },
): Promise<boolean> {
  const { name, versionId, isLatest, writtenAt, replacedAt = Infinity, newer } = version;
  const filtered = (file: KnownFile | undefined): Filtered => ({
    key: name.slice(bucket.length + 1),
    size: file?.size ?? 0,
    tags: tagsOf(file ?? {}),
  });
  const isOver = (file: KnownFile | undefined) =>
    file !== undefined && labelOf(file) === undefined &&
    (expiryOf(rules, { ...filtered(file), writtenAt: writtenAtOf(file) })?.at ?? Infinity) <= now();
  const isOld = (file: KnownFile | undefined) =>
    rulesFor(rules, filtered(file)).some(({ noncurrentDays: days, newerVersions: kept }) =>
      (days === undefined ? kept !== undefined : dueAfter(replacedAt, days) <= now()) &&
      newer >= (kept ?? 0)
    );
  const isSpent = () =>
    rulesFor(rules, filtered(undefined))
      .some(({ dropsLoneMarkers, days }) => dropsLoneMarkers || dueAfter(writtenAt, days) <= now());
  try {
    if (!isLatest && isOld(version.file)) {
      // The version `null` may have been written anew since the list.
      const allows = (one: VersionInfo) =>
        !one.isLatest && one.writtenAt === writtenAt && isOld(one.file);
      await pool.kept.remove(name, { versionId, signal, allows });
    } else if (isLatest && isOver(version.file)) {
      const ports = { pool, own, accounts, now };
      if (await isNeededMarker(ports, version)) return false;
      const condition = { kind: "judged", allows: isOver } as const;
      await pool.remove(name, { signal, condition, isRoutine: true });
      await keepEmptiedFolders(ports, name);
    } else if (isLatest && version.file === undefined && mayBeAlone && isSpent()) {
      await pool.kept.remove(name, {
        versionId,
        signal,
        allows: (one) => one.isAlone && !one.file,
      });
    } else {
      return false;
    }
    return true;
  } catch (error) {
    if (hasCode(error, "not_found", "precondition_failed", "forbidden")) return false;
    throw error;
  }
}

/** The marker of a shared folder keeps it visible, and an unfinished rename needs its markers. */
async function isNeededMarker(
  ports: SharePorts,
  { name, file }: VersionInfo,
): Promise<boolean> {
  if (!name.endsWith("/") || file?.size !== 0) return false;
  return file.headers?.[moveHeader] !== undefined || await isSharedFolder(ports, name);
}

async function emptyTrash({ catalog, pool, bucket, signal }: Walk, until: number): Promise<void> {
  const range = { kind: "file", prefix: `${bucket}/`, signal } as const;
  for await (const page of scanCatalog({ catalog, clock: systemClock }, range)) {
    const due = page.filter(({ value }) =>
      decodeEntry(value).expiring.some((one) => one.replacedAt <= until)
    );
    await forEachConcurrent(due, namesAtOnce, async ({ key }) => {
      await pool.giveUp(key.name, until);
    });
  }
}
