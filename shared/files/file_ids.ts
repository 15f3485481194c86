// A file's ID survives overwrites, renames, deletion and restore. A copy, or a new file under a
// reused name, gets a new ID.
//
// Two names must not share an ID, unless old data has left both (shared/formats/README.md). So
// when `a` is renamed to `b`, the tombstone at `a` keeps no ID, and restoring `a` gives a new ID.
//
// Links follow the ID, so an editor's save must keep it, and no other file may inherit it. These
// sequences count as a save of `doc`:
//
//   replace    write a draft beside `doc`, and rename it over `doc` within minutes
//   back up    rename `doc` to a backup name, and write or rename a draft to `doc`
//   delete     write `doc.tmp`, delete `doc`, and rename `doc.tmp` to `doc`
//   rewrite    delete `doc` through a drive or `sync`, and write it again within seconds

import type { Cid } from "../base/ids.ts";
import { type FileAttributes, kindOf } from "./file_attributes.ts";
import type { FileEntry } from "./file_entry.ts";
import { endHeader, isImplied, isPlaceholder } from "./file_labels.ts";
import type { FileRecord } from "./file_record.ts";
import type { Lineage } from "./lineage.ts";
import { saveMsMax, staysInFolder } from "./renames.ts";
import type { Cause } from "./timeline.ts";
import { timelineOf } from "./timeline_changes.ts";
import { folderOf } from "../base/paths.ts";
import { derivedFileId } from "../formats/fields/file_fields.ts";

/** Where the content of a write comes from. This decides which ID the file gets. */
export type Provenance =
  | { readonly kind: "new" | "restored" }
  | {
    readonly kind: "renamed";
    readonly from: string;
    readonly fileId: string;
    readonly movesWithFolder?: boolean | undefined;
    /** When it was written to its old name, in ms since the epoch; unset if it was moved there. */
    readonly writtenAt?: number | undefined;
  };

/** The move of a file to `name`, which its links must follow. */
export interface Relocation {
  readonly fileId: string;
  readonly name: string;
  readonly from: string;
}

/** The details of a write or deletion that determine the file's ID. */
interface IdChange {
  readonly name: string;
  readonly provenance: Provenance;
  readonly cause: Cause;
  readonly lineage: Lineage;
  /** A random ID, used if the change creates a file. */
  readonly newId: string;
  readonly now: number;
}

/** The size of an ID. It is written in hexadecimal. */
export const fileIdBytes = 12;

/** The names to which Vim, Emacs, Office, JetBrains and macOS move a document while saving it. */
const backupName = /(~|\.(tmp|bak)|___jb_old___|^[0-9A-F]{8})$|^\.?~|\.sb-\w+-\w+(\/|$)/i;
/** What editors append to a document's name for its draft. A download's `.part` is no draft. */
const draftSuffix = /^(\.te?mp([.-]?\d+)?|___jb_tmp___)$/i;
/** What Keepass2Android inserts before a document's extension for its draft. */
const draftInfix = /\.tmp\.[0-9a-f]{8}(?=(\.[^./]*)?$)/;
/** How scripts and libraries name a temporary file that keeps the document's extension. */
const draftWord = /^tmp|(^|[^a-z])te?mp(?![a-z])/;
/** Common documents. With all known extensions, a draft's random one would match too often. */
const documentExtension =
  /\.(pdf|(doc|xls|ppt)x?|od[tsp]|csv|txt|md|rtf|html?|jpe?g|png|gif|heic|webp|mp[34]|mov|zip)$/;
/** An editor that deletes a document has already uploaded the draft, so the rename follows soon. */
const deletedMsMax = 60_000;
/** A drive creates the new file at once, and `sync` uploads it within a few seconds. */
const rewrittenMsMax = 30_000;

/** The ID of the file at the path `name`: its stored one, or else a derived one. */
export function fileIdOf(name: string, file: FileRecord, changedAt: number): string {
  return file.fileId ?? derivedFileId(name, file, changedAt);
}

/** The ID of the file at a path or, if there is none, of the file last deleted there. */
export function lastFileIdOf(name: string, entry: FileEntry): string | undefined {
  return entry.current ? fileIdOf(name, entry.current, entry.changedAt) : entry.gone?.fileId;
}

/**
 * Decides whether restoring a version also restores its file's ID. The record knows the IDs of the
 * last deleted file and of displaced ones; a version of any other file becomes a new file.
 */
export function provenanceOfVersion({ gone, expiring }: FileEntry, cid: Cid): Provenance {
  if (expiring.some((one) => one.cid === cid && one.displacedId)) return { kind: "restored" };
  const [restored, deleted] = [cid, gone?.cid].map((wanted) =>
    expiring.find((version) => version.cid === wanted)?.headers?.[endHeader]
  );
  return { kind: restored !== undefined && restored === deleted ? "restored" : "new" };
}

/** Stores the file's ID in the entry that results from a change. A save also keeps the mode. */
export function withFileId(before: FileEntry, after: FileEntry, change: IdChange): FileEntry {
  const { name, cause: { other: movedTo, isRoutine } } = change;
  if (after.current !== undefined) {
    const write = { ...change, cid: after.current.cid };
    const document = savedDocument(before, write);
    const fileId = document ? fileIdOf(name, document, before.changedAt) : chooseId(before, write);
    // An undo restores the exact attributes, including a missing mode.
    const mode = after.current.mode ?? (isRoutine ? undefined : modeAfterSave(document));
    return { ...after, current: { ...after.current, fileId, ...mode !== undefined && { mode } } };
  }
  if (before.current === undefined || after.gone === undefined) return after;
  const hasLeft = movedTo !== undefined && !isEditorBackup(name, movedTo);
  const fileId = hasLeft ? undefined : fileIdOf(name, before.current, before.changedAt);
  return { ...after, gone: { ...after.gone, fileId } };
}

