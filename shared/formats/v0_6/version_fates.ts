// Converts records of 0.6.0 and earlier, which do not store whether each version's file was
// overwritten, deleted or moved (its "fate"). Fates are inferred by the rules of 0.6.0, so an
// upgrade changes nobody's access. The next write of the record stores the result.

import type { FileEntry } from "../../files/file_entry.ts";
import { endHeader } from "../../files/file_labels.ts";
import type { ExpiringVersion } from "../../files/file_record.ts";
import type { Lineage } from "../../files/lineage.ts";
import { shortCid } from "../../files/renames.ts";
import { hasFile, isDeletion, type NameState, noFile } from "../../files/timeline.ts";
import { timelineOf } from "../../files/timeline_changes.ts";
import { type FileEnd, withEnd } from "../../files/version_fates.ts";
import { arrivalHeader } from "../fields/file_fields.ts";

/** A file's path, together with the pool's history of folder renames. */
export interface Place {
  readonly name: string;
  readonly lineage: Lineage;
}

/**
 * In records of 0.6.0 and earlier, a version's `replacedAt` can be later than the time that the
 * file's history gives for the same change. This is the largest difference that is tolerated.
 */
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
 * Finds the entry in a path's history (its timeline) at which a version was the current content, or
 * was moved to that path by a rename. Returns the entry's index, or -1 if there is none.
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
