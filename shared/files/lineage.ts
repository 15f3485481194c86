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
  /** When the last file had left the old name, as a logical timestamp (history_time.ts). */
  readonly movedAt: number;
}

/** A prefix under an earlier name, and what it is called now. */
export interface FormerPrefix {
  readonly former: string;
  readonly current: string;
}

/** Whether a caller may read a name, or everything below a folder. */
export type MayRead = (name: string) => boolean;

type MovesByFolder = ReadonlyMap<string, readonly FolderMove[]>;

/** A set of renames. Times in ms since the epoch. */
export class Lineage {
  /** The oldest first. */
  readonly moves: readonly FolderMove[];
  readonly #byOldName: MovesByFolder;
  readonly #byNewName: MovesByFolder;
  /** For each folder, the renames from or to a name below it. Built on first use. */
  #byAncestor: MovesByFolder | undefined;

  constructor(moves: Iterable<FolderMove>) {
    this.moves = [...moves].sort((one, other) => one.movedAt - other.movedAt);
    this.#byOldName = Map.groupBy(this.moves, ({ from }) => from);
    this.#byNewName = Map.groupBy(this.moves, ({ to }) => to);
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

  /** The time of the last rename from or to each folder that contains a name. */
  lastMoveTimes(name: string): number[] {
    if (this.moves.length === 0) return [];
    return foldersOf(name).flatMap((folder) =>
      [this.#byOldName, this.#byNewName].flatMap((index) =>
        index.get(folder)?.at(-1)?.movedAt ?? []
      )
    );
  }

  /** The prefix itself, and each earlier prefix whose files are now below it. */
  formerPrefixes(prefix: string): readonly FormerPrefix[] {
    const found = this.#walkBack(prefix, (former) => this.touching(former));
    return [...new Map(found.map((one) => [`${one.former}\0${one.current}`, one])).values()];
  }

  /** The name itself, and its earlier names. Use currentName() to check one for a given time. */
  formerNames(name: string): readonly string[] {
    const found = this.#walkBack(name, (former) => movesAbove(this.#byNewName, former));
    return [...new Set(found.map(({ former }) => former))];
  }

  /** The renames that have brought a prefix here as a whole, or taken one of its names away. */
  movesOf(prefix: string): readonly FolderMove[] {
    const names = this.formerNames(prefix);
    return names.length === 1 ? [] : [...new Set(names.flatMap((name) => this.#above(name)))];
  }

  /** The renames whose old or new name contains a prefix, or is below it. */
  touching(prefix: string): readonly FolderMove[] {
    this.#byAncestor ??= groupByAncestor(this.moves);
    const below = (this.#byAncestor.get(foldersOf(prefix).at(-1) ?? "") ?? [])
      .filter(({ from, to }) => from.startsWith(prefix) || to.startsWith(prefix));
    return [...new Set([...this.#above(prefix), ...below])];
  }

  /** The renames since a time that can affect the past of a prefix. */
  concerning(prefix: string, since: number): Lineage {
    const prefixes = new Set(this.formerPrefixes(prefix).map(({ former }) => former));
    const moves = [...prefixes].flatMap((former) => this.touching(former));
    return new Lineage(new Set(moves.filter(({ movedAt }) => movedAt >= since)));
  }

  /**
   * Follows renames backwards. A rename counts only if its folder was still at the new name when
   * the next one happened. Otherwise each reuse of a name would double the result.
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
    return [...movesAbove(this.#byOldName, name), ...movesAbove(this.#byNewName, name)];
  }

  #next(name: string, at: number): FolderMove | undefined {
    let first: FolderMove | undefined;
    for (const folder of foldersOf(name)) {
      const move = firstSince(this.#byOldName.get(folder) ?? [], at);
      if (move !== undefined && move.movedAt < (first?.movedAt ?? Infinity)) first = move;
    }
    return first;
  }
}

/** The name that a rename gives to a name in its folder. */
export function movedName(name: string, { from, to }: FolderMove): string {
  return to + name.slice(from.length);
}

/** The folders that contain a name, the outermost first. A folder contains itself. */
function foldersOf(name: string): string[] {
  const folders: string[] = [];
  for (let end = name.indexOf("/"); end !== -1; end = name.indexOf("/", end + 1)) {
    folders.push(name.slice(0, end + 1));
  }
  return folders;
}

function movesAbove(index: MovesByFolder, name: string): FolderMove[] {
  return foldersOf(name).flatMap((folder) => index.get(folder) ?? []);
}

function groupByAncestor(moves: readonly FolderMove[]): MovesByFolder {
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
