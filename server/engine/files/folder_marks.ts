// Marks of folders. A folder is there as long as any name is below it, and its mark keeps an empty
// one: the empty file `FOLDER/`, with the mode of a folder, so that the command line makes folders
// of them.
//
// A mark that nobody asked for is implied: the pool makes it to keep a bucket, or during a move.
// S3, the drive and the dashboard show its folder. Pool.list() leaves it out, because programs that
// delete their files expect an empty list.

import { nothing } from "../../../shared/base/bytes.ts";
import { hasCode } from "../../../shared/base/errors.ts";
import { decodeCurrent } from "../../../shared/files/file_entry.ts";
import { impliedHeader, isImplied } from "../../../shared/files/file_labels.ts";
import { modeOf } from "../../../shared/files/file_attributes.ts";
import type { Pool } from "./pool.ts";

/** The mode of marks. */
export const folderMode = modeOf("folder", 0o755);

type MarkPool = Pick<Pool, "peek" | "push">;

interface MarkLabels {
  readonly implied?: boolean;
  /** Further headers of an implied mark. */
  readonly headers?: Readonly<Record<string, string>>;
}

/**
 * All deletions of a batch ask for the same mark at once. They share one write, because
 * competing writes to one name are decided one after another, each with its own fsync.
 */
const marksInProgress = new WeakMap<MarkPool, Map<string, Promise<boolean>>>();

/** Whether a live record of the catalog is an implied mark. */
export function isImpliedRecord({ name, body }: { name: string; body: Uint8Array }): boolean {
  return name.endsWith("/") && isImplied(decodeCurrent(body));
}

/**
 * Writes a folder's mark if it has none, so that the folder stays when its last file goes.
 * @returns whether it wrote one @throws {SkyringError} as Pool.push()
 */
export async function keepFolder(
  folder: string,
  pool: MarkPool,
  labels: MarkLabels = {},
): Promise<boolean> {
  const name = `${folder}/`;
  if (folder === "" || await pool.peek(name) !== undefined) return false;
  const running = marksInProgress.get(pool) ?? new Map<string, Promise<boolean>>();
  const earlier = running.get(name);
  if (earlier !== undefined) return await earlier.then(() => false);
  const written = writeMark(name, pool, labels).finally(() => running.delete(name));
  marksInProgress.set(pool, running.set(name, written));
  return await written;
}

async function writeMark(
  name: string,
  pool: MarkPool,
  { implied = false, headers }: MarkLabels,
): Promise<boolean> {
  try {
    await pool.push(nothing(), {
      name,
      condition: { kind: "judged", allows: (current) => current === undefined },
      skipsEarlyRead: true,
      contentLength: 0,
      mode: folderMode,
      labels: () => implied ? { headers: { ...headers, [impliedHeader]: "1" } } : {},
    });
    return true;
  } catch (error) {
    if (!hasCode(error, "exists", "precondition_failed")) throw error;
    return false;
  }
}
