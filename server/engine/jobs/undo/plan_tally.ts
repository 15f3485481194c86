// Adds up the steps of a restore: by what happens to each file, and by who changed it. Its memory
// does not grow with the folder.

import type { UndoPlan } from "../../../../shared/api/undo_answers.ts";
import { hasFile, type NameState } from "../../../../shared/files/timeline.ts";
import { isMadeBy, sessionIdOf, tokenAuthor } from "../../../../shared/jobs/undo/authors.ts";
import { undoKinds, type UndoStep } from "../../../../shared/jobs/undo/past_state.ts";

/** One name that has changed since the time of a restore. */
export interface PlannedName {
  readonly name: string;
  /** True if the plan may only count it. */
  readonly isSecret: boolean;
  readonly kind: UndoStep["kind"];
  readonly bytes: number;
  /** Its changes since that time, the newest first. */
  readonly changes: readonly NameState[];
}

interface Group {
  files: number;
  bytes: number;
  readonly names: string[];
}

interface Author {
  readonly keyIds: Set<string>;
  readonly undone: Group;
  readonly kept: Group;
  readonly untouched: Group;
  /** Files that somebody else changed after this author. */
  readonly changedLater: Group;
}

type Kind = typeof undoKinds[number];

/** A plan names so many files in each group, and so many keys of a user. */
const [examplesMax, keysMax] = [100, 8];

/** The figures of one plan. */
export class PlanTally {
  readonly #by: string | undefined;
  readonly #kinds = Object.fromEntries(undoKinds.map((kind) => [kind, newGroup()])) as Record<
    Kind,
    Group
  >;
  readonly #authors = new Map<string, Author>();
  readonly #changedLater = newGroup();
  readonly #changedEarlier = newGroup();
  #newNames = 0;
  #isAuthorFound = false;

  /** @param by the only author whose changes are undone */
  constructor(by: string | undefined) {
    this.#by = by;
  }

  add(planned: PlannedName): void {
    const [{ name, kind, changes }, by] = [planned, this.#by];
    if (kind === "new name") this.#newNames++;
    else if (kind !== "same") addTo(this.#kinds[kind], planned);
    this.#isAuthorFound ||= by !== undefined && changes.some((state) => isMadeBy(state, by));
    // A renamed file counts under its old name, and programs write folder markers on their own.
    if (kind === "new name" || name.endsWith("/")) return;
    if (by !== undefined) return this.#addFor(by, planned);
    if (kind === "same") return;
    for (const [author, states] of Map.groupBy(changes, authorIn)) {
      const { undone, changedLater } = this.#author(states);
      addTo(undone, planned);
      if (isChangedAfter(changes, author)) addTo(changedLater, planned);
    }
  }

  /** The plan's groups. `showsKeysOf` says whose key ids the caller may see. */
  result(
    showsKeysOf: (user: string) => boolean,
  ): Omit<UndoPlan, "folder" | "at" | "mayLackNames"> {
    const all = [...this.#authors].filter(([, one]) => one.undone.files + one.kept.files > 0)
      .sort(([, one], [, other]) => other.undone.files - one.undone.files);
    const authors = all.map(([by, { keyIds, undone, kept, untouched }]) => (
      { by, keyIds: showsKeysOf(by) ? [...keyIds] : [], undone, kept, untouched }
    ));
    const [main, { changedLater } = { changedLater: this.#changedLater }] = all[0] ?? [];
    const after = this.#by ?? main;
    const later = this.#by === undefined ? changedLater : this.#changedLater;
    return {
      ...this.#kinds,
      newNames: this.#newNames,
      authors,
      ...after !== undefined && later.files > 0 && { changedLater: { after, ...later } },
      ...this.#changedEarlier.files > 0 && { changedEarlier: this.#changedEarlier },
      ...this.#by !== undefined && { isAuthorFound: this.#isAuthorFound },
    };
  }

  #addFor(by: string, planned: PlannedName): void {
    const { kind, changes } = planned;
    const own = changes.filter((state) => isMadeBy(state, by));
    const other = changes.find((state) => !isMadeBy(state, by) && !state.isRoutine);
    if (kind !== "same" && own.length > 0) addTo(this.#author(own).undone, planned);
    if (other !== undefined) addTo(this.#author([other]).kept, planned);
    if (other !== undefined && kind === "same") addTo(this.#author([other]).untouched, planned);
    // A file that somebody has only renamed since is restored under its new name.
    const isRestoredInFull = kind !== "same" && other === changes[0];
    if (!isRestoredInFull && isChangedAfter(changes, by)) addTo(this.#changedLater, planned);
    const isRestored = kind === "replaced" || kind === "deleted" || kind === "renamed";
    if (isRestored && followsOthersEdit(changes, by)) addTo(this.#changedEarlier, planned);
  }

  /** The sums of whoever made these changes. */
  #author(states: readonly NameState[]): Author {
    const name = authorIn(states[0] ?? {});
    const author = this.#authors.get(name) ??
      {
        keyIds: new Set(),
        undone: newGroup(),
        kept: newGroup(),
        untouched: newGroup(),
        changedLater: newGroup(),
      };
    this.#authors.set(name, author);
    for (const { keyId } of states) {
      if (keyId && !sessionIdOf(keyId) && author.keyIds.size < keysMax) author.keyIds.add(keyId);
    }
    return author;
  }
}

function authorIn({ by }: Pick<NameState, "by">): string {
  return by ?? tokenAuthor;
}

/** Whether somebody else changed a file after `author` first did. A restore does not count. */
function isChangedAfter(changes: readonly NameState[], author: string): boolean {
  const first = changes.findLastIndex((state) => isMadeBy(state, author));
  return changes.slice(0, Math.max(0, first))
    .some((state) => !state.isRoutine && !isMadeBy(state, author));
}

/** Whether the last changes of `author` replaced a version that somebody else had just stored. */
function followsOthersEdit(changes: readonly NameState[], author: string): boolean {
  const last = changes.findIndex((state) => isMadeBy(state, author));
  const base = changes.slice(Math.max(0, last)).find((state) => !isMadeBy(state, author));
  return base !== undefined && hasFile(base) && !base.isRoutine && base.other === undefined;
}

function newGroup(): Group {
  return { files: 0, bytes: 0, names: [] };
}

function addTo(group: Group, { name, isSecret, bytes }: PlannedName): void {
  group.files++;
  group.bytes += bytes;
  if (!isSecret && group.names.length < examplesMax) group.names.push(name);
}
