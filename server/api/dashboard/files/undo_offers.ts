// The values of the "Undo" button after a deletion or a move. They describe the reverse operation,
// which runs with the visitor's permissions (reverts.ts).

import type { UndoFields } from "../../../../web/pages/files/list_forms.ts";
import type { Outcome } from "../../../engine/jobs/folders/operations.ts";
import type { UndoOffer } from "../../../engine/jobs/folders/undo_offer.ts";

/** `files` counts the changed files. */
export function undoFields(
  { operation, since, deleted = [], moved, merged = [] }: UndoOffer,
  { folder, files }: { readonly folder: string; readonly files: number },
): UndoFields {
  const common = { folder, operation, files: String(files) };
  if (moved === undefined) return { ...common, since: String(since), pick: deleted };
  const [pick, to] = [moved.map(({ to }) => to), moved.map(({ from }) => from)];
  return { ...common, begun: String(since), pick, to, merged };
}

/** The undo of a finished operation, if it can bring back everything. */
export function exactUndo({ undo, files }: Outcome, folder: string): UndoFields | undefined {
  return undo?.isExact ? undoFields(undo, { folder, files }) : undefined;
}

/**
 * The undo of a finished move. After a merge it moves only the files back, so it is not offered if
 * permissions or links have moved or were revoked.
 */
export function moveUndo(change: Outcome, folder: string): UndoFields | undefined {
  const { undo, files, failed, carried = [], ended = [] } = change;
  if (undo === undefined || files === 0 && failed > 0) return undefined;
  const isPlainMerge = !!undo.merged?.length && carried.length + ended.length === 0;
  return undo.isExact || isPlainMerge ? undoFields(undo, { folder, files }) : undefined;
}
