// What a name held at a time, and what an undo must do with it. Both follow from the timelines of
// the name and of the names that its file had later. Nothing is guessed: where no record tells the
// content, or none keeps it, the answer is "unknown".

import { isWithin } from "../../base/paths.ts";
import { type FileEntry, historyOf } from "../../files/file_entry.ts";
import { labelsOfContent } from "../../files/file_labels.ts";
import { contentAuthorOf, type ExpiringVersion, type FileRecord } from "../../files/file_record.ts";
import type { OpenPage } from "../../files/kept_list.ts";
import { retainedFrom } from "../../files/linked_versions.ts";
import { shortCid } from "../../files/renames.ts";
import { emptyCid, hasFile, isDeletion, type NameState, noFile } from "../../files/timeline.ts";
import { timelineOf } from "../../files/timeline_changes.ts";
import { isMadeBy } from "./authors.ts";
import type { Lineage, MayRead } from "../../files/lineage.ts";
import { seesKept } from "../../files/kept_sight.ts";

/** A look into the past. Times in ms since the epoch. */
export interface Look {
  readonly folder: string;
  readonly at: number;
  /** Looks past only this author's changes. A name then stops at anybody else's last change. */
  readonly author?: string | undefined;
  /** Versions that were replaced until then have expired. */
  readonly expiredUntil: number;
  /** Names that were deleted until then may have left no record. */
  readonly forgottenUntil: number;
  readonly mayRead?: MayRead | undefined;
  /** The entry of another name; undefined if the caller may not read it. */
  readonly entryOf: (name: string) => FileEntry | undefined;
  /** The stored entries of a name, and of the names that it had before its folders were renamed. */
  readonly recordsOf: (name: string) => readonly Named[];
  /** All folder renames, including those that the view hides. */
  readonly lineage: Lineage;
  readonly open: OpenPage;
}

/** A name with its entry. */
export interface Named {
  readonly name: string;
  readonly entry: FileEntry;
}

/** A file as it was. */
export interface PastFile {
  readonly kind: "file";
  /** With the date and the mode of that time. */
  readonly file: FileRecord;
  /** When it got its name. */
  readonly from: number;
  /** When this file was replaced or deleted. It is unset if another name keeps the content. */
  readonly until?: number | undefined;
  /** The name that keeps its content now, if that is another one. */
  readonly keptBy?: Named | undefined;
  /** True for an empty file that no record keeps. */
  readonly isUnkept?: boolean;
}

/** What a name held. */
export type PastState = PastFile | { readonly kind: "absent" | "unknown" };

/** The kinds of files in the plan of an undo. The first three come back. */
export const undoKinds = ["replaced", "deleted", "renamed", "newer", "unknown"] as const;

/** What an undo does with a name. */
export type UndoStep =
  | { readonly kind: "replaced" | "deleted"; readonly past: PastFile }
  /** `to` is the name that the file has now, if the undo ends that name. */
  | { readonly kind: "renamed"; readonly past: PastFile; readonly to: string | undefined }
  /** The new name of a renamed file. It goes once `origin` has its file again. */
  | { readonly kind: "new name"; readonly origin: Named }
  | { readonly kind: "newer" | "unknown" | "same" };

/** A file that was renamed more often since then counts as unknown. */
const renamesMax = 1_000;

/** What a name held at a time. @throws what `open` throws */
export function stateAt({ name, entry }: Named, look: Look): PastState {
  const timeline = timelineFor(entry, look);
  const place = timeline.findIndex((state) => !isUndone(state, look));
  const state = timeline[place];
  const isHidden = (state ? place : timeline.length - 1) >= seenStates(name, timeline, look).length;
  const gap = { kind: isHidden ? "absent" : "unknown" } as const;
  if (state === undefined) return look.at > look.forgottenUntil ? { kind: "absent" } : gap;
  if (!hasFile(state)) return state.content === noFile ? { kind: "absent" } : gap;
  const { from, mtime, mode } = state;
  if (place === 0 && entry.current) {
    return { kind: "file", file: { ...entry.current, mtime }, from };
  }
  for (const one of laterPlaces({ name, entry }, look)) {
    const kept = keptIn(one, { ...look, content: state.content });
    if (kept !== undefined) {
      const { cid, size, blocks, chunkBytes, replicas, need } = kept;
      const content = { cid, size, blocks, chunkBytes, replicas, need, ...labelsOfContent(kept) };
      const by = state.other === undefined || state.isCopy ? state.by : contentAuthorOf(kept);
      const file = { ...content, mtime, mode, by, writer: "", fileId: state.fileId };
      if (one.name !== name) return { kind: "file", file, from, keptBy: one };
      const until = timelineOf(entry).findLast((later) => later.from > from)?.from;
      return { kind: "file", file, from, until };
    }
  }
  if (isHidden || state.content !== shortCid(emptyCid)) return gap;
  const empty = { cid: emptyCid, size: 0, blocks: 1, chunkBytes: 1, replicas: 1, writer: "" };
  return {
    kind: "file",
    file: { ...empty, mtime, mode, fileId: state.fileId },
    from,
    isUnkept: true,
  };
}

