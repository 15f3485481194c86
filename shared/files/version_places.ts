// Where an earlier version belongs in the timeline of its record. A name may have been used by
// several files and folders in turn, and the place decides whose version it is (moved_trash.ts).

import type { Cid } from "../base/ids.ts";
import type { FileEntry } from "./file_entry.ts";
import { arrivalHeader, labelsOfContent } from "./file_labels.ts";
import type { ExpiringVersion } from "./file_record.ts";
import { shortCid } from "./renames.ts";
import { hasFile, type NameState, noFile } from "./timeline.ts";

/** The time of a version comes from a stamp, which may be ahead of the clock of a state. */
const stampLeadMsMax = 60_000;

/** The state that had a version, or the rename that brought it; -1 if it came with a trash. */
export function placeIn(
  timeline: readonly NameState[],
  { entry, version: { cid, replacedAt, headers } }: {
    readonly entry: FileEntry;
    readonly version: ExpiringVersion;
  },
): number {
  const place = timeline.findIndex(({ content }) => content === shortCid(cid));
  const arrivedAt = Number(headers?.[arrivalHeader] ?? Infinity);
  const arrival = timeline.findLastIndex((one) => one.content !== noFile && one.from >= arrivedAt);
  if (arrival !== -1) return place === -1 ? arrival : Math.min(place, arrival);
  if (place !== -1) return place;
  const kept = [entry.current ?? [], entry.expiring].flat().map((file) => shortCid(file.cid));
  return timeline.findLastIndex((state) =>
    hasFile(state) && state.other !== undefined && kept.includes(state.content) &&
    state.from + stampLeadMsMax >= replacedAt
  );
}

/**
 * The states which show that a version belongs to an earlier file of this name: its own place, and
 * the deletion or rename that ended that file.
 */
export function statesOfEarlierFiles(
  timeline: readonly NameState[],
  entry: FileEntry,
): ReadonlySet<NameState | undefined> {
  return new Set(entry.expiring.flatMap((version) => {
    const place = placeIn(timeline, { entry, version });
    const end = timeline.slice(0, Math.max(0, place)).findLast(({ content }) => content === noFile);
    return end === undefined ? [] : [timeline[place], end];
  }));
}

/**
 * The versions that a renamed file brings, as the record of its new name lists them. If that name
 * was used before, they record their arrival: an earlier folder may have had the same content here,
 * and they would otherwise count as that folder's.
 */
export function arrivingVersions(
  target: FileEntry,
  { timeline, cid, brought, now }: {
    readonly timeline: readonly NameState[];
    readonly cid: Cid;
    readonly brought: readonly ExpiringVersion[];
    readonly now: number;
  },
): readonly ExpiringVersion[] {
  const isReused = timeline.some(({ content }) => content === noFile);
  // A file that replaces its own content begins no new state.
  const lastAt = timeline[0]?.from ?? 0;
  const arrivedAt = target.current?.cid === cid ? lastAt : Math.max(now, lastAt);
  return brought.map((version) => {
    const labels = labelsOfContent(version);
    if (!isReused) return { ...version, ...labels };
    // A record lists each content once, with its last period.
    const listed = target.expiring.find((one) => one.cid === version.cid) ?? version;
    const { writtenAt, replacedAt } = listed.replacedAt > version.replacedAt ? listed : version;
    const headers = { ...labels.headers, [arrivalHeader]: String(arrivedAt) };
    return { ...version, headers, writtenAt, replacedAt };
  });
}

/** A version from another record. Its arrival there says nothing about this record. */
export function withoutArrival(version: ExpiringVersion): ExpiringVersion {
  if (version.headers?.[arrivalHeader] === undefined) return version;
  const kept = Object.entries(version.headers).filter(([name]) => name !== arrivalHeader);
  return { ...version, headers: kept.length > 0 ? Object.fromEntries(kept) : undefined };
}
