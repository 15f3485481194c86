// A folder without a marker exists only while it has files. People expect it to stay when they
// delete or move the last one, as on a disk.

import { parentOf } from "../../../../shared/base/paths.ts";
import { keepFolder } from "../../../engine/files/folder_marks.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import type { Services } from "../../app/services.ts";
import { unlessRefused } from "../base/page_routes.ts";

/** The results of a search can empty thousands of folders. Their markers then share commits. */
const foldersAtOnce = 64;

/** Marks the folders that would be empty without these names. Call it before the names leave. */
export async function keepParents(
  { pool }: Pick<Services, "pool">,
  names: readonly string[],
): Promise<void> {
  const byFolder = Map.groupBy(names, (name) => parentOf(name));
  const leaving = new Set(names);
  await forEachConcurrent(byFolder, foldersAtOnce, async ([folder, inside]) => {
    if (folder === "" || leaving.has(folder)) return;
    const keep = async () => {
      const query = { prefix: folder, delimiter: "/", limit: Math.min(inside.length + 1, 1_000) };
      const rows = (await pool.entries(query)).items;
      const isEmptied = rows.length > 0 &&
        rows.every((row) => leaving.has(row.kind === "file" ? row.info.name : row.prefix));
      if (isEmptied) await keepFolder(folder.slice(0, -1), pool, { implied: true });
    };
    // A pool without space for the marker must still be able to delete.
    await unlessRefused(keep());
  });
}