/** What an undo of `folder` does with a name in it. @throws what `open` throws */
export function undoStep(named: Named, look: Look): UndoStep {
  const [present] = timelineFor(named.entry, look);
  if (present === undefined || present.from <= look.at) return { kind: "same" };
  if (!isUndone(present, look)) {
    const entry = beforeRenames(named, look);
    const step = entry === named.entry ? undefined : undoStep({ ...named, entry }, look);
    return step?.kind === "replaced" || step?.kind === "unknown" ? step : { kind: "same" };
  }
  const past = stateAt(named, look);
  if (past.kind === "file") {
    const { cid, mtime, mode } = past.file;
    if (shortCid(cid) === present.content && mtime === present.mtime && mode === present.mode) {
      return { kind: "same" };
    }
    if (hasFile(present)) return { kind: "replaced", past };
    if (present.other === undefined) return { kind: "deleted", past };
    return { kind: "renamed", past, to: presentName(named, look) };
  }
  if (past.kind === "unknown") return { kind: "unknown" };
  if (!hasFile(present)) return { kind: "same" };
  const origin = originOf(named, look);
  return origin === undefined ? { kind: "newer" } : { kind: "new name", origin };
}

/** The changes of a name since the time, and of its file under other names. The newest first. */
export function changesSince(named: Named, look: Omit<Look, "open">): readonly NameState[] {
  const entry = beforeRenames(named, look);
  return [...new Set([named.entry, entry])]
    .flatMap((one) => seenStates(named.name, timelineFor(one, look), look))
    .filter(({ from }) => from > look.at)
    .sort((one, other) => other.from - one.from);
}

/**
 * The earlier versions that a renamed file had at a time. They come back with it. Its new name may
 * also list those of other files, so a version counts only if one of the file's own names had it:
 * `names`, which it had at that time, or those from which it had been renamed.
 */
export function versionsBefore(
  { keptBy }: PastFile,
  { names, at, recordOf }: {
    readonly names: readonly string[];
    readonly at: number;
    /** The stored entry of a name. */
    readonly recordOf: (name: string) => FileEntry;
  },
): readonly ExpiringVersion[] {
  const old = keptBy?.entry.expiring.filter(({ replacedAt }) => replacedAt <= at) ?? [];
  if (old.length === 0) return old;
  const own = new Set<string>();
  const untilByName = new Map(names.map((name) => [name, at]));
  for (const [name, until] of untilByName) {
    for (const state of timelineOf(recordOf(name))) {
      if (state.from > until || !hasFile(state)) continue;
      own.add(state.content);
      const { other, isCopy, from } = state;
      const isNew = other !== undefined && !isCopy && !untilByName.has(other);
      if (isNew && untilByName.size < names.length + renamesMax) untilByName.set(other, from);
    }
  }
  return old.filter(({ cid }) => own.has(shortCid(cid)));
}

/**
 * Yields the paths where the file that was at `start` at time `look.at` may be now: first `start`,
 * then each path reached by later renames. The search is depth-first and follows the earliest
 * rename first, because that rename usually moved the wanted file.
 */
function* laterPlaces(start: Named, look: Look): Generator<Named> {
  const [seen, visited] = [new Set<string>(), new Set<string>()];
  const stack = [start.name];
  for (let name = stack.pop(); name !== undefined && seen.size < renamesMax; name = stack.pop()) {
    if (seen.has(name)) continue;
    seen.add(name);
    const entry = name === start.name ? start.entry : look.entryOf(name);
    if (entry === undefined) continue;
    yield { name, entry };
    // Joining timelines can drop the state that says where a file went, so also read stored ones.
    for (const source of [...look.recordsOf(name), { name, entry }]) {
      stack.push(...destinationsOf(source, look, visited));
    }
  }
}

/** Yields the paths to which a name's files or its trash have moved, most recent first. */
function* destinationsOf(
  { name, entry }: Named,
  look: Look,
  visited: Set<string>,
): Generator<string> {
  for (const state of timelineOf(entry)) {
    const { from, keptAt, other } = state;
    if (keptAt !== undefined || isDeparture(state) && isDeletion(state)) {
      yield* look.lineage.stepsOf(name, from, visited).map(({ newName }) => newName);
      yield keptAt ?? name;
    }
    if (isDeparture(state) && from > look.at) yield other ?? name;
  }
}

/**
 * The newest states of a timeline, without the files that had left the name before the caller's
 * permission was given. Reporting a gap for those would reveal that they existed.
 */
function seenStates(
  name: string,
  timeline: readonly NameState[],
  { mayRead }: Pick<Look, "mayRead">,
): readonly NameState[] {
  const end = timeline.findIndex(({ content, from }, place) => {
    const before = timeline[place + 1];
    if (content !== noFile || mayRead?.(name, { replacedAt: from }) !== false) return false;
    // A save or a restore brings the same file back.
    return before?.fileId === undefined ||
      !timeline.slice(0, place).some((one) => hasFile(one) && one.fileId === before.fileId);
  });
  return end === -1 ? timeline : timeline.slice(0, end);
}

