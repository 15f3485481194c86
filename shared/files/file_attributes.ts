// What a disk knows about a file beside its bytes. Links and empty folders are files, too: the
// content of a link is its target, and that of an empty folder is empty. The mode tells them apart.

/** A push may leave out both. */
export interface FileAttributes {
  /** When the content last changed on the disk that it came from, in ms since the epoch. */
  readonly mtime?: number | undefined;
  /** Type and permissions as in st_mode of POSIX. */
  readonly mode?: number | undefined;
}

/** The largest mode: the type has 4 bits, and the permissions have 12. */
export const modeMax = 0o177777;

const typeBits = 0o170000;
const linkType = 0o120000;
const folderType = 0o040000;
const regularType = 0o100000;
const permissionsOfOthers = 0o007;

/** What a name in the pool stands for on a disk. */
export type FileKind = "file" | "link" | "folder";

/** The kind in a mode. Without a mode it is a file. @throws never */
export function kindOf({ mode = regularType }: FileAttributes): FileKind {
  const type = mode & typeBits;
  return type === linkType ? "link" : type === folderType ? "folder" : "file";
}

/** The mode of a file of this kind with these permissions. @throws never */
export function modeOf(kind: FileKind, permissions: number): number {
  const type = { file: regularType, link: linkType, folder: folderType }[kind];
  return type | (permissions & 0o777);
}

/** Whether others than the owner and the group may do nothing with it. @throws never */
export function isPrivate({ mode = permissionsOfOthers }: FileAttributes): boolean {
  return (mode & permissionsOfOthers) === 0;
}

/** The date of a file's content: its own, or else when the pool got it. @throws never */
export function dateOf(
  { mtime, modifiedAt }: Pick<FileAttributes, "mtime"> & { readonly modifiedAt: number },
): number {
  return mtime ?? modifiedAt;
}

/** Both attributes without the unknown ones. @throws never */
export function knownAttributes({ mtime, mode }: FileAttributes): FileAttributes {
  return { ...(mtime === undefined ? {} : { mtime }), ...(mode === undefined ? {} : { mode }) };
}

/** The attributes with which an earlier version comes back. Its date is by default its upload's. */
export function attributesOfVersion(
  { mtime, mode, writtenAt }: FileAttributes & { readonly writtenAt: number },
): FileAttributes {
  return knownAttributes({ mtime: mtime ?? writtenAt, mode });
}
