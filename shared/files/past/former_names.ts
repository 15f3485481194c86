// Follows folder renames backwards, from a current name to the names that have its history.
//
// Each merge of a subfolder into its parent doubles the names that a file could have had. After
// `p/a/` and then `p/b/` were merged into `p/`, `p/x` may have been `p/a/x`, `p/b/x` or `p/a/b/x`.
// So this index follows the folders that have records forwards, where each has only one path. A
// backward search cannot stop at a name without records, because an earlier name may have some.

import { foldersOf } from "../../base/paths.ts";
import { Lineage, type RenameStep } from "../lineage.ts";

/** A prefix under an earlier name, and what it is called now. */
export interface FormerPrefix {
  readonly former: string;
  readonly current: string;
}

/**
 * For each renamed folder, and recursively for the results, its direct subfolders that have
 * records. Those that no rename can have separated from their parent may be omitted.
 */
export type Subfolders = ReadonlyMap<string, readonly string[]>;

interface Origin extends FormerPrefix {
  readonly movedAt: number;
}

/** The former names of files and folders. Results may omit names that have no records. */
export class FormerNames {
  readonly #lineage: Lineage;
  readonly #originsByCurrent: ReadonlyMap<string, readonly Origin[]>;

  constructor(lineage: Lineage, subfolders: Subfolders) {
    const origins: Origin[] = [];
    for (const { from, movedAt } of lineage.moves) {
      const folders = [{ former: from, nameInParent: "" }];
      for (const { former, nameInParent } of folders) {
        const current = lineage.currentName(former, movedAt);
        if (current !== nameInParent) origins.push({ former, current, movedAt });
        for (const child of subfolders.get(former) ?? []) {
          folders.push({ former: child, nameInParent: current + child.slice(former.length) });
        }
      }
    }
    this.#lineage = lineage;
    this.#originsByCurrent = Map.groupBy(origins, ({ current }) => current);
  }

  /**
   * Returns `name` and its former names, those with the fewest renames first. The order decides
   * which file a past view shows after a merge.
   */
  of(name: string): readonly string[] {
    const steps = [...this.#stepsTo(name)].sort(({ move: one }, { move: other }) =>
      one.to.length - other.to.length || one.movedAt - other.movedAt
    );
    const byNextStep = Map.groupBy(steps, ({ newName, move }) => {
      const [next] = this.#lineage.stepsOf(newName, move.movedAt + 1);
      return next?.id;
    });
    const ordered = byNextStep.get(undefined) ?? [];
    for (const { id } of ordered) ordered.push(...byNextStep.get(id) ?? []);
    return [...new Set([name, ...ordered.map(({ oldName }) => oldName)])];
  }

  /** The names at a given time that have become `name`. */
  at(name: string, time: number): readonly string[] {
    return this.of(name).filter((former) => this.#lineage.currentName(former, time) === name);
  }

  /**
   * The renames that decide what has become `name`: those that led to it, and those that carried
   * away an earlier folder that would otherwise be mistaken for it. A rename counts by what its
   * source was at that time, because a subfolder can have had one of the same names.
   */
  renamesDeciding(name: string): Lineage {
    const path = new Lineage(new Set(this.#stepsTo(name).map(({ move }) => move)));
    const deciding = new Set(path.moves);
    const namesByFolder = new Map<string, Set<string>>();
    for (const former of this.of(name)) {
      for (const folder of foldersOf(former)) {
        namesByFolder.set(folder, (namesByFolder.get(folder) ?? new Set<string>()).add(former));
      }
    }
    for (const move of this.#lineage.moves) {
      const names = namesByFolder.get(move.from) ?? new Set<string>();
      for (const former of names) {
        if (deciding.has(move)) break;
        if (path.currentName(former, move.movedAt) === name) deciding.add(move);
        // The path does not use this name again, so later renames need not check it.
        else if (path.nextMove(former, move.movedAt) === undefined) names.delete(former);
      }
    }
    // If a subfolder left with part of the path and came back, its return must be followed too.
    const visited = new Set<string>();
    for (const { from, movedAt } of path.moves) {
      if (!from.startsWith(name) || this.#lineage.currentName(from, movedAt) !== from) continue;
      for (const { move } of this.#lineage.stepsOf(from, movedAt, visited)) deciding.add(move);
    }
    return new Lineage(deciding);
  }

  /** Returns `prefix`, and each former prefix whose files were moved below `prefix` by renames. */
  below(prefix: string): readonly FormerPrefix[] {
    const inside = [...this.#originsByCurrent].filter(([current]) => current.startsWith(prefix));
    const found = [
      ...this.of(prefix).map((former) => ({ former, current: prefix })),
      ...inside.flatMap(([current, origins]) => origins.map(({ former }) => ({ former, current }))),
    ];
    return [...new Map(found.map((one) => [`${one.former}\0${one.current}`, one])).values()];
  }

  *#stepsTo(name: string): Generator<RenameStep> {
    const visited = new Set<string>();
    for (const folder of foldersOf(name)) {
      for (const { former, movedAt } of this.#originsByCurrent.get(folder) ?? []) {
        const start = former + name.slice(folder.length);
        if (this.#lineage.currentName(start, movedAt) !== name) continue;
        yield* this.#lineage.stepsOf(start, movedAt, visited);
      }
    }
  }
}
