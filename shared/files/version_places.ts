// Where an earlier version belongs in the timeline of its record. A name may have been used by
// several files and folders in turn, and the place decides whose version it is (moved_trash.ts).

import type { Cid } from "../base/ids.ts";
import type { FileEntry } from "./file_entry.ts";
import { arrivalHeader, labelsOfContent, traceHeader } from "./file_labels.ts";
import type { ExpiringVersion } from "./file_record.ts";
import { shortCid } from "./renames.ts";
import { hasFile, type NameState, noFile } from "./timeline.ts";

/** The time of a version comes from a stamp, which may be ahead of the clock of a state. */
const stampLeadMsMax = 60_000;

/**
 * The state that had a version, or the rename that brought it. -1 if there is none, as for a
 * version that was moved here with a renamed folder's trash.
 */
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

/** An entry with its full timeline. */
interface Timed {
  readonly entry: FileEntry;
  readonly timeline: readonly NameState[];
}

/**
 * The versions after a change. If the new timeline does not show when a version's file ended, the
 * version records that time itself. A later folder of the same name would otherwise show it.
 */
export function withEndsKept(before: Timed, after: Timed): readonly ExpiringVersion[] {
  if (before.entry.expiring.length === 0) return after.entry.expiring;
  const isEnding = before.entry.current !== undefined && after.timeline[0]?.content === noFile;
  const endsNow = isEnding ? after.timeline[0]?.from : undefined;
  return after.entry.expiring.map((version) => {
    const { cid, replacedAt, headers } = version;
    const old = before.entry.expiring.find((one) =>
      one.cid === cid && one.replacedAt === replacedAt &&
      one.headers?.[arrivalHeader] === headers?.[arrivalHeader]
    );
    if (old === undefined || headers?.[traceHeader] !== undefined) return version;
    const endedAt = endTimeIn(before, old) ?? endsNow;
    if (endedAt === undefined || endedAt === endTimeIn(after, version)) return version;
    return { ...version, headers: { ...headers, [traceHeader]: String(endedAt) } };
  });
}

/** When the first deletion or rename after a version happened, if that is known. */
function endTimeIn({ entry, timeline }: Timed, version: ExpiringVersion): number | undefined {
  const recorded = version.headers?.[traceHeader];
  if (recorded !== undefined) return Number(recorded);
  const later = timeline.slice(0, Math.max(0, placeIn(timeline, { entry, version })));
  return later.findLast(({ content }) => content === noFile)?.from;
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
  // A rename onto a name with the same content adds no state to the timeline, so the versions
  // arrive at the time of the current state.
  const lastAt = timeline[0]?.from ?? 0;
  const arrivedAt = target.current?.cid === cid ? lastAt : Math.max(now, lastAt);
  return brought.map((version) => {
    const labels = labelsOfContent(version);
    if (!isReused) return { ...version, ...labels };
    // A record lists each content once, so a content that both files had keeps its later dates.
    const listed = target.expiring.find((one) => one.cid === version.cid) ?? version;
    const { writtenAt, replacedAt } = listed.replacedAt > version.replacedAt ? listed : version;
    const headers = { ...labels.headers, [arrivalHeader]: String(arrivedAt) };
    return { ...version, headers, writtenAt, replacedAt };
  });
}

/** Removes the arrival time, which is valid only in the record that set it. */
export function withoutArrival(version: ExpiringVersion): ExpiringVersion {
  if (version.headers?.[arrivalHeader] === undefined) return version;
  const kept = Object.entries(version.headers).filter(([name]) => name !== arrivalHeader);
  return { ...version, headers: kept.length > 0 ? Object.fromEntries(kept) : undefined };
}
