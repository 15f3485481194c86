// The history of a name as if its folders had always had their current names. The timelines of its
// earlier names are joined, and the renames of the folders themselves leave no states. So the rules
// of past_state.ts need not know about them. Such an entry is for reading, and is never stored.

import { type FileEntry, noEntry } from "../../files/file_entry.ts";
import type { FolderMove, Lineage, MayRead } from "../../files/lineage.ts";
import type { FormerNames } from "../../files/past/former_names.ts";
import { visibleVersions } from "../../files/scopes.ts";
import { shortCid } from "../../files/renames.ts";
import { hasFile, type NameState, noFile, placeAt, unknownFile } from "../../files/timeline.ts";
import { timelineOf } from "../../files/timeline_changes.ts";
import { upgradeEntry } from "../../formats/v0_7/timed_traces.ts";

/** How a view of the past treats the renames of folders. */
export interface Following {
  /** The time of the view, in ms since the epoch. */
  readonly at: number;
  /** All renames. They decide what the caller may see. */
  readonly lineage: Lineage;
  /** Those that the view hides. The others show as renames of single files. */
  readonly followed: Lineage;
  /** Those whose trash is still under the old name. */
  readonly pending: readonly FolderMove[];
  /** The former names according to `followed`. */
  readonly formerNames: FormerNames;
  readonly mayRead: MayRead;
  readonly recordOf: (name: string) => FileEntry;
}

/** The entry of a name in such a view. */
export function followedEntry(name: string, following: Following): FileEntry {
  const { at, lineage, followed, mayRead, recordOf } = following;
  const own = withUnknownOrigin(recordOf(name), following);
  const visible = visibleVersions(upgradeEntry(own, { name, lineage }), { name, mayRead });
  if (followed.moves.length === 0 && lineage.reveals(mayRead, name, at)) {
    return visible.length === own.expiring.length ? own : { ...own, expiring: visible };
  }
  const parts = following.formerNames.of(name).map((former) => {
    const entry = former === name ? own : recordOf(former);
    const belongs = (time: number) =>
      followed.currentName(former, time) === name &&
      (former !== name || lineage.reveals(mayRead, name, time));
    const states = timelineOf(entry);
    const then = belongs(at) ? states[placeAt(states, at)] : undefined;
    const later = states.filter(({ from }) => from > at && belongs(from));
    const rename = (state: NameState) => withCurrentNames(state, following);
    return { former, entry, then: then && rename(then), later: later.map(rename) };
  });
  // After a merge, the file that was there before comes first.
  const then = parts.find((part) => part.then !== undefined && part.then.content !== noFile)?.then;
  const [present = { content: noFile, from: at + 1 }] = timelineOf(own);
  // After a merge, the end of another folder's file must not hide the file that is here.
  const later = parts.flatMap((part) => part.later)
    .filter((state) => !hasFile(present) || hasFile(state) || state.from <= present.from)
    .sort((one, other) => other.from - one.from);
  const timeline = withoutFolderMoves([...later, ...then ? [then] : []], name);
  if (present.content !== (timeline[0]?.content ?? noFile)) {
    const from = Math.max(present.from, timeline[0]?.from ?? 0);
    timeline.unshift({ ...present, from, other: undefined });
  }
  if (timeline.length === 0) return { ...noEntry, expiring: visible };
  // Kept versions never move, so they are visible only to the readers of the name that has them.
  const others = parts.slice(1).filter(({ former }) => mayRead(former)).map(({ entry }) => entry);
  const contents = new Set(timeline.map(({ content }) => content));
  const brought = parts.slice(1)
    .flatMap((part) => versionsLeftBehind({ ...part, current: name }, following))
    .filter(({ cid }) => contents.has(shortCid(cid)));
  return {
    ...own,
    timeline,
    expiring: [...visible, ...brought],
    objectVersions: [own, ...others].flatMap(({ objectVersions }) => objectVersions),
    changedAt: own.changedAt || at + 1,
  };
}

/**
 * Adds a gap before a file's arrival if its old name has no record, as after the restore of a
 * backup. Otherwise the file would seem to be new, and a restore could put it into the trash.
 */
function withUnknownOrigin(entry: FileEntry, { at, recordOf }: Following): FileEntry {
  const { timeline = [] } = entry;
  const { from = 0, other, isCopy } = timeline.at(-1) ?? {};
  if (from <= at || other === undefined || isCopy || recordOf(other).changedAt > 0) return entry;
  return { ...entry, timeline: [...timeline, { from: 0, content: unknownFile }] };
}

/**
 * The versions under a former name that the caller sees. Once the trash has moved, only traces are
 * left there. No purge of the new name reaches them, so access to the new name must not either.
 */
function versionsLeftBehind(
  { former: name, current, entry }: Record<"former" | "current", string> & {
    readonly entry: FileEntry;
  },
  { at, lineage, pending, mayRead }: Following,
): FileEntry["expiring"] {
  const isPending = pending.some(({ from, movedAt }) => movedAt >= at && name.startsWith(from));
  if (isPending) return entry.expiring.filter((version) => mayRead(current, version));
  return mayRead(name)
    ? visibleVersions(upgradeEntry(entry, { name, lineage }), { name, mayRead })
    : [];
}

/**
 * Applies later folder renames to the paths in one entry of a file's history. For example, "moved
 * to `a/x`" becomes "moved to `b/x`" if `a/` has since been renamed to `b/`.
 */
function withCurrentNames(
  state: NameState,
  { followed }: Following,
): NameState {
  const { from, other } = state;
  const keptAt = state.keptAt && followed.currentName(state.keptAt, from);
  if (other === undefined) return { ...state, keptAt };
  return { ...state, keptAt, other: followed.currentName(other, from) };
}

/** Removes the entries of a file's history that record only a rename of the file's folder. */
function withoutFolderMoves(states: readonly NameState[], name: string): NameState[] {
  const mapped = states.filter((state) => hasFile(state) || state.other !== name);
  // A deleted file that arrives with its folder's trash also begins a state.
  const isMove = ({ content, other }: NameState) => other === name || content === noFile && !other;
  return mapped
    .filter((state, place) => !isMove(state) || state.content !== mapped[place + 1]?.content)
    .map((state) => state.other === name ? { ...state, other: undefined, isRoutine: true } : state);
}
