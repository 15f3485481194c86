// Up to 0.7.0, a folder rename wrote no scopes. A version belonged to the first folder that was
// renamed away after its file's end time. These functions apply that rule to renames without
// scopes, which include one that has not finished, or that ended with trash left to move.

import { isFromWrongClock } from "../../cluster/consensus/clock.ts";
import type { FileEntry } from "../../files/file_entry.ts";
import type { ExpiringVersion } from "../../files/file_record.ts";
import type { FolderMove } from "../../files/lineage.ts";
import { ancestorAt, scopeAbove, withScope } from "../../files/scopes.ts";
import { endTimeOf } from "../../files/version_fates.ts";
import { type Place, withLegacyFates } from "../v0_6/version_fates.ts";
import { derivedFileId } from "../fields/file_fields.ts";

interface Upgrade extends Place {
  /** Whether the result is for a change. Trash that has yet to move then gets no scope. */
  readonly isForWrite?: boolean;
}

/**
 * Upgrades a record that is about to be changed. It also stores the file's derived ID, because the
 * change may replace the CID, date or name from which that ID follows.
 */
export function upgradeForChange(stored: FileEntry, place: Place): FileEntry {
  const { current, changedAt } = stored;
  const entry = current === undefined || current.fileId !== undefined
    ? stored
    : { ...stored, current: { ...current, fileId: derivedFileId(place.name, current, changedAt) } };
  return upgradeEntry(entry, { ...place, isForWrite: true });
}

/** Adds the fates and scopes that a record lacks. The next write stores them. */
export function upgradeEntry(stored: FileEntry, place: Upgrade): FileEntry {
  if (stored.expiring.length === 0) return stored;
  const entry = withLegacyFates(stored, place);
  if (place.lineage.nextMove(place.name, 0) === undefined) return entry;
  return { ...entry, expiring: entry.expiring.map((version) => withInferredScope(version, place)) };
}

function withInferredScope(
  version: ExpiringVersion,
  { name, lineage, isForWrite }: Upgrade,
): ExpiringVersion {
  for (let at = endTimeOf(version) ?? Infinity;;) {
    const move = lineage.nextMove(name, at);
    if (move === undefined || lineage.currentName(name, at) === name) return version;
    if (isForWrite && move.isPending) return version;
    const scope = scopeAbove(move.from);
    if (!move.scoped) version = withScope(version, scope);
    [name, at] = [ancestorAt(name, scope), move.movedAt + 1];
  }
}

/**
 * The trash that a rename has yet to take along. Release 0.5.0 moved no trash, and its successors
 * did so only after the old name had become free.
 */
export function unmovedTrash(
  entry: FileEntry,
  { name, lineage, move, now }: Place & { readonly move: FolderMove; readonly now: number },
): readonly ExpiringVersion[] {
  return entry.expiring.filter((version) => {
    const endedAt = endTimeOf(version);
    // Release 0.6.0 stored no end time for trash that an earlier rename had moved.
    if (endedAt === undefined) return entry.current === undefined;
    if (isFromWrongClock(endedAt, now)) return true;
    return version.fate === "deleted" && endedAt <= move.movedAt &&
      lineage.currentName(name, endedAt, move.movedAt) === name;
  });
}
