// Counts the files and bytes in the trash that a visitor can see, restore and purge. Access is
// decided per folder, so these counts come from folder totals, without checking each file.

import { undefinedIf } from "../../../../shared/base/errors.ts";
import { mayPurge } from "../../../../shared/files/purge_rights.ts";
import type { TrashSizeQuery } from "../../../../shared/files/trash_level.ts";
import { totalOf } from "../../../../shared/names/folder_level.ts";
import { type Action, allowedBelow, homeOf, may } from "../../../../shared/access/people/rights.ts";
import type { TrashView } from "../../../../web/pages/files/trash.tsx";
import type { Services } from "../../app/services.ts";

type Total = TrashView["total"];

/**
 * Totals the trash below a prefix, and works out what the caller may restore or purge.
 * @throws as Pool.trashSize()
 */
export async function trashTotals(
  { pool, caller, undoFor }: Services,
  prefix: string,
): Promise<
  Pick<TrashView, "total" | "foreign" | "held" | "isHeld" | "mayRestoreAll" | "mayChange">
> {
  const total = await pool.trashSize(prefix, { skipsMarkers: true });
  const sizeOf = async (folder: string, selection: TrashSizeQuery = {}): Promise<Total> =>
    await undefinedIf("forbidden", pool.trashSize(folder, selection)) ?? totalOf([]);
  const sum = async (folders: readonly string[], read: (folder: string) => Promise<Total>) =>
    totalOf(await Promise.all(folders.map((folder) => read(folder))));
  const allowed = (action: Action, below: string): string[] =>
    allowedBelow(caller, { action, prefix: below }).filter((one) => may(caller, action, one));
  const owned = [homeOf(caller) ?? [], caller.inherited ?? []].flat();
  const purgeable = (below: string, since?: number): Promise<Total> =>
    sum(
      allowed("delete", below).flatMap((folder) =>
        mayPurge(caller, folder) ? folder : owned.filter((home) => home.startsWith(folder))
      ),
      (folder) => sizeOf(folder, { since, skipsMarkers: true }),
    );
  const holds = [...undoFor(caller).heldSince()];
  const held = await Promise.all(holds.map(([folder, since]) => {
    if (prefix.startsWith(folder)) return purgeable(prefix, since);
    return folder.startsWith(prefix) ? purgeable(folder, since) : totalOf([]);
  }));
  const restorable = (await sum(allowed("create", prefix), sizeOf)).files;
  return {
    total,
    foreign: subtract(total, await purgeable(prefix)),
    held: totalOf(held),
    isHeld: ({ name, deletedAt }) =>
      holds.some(([folder, since]) => name.startsWith(folder) && deletedAt >= since),
    mayRestoreAll: restorable >= (await sizeOf(prefix)).files,
    mayChange: restorable > 0 || (await sum(allowed("delete", prefix), sizeOf)).files > 0,
  };
}

/**
 * Subtracts file and byte counts, stopping at zero. The two totals are read at different times, so
 * `part` can exceed `whole` while files are being deleted.
 */
function subtract(whole: Total, part: Total): Total {
  const rest = (of: keyof Total) => Math.max(0, whole[of] - part[of]);
  return { files: rest("files"), bytes: rest("bytes") };
}
