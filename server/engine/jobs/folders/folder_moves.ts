// Moves files and folders for all APIs. The passes of one folder, and what holds after each:
//
//   1. mark both folders                           the new name is taken
//   2. copy settings, permissions and keys         both names are open to the same people
//   3. rename each file atomically                 every file has exactly one of its two names
//   4. commit                                      the move finishes, whatever happens to its user
//   5. move links, and revoke the rest             only the new name is open, and it has all files
//   6. move what others added under the old name
//   7. purge the old names in a bucket that keeps versions
//   8. move the trash                              the new name has the folder's deleted files
//   9. remove the old settings and marker          the old name is free, and nothing is on it
//
// Each pass can be repeated. So if the job is cancelled, or has no record, the same
// request finishes the move from any point.

import { isRefusal, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { counted, whole } from "../../../../shared/base/words.ts";
import { isChangedAfter } from "../../../../shared/files/later_changes.ts";
import {
  addFailure,
  beginFolder,
  hasFolderFailed,
  newTally,
} from "../../../../shared/files/tally.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import { isTemporary } from "../bulk/bulk_run.ts";
import { reportLateFiles } from "../bulk/delete_passes.ts";
import { assertNotOwn, checkedTarget, removeOldName } from "../bulk/file_transfer.ts";
import {
  dropImplied,
  markAsBegun,
  movedByAnother,
  type MoveMarks,
  readMarks,
  unmark,
} from "../bulk/move_marks.ts";
import {
  hasMoved,
  type Move,
  movePage,
  type Transferred,
  withTargets,
} from "../bulk/move_pages.ts";
import { type Pass, step } from "../bulk/runner.ts";
import { isFolder } from "../../../../shared/base/paths.ts";
import {
  changeEach,
  currentOf,
  entriesAt,
  failureOf,
  hasFolder,
  isLater,
  listPage,
  newNameOf,
  type Pair,
} from "../bulk/work.ts";
import { assertMay } from "../../access/people/guarded_pool.ts";
import {
  checkRename,
  FolderRename,
  needsConfirmation,
  type RenameCheck,
} from "./folder_renames.ts";
import type { CheckPorts, FolderWork, OperationKind } from "./operation_kind.ts";
import { lastRename, otherNamesOf } from "./rename_records.ts";
import {
  checkFolderPair,
  clearPasses,
  filePasses,
  planTransfer,
  replacesFiles,
  type TransferPlan,
  type TransferRequest,
} from "./transfers.ts";
import { filePages } from "../../files/pool_reads.ts";
import { scanCatalog } from "../../names/catalog_scan.ts";
import { markIn } from "../../../../shared/files/file_entry.ts";
import { allInOrder } from "../../../platform/work/all_in_order.ts";
import { entryOf } from "../../files/file_records.ts";
import { assertNoFrozenMerge } from "./frozen_checks.ts";

/** What to move. */
export interface MoveRequest extends TransferRequest {
  readonly kind: "move";
  /** Whether to continue although an attachment cannot move. It is then removed or left behind. */
  readonly isConfirmed?: boolean | undefined;
  /** When the job began that this move is a part of, in ms. Newer files are not replaced. */
  readonly begunAt?: number | undefined;
}

interface FolderMove extends Pair, Pick<MoveMarks, "ids"> {
  /** The id in both markers. */
  readonly id: string;
  /**
   * The move's logical start time. It is later than all earlier renames to the same target, so that
   * files moved by those renames are not attributed to this move.
   */
  readonly startedAt?: number;
  /** When an earlier request began this move, in ms since the epoch. */
  readonly resumesFrom: number | undefined;
  /** Absent if only the Unicode form of the name changes. */
  readonly rename: RenameCheck | undefined;
}

/** The plan for executing a move request that has passed validation. */
export interface MovePlan extends TransferPlan<FolderMove> {
  /** By the clock of the node that took the request. */
  readonly startedAt: number;
}

/** One folder of a move in progress. */
interface Moving {
  readonly work: FolderWork;
  readonly plan: MovePlan;
  readonly folder: FolderMove;
  readonly rename: FolderRename | undefined;
}

/** The checks and passes of a move. A 409 has `data.obstacles` if a confirmation would help. */
export const moveKind: OperationKind<MoveRequest, MovePlan> = {
  verb: "moved",

  cancellationNote({ files }, { folders, total }) {
    if (folders.length === 0) return undefined;
    // The list of jobs keeps this note, so it must stay true after the rename has been finished.
    const moved = `${whole(Math.min(total, files))} of ${counted(total, "file")}`;
    return `the rename stopped before its last step, after moving at least ${moved}. ` +
      "Unless it has since been finished or undone, run the same mv command again";
  },

  async plan(check, request) {
    for (const { from } of request.pairs) assertNotOwn(from);
    const startedAt = check.names.now();
    const plan = await planTransfer(check, request);
    const folders: FolderMove[] = [];
    for (const pair of plan.folders) folders.push(await checkFolder(check, { plan, pair }));
    // One question names the obstacles of all folders, since one answer confirms them all.
    const obstacles = folders.flatMap(({ rename }) => rename?.obstacles ?? []);
    for (const folder of folders) obstacles.push(...await unfinishedRenames(check.ports, folder));
    if (obstacles.length > 0 && !request.isConfirmed) throw needsConfirmation(folders, obstacles);
    const { begunAt = plan.begunAt } = request;
    return { ...plan, folders, startedAt, begunAt };
  },

  claim({ folders }) {
    const names = folders.flatMap(({ from, to }) => [from, to]);
    return { folders: names, goal: JSON.stringify(names) };
  },

  passes: (work, plan) => [
    ...movePasses(work, plan),
    // It comes last, so that it shifts no index in a checkpoint.
    ...work.isResumed ? [step(() => recount(work, plan), { isCleanup: true })] : [],
  ],

  async remarks(
    { own, pool },
    { plan: { files, folders, startedAt }, failed, isRepeated },
  ) {
    const [carried, ended] = [new Array<string>(), new Array<string>()];
    for (const { rename } of folders) {
      if (rename === undefined || rename.carried.length + rename.ended.length === 0) continue;
      const { movedAt = 0 } = failed === 0
        ? { movedAt: startedAt }
        : await lastRename(own, rename.from) ?? {};
      if (movedAt < startedAt) continue;
      carried.push(...rename.carried);
      ended.push(...rename.ended);
    }
    const [{ from = "" } = {}] = [...folders, ...files];
    // The caller may have lost access to the old name.
    const isUsed = () => isFolder(from) ? hasFolder(pool, from) : pool.peek(from).then(Boolean);
    const isRenewed = isRepeated && failed === 0 && await isUsed().catch(() => false);
    return { carried, ended, isRenewed };
  },
};

/** The passes of a move. Their number depends only on the plan, so other passes can follow. */
export function movePasses(work: FolderWork, plan: MovePlan): Pass[] {
  const handle = (items: readonly Transferred[]) => moveFiles(work, { plan, items });
  return [
    ...clearPasses(work, plan),
    ...filePasses(work, { ...plan, handle }),
    ...plan.folders.flatMap((folder) => {
      const begunAt = folder.resumesFrom ?? folder.startedAt ?? plan.startedAt;
      const rename = folder.rename && new FolderRename(work, { ...folder.rename, begunAt });
      return folderPasses({ work, plan, folder, rename });
    }),
  ];
}

async function checkFolder(
  { ports, names }: CheckPorts,
  { plan, pair }: { readonly plan: TransferPlan; readonly pair: Pair },
): Promise<FolderMove> {
  const { ids, markedAt } = await readMarks(ports.pool, pair);
  const hasBegun = markedAt !== undefined;
  if (!hasBegun) {
    await checkFolderPair(ports.pool, { ...plan, ...pair });
    await assertNoFrozenMerge({ ports, names }, { ...plan, ...pair, kind: "move" });
  }
  const rename = await checkRename(ports, {
    ...pair,
    hasBegun,
    sharesTarget: plan.folders.some((other) => other !== pair && other.to === pair.to),
    replaces: plan.onTaken === "remove",
  });
  const resumesFrom = hasBegun ? rename?.resumesFrom ?? Math.min(markedAt, names.now()) : undefined;
  const startedAt = names.catalog.clock.tick();
  const id = (hasBegun && ids[0]) || crypto.randomUUID();
  return { ...pair, ids, id, startedAt, resumesFrom, rename };
}

/** A second rename abandons an unfinished one, and leaves its files under the other name. */
async function unfinishedRenames(
  ports: CheckPorts["ports"],
  { from, ids, resumesFrom }: FolderMove,
): Promise<string[]> {
  if (ids[0] === null || resumesFrom !== undefined) return [];
  return (await otherNamesOf(ports, from.normalize("NFC"))).map(({ folder, isNew }) => {
    const other = may(ports.caller, "read", folder) ? folder : "another folder";
    const rename = isNew ? `${from} to ${other}` : `${other} to ${from}`;
    return `the rename of ${rename} is unfinished, and files would stay in ${other}`;
  });
}

async function moveFiles(
  work: FolderWork,
  { plan, items }: { readonly plan: MovePlan; readonly items: readonly Transferred[] },
): Promise<void> {
  const unchanged: Transferred[] = [];
  await changeEach(work, items, (item) => {
    // It may be a new file that has taken the name after this job freed it.
    if (!isLater(work, entryOf(work.names, item.name))) {
      return Promise.resolve(unchanged.push(item));
    }
    const text = `Cannot move ${item.name}: it was written after the move started`;
    return Promise.reject(new SkyringError("precondition_failed", text));
  });
  const times = { startedAt: plan.startedAt, begunAt: work.tally.begunAt };
  await movePage(work, { items: unchanged, move: { ...times, replaces: replacesFiles(plan) } });
}

/** Counts the moved files again, because a checkpoint omits those moved just before a crash. */
async function recount({ names, tally }: FolderWork, plan: MovePlan): Promise<void> {
  const since = plan.startedAt;
  let count = 0;
  for (const pair of [...plan.files, ...plan.folders]) {
    for await (const [name, entry] of entriesAt(names, pair.from)) {
      if (!isFolder(name) && hasMoved(entry, { to: newNameOf(name, pair), since })) count++;
    }
  }
  tally.files = Math.max(tally.files, count);
}

function folderPasses(moving: Moving): Pass[] {
  const { work, folder, rename } = moving;
  const { tally } = work;
  type Page = (page: { after: string | undefined; move: Move }) => Promise<string | null | void>;
  const pass = (page: Page, flags: Omit<Pass, "page"> = {}): Pass => ({
    ...flags,
    async page(after) {
      const move = tally.skipsFolder ? undefined : await activeMove(moving);
      return move === undefined ? null : await page({ after, move }) ?? null;
    },
  });
  const mustFinish = { mustFinish: true };
  return [
    step(() => begin(moving), { commits: true }),
    pass(async () => await rename?.copyAttachments()),
    pass((page) => moveContents(moving, page)),
    pass(async () => {
      // The markers stay, so the same request continues once the cause is removed.
      tally.skipsFolder = hasFolderFailed(tally);
      if (!tally.skipsFolder) await rename?.commit();
    }, { commits: true }),
    pass(async () => await rename?.releaseAccess(), mustFinish),
    // Checkpoints store the index of a pass, and their format reserves two indexes here.
    ...Array<Pass>(2).fill(step(() => Promise.resolve(), { isCleanup: true })),
    pass((page) => moveLateFiles(moving, page), mustFinish),
    pass(
      async ({ after }) => hasFolderFailed(tally) ? null : await rename?.dropVersions(after),
      mustFinish,
    ),
    pass(
      async ({ after }) => await rename?.moveTrash(folder.from, after) ?? await end(moving),
      mustFinish,
    ),
    // Moves any trash that is left. If the pool is full, the next read of that trash retries.
    step(() => undefinedIf("metadata_full", work.pool.followRenames(folder.to)), {
      ...mustFinish,
      isCleanup: true,
    }),
  ];
}

/** Marks the folders. The checks run again, because some time may have passed since the request. */
async function begin({ work, plan, folder, rename }: Moving): Promise<void> {
  const { pool, tally } = work;
  beginFolder(tally);
  const { ids } = await readMarks(pool, folder);
  if (folder.resumesFrom !== undefined || ids.every((id) => id === folder.id)) return;
  try {
    await checkFolderPair(pool, { ...plan, ...folder });
    if (folder.rename?.hasAttachments) await checkNewNames(work, folder);
    tally.skipsFolder = hasFolderFailed(tally);
    if (tally.skipsFolder) return;
    await rename?.begin();
    await markAsBegun(pool, folder);
  } catch (error) {
    if (!isRefusal(error) || isTemporary(error) || plan.folders.length + plan.files.length === 1) {
      throw error;
    }
    addFailure(tally, failureOf(folder.from, error));
    tally.skipsFolder = true;
  }
}

/** Reports files whose new names are invalid, before they can leave a rename half done. */
async function checkNewNames(work: FolderWork, pair: Pair): Promise<void> {
  for await (const files of filePages(work.pool, { prefix: pair.from })) {
    await changeEach(
      work,
      withTargets(files, pair),
      ({ to }) => Promise.resolve(checkedTarget(to, isFolder(to))),
    );
  }
}

/** The times of the move; undefined if somebody else has finished it, or has made it impossible. */
async function activeMove({ work, plan, folder, rename }: Moving): Promise<Move | undefined> {
  const { pool, tally, ports } = work;
  const { from, to, id, resumesFrom } = folder;
  for (const name of [from, to]) assertMay(ports.caller, "write", name);
  const { source, target, ids } = await readMarks(pool, folder, id);
  // A client may have written the new marker again, without the id.
  if (source !== undefined && ids[0] === id && target !== undefined && (ids[1] ?? id) === id) {
    return {
      startedAt: resumesFrom ?? folder.startedAt ?? plan.startedAt,
      begunAt: resumesFrom ?? tally.begunAt,
      replaces: replacesFiles(plan),
      folder: from,
    };
  }
  const isFinished = ids[0] !== id && (await rename?.isCommitted() ?? true);
  if (!isFinished) await rename?.revokeStaleCopies();
  if (ids[0] === id) await unmark(pool, from);
  await dropImplied(pool, to);
  tally.skipsFolder = true;
  if (isFinished) return undefined;
  const missing = ids[0] === id ? to : from;
  const text = `Cannot finish the move: ${missing} was deleted or moved in the meantime`;
  const isTaken = ids.some((other) => other !== null && other !== id);
  const error = isTaken ? movedByAnother(from) : new SkyringError("conflict", text);
  addFailure(tally, failureOf(from, error));
  return undefined;
}

/**
 * A file that cannot move stops the rename only if the folder has attachments, and never because
 * somebody took its new name after the start. Otherwise the later pass reports it.
 */
async function moveContents(
  { work, folder }: Moving,
  { after, move }: { readonly after: string | undefined; readonly move: Move },
): Promise<string | null> {
  const { files, next } = await listPage(work, { folder: folder.from, after });
  const tally = newTally(work.tally.begunAt);
  const onMoved = () => work.tally.files++;
  await movePage({ ...work, tally }, { items: withTargets(files, folder), move, onMoved });
  if (folder.rename?.hasAttachments || tally.isStopped) {
    const since = { at: move.begunAt, now: work.names.now() };
    for (const failure of tally.failures) {
      const target = entryOf(work.names, newNameOf(failure.name, folder));
      if (failure.code !== "exists" || !isChangedAfter(target, since)) {
        addFailure(work.tally, failure);
      }
    }
    work.tally.failed += tally.failed - tally.failures.length;
  }
  return next;
}

async function moveLateFiles(
  { work, folder }: Moving,
  { after, move }: { readonly after: string | undefined; readonly move: Move },
): Promise<string | null> {
  const { files, next } = await listPage(work, { folder: folder.from, after });
  const items = withTargets(files.filter(({ name }) => name !== folder.from), folder);
  await movePage(work, { items, move });
  if (next === null) await clearMovedNames(work, folder.from);
  return next;
}

/**
 * Settles the renames that a crash left after their commit, since listings omit their old names.
 */
async function clearMovedNames({ names, wholePool }: FolderWork, prefix: string): Promise<void> {
  for await (const page of scanCatalog(names, { kind: "file", prefix })) {
    const marked = page.filter(({ value }) => markIn(value.body) !== undefined);
    await allInOrder(marked.map(({ key }) => currentOf(wholePool, key.name)));
  }
}

async function end({ work, folder, rename }: Moving): Promise<void> {
  const { pool, tally, signal, unlocks } = work;
  if (!hasFolderFailed(tally)) await reportLateFiles(work, { name: folder.from, verb: "move" });
  const { source } = await readMarks(pool, folder);
  if (source === undefined || hasFolderFailed(tally)) {
    await rename?.recordEnd();
    await unmark(pool, folder.from);
  } else {
    // Somebody may have shared the old name while its files were being deleted.
    await rename?.releaseAccess();
    await rename?.releaseSettings();
    await rename?.recordEnd();
    // The old marker goes last, because it tells that the move is unfinished.
    const change = { signal, unlocks, movedFolder: folder.from };
    await removeOldName(pool, { ...change, file: source, movedTo: undefined });
  }
  await dropImplied(pool, folder.to);
}
