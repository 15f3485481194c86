// Where folders went when they were renamed. Names are all that identifies a folder, so anything
// that happened under a name at some time belongs to whichever folder had that name then:
//
//   Monday     draft/a is deleted          it belongs to final/
//   Tuesday    draft/ becomes final/
//   Wednesday  a new draft/a is deleted    it belongs to the new draft/

/** The rename of a folder. Both names end with a slash. */
export interface FolderMove {
  readonly from: string;
  readonly to: string;
  /** When the last file had left the old name, in ms since the epoch. */
  readonly movedAt: number;
}

/** A prefix under an earlier name, and what it is called now. */
export interface FormerPrefix {
  readonly former: string;
  readonly current: string;
}

/** Whether a caller may read a name, or everything below a folder. */
export type MayRead = (name: string) => boolean;

/** A set of renames. Times in ms since the epoch. */
export class Lineage {
  /** The oldest first. */
  readonly moves: readonly FolderMove[];
  readonly #byOldName: ReadonlyMap<string, readonly FolderMove[]>;

  constructor(moves: Iterable<FolderMove>) {
    this.moves = [...moves].sort((one, other) => one.movedAt - other.movedAt);
    this.#byOldName = Map.groupBy(this.moves, ({ from }) => from);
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

  /** The prefix itself, and all that may have become a part of it. Check them by currentName(). */
  formerPrefixes(prefix: string): readonly FormerPrefix[] {
    const found = new Map([[`${prefix}\0${prefix}`, { former: prefix, current: prefix }]]);
    for (const { from, to } of this.moves.toReversed()) {
      for (const { former, current } of [...found.values()]) {
        const earlier = former.startsWith(to)
          ? { former: from + former.slice(to.length), current }
          : to.startsWith(former) && { former: from, current: current + to.slice(former.length) };
        if (earlier) found.set(`${earlier.former}\0${earlier.current}`, earlier);
      }
    }
    return [...found.values()];
  }

  /** The name itself, and those that may have become it. Check them by currentName(). */
  formerNames(name: string): readonly string[] {
    const names = new Set([name]);
    for (const { from, to } of this.moves.toReversed()) {
      for (const one of [...names]) if (one.startsWith(to)) names.add(from + one.slice(to.length));
    }
    return [...names];
  }

  /** The renames that have brought a prefix here as a whole, or taken one of its names away. */
  movesOf(prefix: string): readonly FolderMove[] {
    const names = this.formerNames(prefix);
    const carries = (folder: string) => names.some((name) => name.startsWith(folder));
    return names.length === 1
      ? []
      : this.moves.filter(({ from, to }) => carries(from) || carries(to));
  }

  #next(name: string, at: number): FolderMove | undefined {
    let first: FolderMove | undefined;
    for (let end = name.indexOf("/"); end !== -1; end = name.indexOf("/", end + 1)) {
      const move = this.#byOldName.get(name.slice(0, end + 1))?.find((one) => one.movedAt >= at);
      if (move !== undefined && move.movedAt < (first?.movedAt ?? Infinity)) first = move;
    }
    return first;
  }
}

/** The name that a rename gives to a name in its folder. */
export function movedName(name: string, { from, to }: FolderMove): string {
  return to + name.slice(from.length);
}
