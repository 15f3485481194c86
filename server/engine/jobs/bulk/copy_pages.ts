// Copies one page of files. A target that already has the source's content counts as copied, so a
// page can be repeated. A target that somebody wrote or deleted after the start is never changed.

import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import type { FileEntry } from "../../../../shared/files/file_entry.ts";
import { isImplied } from "../../../../shared/files/file_labels.ts";
import type { KnownFile } from "../../files/pool.ts";
import { nameTaken, targetOptions } from "./file_transfer.ts";
import type { Transferred } from "./move_pages.ts";
import { changeEach, isCounted, isFolder, isLater, type Work } from "./work.ts";

/** Gives files second names. With `replaces`, files that have them become earlier versions. */
export async function copyPage(
  work: Work,
  { items, replaces }: { readonly items: readonly Transferred[]; readonly replaces: boolean },
): Promise<void> {
  await changeEach(work, items.filter(({ file }) => !isImplied(file)), async (item) => {
    await copyFile(work, { ...item, replaces });
    if (isCounted(item.file)) work.tally.files++;
  });
}

async function copyFile(
  work: Work,
  { file, to, replaces }: Transferred & { readonly replaces: boolean },
): Promise<void> {
  const { pool, signal, unlocks } = work;
  let refusal: SkyringError | undefined;
  let isCopied = false;
  const allows = (current: KnownFile | undefined, entry?: FileEntry): boolean => {
    const isFree = current === undefined || isImplied(current);
    isCopied = !isFree && current.cid === file.cid;
    if (isLater(work, entry) && !isImplied(current)) refusal = changedDuringCopy(to);
    else refusal = isFree || replaces && !isFolder(to) ? undefined : nameTaken(to);
    return refusal === undefined;
  };
  const condition = { kind: "judged", allows } as const;
  try {
    await pool.copy(file, targetOptions({ to, condition, signal, unlocks }));
  } catch (error) {
    // A repeated page may exceed the quota with a file that it has already copied.
    if (hasCode(error, "full") && (await pool.peek(to))?.cid === file.cid) return;
    if (!hasCode(error, "precondition_failed") || refusal === undefined) throw error;
    if (!isCopied && !isFolder(to)) throw refusal;
  }
}

function changedDuringCopy(name: string): SkyringError {
  const text = `${name} was written or deleted during the copy`;
  return new SkyringError("conflict", text, { data: { name } });
}
