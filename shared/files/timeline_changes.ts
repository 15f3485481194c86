// Reads the timeline of an entry (timeline.ts), and carries it over a change of that entry.

import { tombstoneAgeMs } from "../base/limits.ts";
import type { FileEntry } from "./file_entry.ts";
import { isImplied, isPlaceholder } from "./file_labels.ts";
import type { FileRecord } from "./file_record.ts";
import { shortCid, staysInFolder } from "./renames.ts";
import {
  type Cause,
  emptyCid,
  hasFile,
  isDeletion,
  type NameState,
  noFile,
  placeAt,
  statesMax,
  unknownFile,
  wireOfTimeline,
} from "./timeline.ts";
import { type FileEnd, recordFates } from "./version_fates.ts";

/** A change of an entry. Times in ms since the epoch. */
export interface TimedChange {
  readonly name: string;
  readonly cause: Cause;
  /** The time of the change's stamp. */
  readonly now: number;
  /** Whether the record keeps the time of its last change. */
  readonly keepsTime: boolean;
  /** The state just before this time must stay known. */
  readonly heldSince: number | undefined;
}

/** The size limit of one path's history. It matters if hundreds of files have used the path. */
const timelineBytesMax = 64 * 1024;

/** A version ends, and the next one begins, by two readings of a clock. */
const sameMomentMs = 5_000;

/** The states of a name, the present one first. Before the last one, the name had no file. */
export function timelineOf(entry: FileEntry): readonly NameState[] {
  if (entry.changedAt === 0) return [];
  const present = presentOf(entry, entry.changedAt);
  const [last, ...earlier] = entry.timeline ?? [];
  if (last?.content === present.content) return [{ ...last, ...present }, ...earlier];
  return timelineOfVersions(entry, present);
}

/** The timestamp of the newest entry in a path's history; 0 if the path was never used. */
export function lastStateTime(entry: FileEntry): number {
  return timelineOf(entry)[0]?.from ?? 0;
}

/** `after` with its timeline or that of `before`, and a new state if its file is another one. */
export function withTimeline(before: FileEntry, after: FileEntry, change: TimedChange): FileEntry {
  const { cause, now, keepsTime } = change;
  const states = [...timelineOf({ ...before, timeline: after.timeline ?? before.timeline })];
  const [last] = states;
  const replaced = after.expiring.find(({ cid }) => cid === before.current?.cid);
  // The last state is in the future if a wrong clock dated it.
  const from = Math.max(now, last?.from ?? 0);
  const changedAt = keepsTime ? before.changedAt : from;
  const present = presentOf(after, changedAt);
  const isSame = last !== undefined && last.content === present.content &&
    last.mtime === present.mtime && last.mode === present.mode;
  if (!isSame) {
    // The empty file with which a drive begins an upload was never a file of its own.
    if (last && isPlaceholder(before.current)) states[0] = emptied([last], noFile);
    states.unshift({ ...cause, ...present, from });
  }
  const [first, ...earlier] = shortened(withHoles(states, after), change);
  // Most files never change, and their record says all by itself.
  const writtenAt = after.current?.writtenAt ?? changedAt;
  const isPlain = earlier.length + after.expiring.length === 0 && first?.other === undefined &&
    (first?.keyId ?? first?.operation ?? first?.keptAt) === undefined &&
    first?.from === writtenAt && from === now;
  if (first === undefined || isPlain) return { ...after, timeline: undefined };
  const timeline = [{ ...first, mtime: undefined, mode: undefined, fileId: undefined }, ...earlier];
  // A hold protects from purging all versions that were replaced at or after its start time, which
  // may be this change's timestamp. Raise the overwritten version's `replacedAt` to that timestamp,
  // so that such a hold protects the version.
  const versions = after.expiring.map((one) =>
    one === replaced && one.replacedAt < from ? { ...one, replacedAt: from } : one
  );
  const end: FileEnd | undefined = hasFile(first) ? undefined : {
    fate: isDeletion(first) ? "deleted" : "moved",
    at: Math.min(first.from, now),
  };
  const hadFile = last !== undefined && hasFile(last);
  return { ...after, timeline, expiring: recordFates(versions, { end, hadFile }) };
}

function presentOf({ current }: FileEntry, changedAt: number): Omit<NameState, "from"> {
  if (current === undefined || isImplied(current)) return { content: noFile };
  // The copy that a rename leaves begins no state, so this state is still that of the moved file.
  const { fileId } = current.copyOf ?? current;
  return { ...stateOfFile(current, changedAt), ...fileId && { fileId } };
}

function stateOfFile(
  file: Pick<FileRecord, "cid" | "mtime" | "mode" | "writtenAt">,
  changedAt: number,
): Omit<NameState, "from"> {
  const mtime = file.mtime ?? file.writtenAt ?? changedAt;
  return { content: shortCid(file.cid), mtime, mode: file.mode };
}

