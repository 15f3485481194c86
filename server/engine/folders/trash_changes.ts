// Restores or purges everything in the trash below a prefix.

import { changeTrashPage, parseTrashCursor, trashCursorText } from "../bulk/trash_pages.ts";
import { type OperationKind, type Plan, shownNames } from "./operation_kind.ts";

/** Which part of the trash to restore, or to delete permanently. */
export interface TrashRequest {
  readonly kind: "restore" | "purge";
  readonly prefix: string;
}

type TrashKind = OperationKind<TrashRequest, Plan & TrashRequest>;

/** Gives deleted files their names again, unless other files have them now. */
export const restoreKind: TrashKind = trashKind("restored");
/** Deletes the files in the trash permanently. */
export const purgeKind: TrashKind = trashKind("purged");

function trashKind(verb: string): TrashKind {
  return {
    verb,
    async plan({ ports: { pool }, names }, { kind, prefix }) {
      const { items: [last] } = await pool.deleted({ prefix, limit: 1, fresh: true });
      return {
        what: `${kind} the trash${prefix && ` of ${shownNames([prefix])}`}`,
        total: (await pool.trashSize(prefix)).files,
        begunAt: Math.max(names.now(), last?.deletedAt ?? 0),
        kind,
        prefix,
      };
    },
    passes: (work, plan) => [{
      page: async (after) =>
        trashCursorText(await changeTrashPage(work, { ...plan, after: parseTrashCursor(after) })),
    }],
  };
}
