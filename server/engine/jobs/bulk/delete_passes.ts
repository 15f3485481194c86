// The passes that put files and folders into the trash. They keep whatever somebody wrote after the
// operation started.

import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import type { FileEntry } from "../../../../shared/files/file_entry.ts";
import { isImplied } from "../../../../shared/files/file_labels.ts";
import { addFailure, beginFolder, hasFolderFailed } from "../../../../shared/files/tally.ts";
import type { KnownFile } from "../../files/read_results.ts";
import { filePages } from "../../files/pool_reads.ts";
import { listPass, type Pass } from "./runner.ts";
import { isFolder } from "../../../../shared/base/paths.ts";
import {
  changeEach,
  currentOf,
  guarded,
  isAfter,
  isCounted,
  isLater,
  listPage,
  type Work,
} from "./work.ts";
import type { ChangeCaller } from "../../files/write_options.ts";

/** What to delete. */
export interface Deletion {
  readonly names: readonly string[];
  /** The latest `modifiedAt` of the files that the user has seen. Newer ones are kept. */
  readonly seenUntil?: number | undefined;
  /** Whether the data sets in the folders stay. By default, they go as a whole. */
  readonly keepsFrozen?: boolean;
}

/** The passes that delete the files, and then each folder with its marker. */
export function deletePasses(work: Work, { names, seenUntil, keepsFrozen }: Deletion): Pass[] {
  const files = names.filter((name) => !isFolder(name)).map((name) => ({ name }));
  // After a crash, a selected file may be gone because this job has deleted it.
  const removeSelected = ({ name }: { readonly name: string }): Promise<void> =>
    remove(work, { name, seenUntil, mustExist: !work.isResumed });
  const handle = (page: Readonly<typeof files>): Promise<void> =>
    changeEach(work, page, removeSelected);
  const folderPass = (folder: string): Pass => ({
    async page(after) {
      if (after === undefined) beginFolder(work.tally);
      const wholeFolder = keepsFrozen ? undefined : folder;
      const { files, next } = await listPage(work, { folder, after });
      const below = files.filter(({ name }) => name !== folder);
      await changeEach(work, below, (file) => remove(work, { ...file, seenUntil, wholeFolder }));
      if (next !== null || work.tally.isStopped) return next;
      await reportLateFiles(work, { name: folder, verb: "delete" });
      if (hasFolderFailed(work.tally)) return null;
      // Only now, because a bucket gets its marker when a file is deleted.
      const mark = await work.pool.peek(folder);
      await changeEach(work, mark ? [mark] : [], () => remove(work, { name: folder, wholeFolder }));
      return null;
    },
  });
  const { pageSize } = work;
  return [...listPass(files, { pageSize, handle }), ...names.filter(isFolder).map(folderPass)];
}

/** Reports the files that somebody has written under a name after a pass had emptied it. */
export async function reportLateFiles(
  { pool, tally }: Work,
  { name: emptied, verb }: { readonly name: string; readonly verb: string },
): Promise<void> {
  const pages = isFolder(emptied)
    ? filePages(pool, { prefix: emptied, fresh: true })
    : [[await currentOf(pool, emptied) ?? []].flat()];
  const reported = new Set(tally.failures.map(({ name }) => name));
  // The tally only counts the failures for which it has no space, and these files are still there.
  let unnamed = hasFolderFailed(tally) ? tally.failed - tally.failures.length : 0;
  for await (const page of pages) {
    for (const { name } of page.filter(isCounted)) {
      if (reported.has(name) || unnamed-- > 0) continue;
      const detail = `Cannot ${verb} ${name}: it was written after the operation started`;
      addFailure(tally, { name, code: "precondition_failed", detail });
    }
  }
}

async function remove(
  work: Work,
  { seenUntil = Infinity, mustExist = false, wholeFolder, ...file }:
    & Pick<KnownFile, "name" | "mode">
    & Pick<Deletion, "seenUntil">
    & Pick<ChangeCaller, "wholeFolder">
    & { readonly mustExist?: boolean },
): Promise<void> {
  const { name } = file;
  let isKept = false;
  const allows = (current: KnownFile | undefined, entry?: FileEntry): boolean => {
    const isUnseen = !isFolder(name) &&
      isAfter(current?.modifiedAt ?? 0, { cutoff: seenUntil, now: work.names.now() });
    isKept = !isImplied(current) && (isUnseen || isLater(work, entry));
    return !isKept;
  };
  const condition = guarded(work, { kind: "judged", allows });
  try {
    await work.pool.remove(name, { signal: work.signal, condition, wholeFolder });
    if (isCounted(file)) work.tally.files++;
  } catch (error) {
    if (hasCode(error, "not_found") && !mustExist) return;
    if (!isKept || !hasCode(error, "precondition_failed")) throw error;
    // Drives write markers on their own, so a new one is kept without a report.
    if (isFolder(name)) return;
    const text = `Cannot delete ${name}: it was written after the deletion started`;
    throw new SkyringError("precondition_failed", text, { data: { name } });
  }
}
