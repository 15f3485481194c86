// A deleted folder returns as it was when it was deleted. The files that had been deleted from it
// earlier stay in the trash, until a second restore asks for them.

import { isFolder } from "../../../../shared/base/paths.ts";
import { lastDeletionStart } from "../../../../shared/files/trash_level.ts";
import type { DeletedFile } from "../../files/version_queries.ts";
import type { Pool } from "../../files/pool.ts";
import { trashPages } from "../bulk/trash_pages.ts";

/** The part of a folder's trash that a restore leaves out. */
export interface OlderTrash {
  /** When the folder's deletion began, in ms since the epoch. */
  readonly since: number;
  /** The number of files that were deleted before that. */
  readonly older: number;
}

type Deletion = Pick<DeletedFile, "name" | "size" | "deletedAt" | "deletedBy" | "operation">;

/** @returns undefined unless `prefix` is a deleted folder with older trash @throws as Pool */
export async function findOlderTrash(pool: Pool, prefix: string): Promise<OlderTrash | undefined> {
  if (!isFolder(prefix) || (await pool.totals(prefix)).files > 0) return undefined;
  const files: Deletion[] = [];
  for await (const { items } of trashPages(pool, prefix)) {
    for (const { name, size, deletedAt, deletedBy, operation, isSuperseded } of items) {
      if (!isSuperseded) files.push({ name, size, deletedAt, deletedBy, operation });
    }
  }
  const since = lastDeletionStart(files);
  const older = files.filter(({ name, deletedAt }) => deletedAt < since && !isFolder(name)).length;
  return older === 0 ? undefined : { since, older };
}
