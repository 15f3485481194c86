// What a restore would do. It reads the catalog page by page, and changes nothing.

import type { UndoPlan } from "../../../shared/api/undo_answers.ts";
import { PlanTally } from "./plan_tally.ts";
import type { Named, UndoStep } from "../../../shared/undo/past_state.ts";
import { PastFolders, type PastPorts, type Viewpoint } from "./past_folder.ts";

/** Which folder to plan for, and for whom. */
export interface PlanRequest extends Viewpoint {
  readonly folder: string;
  /** Whose key ids the plan may name. By default nobody's. */
  readonly showsKeysOf?: (user: string) => boolean;
  readonly signal: AbortSignal | undefined;
}

/** Plans a restore. @throws {SkyringError} as Pool.list() */
export async function planUndo(ports: PastPorts, request: PlanRequest): Promise<UndoPlan> {
  const { folder, at, author, signal, showsKeysOf = () => false } = request;
  await ports.assertReadable();
  const isFresh = await ports.freshCatalog();
  const past = new PastFolders(ports, request);
  const tally = new PlanTally(author);
  for await (const { names } of past.names(folder, { isChanged: true, signal })) {
    for (const named of names) {
      const step = await past.stepOf(named, folder);
      const changes = past.changesOf(named);
      tally.add({ name: named.name, kind: step.kind, bytes: bytesOf(named, step), changes });
    }
  }
  const mayLackNames = past.mayLackNames || !isFresh;
  const by = author === undefined ? {} : { by: author };
  return { folder, at, ...by, ...tally.result(showsKeysOf), mayLackNames };
}

/** The size of the file that a step restores, or else of the current one. */
export function bytesOf({ entry }: Named, step: UndoStep): number {
  return ("past" in step ? step.past.file : entry.current)?.size ?? 0;
}
