// How a pause is stored. A link or permission has one `pause`. A key can have grants in several
// folders, so it lists its paused folders, and a bucket lists its paused parts of public access.

import * as v from "valibot";
import { storedObject } from "../../names/record_format.ts";

/** The mark that a deletion leaves on whatever gave access to its folder. */
export const pauseShape = storedObject({
  /** A logical time in ms: after the deletion of the folder's last file, unless `isEarly`. */
  at: v.number(),
  /** The levels from the deleted folder down to the item's. Unlike a name, this survives moves. */
  depth: v.number(),
  /** The ID of the deletion, by which Undo recognizes a folder that had no files. */
  operation: v.optional(v.string()),
  /** Whether a rename has brought in another folder's files, which a restore must not expose. */
  hasForeignFiles: v.optional(v.boolean()),
  /** Whether `sync` paused the access before it deleted the files. */
  isEarly: v.optional(v.boolean()),
  /** Only 0.11.0 stores it: the ID of the one member who keeps a group's paused permission. */
  keptFor: v.optional(v.string()),
});

export type Pause = v.InferOutput<typeof pauseShape>;

/** A folder with its last slash, and the pause of the access to it. */
export const pausedFolderShape = storedObject({ folder: v.string(), pause: pauseShape });

export type PausedFolder = v.InferOutput<typeof pausedFolderShape>;

/** The field `pausedFolders` of a key: its grants in exactly these folders allow nothing. */
export const pausedFoldersField = v.optional(v.array(pausedFolderShape));

/** Returns a new pause for an item; undefined resumes it. */
export type PauseEdit = (pause: Pause | undefined) => Pause | undefined;

/** A key's paused folders after a change to one of them; undefined if none is left. */
export function withPausedFolder(
  { pausedFolders: paused = [] }: { readonly pausedFolders?: readonly PausedFolder[] | undefined },
  { folder, edit }: { readonly folder: string; readonly edit: PauseEdit },
): PausedFolder[] | undefined {
  const pause = edit(paused.find((one) => one.folder === folder)?.pause);
  const next = [
    ...paused.filter((one) => one.folder !== folder),
    ...pause ? [{ folder, pause }] : [],
  ];
  return next.length === 0 ? undefined : next;
}
