// The plan behind the dashboard's restore form.

import type { UndoPlan } from "../../../../shared/api/undo_answers.ts";
import type { FolderAt, Undo } from "../../../engine/jobs/undo/undo.ts";

/**
 * If nothing comes back, the form can only move newer files to the trash. So the plan must have the
 * warnings of that choice. @throws {SkyringError} as Undo.plan()
 */
export async function planForForm(
  undo: Undo,
  asked: FolderAt,
  signal: AbortSignal,
): Promise<UndoPlan> {
  const plan = await undo.plan(asked, signal);
  const { replaced, deleted, renamed, newer } = plan;
  const onlyTrashes = replaced.files + deleted.files + renamed.files === 0 && newer.files > 0;
  return onlyTrashes ? await undo.plan({ ...asked, trashesNewer: true }, signal) : plan;
}
