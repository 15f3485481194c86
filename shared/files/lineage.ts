// Where folders went when they were renamed. Names are all that identifies a folder, so anything
// that happened under a name at some time belongs to whichever folder had that name then:
//
//   Monday     draft/a is deleted          it belongs to final/
//   Tuesday    draft/ becomes final/
//   Wednesday  a new draft/a is deleted    it belongs to the new draft/

import { RecentMap } from "../base/recent_map.ts";
import { foldersOf, movedName } from "../base/paths.ts";
import type { Ending } from "../access/people/past_rights.ts";

/** The rename of a folder. Both names end with a slash. */
export interface FolderMove {
  readonly from: string;
  readonly to: string;
  /** The hybrid time by which all files had moved to the new folder name. */
  readonly movedAt: number;
  /** Who renamed the folder. Absent for the admin token, or if that is unknown. */
  readonly by?: string | undefined;
  /** Whether the rename has given scopes to its traces. */
  readonly scoped?: boolean | undefined;
  /** Whether the trash may still be under the old name. */
  readonly isPending?: boolean;
}

/** The effect of one folder rename on one name. */
export interface RenameStep {
  /** Identifies the pair of rename and name. */
  readonly id: string;
  readonly move: FolderMove;
  readonly oldName: string;
  readonly newName: string;
}

/**
 * Whether a caller may read a name, or everything below a folder. With `version`, it tells only
 * whether their permissions there show that version (past_rights.ts).
 */
export interface MayRead {
  (name: string, version?: Ending): boolean;
  /** A time in ms before which nothing that ended below a prefix is shown. Scans stop there. */
  readonly earliestBelow?: (prefix: string) => number;
}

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

const cachedStepsMax = 10_000;

/** A set of renames. Times in ms since the epoch. */
export class Lineage {
  readonly #index: MoveIndex;
  /** Where recent steps lead. Otherwise each name in a chain would follow the rest of it again. */
  readonly #destinations = new RecentMap<string, string>(cachedStepsMax);
  #all: readonly FolderMove[] | undefined;

  constructor(moves: Iterable<FolderMove> | MoveIndex) {
    this.#index = Symbol.iterator in moves ? indexOf(inTimeOrder(moves)) : moves;
  }

  /** All renames, oldest first. A whole pool can have many, so prefer the lookups by name. */
  get moves(): readonly FolderMove[] {
    return this.#all ??= inTimeOrder(this.#index.below(""));
  }

  /** The first rename of any ancestor folder of `name`, at or after a time. */
  nextMove(name: string, at: number): FolderMove | undefined {
    let first: FolderMove | undefined;
    for (const folder of foldersOf(name)) {
      const move = firstMatch(this.#index.from(folder), ({ movedAt }) => movedAt >= at);
      if (move !== undefined && move.movedAt < (first?.movedAt ?? Infinity)) first = move;
    }
    return first;
  }

  /** Follows a name from a time on. Calls that share `visited` stop where their paths join. */
  *stepsOf(name: string, at: number, visited?: Set<string>): Generator<RenameStep> {
    for (let move = this.nextMove(name, at); move; move = this.nextMove(name, move.movedAt + 1)) {
      const [id, oldName] = [`${move.movedAt} ${name}`, name];
      if (visited?.has(id)) return;
      visited?.add(id);
      name = movedName(oldName, move);
      yield { id, move, oldName, newName: name };
    }
  }

  /** The renames that have carried away what a name had at a time, in their order. */
  pathOf(name: string, at: number): readonly FolderMove[] {
    return Array.from(this.stepsOf(name, at), ({ move }) => move);
  }

  /** What the name that was used at a time is called now, or just before the time `until`. */
  currentName(name: string, at: number, until = Infinity): string {
    const keys: string[] = [];
    for (const { id, move, newName } of this.stepsOf(name, at)) {
      if (move.movedAt >= until) break;
      const key = `${until} ${id}`;
      const known = this.#destinations.get(key);
      name = known ?? newName;
      if (known !== undefined) break;
      keys.push(key);
    }
    for (const key of keys) this.#destinations.set(key, name);
    return name;
  }

  /**
   * Whether somebody who may read a name also sees what it had at a time. After a rename, that
   * needs access to the new name, or to the folder above the old one. Access to the old name alone
   * is for a later folder.
   */
  reveals(mayRead: MayRead, name: string, at: number): boolean {
    const current = this.currentName(name, at);
    const move = this.nextMove(name, at);
    if (move === undefined || current === name || mayRead(current)) return true;
    const parent = move.from.replace(/[^/]*\/$/, "");
    return mayRead(parent) && this.reveals(mayRead, parent, move.movedAt + 1);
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

  /** The renames from or to any ancestor folder of these names. */
  above(names: readonly string[]): ReadonlySet<FolderMove> {
    const folders = [...new Set(names.flatMap(foldersOf))];
    return new Set(folders.flatMap((one) => [...this.#index.from(one), ...this.#index.to(one)]));
  }

  /** The renames whose source or destination is `prefix`, or a folder above or below `prefix`. */
  touching(prefix: string, since = -Infinity): readonly FolderMove[] {
    return [...new Set([...this.above([prefix]), ...this.#index.below(prefix, since)])]
      .filter(({ movedAt }) => movedAt >= since);
  }

  /**
   * Returns at least the renames since `since` that are needed to reconstruct the history of files
   * under `prefix`. The renames into a folder are followed backwards at most twice: for one path in
   * it, and for the whole folder if a second path leads there.
   */
  concerning(prefix: string, since: number): Lineage {
    const isRecent = ({ movedAt }: FolderMove) => movedAt >= since;
    const [names, inside] = [new Set([prefix]), new Set<FolderMove>()];
    const pathByFolder = new Map<string, string>();
    for (const name of names) {
      for (const folder of foldersOf(name)) {
        const known = pathByFolder.get(folder);
        if (known !== undefined && name.startsWith(folder + known)) continue;
        const path = known === undefined ? name.slice(folder.length) : "";
        pathByFolder.set(folder, path);
        for (const { from } of this.#index.to(folder).filter(isRecent)) names.add(from + path);
      }
      for (const move of this.#index.below(name, since).filter(isRecent)) {
        inside.add(move);
        if (move.to.startsWith(name)) names.add(move.from);
      }
    }
    return new Lineage(this.above([...names]).union(inside).values().filter(isRecent));
  }

  /** A subset of the renames. It is evaluated on demand, so `keeps` must not change its results. */
  filter(keeps: (move: FolderMove) => boolean): Lineage {
    const byOldName = new Map<string, readonly FolderMove[]>();
    return new Lineage({
      from: (folder) => {
        const moves = byOldName.get(folder) ?? this.#index.from(folder).filter(keeps);
        byOldName.set(folder, moves);
        return moves;
      },
      to: (folder) => this.#index.to(folder).filter(keeps),
      below: (prefix, since) => this.#index.below(prefix, since).filter(keeps),
    });
  }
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

/** Binary search for the first item that matches. All items after it must match too. */
export function firstMatch<Item>(
  items: readonly Item[],
  matches: (item: Item) => boolean,
): Item | undefined {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    const item = items[middle];
    if (item !== undefined && matches(item)) high = middle;
    else low = middle + 1;
  }
  return items[low];
}
