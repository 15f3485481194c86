// Undoes a finished or cancelled move. A folder move commits once all its files have their new
// names. The undo depends on how far the move got:
//
// - Finished: the folder moves back as a whole, with its permissions, links, settings and trash.
// - Cancelled after the commit: the move is finished first, and then reversed.
// - Cancelled before the commit: the moved files go back, and the copied attachments are removed.
//
// For single files, or a folder that was merged into another, only the moved files go back.
//
// Invariant: the undo makes no additional file readable at the move's destination.

import { undefinedIf } from "../../../../shared/base/errors.ts";
import { shortCid } from "../../../../shared/files/renames.ts";
import { noFile } from "../../../../shared/files/timeline.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import { isFolder, movedName } from "../../../../shared/base/paths.ts";
import { attachedWithin } from "../../../../shared/jobs/folders/attachment.ts";
import { attachmentHash } from "../../../../shared/jobs/folders/rename_plan.ts";
import { removeOldName, transferFile } from "../bulk/file_transfer.ts";
import { isMoveUnfinished, unmark } from "../bulk/move_marks.ts";
import { listPass, type Pass, step } from "../bulk/runner.ts";
import {
  changeEach,
  countFilesAt,
  currentOf,
  isCounted,
  listPage,
  type Pair,
} from "../bulk/work.ts";
import { keepFolder } from "../../files/folder_marks.ts";
import type { FileInfo, KnownFile } from "../../files/read_results.ts";
import { assertMay } from "../../access/people/guarded_pool.ts";
import { releaseAccess, releaseSettings } from "./attachment_changes.ts";
import { attachmentsOf } from "./attachments.ts";
import { moveKind, movePasses, type MovePlan } from "./folder_moves.ts";
import { purgeLeftovers } from "./move_leftovers.ts";
import {
  type CheckPorts,
  type FolderWork,
  type OperationKind,
  type Plan,
  shownNames,
} from "./operation_kind.ts";
import { lastRename, noteRename } from "./rename_records.ts";
import { assertNoLaterWork, describeLeftovers, type Destination } from "./reversal_checks.ts";
import type { UndoOffer } from "./undo_offer.ts";
import { mergedVersions } from "../../../../shared/files/past/moved_trash.ts";
import type { FileEntry } from "../../../../shared/files/file_entry.ts";
import { entryOf } from "../../files/file_records.ts";
import { hasKeptOldName } from "../../../../shared/formats/v0_7/unfinished_moves.ts";
import { labelOf } from "../../../../shared/files/frozen.ts";

/** The move to undo. */
export interface MoveReversal extends Required<Omit<UndoOffer, "deleted" | "isExact">> {
  readonly kind: "revert";
  /** Whether the undo may also move files that other users added or edited after the move. */
  readonly isConfirmed?: boolean | undefined;
}

interface Item extends Pair {
  readonly state: "moved" | "committed" | "uncommitted" | "other";
  readonly isMerge: boolean;
}

interface ReversalPlan extends Plan, Pick<UndoOffer, "operation" | "since"> {
  readonly items: readonly Item[];
  readonly finish: MovePlan;
}

