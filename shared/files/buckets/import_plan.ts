// What an import does with each version of one key. New versions can only go on top, so those that
// the pool lacks are copied from the oldest on. A gap further down never holds back the newest.

import { nullVersion } from "../file_history.ts";
import { dueAfter, type LifecycleRule } from "./lifecycle.ts";

/** A version or a delete marker, as a list of S3 tells it. */
export interface ListedVersion {
  readonly key: string;
  readonly versionId: string;
  /** In ms since the epoch. */
  readonly writtenAt: number;
  readonly isMarker: boolean;
  readonly etag: string;
}

/**
 * `expired`: the pool's lifecycle rules have removed it. `covered`: it is the newest version, and
 * the pool has a later change. `late`: the pool lacks it, and has later versions.
 */
export type ImportStep = "copy" | "present" | "expired" | "covered" | "late";

/** The steps for the versions of a key, the oldest first. Both lists have the newest first. */
export function planImport<Version extends ListedVersion>(
  versions: readonly Version[],
  { there, rules, now }: {
    readonly there: readonly ListedVersion[];
    /** Those of the pool's bucket. */
    readonly rules: readonly LifecycleRule[];
    readonly now: number;
  },
): { readonly version: Version; readonly step: ImportStep; readonly inPool?: ListedVersion }[] {
  const byId = new Map(there.map((one) => [one.versionId, one]));
  const copies = versions.map(({ versionId, writtenAt, etag }) =>
    // With `--latest` every id is null, also where an earlier run copied the version with its id.
    [byId.get(versionId), versionId === nullVersion ? there[0] : undefined]
      .find((one) => one?.etag === etag && one.writtenAt === writtenAt)
  );
  const copied = new Set(copies);
  const newestCopy = copies.findIndex((copy) => copy !== undefined);
  // Expiry leaves delete markers with its own date, and those must not hold back a new version.
  const changedAt = there.find((one) => !copied.has(one) && !one.isMarker)?.writtenAt ?? -1;
  const own = rules.filter((rule) => rule.isEnabled && there[0]?.key.startsWith(rule.prefix ?? ""));
  const endsPresent = own.some(({ days, date }) => (days ?? date) !== undefined);
  const isDue = (at: number) =>
    own.some(({ noncurrentDays: days, newerVersions }) =>
      (days ?? newerVersions) !== undefined && at > (newerVersions ?? 0) &&
      (days === undefined || endsPresent ||
        dueAfter(versions[at - 1]?.writtenAt ?? now, days) <= now)
    );
  const stepOf = (version: Version, at: number): ImportStep => {
    const isChanged = changedAt > version.writtenAt;
    if (copies[at] === undefined) {
      if (newestCopy !== -1 && newestCopy < at) return isDue(at) ? "expired" : "late";
      if (!isChanged) return "copy";
      return at === 0 && version.versionId === nullVersion ? "covered" : "late";
    }
    if (at > 0 || copies[at] === there[0] || (version.isMarker && there[0]?.isMarker)) {
      return "present";
    }
    return endsPresent && there[0]?.isMarker && !isChanged ? "copy" : "covered";
  };
  return versions.map((version, at) => ({
    version,
    step: stepOf(version, at),
    ...(copies[at] && { inPool: copies[at] }),
  })).reverse();
}
