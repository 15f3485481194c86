// What a name held at each time. Earlier versions cannot tell that: they list each content once, go
// along with a rename, and say nothing of the time between them. So a record that has changed also
// lists the states of its name, and the rest of the history says where it has a hole.
//
// A state keeps no blocks. It names a content, which this record or that of a new name may keep.
// If a record has no list, its history is inferred from its versions.

import { isText, isWhole } from "../base/cbor.ts";
import { asCid, type Cid } from "../base/ids.ts";
import { fileVersionsMax } from "../base/limits.ts";
import type { Mutable } from "../base/mutable.ts";
import { modeMax } from "./file_attributes.ts";
import { timeMax } from "../base/times.ts";

/** Who began a state, and how. */
export interface Cause {
  readonly by?: string | undefined;
  /** The ID of the key or browser session that made the change, if that is known. */
  readonly keyId?: string | undefined;
  /** The ID of the command or job that made the change, if that is known. */
  readonly operation?: string | undefined;
  /** The other name of a rename or copy: where the file came from, or where it went. */
  readonly other?: string | undefined;
  /** True if the file is a copy of `other`. */
  readonly isCopy?: boolean | undefined;
  /** True for the work of a lifecycle rule or an undo, which is no sign of damage. */
  readonly isRoutine?: boolean | undefined;
  /** True for a deletion by a drive or `sync`, which may be the first step of a save. */
  readonly mayBeSave?: boolean | undefined;
}

/** What a name held from a time on, until the next state. */
export interface NameState extends Cause {
  /** In ms since the epoch. */
  readonly from: number;
  /** The end of the file's CID; `noFile`, or `unknownFile` for a hole in the history. */
  readonly content: string;
  /** The ID of the file, if there is one and it is known. */
  readonly fileId?: string | undefined;
  readonly mtime?: number | undefined;
  readonly mode?: number | undefined;
  /** Of a deletion: the name that keeps the earlier contents, since their folder was renamed. */
  readonly keptAt?: string | undefined;
}

/** The content of a name that was deleted, or not used yet. */
export const noFile = "";
/** The content of a time about which nothing is known any more. */
export const unknownFile = "?";
/** The content of an empty file and of a folder's marker, which needs no record to keep it. */
export const emptyCid: Cid = asCid("bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku");
/** Enough for each earlier version, a hole after each, and some contents that came back. */
export const statesMax = 2 * fileVersionsMax + 8;

const [copyFlag, routineFlag, saveFlag] = [1, 2, 4];

/**
 * Whether a state has moved a file to the trash. A restore does that with the new name of a renamed
 * file, and records the old name, but later edits of the file exist only in the trash.
 */
export function isDeletion({ content, other, isRoutine = false }: NameState): boolean {
  return content === noFile && (other === undefined || isRoutine);
}

/** Whether a state names a content. */
export function hasFile({ content }: NameState): boolean {
  return content !== noFile && content !== unknownFile;
}

/** The place of the state that held at a time; the length of the list if the name came later. */
export function placeAt(timeline: readonly NameState[], at: number): number {
  const place = timeline.findIndex(({ from }) => from <= at);
  return place === -1 ? timeline.length : place;
}

/**
 * Encodes a file's history as the record fields `p` and `z`. The format allows at most
 * `statesMax` entries in `p`. So in a longer history, the oldest entries are stored in `z`, and `p`
 * ends with a placeholder that marks their period as unknown.
 */
export function wireOfTimeline(
  timeline: readonly NameState[],
): { readonly p: unknown; readonly z?: unknown } {
  const states = timeline.map(wireOfState);
  if (states.length <= statesMax) return { p: states };
  const gap = wireOfState({ from: timeline.at(-1)?.from ?? 0, content: unknownFile });
  return { p: [...states.slice(0, statesMax - 1), gap], z: states.slice(statesMax - 1) };
}

function wireOfState(state: NameState): readonly unknown[] {
  // `keptAt` is stored as the other name, and marked as a copy.
  const { from, content, mtime, mode, by, keptAt, other = keptAt, isRoutine, keyId } = state;
  const flags = (state.isCopy || keptAt ? copyFlag : 0) | (isRoutine ? routineFlag : 0) |
    (state.mayBeSave ? saveFlag : 0);
  const fields = [from, content, mtime, mode, by, other, flags || undefined, keyId, state.fileId];
  fields.push(state.operation);
  return fields.slice(0, fields.findLastIndex((one) => one !== undefined) + 1)
    .map((one) => one ?? null);
}

/** The states in a stored list, the newest first; undefined if it is missing or damaged. */
export function timelineOfWire(wire: unknown, oldest?: unknown): readonly NameState[] | undefined {
  if (!Array.isArray(wire) || wire.length > statesMax) return undefined;
  const states: NameState[] = [];
  for (const item of Array.isArray(oldest) ? [...wire.slice(0, -1), ...oldest] : wire) {
    const [from, content, mtime, mode, by, other, flags, keyId, fileId, operation]: unknown[] =
      Array.isArray(item) ? item : [];
    if (!isWhole(from, 0) || typeof content !== "string") return undefined;
    const set = isWhole(flags, 0) ? flags : 0;
    const isCopy = (set & copyFlag) !== 0;
    const state: Mutable<NameState> = { from, content };
    if (isWhole(mtime, -timeMax, timeMax)) state.mtime = mtime;
    if (isWhole(mode, 0, modeMax)) state.mode = mode;
    if (isText(by, 256)) state.by = by;
    if (typeof other === "string") state[isCopy && content === noFile ? "keptAt" : "other"] = other;
    if (isCopy && content !== noFile) state.isCopy = true;
    if ((set & routineFlag) !== 0) state.isRoutine = true;
    if ((set & saveFlag) !== 0) state.mayBeSave = true;
    if (isText(keyId, 64)) state.keyId = keyId;
    if (isText(fileId, 64)) state.fileId = fileId;
    if (isText(operation, 64)) state.operation = operation;
    states.push(state);
  }
  return states;
}
