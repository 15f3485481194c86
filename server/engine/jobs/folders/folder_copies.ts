// Copies files and folders. Permissions, links and earlier versions are not copied.
//
// A target that already has the source's content counts as copied, so a page can be repeated. A
// target that somebody wrote or deleted after the start is never changed.

import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { counted } from "../../../../shared/base/words.ts";
import { addFailure } from "../../../../shared/files/tally.ts";
import { isOwnName, ownFolder, ownNameRefused } from "../../../../shared/names/own_names.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";
import { type Transferred, withTargets } from "../bulk/move_pages.ts";
import { type Pass, step } from "../bulk/runner.ts";
import { isFolder } from "../../../../shared/base/paths.ts";
import {
  changeEach,
  hasFolder,
  isCounted,
  isLater,
  listPage,
  type Pair,
  type Work,
} from "../bulk/work.ts";
import { keepFolder } from "../../files/folder_marks.ts";
import { assertMay } from "../../access/people/guarded_pool.ts";
import { keepOpenPasses } from "./folder_removal.ts";
import type { FolderWork, OperationKind } from "./operation_kind.ts";
import {
  checkFolderPair,
  clearPasses,
  filePasses,
  planTransfer,
  replacesFiles,
  type TransferPlan,
  type TransferRequest,
} from "./transfers.ts";
import { assertNotSplit } from "./split_folders.ts";
import type { FileEntry } from "../../../../shared/files/file_entry.ts";
import { isImplied } from "../../../../shared/files/file_labels.ts";
import type { KnownFile } from "../../files/read_results.ts";
import { nameTaken, targetOptions } from "../bulk/file_transfer.ts";
import { assertNoFrozenMerge } from "./frozen_checks.ts";

/** What to copy. */
export interface CopyRequest extends TransferRequest {
  readonly kind: "copy";
}

/** The checks and passes of a copy. */
export const copyKind: OperationKind<CopyRequest, TransferPlan> = {
  verb: "copied",

  async plan(check, request) {
    for (const pair of request.pairs) assertCopyable(check.ports.caller, pair);
    const plan = await planTransfer(check, request);
    for (const pair of plan.folders) {
      await checkFolderPair(check.ports.pool, { ...plan, ...pair });
      await assertNotSplit(check.ports, pair.from);
      await assertNoFrozenMerge(check, { ...plan, ...pair, kind: "copy" });
    }
    return plan;
  },

  passes(work, plan) {
    const replaces = replacesFiles(plan);
    return [
      ...clearPasses(work, plan),
      ...filePasses(work, { ...plan, handle: (items) => copyPage(work, { items, replaces }) }),
      ...plan.folders.map((pair) => folderPass(work, { ...pair, replaces })),
      step(() => Promise.resolve(reportMissing(work, plan))),
      ...keepOpenPasses(work, plan.clears),
    ];
  },
};

/** Refuses a copy that makes no sense. @throws {SkyringError} forbidden, bad_request */
export function assertCopyable(caller: Caller, { from, to }: Pair): void {
  if (from === ownFolder || isOwnName(from)) throw ownNameRefused(from);
  assertMay(caller, "read", from);
  const bare = (name: string): string => name.normalize("NFC").replace(/\/+$/, "");
  if (bare(from) === bare(to)) {
    throw new SkyringError("bad_request", `Cannot copy ${from} onto itself: choose another name`);
  }
}

function folderPass(
  work: FolderWork,
  { replaces, ...pair }: Pair & { readonly replaces: boolean },
): Pass {
  return {
    async page(after) {
      const { pool, ports: { caller } } = work;
      assertMay(caller, "read", pair.from);
      assertMay(caller, "create", pair.to);
      const { files, next } = await listPage(work, { folder: pair.from, after });
      await copyPage(work, { items: withTargets(files, pair), replaces });
      // An empty bucket has only an implied marker, which is not copied.
      const wasEmpty = after === undefined && files.length === 1 && !await hasFolder(pool, pair.to);
      if (wasEmpty && work.tally.failed === 0) await keepFolder(pair.to.slice(0, -1), pool);
      return next;
    },
  };
}

/** Reports the files that the plan has counted, but the job did not find. */
export function reportMissing(
  { tally }: FolderWork,
  { total, files, folders }: Pick<TransferPlan, "total" | "files" | "folders">,
): void {
  const missing = total - tally.files - tally.failed;
  if (missing <= 0) return;
  const detail = `${counted(missing, "file", "was")} moved or deleted during the copy`;
  addFailure(tally, { name: [...folders, ...files][0]?.from ?? "", code: "not_found", detail });
}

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