function isUndone(state: NameState, { at, author }: Pick<Look, "at" | "author">): boolean {
  return state.from > at && (author === undefined || isMadeBy(state, author));
}

/**
 * The timeline as a restore by one author sees it. If an earlier restore has brought back a change
 * of that author, it counts as their change, and the changes that it reverted are left out.
 */
function timelineFor(entry: FileEntry, look: Pick<Look, "at" | "author">): readonly NameState[] {
  const timeline = timelineOf(entry);
  if (look.author === undefined) return timeline;
  const states: NameState[] = [];
  let reverted = -1;
  for (const [place, state] of timeline.entries()) {
    if (place <= reverted) continue;
    const origin = state.isRoutine && !isUndone(state, look)
      ? timeline.findIndex((one, at) =>
        at > place && !one.isRoutine && one.content === state.content
      )
      : -1;
    const source = timeline[origin];
    if (source !== undefined && isUndone(source, look)) {
      const { by, keyId, operation } = source;
      states.push({ ...state, by, keyId, operation, isRoutine: false });
      reverted = origin;
    } else states.push(state);
  }
  return states;
}

/**
 * The entry with the timeline of the file's earlier name, if people whose changes stay have only
 * renamed it. The author's damage is then undone under the new name.
 */
function beforeRenames(named: Named, look: Omit<Look, "open">): FileEntry {
  let { name, entry } = named;
  for (let count = 0; count < renamesMax; count++) {
    const [state] = timelineOf(entry);
    if (state?.other === undefined || !hasFile(state) || state.isCopy || state.isRoutine) break;
    const origin = state.from > look.at && !isUndone(state, look) && look.entryOf(state.other);
    const states = origin ? timelineOf(origin) : [];
    const left = states.findIndex((one) => isDeparture(one) && one.other === name);
    const timeline = states.slice(left + 1);
    if (left === -1 || timeline[0]?.content !== state.content) break;
    [name, entry] = [state.other, { ...entry, timeline }];
  }
  const [first] = timelineFor(entry, look);
  return first !== undefined && isUndone(first, look) ? entry : named.entry;
}

function keptIn(
  { name, entry }: Named,
  { content, expiredUntil, open, mayRead }: Look & { readonly content: string },
): FileRecord | ExpiringVersion | undefined {
  const isIt = ({ cid }: Pick<FileRecord, "cid">) => shortCid(cid) === content;
  const version = entry.expiring.find((one) => isIt(one) && retainedFrom(one) > expiredUntil);
  if (version !== undefined) return version;
  let nextAt: number | undefined;
  for (const item of historyOf(entry)) {
    for (const one of item.kind === "page" ? open(item) : [item]) {
      const isFound = one.kind === "file" && isIt(one);
      if (isFound && seesKept(one, { name, entry, mayRead, nextAt })) return one;
      nextAt = one.writtenAt;
    }
  }
  return undefined;
}

function isDeparture({ content, other }: NameState): boolean {
  return content === noFile && other !== undefined;
}

/** The name at the end of a file's renames, if it lies in the folder and has a file. */
function presentName(named: Named, look: Look): string | undefined {
  let { name, entry }: { name: string; entry: FileEntry | undefined } = named;
  for (let count = 0; count < renamesMax && entry !== undefined; count++) {
    const [present] = timelineOf(entry);
    if (present === undefined) break;
    if (hasFile(present)) return isWithin(name, look.folder) ? name : undefined;
    if (present.other === undefined) break;
    [name, entry] = [present.other, look.entryOf(present.other)];
  }
  return undefined;
}

/** The name in the folder that a present file had at the time, if renames have brought it here. */
function originOf(named: Named, look: Look): Named | undefined {
  let [{ entry }, until] = [named, Infinity];
  for (let count = 0; count < renamesMax; count++) {
    const states = timelineOf(entry).filter(({ from }) => from > look.at && from <= until);
    const end = states.findIndex(({ content }) => content === noFile);
    // The file was replaced under this name, perhaps many times. Its first state there counts.
    const arrival = (end === -1 ? states : states.slice(0, end)).at(-1);
    const name = arrival?.isCopy ? undefined : arrival?.other;
    const before = name === undefined ? undefined : look.entryOf(name);
    if (arrival === undefined || name === undefined || before === undefined) return undefined;
    const origin = { name, entry: before };
    if (stateAt(origin, look).kind === "file") {
      return isWithin(name, look.folder) ? origin : undefined;
    }
    // The old name ends after the new one begins, perhaps within the same millisecond.
    const left = timelineOf(before).find((one) => isDeparture(one) && one.from >= arrival.from);
    [entry, until] = [before, Math.min(arrival.from, (left?.from ?? Infinity) - 1)];
  }
  return undefined;
}
