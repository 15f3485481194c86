// Copies files and folders. Permissions, links and earlier versions are not copied.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { counted } from "../../../../shared/base/words.ts";
import { addFailure } from "../../../../shared/files/tally.ts";
import { isOwnName, ownFolder, ownNameRefused } from "../../../../shared/names/own_names.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";
import { copyPage } from "../bulk/copy_pages.ts";
import { withTargets } from "../bulk/move_pages.ts";
import { type Pass, step } from "../bulk/runner.ts";
import { hasFolder, listPage, type Pair } from "../bulk/work.ts";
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

function reportMissing({ tally }: FolderWork, { total, files, folders }: TransferPlan): void {
  const missing = total - tally.files - tally.failed;
  if (missing <= 0) return;
  const detail = `${counted(missing, "file", "was")} moved or deleted during the copy`;
  addFailure(tally, { name: [...folders, ...files][0]?.from ?? "", code: "not_found", detail });
}
