// What a restore would do. It reads the catalog page by page, and changes nothing.

import type { UndoPlan } from "../../../../shared/api/undo_answers.ts";
import type { SkyringError } from "../../../../shared/base/errors.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import type { Named, UndoStep } from "../../../../shared/jobs/undo/past_state.ts";
import type { FolderPorts } from "../folders/attachments.ts";
import { type FolderViewpoint, PastFolder, type PastPorts } from "./past_folder.ts";
import { PlanTally } from "./plan_tally.ts";
import { RestoreChecks } from "./restore_checks.ts";

/** Which folder to plan for. */
export interface PlanRequest extends FolderViewpoint {
  readonly trashesNewer: boolean;
  /** The records of the pool for whoever asks. Without them, the plan has only its figures. */
  readonly folders?: FolderPorts | undefined;
  readonly signal: AbortSignal | undefined;
}

/** Plans a restore. `refusal` is why it cannot run. @throws {SkyringError} as Pool.list() */
export async function planUndo(
  ports: PastPorts,
  { folders, trashesNewer, signal, ...viewpoint }: PlanRequest,
): Promise<{ readonly plan: UndoPlan; readonly refusal: SkyringError | undefined }> {
  const { folder, at, author } = viewpoint;
  await ports.assertReadable();
  const isFresh = await ports.freshCatalog();
  const past = await PastFolder.open(ports, viewpoint);
  const tally = new PlanTally(author);
  const checks = folders && may(folders.caller, "write", folder)
    ? new RestoreChecks(ports, { past, folders, trashesNewer })
    : undefined;
  await checks?.begin();
  for await (const named of past.names(folder, { isChanged: true, signal })) {
    const step = await past.stepOf(named);
    tally.add({
      name: named.name,
      isSecret: !("past" in step) && past.isSecret(named),
      kind: step.kind,
      bytes: bytesOf(named, step),
      changes: past.changesOf(named),
    });
    await checks?.add(named, step);
  }
  const { refusal, ...findings } = await checks?.finish() ?? {};
  const { role, name } = folders?.caller ?? {};
  const plan = {
    folder,
    at,
    ...author !== undefined && { by: author },
    ...tally.result((user) => role === "admin" || user === name),
    mayLackNames: past.mayLackNames || !isFresh,
    ...findings,
    ...refusal && { refusal: refusal.message },
  };
  return { plan, refusal };
}

/** The size of the file that a step restores, or else of the current one. */
export function bytesOf({ entry }: Named, step: UndoStep): number {
  return ("past" in step ? step.past.file : entry.current)?.size ?? 0;
}
