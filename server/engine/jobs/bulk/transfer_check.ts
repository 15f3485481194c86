// Refuses a copy or a move of several files before it changes the first one, if a right or a quota
// would stop it halfway.

import { hasCode } from "../../../../shared/base/errors.ts";
import { topFolderOf } from "../../../../shared/base/paths.ts";
import type { FileInfo } from "../../files/read_results.ts";
import type { Pool } from "../../files/pool.ts";
import { filePages } from "../../files/pool_reads.ts";
import { newNameOf, type Pair } from "./work.ts";

/**
 * What happens when a new name is in use. "keep" and "replace" merge two folders, and decide for
 * each file. A replaced file becomes an earlier version. "remove" deletes what is there first.
 */
export type OnTaken = "refuse" | "keep" | "replace" | "remove";

interface PlannedTransfer {
  readonly pairs: readonly Pair[];
  readonly isMove: boolean;
  readonly onTaken: OnTaken;
}

type Sized = Pick<FileInfo, "name" | "size" | "cid" | "versionId">;

/** Changes nothing. @throws {SkyringError} forbidden, full, and as Pool.checkWrite() */
export async function checkTransfer(
  pool: Pool,
  { pairs, isMove, onTaken }: PlannedTransfer,
): Promise<void> {
  const sums = new Map<string | undefined, { to: string; arriving: number; replaced: number }>();
  for (const { from, to } of pairs) {
    if (isMove) await pool.checkWrite(from, { needs: ["read", "delete"] });
    if (await hasNoQuota(pool, to) || (isMove && topFolderOf(from) === topFolderOf(to))) continue;
    const sum = sums.get(topFolderOf(to)) ?? { to, arriving: 0, replaced: 0 };
    sums.set(topFolderOf(to), sum);
    const addReplaced = (file: Sized | undefined) =>
      sum.replaced += file?.versionId === undefined ? file?.size ?? 0 : 0;
    const bare = to.replace(/\/$/, "");
    for (const name of onTaken === "remove" ? [bare, `${bare}/`] : []) {
      for await (const page of filesAt(pool, name)) page.forEach(addReplaced);
    }
    for await (const page of filesAt(pool, from)) {
      const newName = ({ name }: Sized) => newNameOf(name, { from, to });
      const { items } = await pool.find(onTaken === "remove" ? [] : page.map(newName));
      const taken = new Map(items.map((file) => [file.name, file]));
      for (const file of page) {
        const there = taken.get(newName(file));
        // A move that goes on after a break finds some files at their new names.
        if (there !== undefined && (onTaken !== "replace" || (isMove && there.cid === file.cid))) {
          continue;
        }
        sum.arriving += file.size;
        addReplaced(there);
      }
    }
  }
  for (const { to, arriving, replaced } of sums.values()) {
    await pool.checkWrite(to, { bytes: arriving, freedBytes: replaced });
  }
}

/** Without a quota, nobody needs to count the files. @throws as Pool.checkWrite() but for full */
async function hasNoQuota(pool: Pool, to: string): Promise<boolean> {
  try {
    await pool.checkWrite(to, { bytes: Number.MAX_SAFE_INTEGER });
    return true;
  } catch (error) {
    if (hasCode(error, "full") && "quota" in error.data) return false;
    throw error;
  }
}

async function* filesAt(pool: Pool, name: string): AsyncGenerator<readonly Sized[]> {
  if (name.endsWith("/")) yield* filePages(pool, { prefix: name, fresh: true });
  else yield (await pool.find([name])).items;
}
