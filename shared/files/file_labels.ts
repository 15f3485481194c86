// The headers that the pool itself writes into a file's record. Most of them belong to the name,
// and stay behind when its content is copied, moved or becomes an earlier version.

import { currentUntilHeader, type FileLabels } from "./file_record.ts";
import { arrivalHeader } from "../formats/fields/file_fields.ts";

/** The locks of WebDAV. */
export const locksHeader = "skyring-locks";
/** The header that the markers of two folders share while one is moved to the other. */
export const moveHeader = "skyring-move";
/** In the tombstone of a renamed file: its new name. */
export const movedHeader = "skyring-moved-to";
/** In the same tombstone: the earlier versions that went along (renames.ts). */
export const movedVersionsHeader = "skyring-moved-versions";
/** The header that records when a version's file was deleted or moved away. */
export const endHeader = "skyring-trace";
/** On the empty file that a drive creates before it sends the content. */
const placeholderHeader = "skyring-placeholder";
/** On a folder marker that the pool wrote by itself, and that no user asked for. */
export const impliedHeader = "skyring-implied";
/** The checksum of an object of S3. It belongs to the content. */
export const sumHeader = "skyring-sum";

const ofTheName: readonly string[] = [
  locksHeader,
  moveHeader,
  movedHeader,
  movedVersionsHeader,
  endHeader,
  arrivalHeader,
  currentUntilHeader,
  placeholderHeader,
  impliedHeader,
];

/** The labels of the empty file that a drive creates first. */
export const placeholderLabels: FileLabels = { headers: { [placeholderHeader]: "1" } };

/** The labels that go with a content to another name or into the past. */
export function labelsOfContent({ etag, headers = {} }: FileLabels): FileLabels {
  const kept = Object.entries(headers).filter(([name]) => !ofTheName.includes(name));
  return { etag, headers: kept.length > 0 ? Object.fromEntries(kept) : undefined };
}

/** Whether a file is a folder marker that the pool wrote by itself. */
export function isImplied(file: Pick<FileLabels, "headers"> | undefined): boolean {
  return file?.headers?.[impliedHeader] !== undefined;
}

/** Whether a file only holds its name for the content that follows. It becomes no version. */
export function isPlaceholder(file: Pick<FileLabels, "headers"> | undefined): boolean {
  return file?.headers?.[placeholderHeader] !== undefined;
}