/** The mode that a document keeps if it is saved without one. A symbolic link becomes a file. */
export function modeAfterSave(document: FileAttributes = {}): number | undefined {
  return kindOf(document) === "file" ? document.mode : undefined;
}

/** The ID after a write that is not part of an editor's save. */
function chooseId(
  before: FileEntry,
  { name, provenance, newId, cid }: IdChange & { readonly cid: Cid },
): string {
  if (provenance.kind === "renamed") {
    const { from, fileId, movesWithFolder } = provenance;
    return !movesWithFolder && isEditorBackup(from, name) ? newId : fileId;
  }
  const { displacedId } = before.expiring.find((version) => version.cid === cid) ?? {};
  if (displacedId && !before.current && provenance.kind === "restored") return displacedId;
  const keepsId = before.current !== undefined || provenance.kind === "restored";
  return (keepsId ? lastFileIdOf(name, before) : undefined) ?? newId;
}

/** If a write completes an editor's save, returns the previous version of the document. */
function savedDocument(
  before: FileEntry,
  change: IdChange & { readonly cid: Cid },
): FileRecord | undefined {
  const [{ current, gone }, { name, provenance, now }] = [before, change];
  if (provenance.kind === "restored") return undefined;
  const draft = provenance.kind === "renamed" ? provenance : undefined;
  if (draft && (draft.movesWithFolder || !mayBeEditorDraft(draft.from, name))) return undefined;
  if (current !== undefined) {
    // Many drafts have random names, so only their age distinguishes them from other files.
    const isSave = draft &&
      (now - (draft.writtenAt ?? 0) <= saveMsMax || isBackupOf(name, draft.from));
    return isSave && !isImplied(current) && !isPlaceholder(current) ? current : undefined;
  }
  return gone?.fileId && wasRemovedForSave(before, { ...change, draft: draft?.from })
    ? gone
    : undefined;
}

/** Whether a document was renamed or deleted to free its name for this write. */
function wasRemovedForSave(
  tombstone: FileEntry,
  { name, draft, cause, lineage, now, cid }: IdChange & {
    readonly cid: Cid;
    readonly draft: string | undefined;
  },
): boolean {
  const [removal, previous] = timelineOf(tombstone);
  if (removal === undefined || previous === undefined) return false;
  // After a folder rename, the tombstone may be that of a file in another folder.
  if (lineage.lastMoveTimes(name).some((time) => time >= removal.from)) return false;
  const { other: backup, by, keyId, from, isRoutine } = removal;
  const isSameKey = by === cause.by && keyId === cause.keyId;
  if (backup !== undefined) {
    const isRenamedBack = backup === draft && cid === tombstone.gone?.cid;
    return isEditorBackup(name, backup) && (isRenamedBack || isSameKey && now - from <= saveMsMax);
  }
  const isTemporary = draft === undefined || isTemporaryName(draft.slice(folderOf(name).length));
  if (removal.mayBeSave && isTemporary && isSameKey && now - from <= rewrittenMsMax) return true;
  const isOwnDraft = draft?.replace(draftInfix, "") === name ||
    draft?.startsWith(name) === true && draftSuffix.test(draft.slice(name.length));
  return isOwnDraft && isSameKey && !isRoutine && now - from <= deletedMsMax;
}

/**
 * Whether `draft` may be an editor's temporary file for `document`. Editors save to a file beside
 * the document or in a temporary subfolder, and then rename that file over the document.
 */
function mayBeEditorDraft(draft: string, document: string): boolean {
  const path = draft.slice(document.lastIndexOf("/") + 1);
  return staysInFolder(document, draft) &&
    (isTemporaryName(path) || !path.includes("/") && !isOtherDocument(path, document));
}

/**
 * Whether a name belongs to another document, as `budget-private.csv` does beside `budget.csv`. A
 * draft has no document's extension, or says that it is temporary.
 */
function isOtherDocument(base: string, document: string): boolean {
  const [, stem = "", extension] = /([^/]+?)(\.[^./]+)?$/.exec(document.toLowerCase()) ?? [];
  const other = base.toLowerCase();
  const isDocument = extension !== undefined && other.endsWith(extension) ||
    documentExtension.test(other);
  // A word that the document's own name has, as in `temp-june.csv`, does not mark a draft.
  const isMarked = draftWord.test(stem) ? other.includes(".tmp") : draftWord.test(other);
  return isDocument && !isMarked && other !== `${stem}.new${extension ?? ""}`;
}

/** An editor whose save has failed renames the backup over the incomplete document. */
function isBackupOf(document: string, name: string): boolean {
  return name.startsWith(document) && isEditorBackup(document, name);
}

function isTemporaryName(path: string): boolean {
  return path.startsWith(".") || backupName.test(path);
}

/**
 * Whether a rename looks like an editor moving a document to a backup name during a save. In that
 * case, the file ID stays with the document's original name.
 */
export function isEditorBackup(from: string, to: string): boolean {
  const start = from.lastIndexOf("/") + 1;
  return staysInFolder(from, to) && backupName.test(to.slice(start)) &&
    !backupName.test(from.slice(start));
}
