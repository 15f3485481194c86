// The markers of a folder that is being moved. Both carry the id of the move until it ends, so any
// node can tell that it has begun, and a repeated request resumes it.

import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { isImplied, moveHeader } from "../../../../shared/files/file_labels.ts";
import { isBucketName } from "../../../../shared/names/bucket_name.ts";
import { keepFolder } from "../../files/folder_marks.ts";
import type { KnownFile } from "../../files/read_results.ts";
import type { Pool } from "../../files/pool.ts";
import { currentOf, type Pair } from "./work.ts";

/** What the markers of two folders say. */
export interface MoveMarks {
  readonly source: KnownFile | undefined;
  readonly target: KnownFile | undefined;
  /** The ids of moves in the old and the new marker. */
  readonly ids: readonly (string | null)[];
  /** The stamp of the old marker, if a move between the two has begun and not ended. */
  readonly markedAt: number | undefined;
}

/**
 * Reads the folder entries of a move's source and target. While a move runs, both entries carry its
 * ID in a header. A crash can leave the local catalog outdated, so an entry that lacks `expectedId`
 * is read again from a quorum.
 */
export async function readMarks(
  pool: Pool,
  { from, to }: Pair,
  expectedId?: string,
): Promise<MoveMarks> {
  const { stale } = await pool.find([]);
  const marks = await Promise.all([from, to].map(async (folder) => {
    const known = await pool.peek(folder);
    const isExpected = expectedId === undefined || known?.headers?.[moveHeader] === expectedId;
    if (stale || !isExpected) return await currentOf(pool, folder);
    return known?.name === folder ? known : undefined;
  }));
  const ids = marks.map((mark) => mark?.headers?.[moveHeader] ?? null);
  const hasBegun = ids[0] !== null && ids[0] === ids[1];
  const [source, target] = marks;
  return { source, target, ids, markedAt: hasBegun ? source?.modifiedAt : undefined };
}

/** Whether a move between two folders has begun and not ended. */
export async function isMoveUnfinished(pool: Pool, pair: Pair): Promise<boolean> {
  return (await readMarks(pool, pair)).markedAt !== undefined;
}

/**
 * Marks both folders. `ids` are those that the checks of the move found.
 * @throws {SkyringError} conflict if another move has begun since
 */
export async function markAsBegun(
  pool: Pool,
  { from, to, id, ids }: Pair & Pick<MoveMarks, "ids"> & { readonly id: string },
): Promise<void> {
  const begun = { [moveHeader]: id };
  for (const [at, mark] of [from, to].entries()) {
    // A new marker gets the id in its first write, or a repeated request would find the name taken.
    if (await keepFolder(mark.slice(0, -1), pool, { implied: true, headers: begun })) continue;
    let isTaken = false;
    await pool.setHeaders(mark, (headers) => {
      isTaken = ![null, ids[at], id].includes(headers[moveHeader] ?? null);
      return isTaken ? undefined : { ...headers, ...begun };
    }).catch((error) => {
      throw isTaken ? movedByAnother(mark) : error;
    });
  }
}

/** Ends a move that leaves some files in the old folder. */
export async function unmark(pool: Pool, folder: string): Promise<void> {
  const unmarked = pool.setHeaders(folder, ({ [moveHeader]: _id, ...others }) => others);
  await undefinedIf("not_found", unmarked);
  await dropImplied(pool, folder);
}

/** Deletes an implied marker if other names keep its folder. A bucket always keeps its marker. */
export async function dropImplied(pool: Pool, folder: string): Promise<void> {
  const [mark, other] = (await pool.entries({ prefix: folder, limit: 2 })).items;
  const isSpare = mark?.kind === "file" && mark.info.name === folder && isImplied(mark.info);
  if (!isSpare || other === undefined || isBucketName(folder.slice(0, -1))) return;
  await undefinedIf("not_found", pool.remove(folder, { isMarker: true }));
}

/** The error for a folder that somebody else has started to move. */
export function movedByAnother(name: string): SkyringError {
  const text = `Cannot move ${name}: another operation has started to move it`;
  return new SkyringError("conflict", text, { data: { name } });
}
