// A recovery undoes what one key or session has changed since a start time, in all folders. The
// user chooses the start time. Signs of ransomware are used to suggest that time, but never to
// limit which files are restored.

import type { MassChange } from "../jobs/undo/mass_change.ts";
import type { UndoPlan } from "./undo_answers.ts";

/** A period in which one author changed files without a long pause. */
export interface Period extends MassChange {
  /** True if this period counts new files, rather than replaced, renamed or deleted ones. */
  readonly isAddition: boolean;
}

/** A preview of a recovery: the changes that it would undo, and the damage that would remain. */
export interface RecoveryPlan {
  /** Whose changes to undo: a comma-separated list of users, keys, sessions or operations. */
  readonly author: string;
  /** The user or access key to which the file histories attribute the changes. */
  readonly by: string | undefined;
  /** Changes after this time, in ms since the epoch, are undone. */
  readonly at: number;
  /** The periods in which the author changed files, newest first. */
  readonly periods: readonly Period[];
  /** Files that the author replaced, renamed or deleted in the hour before `at`. */
  readonly earlier: readonly string[];
  /** One plan for each folder. The files outside any folder have the folder `topLevel`. */
  readonly folders: readonly UndoPlan[];
  /** The changed folders and files that the caller cannot write to, and so cannot restore. */
  readonly unreachable: readonly string[];
  /** Files that look encrypted but would not be restored, each with the time of its change. */
  readonly damaged: readonly { readonly name: string; readonly at: number }[];
  /** The number of changes that would not be undone and were not checked for encryption. */
  readonly unchecked: number;
  /** Whether too few nodes responded, so that the plan may lack changes and whole folders. */
  readonly isStale: boolean;
}

/** How many files a plan restores. */
export function restoredFiles({ replaced, deleted, renamed }: UndoPlan): number {
  return replaced.files + deleted.files + renamed.files;
}
