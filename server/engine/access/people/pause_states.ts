// Tells whether a restore can still resume the access that the deletion of a folder has paused.

import type { Pause } from "../../../../shared/access/people/pause_records.ts";
import type { PauseReason } from "../../../../shared/access/people/pause_reasons.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";

/** A folder's name, and the pause of the access to it. */
interface PausedName {
  readonly folder: string;
  readonly pause: Pause;
}

/**
 * A restore would have resumed the access, so files in a paused folder mean that its name was
 * reused. Only those who may read the folder learn that.
 */
export async function reasonOfPause(
  own: OwnRecords,
  { folder, pause, mayRead }: PausedName & { readonly mayRead: boolean },
): Promise<PauseReason> {
  if (!mayRead) return "folder-deleted";
  const isReused = pause.hasForeignFiles || await hasLaterTrash(own, { folder, pause }) ||
    (await own.facts.usageOf(folder)).hasFiles;
  return isReused ? "name-reused" : "folder-deleted";
}

/** Whether a folder's trash has a file that was stored after the pause. */
export async function hasLaterTrash(
  { facts }: OwnRecords,
  { folder, pause }: PausedName,
): Promise<boolean> {
  if ((await facts.lastDeletedAt(folder) ?? 0) <= pause.at) return false;
  return !pause.isEarly || await facts.hasTrashWrittenAfter(folder, pause.at);
}
