// A folder that has lost most of its files may be a mistake. Such deletions wait for somebody's
// consent, with the files that replace them. The rest of the sync pass continues.
//
// A running `sync` sees a slow deletion in many small rounds, so it also counts over time windows.

import * as v from "valibot";
import { foldersAboveAll, isFolder, lastSegment } from "../base/paths.ts";
import type { CommonFile, Step, UnplannedFiles } from "./sides.ts";

/** More deletions than this, and than half of all files, need consent. */
const deletionsMax = 20;
/** A running `sync` adds up the deletions of this period, as the pool does for a mass change. */
const windowMs = 3_600_000;
/** Windows start at most this often, unless the folder has grown. That bounds their number. */
const windowEveryMs = 60_000;

/** The files that a folder had before a deletion, and how many of them it has lost since. */
export const deletionWindowShape = v.object({
  /** In ms since the epoch. */
  openedAt: v.number(),
  /** The pool's time of the newest file. Later files, such as temporary ones, do not count. */
  newestAt: v.number(),
  files: v.number(),
  deleted: v.number(),
});
export type DeletionWindow = Readonly<v.InferOutput<typeof deletionWindowShape>>;

/** What the decision needs to know about earlier rounds. */
export interface DeletionHistory {
  readonly common: ReadonlyMap<string, CommonFile>;
  readonly unplanned?: UnplannedFiles | undefined;
  readonly windows: readonly DeletionWindow[];
  /** The last deletions were refused, and neither new files nor time can outweigh that. */
  readonly wereRefused: boolean;
}

/** A step that removes a file's content from the folder, and the pool's time of that file. */
export interface Loss {
  readonly step: Step;
  readonly storedAt: number;
}

/** Deletions that need consent. */
export interface MassDeletion {
  readonly gone: readonly Step[];
  /** The number of files, including the `earlier` ones that were deleted without a question. */
  readonly all: number;
  readonly earlier: number;
}

/** The deletions that need consent; undefined in an ordinary round. */
export function massDeletion(
  steps: readonly Step[],
  { now, ...history }: DeletionHistory & { readonly now: number },
): MassDeletion | undefined {
  const { common, windows, wereRefused } = history;
  const deletions = steps.filter(isFileDeletion);
  const losses = lossesIn(steps, common);
  const window = windows.find((one) => {
    const count = countIn(one, losses);
    return (wereRefused || isOpen(one, now)) && count > 0 && isMass(one.deleted + count, one.files);
  });
  if (window !== undefined) {
    const gone = [...new Set([...deletions, ...losses.map(({ step }) => step)])];
    return { gone, all: window.files, earlier: window.deleted };
  }
  const all = filesIn(common).length + (history.unplanned?.files ?? 0);
  const isRefused = isMass(deletions.length, wereRefused ? 0 : all);
  return isRefused ? { gone: deletions, all, earlier: 0 } : undefined;
}

/**
 * The deletions, and the renames that also rewrite a file. A slow move can arrive as a new file in
 * one round and a deletion in the next, so a file that remains in another folder is not lost.
 */
export function lossesIn(steps: readonly Step[], common: DeletionHistory["common"]): Loss[] {
  const ending = steps.filter((step) => isFileDeletion(step) || step.deed === "move edited");
  if (ending.length === 0) return [];
  const keyOf = (name: string) => `${common.get(name)?.cid} ${lastSegment(name)}`;
  const ended = new Set(ending.map(oldNameOf));
  const remaining = new Set(common.keys().filter((name) => !ended.has(name)).map(keyOf));
  return ending.filter((step) => !remaining.has(keyOf(oldNameOf(step))))
    .map((step) => ({ step, storedAt: common.get(oldNameOf(step))?.modifiedAt ?? 0 }));
}

/** The windows in which the next deletions count. Call it before they change `common`. */
export function openWindows(
  { common, windows, unplanned }: DeletionHistory,
  now: number,
): DeletionWindow[] {
  const [open, files] = [windows.filter((one) => isOpen(one, now)), filesIn(common)];
  const [last, count] = [open.at(-1), files.length + (unplanned?.files ?? 0)];
  if (last && now - last.openedAt < windowEveryMs && count <= last.files + deletionsMax) {
    return open;
  }
  const newestAt = files.reduce(
    (most, { modifiedAt = 0 }) => Math.max(most, modifiedAt),
    unplanned?.newestAt ?? 0,
  );
  return [...open, { openedAt: now, newestAt, files: count, deleted: 0 }];
}

/** The windows with those losses that have been carried out, according to `common`. */
export function withLosses(
  { common, windows }: DeletionHistory,
  losses: readonly Loss[],
): DeletionWindow[] {
  const done = losses.filter(({ step }) => !common.has(oldNameOf(step)));
  return windows.map((one) => ({ ...one, deleted: one.deleted + countIn(one, done) }));
}

/** The name that a deletion or a move removes. */
export function oldNameOf({ name, from = name }: Step): string {
  return from;
}

function isFileDeletion({ deed, name }: Step): boolean {
  return (deed === "delete here" || deed === "delete there") && !isFolder(name);
}

function filesIn(common: DeletionHistory["common"]): CommonFile[] {
  return [...common].flatMap(([name, file]) => isFolder(name) || file.wasIgnored ? [] : [file]);
}

function isOpen({ openedAt }: DeletionWindow, now: number): boolean {
  return Math.abs(now - openedAt) < windowMs;
}

function countIn({ newestAt }: DeletionWindow, losses: readonly Loss[]): number {
  return losses.filter(({ storedAt }) => storedAt <= newestAt).length;
}

/** Whether the loss of `count` out of `all` files needs consent. */
export function isMass(count: number, all: number): boolean {
  return count > deletionsMax && count > all / 2;
}

/**
 * The uploads of new files that may have replaced the deleted ones, as `a.txt.locked` or `a.locked`
 * replaces `a.txt`. They wait too, so that ransomware's files do not reach other computers.
 */
export function replacementsOf(
  steps: readonly Step[],
  { gone, common }: { readonly gone: readonly Step[]; readonly common: Pick<Set<string>, "has"> },
): Step[] {
  const stems = new Set(
    gone.filter(({ deed }) => deed === "delete there")
      .flatMap(({ name }) => [name, name.replace(/(?<=[^/])\.[^./]*$/, "")]),
  );
  return steps.filter(({ deed, name }) =>
    deed === "push" && !common.has(name) &&
    name.matchAll(/\.(?=[^/]*$)/g).some(({ index }) => stems.has(name.slice(0, index)))
  );
}

/** The steps without these deletions, and without those of the folders around them. */
export function withoutDeletions(steps: readonly Step[], gone: readonly Step[]): Step[] {
  const [names, held] = [gone.map(oldNameOf), new Set(gone)];
  const spared = new Set(names).union(foldersAboveAll(names));
  return steps.filter((step) => !held.has(step)).filter(({ deed, name }) =>
    !spared.has(name) || (deed !== "delete here" && deed !== "delete there")
  );
}
