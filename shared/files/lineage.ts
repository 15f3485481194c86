// Where folders went when they were renamed. Names are all that identifies a folder, so anything
// that happened under a name at some time belongs to whichever folder had that name then:
//
//   Monday     draft/a is deleted          it belongs to final/
//   Tuesday    draft/ becomes final/
//   Wednesday  a new draft/a is deleted    it belongs to the new draft/

import { assert } from "../base/assert.ts";

/** The rename of a folder. Both names end with a slash. */
export interface FolderMove {
  readonly from: string;
  readonly to: string;
  /** The hybrid time by which all files had moved to the new folder name. */
  readonly movedAt: number;
  /** Who renamed the folder. Not recorded for the admin token, or by releases before 0.7.0. */
  readonly by?: string | undefined;
}

/** A prefix under an earlier name, and what it is called now. */
export interface FormerPrefix {
  readonly former: string;
  readonly current: string;
}

/** Whether a caller may read a name, or everything below a folder. */
export type MayRead = (name: string) => boolean;

/**
 * An index of folder renames. All lookups return the same object for a given rename, so results can
 * be compared by identity.
 */
export interface MoveIndex {
  /** The renames with this old name, the oldest first. */
  from(folder: string): readonly FolderMove[];
  /** The renames with this new name, the oldest first. */
  to(folder: string): readonly FolderMove[];
  /**
   * The renames whose old or new name starts with a prefix, in any order. Renames before `since`
   * may be omitted.
   */
  below(prefix: string, since?: number): readonly FolderMove[];
}

/** A set of renames. Times in ms since the epoch. */
export class Lineage {
  readonly #index: MoveIndex;
  #all: readonly FolderMove[] | undefined;

  constructor(moves: Iterable<FolderMove> | MoveIndex) {
    this.#index = Symbol.iterator in moves ? indexOf(inTimeOrder(moves)) : moves;
  }

  /** All renames, oldest first. A whole pool can have many, so prefer the lookups by name. */
  get moves(): readonly FolderMove[] {
    return this.#all ??= inTimeOrder(this.#index.below(""));
  }

  /** The renames that have carried away what a name had at a time, in their order. */
  pathOf(name: string, at: number): readonly FolderMove[] {
    const path: FolderMove[] = [];
    for (let move = this.#next(name, at); move; move = this.#next(name, move.movedAt + 1)) {
      path.push(move);
      name = movedName(name, move);
    }
    return path;
  }

  /** What the name that was used at a time is called now, or just before the time `until`. */
  currentName(name: string, at: number, until = Infinity): string {
    return this.pathOf(name, at).filter(({ movedAt }) => movedAt < until).reduce(movedName, name);
  }

  /**
   * Whether somebody who may read a name also sees what it had at a time. After a rename, that
   * needs access to the new name, or to the folder above the old one. Access to the old name alone
   * is for a later folder.
   */
  reveals(mayRead: MayRead, name: string, at: number): boolean {
    const current = this.currentName(name, at);
    const move = this.#next(name, at);
    if (move === undefined || current === name || mayRead(current)) return true;
    const parent = move.from.replace(/[^/]*\/$/, "");
    return mayRead(parent) && this.reveals(mayRead, parent, move.movedAt + 1);
  }

