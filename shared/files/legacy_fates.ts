// Converts records of 0.6.0 and earlier, which do not store whether each version's file was
// overwritten, deleted or moved (its "fate"). Fates are inferred by the rules of 0.6.0, so an
// upgrade changes nobody's access. The next write of the record stores the result.

import type { FileEntry } from "./file_entry.ts";
import { arrivalHeader, endHeader } from "./file_labels.ts";
import type { ExpiringVersion } from "./file_record.ts";
import type { Lineage } from "./lineage.ts";
import { shortCid } from "./renames.ts";
import { hasFile, isDeletion, type NameState, noFile } from "./timeline.ts";
import { timelineOf } from "./timeline_changes.ts";
import { type FileEnd, withEnd } from "./version_fates.ts";

/** A record's name, and the folder renames that the pool remembers. */
export interface Place {
  readonly name: string;
  readonly lineage: Lineage;
}

/** How far a version's timestamp from 0.6.0 or earlier can be ahead of its timeline entry. */
const stampLeadMsMax = 60_000;

/**
 * Infers, for versions that do not record it, whether their file was replaced, deleted or moved.
 */
export function withLegacyFates(entry: FileEntry, place: Place): FileEntry {
  if (entry.expiring.every(({ fate }) => fate !== undefined)) return entry;
  const expiring = entry.expiring.map((version) =>
    version.fate === undefined ? withEnd(version, inferEnd(entry, version, place)) : version
  );
  return { ...entry, expiring };
}

function inferEnd(
  entry: FileEntry,
  version: ExpiringVersion,
  { name, lineage }: Place,
): FileEnd | undefined {
  const recorded = version.headers?.[endHeader];
  if (recorded !== undefined) return { fate: "deleted", at: Number(recorded) };
  const later = timelineOf(entry).slice(0, Math.max(0, findState(entry, version)));
  let end: NameState | undefined;
  for (const state of later.reverse()) {
    if (state.content === noFile) end ??= state;
    // A file that is moved back out of its renamed folder brings its versions along.
    else if (end !== undefined && !state.isCopy && state.other !== undefined) {
      if (state.other === lineage.currentName(name, end.from, state.from)) end = undefined;
    }
  }
  return end && { fate: isDeletion(end) ? "deleted" : "moved", at: end.from };
}

/**
 * Returns the index of the timeline state in which a version was current, or in which a rename
 * brought the version to this name. Returns -1 if there is no such state.
 */
function findState(entry: FileEntry, { cid, replacedAt, headers }: ExpiringVersion): number {
  const timeline = timelineOf(entry);
  const index = timeline.findIndex(({ content }) => content === shortCid(cid));
  const arrivedAt = Number(headers?.[arrivalHeader] ?? Infinity);
  const arrival = timeline.findLastIndex((one) => one.content !== noFile && one.from >= arrivedAt);
  if (arrival !== -1) return index === -1 ? arrival : Math.min(index, arrival);
  if (index !== -1) return index;
  const kept = [entry.current ?? [], entry.expiring].flat().map((file) => shortCid(file.cid));
  return timeline.findLastIndex((state) =>
    hasFile(state) && state.other !== undefined && kept.includes(state.content) &&
    state.from + stampLeadMsMax >= replacedAt
  );
}