/** The job that undoes a move. It checks permissions and old names before it moves any file. */
export const reversalKind: OperationKind<MoveReversal, ReversalPlan> = {
  verb: "moved back",

  async plan(check, { moved, merged, operation, since, isConfirmed }) {
    const items: Item[] = [];
    for (const pair of moved) {
      for (const name of [pair.from, pair.to]) assertMay(check.ports.caller, "write", name);
      const state = await stateOf(check, { ...pair, since });
      items.push({ ...pair, state, isMerge: merged.includes(pair.to) });
    }
    // If an old name has been reused, refuse the request before the job changes anything.
    await planMoveBack(check, items.filter(({ state, isMerge }) => state === "moved" && !isMerge));
    const pairs = items.filter(({ state, isMerge }) => state === "committed" && !isMerge);
    const finish = await moveKind.plan(check, {
      kind: "move",
      pairs,
      onTaken: "keep",
      isConfirmed: true,
    });
    if (!isConfirmed) await assertNoLaterWork(check, destinationsOf({ items, since }));
    const targets = items.filter(({ isMerge }) => !isMerge).map(({ to }) => to);
    const total = await countFilesAt(check.names, targets, () => true);
    const what = `undo the move of ${shownNames(moved.map(({ from }) => from))}`;
    return { what, total, begunAt: finish.begunAt, items, finish, operation, since };
  },

  claim: ({ items, operation }) => ({
    folders: items.flatMap(({ from, to }) => [from, to]).filter(isFolder),
    goal: `undo ${operation}`,
  }),

  passes(work, plan) {
    const rest = plan.items.filter((item) => !isWhole(item));
    const files = rest.filter(({ to }) => !isFolder(to)).map((item) => ({ name: item.to, item }));
    const handle = (page: Readonly<typeof files>) =>
      changeEach(work, page, async ({ name, item }) => {
        const file = await currentOf(work.pool, name);
        if (file !== undefined) await returnFile(work, { plan, item, file });
      });
    return [
      ...movePasses(work, plan.finish),
      step(() => Promise.resolve(work.tally.files = 0), { commits: true }),
      ...plan.items.filter(isWhole).flatMap((item) =>
        moveBackPasses(work, { ...item, since: plan.since })
      ),
      ...listPass(files, { pageSize: work.pageSize, handle }),
      ...rest.filter(({ to }) => isFolder(to)).flatMap((item) =>
        folderPasses(work, { plan, item })
      ),
      ...purgeLeftovers(work, { pairs: plan.items.map(reversed), since: plan.since }),
      step(async () => {
        work.tally.shortfall = await describeLeftovers(work, destinationsOf(plan));
      }, { mustFinish: true }),
    ];
  },
};

function isWhole({ state, isMerge }: Item): boolean {
  return !isMerge && (state === "moved" || state === "committed");
}

/** Whether the move created its destination, so that files written there since go back too. */
function takesAll({ state, isMerge }: Item): boolean {
  return !isMerge && state !== "other";
}

function destinationsOf({ items, since }: Pick<ReversalPlan, "items" | "since">): Destination[] {
  return items.map((item) => ({ ...item, since, isWhole: takesAll(item) }));
}

function reversed({ from, to }: Pair): Pair {
  return { from: to, to: from };
}

async function stateOf(
  { ports: { own, pool }, names }: CheckPorts,
  { since, ...pair }: Pair & { readonly since: number },
): Promise<Item["state"]> {
  const record = isFolder(pair.from)
    ? await lastRename(own, pair.from.normalize("NFC"))
    : undefined;
  if (record?.to !== pair.to || record.begunAt < since) return "other";
  const { movedAt } = record;
  if (await isMoveUnfinished(pool, pair)) {
    if (movedAt === undefined) return "uncommitted";
    // Both folders have the move-in-progress header. Either the original move is unfinished, or it
    // finished and its undo was interrupted. Only an undo records a later rename back.
    const back = await lastRename(own, pair.to.normalize("NFC"));
    return back?.to === pair.from && back.begunAt >= movedAt ? "moved" : "committed";
  }
  if (movedAt === undefined) return "other";
  const isStillThere =
    (await names.renames.lineage()).currentName(pair.to, movedAt + 1) === pair.to;
  return isStillThere ? "moved" : "other";
}

/**
 * Plans moving folders back to their old names. It fails if a new folder has taken an old name:
 * that folder may be shared, so merging into it could expose files.
 */
function planMoveBack(check: CheckPorts, pairs: readonly Pair[]): Promise<MovePlan> {
  return moveKind.plan(check, { kind: "move", pairs: pairs.map(reversed), onTaken: "refuse" });
}

/**
 * Returns the job passes that move a folder back. The reverse move can be planned only after the
 * original has finished, so its plan is kept in memory and rebuilt after a restart. The user's
 * permissions are rechecked until the move commits. After that, it always runs to completion.
 */
function moveBackPasses(work: FolderWork, item: Pair & { readonly since: number }): Pass[] {
  let passes: Pass[] | undefined;
  let after: string | undefined;
  const advance = async (): Promise<Pass | undefined> => {
    if (passes === undefined) {
      if (await stateOf(work, item) !== "moved") return undefined;
      const plan = await planMoveBack(work, [item]);
      work.tally.begunAt = plan.begunAt;
      passes = movePasses(work, plan);
    }
    after = await passes[0]?.page(after) ?? undefined;
    if (after === undefined) passes.shift();
    return passes[0];
  };
  return [{
    commits: true,
    page: () => advance().then((next) => next === undefined || next.mustFinish ? null : ""),
  }, {
    mustFinish: true,
    page: async () => work.tally.skipsFolder || await advance() === undefined ? null : "",
  }];
}

