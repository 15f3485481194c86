// Restores or purges the trash below a prefix, or a selection of it.

import { trashFilter, type TrashSelection } from "../../../shared/files/trash_level.ts";
import {
  changeTrashPage,
  parseTrashCursor,
  readTrash,
  trashCursorText,
} from "../bulk/trash_pages.ts";
import { type OperationKind, type Plan, shownNames } from "./operation_kind.ts";

/** Which part of the trash to restore, or to delete permanently. */
export interface TrashRequest extends TrashSelection {
  readonly kind: "restore" | "purge";
  readonly prefix: string;
}

/** The total only scales the progress bar. */
const countedMax = 20_000;

type TrashKind = OperationKind<TrashRequest, Plan & TrashRequest>;

/** Gives deleted files their names again, unless other files have them now. */
export const restoreKind: TrashKind = trashKind("restored");
/** Deletes the files in the trash permanently. */
export const purgeKind: TrashKind = trashKind("purged");

function trashKind(verb: string): TrashKind {
  return {
    verb,
    async plan({ ports: { pool }, names }, { kind, prefix, picks, since }) {
      const { items: [last] } = await pool.deleted({ prefix, limit: 1, fresh: true });
      const total = picks === undefined && since === undefined
        ? (await pool.trashSize(prefix)).files
        : (await readTrash(pool, { prefix, limit: countedMax })).files
          .filter(trashFilter({ picks, since })).length;
      return {
        what: picks
          ? `${kind} ${shownNames(picks)} from the trash`
          : `${kind} the trash${prefix && ` of ${shownNames([prefix])}`}`,
        total,
        begunAt: Math.max(names.now(), last?.deletedAt ?? 0),
        kind,
        prefix,
        picks,
        since,
      };
    },
    passes: (work, plan) => [{
      page: async (after) =>
        trashCursorText(await changeTrashPage(work, { ...plan, after: parseTrashCursor(after) })),
    }],
  };
}