  /** The time of the last folder rename that changed the path `from` into `to`, if any. */
  timeOfMove(
    { from, to }: { readonly from: string; readonly to: string | undefined },
  ): number | undefined {
    return inTimeOrder(foldersOf(from).flatMap(this.#index.from)).findLast((move) =>
      movedName(from, move).normalize("NFC") === to
    )?.movedAt;
  }

  /** The times at which any ancestor folder of `name` was renamed away, newest first. */
  departureTimes(name: string): number[] {
    return inTimeOrder(foldersOf(name).flatMap(this.#index.from)).map(({ movedAt }) => movedAt)
      .reverse();
  }

  /**
   * For each ancestor folder of `name`, returns when a folder was last renamed from that path, and
   * when one was last renamed to that path.
   */
  lastMoveTimes(name: string): number[] {
    return foldersOf(name).flatMap((folder) => [this.#index.from(folder), this.#index.to(folder)])
      .flatMap((moves) => moves.at(-1)?.movedAt ?? []);
  }

  /** Returns `prefix`, and each former prefix whose files were moved below `prefix` by renames. */
  formerPrefixes(prefix: string): readonly FormerPrefix[] {
    const found = this.#walkBack(prefix, (former) => this.touching(former));
    return [...new Map(found.map((one) => [`${one.former}\0${one.current}`, one])).values()];
  }

  /**
   * Returns `name` and the names that it had before folder renames. To check whether a former name
   * applied at a given time, use currentName().
   */
  formerNames(name: string): readonly string[] {
    const found = this.#walkBack(name, (former) => foldersOf(former).flatMap(this.#index.to));
    return [...new Set(found.map(({ former }) => former))];
  }

  /** The renames that have brought a prefix here as a whole, or taken one of its names away. */
  movesOf(prefix: string): readonly FolderMove[] {
    const names = this.formerNames(prefix);
    return names.length === 1 ? [] : [...new Set(names.flatMap((name) => this.#above(name)))];
  }

  /** The renames whose source or destination is `prefix`, or a folder above or below `prefix`. */
  touching(prefix: string, since = -Infinity): readonly FolderMove[] {
    return [...new Set([...this.#above(prefix), ...this.#index.below(prefix, since)])]
      .filter(({ movedAt }) => movedAt >= since);
  }

  /**
   * The renames since `since` that are needed to reconstruct the history of files under `prefix`.
   */
  concerning(prefix: string, since: number): Lineage {
    const found = new Set<FolderMove>();
    this.#walkBack(prefix, (former) => {
      const moves = this.touching(former, since);
      for (const move of moves) found.add(move);
      return moves;
    });
    return new Lineage(found);
  }

  /**
   * Finds the former names of a prefix by following renames backwards. Given A -> B and a later B
   * -> C, A is a former name of C only if B was not renamed in between. Without that condition,
   * each reuse of a folder name would double the number of results.
   */
  #walkBack(prefix: string, candidates: (former: string) => readonly FolderMove[]): FormerPrefix[] {
    const found = [{ former: prefix, current: prefix, until: Infinity }];
    for (const { former, current, until } of found) {
      for (const { from, to, movedAt } of candidates(former)) {
        if (movedAt >= until || !(former.startsWith(to) || to.startsWith(former))) continue;
        const inner = former.length > to.length ? former : to;
        if ((this.#next(inner, movedAt + 1)?.movedAt ?? Infinity) < until) continue;
        found.push({
          former: from + inner.slice(to.length),
          current: current + inner.slice(former.length),
          until: movedAt,
        });
      }
    }
    return found.map(({ former, current }) => ({ former, current }));
  }

  #above(name: string): FolderMove[] {
    return foldersOf(name).flatMap((
      folder,
    ) => [...this.#index.from(folder), ...this.#index.to(folder)]);
  }

  #next(name: string, at: number): FolderMove | undefined {
    let first: FolderMove | undefined;
    for (const folder of foldersOf(name)) {
      const move = firstSince(this.#index.from(folder), at);
      if (move !== undefined && move.movedAt < (first?.movedAt ?? Infinity)) first = move;
    }
    return first;
  }
}

/** The name that a rename gives to a name in its folder. */
export function movedName(name: string, { from, to }: FolderMove): string {
  assert(name.startsWith(from), "a rename applies only to the names in its folder");
  return to + name.slice(from.length);
}

/** The folders that contain a name, the outermost first. A folder contains itself. */
export function foldersOf(name: string): string[] {
  const folders: string[] = [];
  for (let end = name.indexOf("/"); end !== -1; end = name.indexOf("/", end + 1)) {
    folders.push(name.slice(0, end + 1));
  }
  return folders;
}

/** Sorts renames, the oldest first. */
export function inTimeOrder(moves: Iterable<FolderMove>): FolderMove[] {
  return [...moves].sort((one, other) => one.movedAt - other.movedAt);
}

function indexOf(moves: readonly FolderMove[]): MoveIndex {
  const byOldName = Map.groupBy(moves, ({ from }) => from);
  const byNewName = Map.groupBy(moves, ({ to }) => to);
  let byAncestor: Map<string, FolderMove[]> | undefined;
  return {
    from: (folder) => byOldName.get(folder) ?? [],
    to: (folder) => byNewName.get(folder) ?? [],
    below: (prefix) =>
      prefix === ""
        ? moves
        : ((byAncestor ??= groupByAncestor(moves)).get(foldersOf(prefix).at(-1) ?? "") ?? [])
          .filter(({ from, to }) => from.startsWith(prefix) || to.startsWith(prefix)),
  };
}

function groupByAncestor(moves: readonly FolderMove[]): Map<string, FolderMove[]> {
  const index = new Map<string, FolderMove[]>();
  for (const move of moves) {
    for (const folder of new Set(["", ...foldersOf(move.from), ...foldersOf(move.to)])) {
      const group = index.get(folder) ?? [];
      index.set(folder, group);
      group.push(move);
    }
  }
  return index;
}

/** Binary search for the first rename at or after a time. */
function firstSince(moves: readonly FolderMove[], at: number): FolderMove | undefined {
  let [low, high] = [0, moves.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((moves[middle]?.movedAt ?? Infinity) < at) low = middle + 1;
    else high = middle;
  }
  return moves[low];
}