function folderPasses(
  work: FolderWork,
  { plan, item }: { readonly plan: ReversalPlan; readonly item: Item },
): Pass[] {
  const isUnfinished = item.state === "uncommitted" || item.state === "committed";
  const page: Pass["page"] = async (after) => {
    const { files, next } = await listPage(work, { folder: item.to, after });
    // The marker of an unfinished move stays until abandon(), to show that the folder is split.
    const due = files.filter(({ name }) => name !== item.to || !(item.isMerge || isUnfinished));
    await changeEach(work, due, (file) => returnFile(work, { plan, item, file }));
    return next;
  };
  const versionsIn = (entry: FileEntry, name: string) => {
    const source = entryOf(work.names, movedName(name, reversed(item)));
    return mergedVersions(entry, { name, source, since: plan.since });
  };
  const end: Pass["page"] = async (after) => {
    // A merge that has committed may already have moved some of the trash.
    const next = item.state === "committed"
      ? await work.pool.moveTrash({ ...reversed(item), versionsIn }, after)
      : null;
    if (next === null) await abandon(work, item);
    return next;
  };
  return [{ page }, ...isUnfinished ? [{ page: end }] : []];
}

/** Abandons a folder move: clears its in-progress flags, and the access and settings it copied. */
async function abandon({ ports, pool }: FolderWork, { from, to, isMerge }: Item): Promise<void> {
  const record = await lastRename(ports.own, from.normalize("NFC"));
  const { copied = [], movedAt } = record ?? {};
  // Otherwise Pool.followRenames() would move the trash after all.
  if (record && movedAt) {
    await noteRename(ports.own, { ...record, trashMovedUntil: movedAt }, { isFinal: true });
  }
  const items = attachedWithin(await attachmentsOf(ports, { folder: to, isSure: true }), to)
    .filter((item) => copied.includes(attachmentHash(item, to)));
  await releaseAccess(ports, { from: to, items });
  await releaseSettings(ports, { folder: to, items });
  if (isMerge) await unmark(pool, to);
  else await undefinedIf("not_found", pool.remove(to, { isMarker: true, wholeFolder: to }));
  await unmark(pool, from);
}

function isMarkerOrAbsent(current: KnownFile | undefined): boolean {
  return current === undefined || isFolder(current.name);
}

/** Renames a file back to its old name, if the move that is being undone had renamed it. */
async function returnFile(
  { pool, names, tally, signal }: FolderWork,
  { plan, item, file }: {
    readonly plan: ReversalPlan;
    readonly item: Item;
    readonly file: FileInfo;
  },
): Promise<void> {
  const states = timelineOf(entryOf(names, file.name));
  const end = states.findIndex(({ content }) => content === noFile);
  const arrival = states.slice(0, end === -1 ? undefined : end).find((state) =>
    state.operation === plan.operation ||
    // Also accept any rename from the file's old name since the move began. Matching by operation
    // ID is not enough: a resumed move can have a different ID, and old records have none.
    item.state !== "other" && !state.isCopy && state.from >= plan.since &&
      state.other === movedName(file.name, reversed(item))
  );
  const to = arrival?.other ?? (takesAll(item) ? movedName(file.name, reversed(item)) : undefined);
  if (to === undefined) return;
  const origin = timelineOf(entryOf(names, to));
  const isDuplicate = arrival === states[0] &&
    hasKeptOldName(origin, { to: file.name, at: arrival?.from ?? 0 });
  if (labelOf(file) !== undefined && isFolder(item.to)) {
    // Only a folder rename keeps the label. It replaces the marker that the move has left.
    const condition = { kind: "judged", allows: isMarkerOrAbsent } as const;
    await pool.rename({ name: file.name }, { name: to, condition, movedFolder: item.to, signal });
  } else if (isDuplicate || isFolder(to)) {
    if (isFolder(to)) await keepFolder(to.slice(0, -1), pool);
    await removeOldName(pool, { file, movedTo: to, signal });
  } else {
    const replaces = [arrival?.content, shortCid(file.cid)].includes(origin[0]?.content ?? noFile);
    await transferFile(pool, { kind: "move", from: file.name, to, replaces, signal });
  }
  if (isCounted(file)) tally.files++;
}
