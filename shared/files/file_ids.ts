// A file's ID survives overwrites, renames, deletion and restore. A copy, or a new file under a
// reused name, gets a new ID.
//
// Two names must not share an ID, except after an unfinished rename or a restore from backup. So
// when `a` is renamed to `b`, the tombstone at `a` keeps no ID, and restoring `a` gives a new ID.

import { sha256Text, toHex } from "../base/hash.ts";
import type { Cid } from "../base/ids.ts";
import type { FileEntry } from "./file_entry.ts";
import { endHeader, isImplied, isPlaceholder } from "./file_labels.ts";
import type { FileRecord } from "./file_record.ts";
import { saveMsMax, staysInFolder } from "./renames.ts";
import { timelineOf } from "./timeline_changes.ts";

/** Where the content of a write comes from. This decides which ID the file gets. */
export type Provenance =
  | { readonly kind: "new" | "restored" }
  | {
    readonly kind: "renamed";
    readonly from: string;
    readonly fileId: string;
    readonly movesWithFolder?: boolean | undefined;
  };

/** A change after which a file's links may have to point to another name. */
export interface Relocation {
  readonly fileId: string;
  readonly name: string;
  /** Set if the file was moved to `name`: its previous name. */
  readonly from?: string | undefined;
  /** Set instead of `from` if `name` was deleted: the content that it had. */
  readonly deletedCid?: Cid;
}

/** The details of a write or deletion that determine the file's ID. */
interface IdChange {
  readonly name: string;
  readonly provenance: Provenance;
  /** The file's new name. Set only when a rename deletes the old name. */
  readonly movedTo: string | undefined;
  /** A random ID, used if the change creates a file. */
  readonly newId: string;
  readonly now: number;
}

/** The size of an ID. It is written in hexadecimal. */
export const fileIdBytes = 12;

/** The names to which Vim, Emacs, Office, JetBrains and macOS move a document while saving it. */
const backupName = /(~|\.(tmp|bak)|___jb_old___|^[0-9A-F]{8})$|^\.?~|\.sb-\w+-\w+(\/|$)/i;

/**
 * Returns the ID of the file at the path `name`. Releases before 0.7.0 store no ID, so their files
 * get one derived from the CID, date and path. The next write stores that derived ID.
 */
export function fileIdOf(name: string, file: FileRecord, changedAt: number): string {
  if (file.fileId !== undefined) return file.fileId;
  const date = file.mtime ?? file.writtenAt ?? changedAt;
  return toHex(sha256Text(`${file.cid} ${date} ${name}`).subarray(0, fileIdBytes));
}

/** The ID of the file at a path or, if there is none, of the file last deleted there. */
export function lastFileIdOf(name: string, entry: FileEntry): string | undefined {
  return entry.current ? fileIdOf(name, entry.current, entry.changedAt) : entry.gone?.fileId;
}

/**
 * Gives a file from an earlier release the ID that fileIdOf() derives. Call this before a write
 * changes the CID, date or name from which the ID is derived.
 */
export function withDerivedId(name: string, entry: FileEntry): FileEntry {
  const { current, changedAt } = entry;
  if (current === undefined || current.fileId !== undefined) return entry;
  return { ...entry, current: { ...current, fileId: fileIdOf(name, current, changedAt) } };
}

/**
 * Decides whether restoring a version also restores the file's ID. Only versions of the most
 * recently deleted file do; a version of an older file with this name becomes a new file.
 */
export function provenanceOfVersion({ gone, expiring }: FileEntry, cid: Cid): Provenance {
  const [restored, deleted] = [cid, gone?.cid].map((wanted) =>
    expiring.find((version) => version.cid === wanted)?.headers?.[endHeader]
  );
  return { kind: restored !== undefined && restored === deleted ? "restored" : "new" };
}

/** Stores the file's ID in the entry that results from a change. */
export function withFileId(before: FileEntry, after: FileEntry, change: IdChange): FileEntry {
  const { name, movedTo } = change;
  if (after.current !== undefined) {
    return { ...after, current: { ...after.current, fileId: chooseId(before, change) } };
  }
  if (before.current === undefined || after.gone === undefined) return after;
  const hasLeft = movedTo !== undefined && !isEditorBackup(name, movedTo);
  const fileId = hasLeft ? undefined : fileIdOf(name, before.current, before.changedAt);
  return { ...after, gone: { ...after.gone, fileId } };
}

function chooseId(before: FileEntry, { name, provenance, newId, now }: IdChange): string {
  const { current, gone, changedAt } = before;
  const source = provenance.kind === "renamed" ? provenance : undefined;
  if (source?.movesWithFolder) return source.fileId;
  if (source !== undefined && !mayBeEditorDraft(source.from, name)) {
    return isEditorBackup(source.from, name) ? newId : source.fileId;
  }
  const isBlank = source !== undefined && (isImplied(current) || isPlaceholder(current));
  if (current !== undefined && !isBlank) return fileIdOf(name, current, changedAt);
  if (gone?.fileId !== undefined) {
    const [{ other, from = 0 } = {}] = timelineOf(before);
    const isSave = other !== undefined && isEditorBackup(name, other) &&
      (now - from <= saveMsMax || other === source?.from);
    if (isSave || provenance.kind === "restored") return gone.fileId;
  }
  return source === undefined || isEditorBackup(source.from, name) ? newId : source.fileId;
}

/**
 * Whether `draft` may be an editor's temporary file for `document`. Editors save to a file beside
 * the document or in a temporary subfolder, and then rename that file over the document.
 */
function mayBeEditorDraft(draft: string, document: string): boolean {
  const path = draft.slice(document.lastIndexOf("/") + 1);
  return staysInFolder(document, draft) &&
    (!path.includes("/") || path.startsWith(".") || backupName.test(path));
}

/**
 * Whether a rename looks like an editor moving a document to a backup name during a save. In that
 * case, the file ID stays with the document's original name.
 */
function isEditorBackup(from: string, to: string): boolean {
  const start = from.lastIndexOf("/") + 1;
  return staysInFolder(from, to) && backupName.test(to.slice(start)) &&
    !backupName.test(from.slice(start));
}