/** What a record without a timeline tells. Any gap may have had a version that is gone. */
function timelineOfVersions(entry: FileEntry, present: Omit<NameState, "from">): NameState[] {
  const { current, gone, expiring, changedAt } = entry;
  const deletedAt = expiring.find(({ cid }) => cid === gone?.cid)?.replacedAt;
  const by = current === undefined ? expiring[0]?.deletedBy : current.by;
  let from = (current === undefined ? deletedAt : current.writtenAt) ?? changedAt;
  const states: NameState[] = [{ ...present, from, by }];
  for (const version of expiring) {
    const { writtenAt, replacedAt } = version;
    if (writtenAt > from) continue;
    if (replacedAt + sameMomentMs < from) states.push({ from: replacedAt, content: unknownFile });
    states.push({ ...stateOfFile(version, writtenAt), from: from = writtenAt, by: version.by });
  }
  const hadFile = gone !== undefined && gone.size > 0;
  const isWhole = expiring.length === 0 && !hadFile && entry.objectVersions.length === 0;
  return isWhole ? states : [...states, { from: 0, content: unknownFile }];
}

/** A content that nobody keeps any more leaves a hole, and holes in a row are one. */
function withHoles(states: readonly NameState[], entry: FileEntry): NameState[] {
  const { current, expiring, objectVersions } = entry;
  const kept = new Set([...current ? [current] : [], ...expiring].map(({ cid }) => shortCid(cid)));
  kept.add(shortCid(emptyCid));
  let mayBeElsewhere = objectVersions.length > 0;
  const result: NameState[] = [];
  for (const state of states) {
    mayBeElsewhere ||= state.content === noFile && (state.other ?? state.keptAt) !== undefined;
    const isLost = hasFile(state) && !mayBeElsewhere && !kept.has(state.content);
    const next = isLost ? emptied([state], unknownFile) : state;
    const isRepeated = !hasFile(next) &&
      [next, result.at(-1)].every((one) =>
        one?.content === next.content && !one.other && !one.keptAt
      );
    const newer = isRepeated ? result.pop() : undefined;
    result.push(newer?.content === unknownFile ? emptied([newer, next], unknownFile) : next);
  }
  // Before its first state a name had no file anyway.
  const isSpare = result.length > 1 && result.at(-1)?.content === noFile && !result.at(-1)?.keptAt;
  return isSpare ? result.slice(0, -1) : result;
}

/** One state without a file in the place of several. It keeps an author that they all have. */
function emptied(states: readonly NameState[], content: string): NameState {
  const { from = 0, by, keyId } = states.at(-1) ?? {};
  const isOfOne = (field: "by" | "keyId") => new Set(states.map((one) => one[field])).size === 1;
  return {
    from,
    content,
    ...by && isOfOne("by") && { by },
    ...keyId && isOfOne("keyId") && { keyId },
  };
}

/** Turns pairs of states into holes: first those with few files, then the shortest by age. */
function shortened(states: NameState[], change: TimedChange): readonly NameState[] {
  const { now, heldSince } = change;
  const limit = states.length > statesMax ? stateLimit(states, change) : statesMax;
  while (states.length > limit) {
    const held = heldSince === undefined ? -1 : placeAt(states, heldSince - 1);
    const costs = states.map((state, at) => {
      const [newer, older] = [states[at - 1], states[at + 1]];
      if (newer === undefined || older === undefined) return Infinity;
      // The state after the held one tells where a renamed file went.
      if (held !== -1 && at >= held - 2 && at <= held) return Infinity;
      const share = (newer.from - older.from) / Math.max(1, now - older.from);
      return [state, older].filter(hasFile).length + share;
    });
    const at = costs.indexOf(Math.min(...costs));
    states.splice(at, 2, emptied(states.slice(at, at + 2), unknownFile));
  }
  return states;
}

/**
 * Returns how many entries a path's history may keep. A file that was recently moved from this path
 * to another folder still has earlier versions, which the entries here describe. So the limit is
 * raised for each such file.
 */
function stateLimit(states: readonly NameState[], { name, now }: TimedChange): number {
  const movedFiles =
    states.filter(({ content, other, keptAt = other, from }) =>
      content === noFile && keptAt !== undefined && !staysInFolder(name, keptAt) &&
      from > now - tombstoneAgeMs
    ).length;
  if (movedFiles === 0) return statesMax;
  const stateBytes = JSON.stringify(wireOfTimeline(states)).length / states.length;
  return Math.max(statesMax, Math.min(statesMax * (movedFiles + 1), timelineBytesMax / stateBytes));
}
