// A recovery undoes what one key or session has changed since a time, in all folders. The user
// chooses that time. Evidence only suggests it, and never limits which files are restored.

import type { MassChange } from "../undo/mass_change.ts";
import type { UndoPlan } from "./undo_answers.ts";

/** Changes without a long pause between them. */
export interface Period extends MassChange {
  /** True if it counts new files, rather than replaced, renamed or deleted ones. */
  readonly isAddition: boolean;
}

/** What a recovery would do, and what it would leave. */
export interface RecoveryPlan {
  /** As for isMadeBy(). */
  readonly author: string;
  /** The user or access key that the records name for this author. */
  readonly by: string | undefined;
  /** Changes after this time, in ms since the epoch, are undone. */
  readonly at: number;
  /** The newest first. */
  readonly periods: readonly Period[];
  readonly folders: readonly UndoPlan[];
  /** Changed folders that the caller cannot write to, and changed files outside any folder. */
  readonly unreachable: readonly string[];
  /** Files that look encrypted and would stay, each with the time of its change. */
  readonly damaged: readonly { readonly name: string; readonly at: number }[];
  /** How many of the changes that would stay were not sampled, or could not be read. */
  readonly unchecked: number;
}

/** How many files a plan restores. */
export function restoredFiles({ replaced, deleted, renamed }: UndoPlan): number {
  return replaced.files + deleted.files + renamed.files;
}
