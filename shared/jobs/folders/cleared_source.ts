// Decides what a committed rename leaves under the old name. The file skips the trash only if the
// new name has all its contents, and nobody could use the move to destroy or withhold them.

import { deleteFile } from "../../files/entry_changes.ts";
import type { FileEntry } from "../../files/file_entry.ts";
import { isEditorBackup } from "../../files/file_ids.ts";
import type { FileRecord } from "../../files/file_record.ts";
import type { ChangeTime } from "../../files/file_versions.ts";
import type { OpenPage } from "../../files/kept_list.ts";
import { isPurgeableByUndo } from "../../files/move_leftovers.ts";
import { movableVersions, withScope } from "../../files/scopes.ts";
import type { RenameMark } from "../../files/rename_marks.ts";
import {
  hasFileOf,
  headersOfRenamed,
  isEmptyMarker,
  missingVersions,
} from "../../files/renames.ts";
import { isPiledUp } from "../undo/mass_change.ts";

interface Clearing extends ChangeTime {
  readonly name: string;
  readonly mark: RenameMark;
  /** The entry of the new name after the commit. */
  readonly target: FileEntry;
  readonly open: OpenPage;
}

/** Returns the source's next entry, and whether its versions have left without a trace. */
export function clearSource(
  source: FileEntry,
  { name, mark, target, open, ...time }: Clearing,
): { readonly entry: FileEntry; readonly skipsTrash: boolean } {
  const { to, by, versionId, scope, isVersioned = false } = mark;
  if (mark.keepsCopy) {
    const current = source.current && asCopy(source.current, { name, mark, target });
    return { entry: { ...source, current }, skipsTrash: false };
  }
  const own = { ...source, expiring: movableVersions(source.expiring) };
  const isComplete = hasFileOf(target, source, time.now) &&
    missingVersions(target, own, time).length === 0;
  const needsTrace = mark.leavesTrace || isPiledUp(target, time.now) ||
    mark.isColleague && isPurgeableByUndo(target, { from: name, user: by });
  const renamed = isEmptyMarker(name, source) ? { skipsTrash: true } : {
    skipsTrash: isComplete && !needsTrace,
    remaining: missingVersions(target, source, time),
    headers: headersOfRenamed(own, { from: name, to }),
  };
  const marker = { kind: "marker", versionId, writtenAt: time.now, by } as const;
  const entry = deleteFile(source, { ...time, marker, isVersioned, open, renamed });
  // Deleted files that had this name before move later, with the folder's trash.
  const expiring = entry.expiring.map((one) =>
    scope === undefined || one.fate === "deleted" ? one : withScope(one, scope)
  );
  return { entry: { ...entry, expiring }, skipsTrash: renamed.skipsTrash };
}

/** The file's ID has moved to the new name, so the copy takes the rename's random ID instead. */
export function asCopy(
  file: FileRecord,
  { name, mark: { id, to }, target }: Pick<Clearing, "name" | "mark" | "target">,
): FileRecord {
  if (file.fileId === undefined) return file;
  const targetId = target.current?.fileId ?? file.fileId;
  const copyOf = { name: to, fileId: file.copyOf?.fileId ?? file.fileId, targetId };
  return { ...file, fileId: isEditorBackup(name, to) ? file.fileId : id, copyOf };
}
