// What a `sync` command saves for `skyring status`, and the state that each folder is shown with.

import * as v from "valibot";
import { directions } from "./direction.ts";

const texts = v.array(v.string());

const folderShape = v.object({
  /** The folder in the pool. */
  folder: v.string(),
  direction: v.optional(v.picklist(directions)),
  removeAfterMs: v.optional(v.number()),
  /** Whether a pass is running or due. */
  isBusy: v.boolean(),
  progress: v.optional(v.object({ files: v.number(), filesTotal: v.number() })),
  /** The first few errors of `errorCount`. */
  errors: texts,
  errorCount: v.number(),
  /** The paths of conflict copies, relative to the folder. */
  conflicts: texts,
  questions: texts,
  notes: texts,
  /** Whether files that were synced are excluded or deselected, and differ from the pool. */
  hasStoppedFiles: v.boolean(),
});

/** The state of one `sync` command. */
export const savedSyncShape = v.object({
  /** The local folder. */
  root: v.string(),
  pid: v.number(),
  isOnce: v.boolean(),
  /** Whether the pool last called the user an admin. */
  isAdmin: v.optional(v.boolean()),
  /** With --all, the IDs under which the folder is listed on the Computers page. */
  computer: v.optional(v.object({ id: v.string(), user: v.string() })),
  hasExited: v.boolean(),
  updatedAt: v.number(),
  isPaused: v.boolean(),
  /** Errors that concern all folders, such as an unreachable pool. */
  errors: texts,
  folders: v.array(folderShape),
});

export type SavedSync = v.InferOutput<typeof savedSyncShape>;
export type FolderState = v.InferOutput<typeof folderShape>;

/** `finished` means that a single pass succeeded, and that later changes are unknown. */
export type LocalState =
  | "stopped"
  | "paused"
  | "waiting"
  | "failing"
  | "offline"
  | "syncing"
  | "ignoring"
  | "finished"
  | "synced";

/** The state of a folder. `folder` is undefined if the command has not got that far. */
export function localStateOf(
  sync: SavedSync & { readonly isRunning: boolean; readonly isOffline: boolean },
  folder: FolderState | undefined,
): LocalState {
  const isFinished = sync.isOnce && sync.hasExited && folder?.isBusy === false;
  if (!sync.isRunning && !isFinished) return "stopped";
  if (sync.isPaused) return "paused";
  if (folder !== undefined && folder.questions.length > 0) return "waiting";
  if (sync.isRunning && sync.isOffline) return "offline";
  if (sync.errors.length + (folder?.errorCount ?? 0) > 0) return "failing";
  if (folder?.isBusy !== false) return "syncing";
  if (folder.hasStoppedFiles) return "ignoring";
  return isFinished ? "finished" : "synced";
}
