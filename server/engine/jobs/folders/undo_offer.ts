// Describes how to reverse a move or a deletion, before that operation changes anything.

import { undefinedIf } from "../../../../shared/base/errors.ts";
import { hasFolder, type Pair } from "../bulk/work.ts";
import type { FolderPorts } from "./attachments.ts";
import type { MovePlan } from "./folder_moves.ts";
import type { DeletePlan } from "./folder_removal.ts";
import { parentOf } from "../../../../shared/base/paths.ts";
import type { Plan } from "./operation_kind.ts";
import { replacesFiles } from "./transfers.ts";

/** What an undo needs to find the changes of one operation. */
export interface UndoOffer {
  readonly operation: string;
  /** When the operation began, in ms since the epoch. */
  readonly since: number;
  /** For a deletion, the paths in which the undo looks for files to restore. */
  readonly deleted?: readonly string[];
  /** The old and new names of a move. */
  readonly moved?: readonly Pair[];
  /** The destination folders that existed before the move, and so must stay. */
  readonly merged?: readonly string[];
  /** False if finishing the operation has irreversible effects, such as revoking a link. */
  readonly isExact: boolean;
}

/** The most names that undo data lists individually. Above this, it lists their parent folders. */
const listedMax = 30;

/** Returns the data needed to undo a planned move or deletion; undefined if it is irreversible. */
export async function offerUndo(
  { pool, now }: FolderPorts,
  { kind, plan, operation }: {
    readonly kind: string;
    readonly plan: Plan;
    readonly operation: string;
  },
): Promise<UndoOffer | undefined> {
  if (kind === "delete") {
    const { names, folders } = plan as DeletePlan;
    const deleted = names.length > listedMax
      ? [...new Set(names.map((name) => parentOf(name) || name))]
      : names;
    const isExact = folders.every(({ items }) => items.length === 0);
    return { operation, since: now(), deleted, isExact };
  }
  if (kind !== "move" || replacesFiles(plan as MovePlan)) return undefined;
  const { files, folders, startedAt } = plan as MovePlan;
  const merged: string[] = [];
  for (const { to, resumesFrom, rename } of folders) {
    const existed = resumesFrom === undefined
      ? await undefinedIf("forbidden", hasFolder(pool, to))
      : rename?.targetHeld === "files";
    if (existed !== false) merged.push(to);
  }
  const isExact = merged.length === 0 && folders.every(({ rename }) => !rename?.obstacles.length);
  const moved = new Map<string, Pair>(folders.map(({ from, to }) => [from, { from, to }]));
  for (const file of files) {
    const [from, to] = [parentOf(file.from), parentOf(file.to)];
    if (files.length <= listedMax || from === "" || to === "") moved.set(file.from, file);
    else if (!moved.has(from)) {
      moved.set(from, { from, to });
      merged.push(to);
    }
  }
  const since = Math.min(startedAt, ...folders.map(({ resumesFrom = startedAt }) => resumesFrom));
  return { operation, since, moved: [...moved.values()], merged, isExact };
}
