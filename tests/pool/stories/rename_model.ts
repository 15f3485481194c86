// An exact model of files, versions and trash under folder renames. It has no clock, and imports no
// product code. A content is identified by its size, which no other content has.
// Source: docs/internals/history.md

import { type Pair, parentOf, topOf } from "./model.ts";

/** A file in the model. `id` is the file ID that the pool assigned when the file was created. */
export interface File {
  readonly id: string;
  readonly size: number;
}

interface Slot {
  current?: File | undefined;
  /** The sizes of the current file's earlier versions. */
  readonly earlier: number[];
  /** Those of the files that were deleted at this path, and of their versions. */
  readonly deleted: number[];
  /** Those of deleted files that a rename has left behind if they would have gained readers. */
  readonly uncertain: number[];
}

/** Copies of versions that a move may have left in the trash of a file's old name. */
interface Trace {
  readonly name: string;
  readonly sizes: readonly number[];
  /** The path from which the file was moved, updated for all later folder renames. */
  currentName: string;
  /**
   * Users who can read one of these paths may see the versions that a move left in the trash. Each
   * entry has the original path (`name`) and the path after folder renames (`currentName`).
   */
  readonly audiences: { readonly name: string; currentName: string }[];
}

/** The files that existed at time `at`. `currentName` is a file's path after later renames. */
export interface Snapshot {
  readonly at: number;
  readonly files: { readonly name: string; readonly size: number; currentName: string }[];
}

export class RenameModel {
  readonly slots = new Map<string, Slot>();
  readonly snapshots: Snapshot[] = [];
  readonly #traces: Trace[] = [];

  slot(name: string): Slot {
    const slot = this.slots.get(name) ?? { earlier: [], deleted: [], uncertain: [] };
    this.slots.set(name, slot);
    return slot;
  }

  files(prefix = ""): (File & { readonly name: string })[] {
    return [...this.slots].flatMap(([name, { current }]) =>
      current && name.startsWith(prefix) ? [{ name, ...current }] : []
    );
  }

  /** Replaces the current file, or deletes it. */
  set(name: string, file: File | undefined): void {
    const slot = this.slot(name);
    if (slot.current) slot.earlier.push(slot.current.size);
    if (file === undefined) slot.deleted.push(...slot.earlier.splice(0));
    slot.current = file;
  }

  /** Moves a name's current file, if any, with its versions. Trash moves only with its folder. */
  move({ from, to }: Pair, { withFolder = false } = {}): void {
    const [source, target] = [this.slot(from), this.slot(to)];
    const [current, replaces] = [source.current, target.current !== undefined];
    const [earlier, deleted, uncertain] = [source.earlier, source.deleted, source.uncertain]
      .map((sizes) => withFolder || sizes === source.earlier ? sizes.splice(0) : []);
    const past = [...earlier, ...deleted, ...uncertain];
    const gainsReaders = topOf(from) === "bob/" && topOf(to) !== "bob/";
    target.earlier.push(...earlier);
    target.uncertain.push(...uncertain);
    target[gainsReaders ? "uncertain" : "deleted"].push(...deleted);
    if (current) this.set(to, current);
    source.current = undefined;
    // An earlier move may have left copies of versions in the trash at `from`. The pool may move
    // those copies along with the file, so allow them to appear at `to`.
    const carried = this.#traces.filter((one) => one.currentName === from).flatMap((one) =>
      one.sizes
    );
    this.#addTrace(to, carried);
    // The pool may keep copies of the moved versions in the trash at `from` in two cases. One is a
    // move to another top-level folder, which the file's readers may be unable to access. The other
    // is a move that overwrites a file, where the combined history may exceed the version limit.
    if (topOf(from) === topOf(to) && !replaces) return;
    this.#addTrace(from, [...past, ...current ? [current.size] : []]);
  }

  renameFolder({ from, to }: Pair): void {
    const renamed = (name: string) => name.startsWith(from) ? to + name.slice(from.length) : name;
    for (const name of [...this.slots.keys()].filter((one) => one.startsWith(from))) {
      this.move({ from: name, to: renamed(name) }, { withFolder: true });
    }
    for (const trace of this.#traces) {
      const isVacated = trace.audiences.at(-1)?.name.startsWith(from);
      for (const one of [trace, ...trace.audiences]) one.currentName = renamed(one.currentName);
      if (isVacated) trace.audiences.push({ name: parentOf(from), currentName: parentOf(from) });
    }
    for (const file of this.snapshots.flatMap(({ files }) => files)) {
      file.currentName = renamed(file.currentName);
    }
  }

  /**
   * Moving a file can leave copies of its versions behind. Returns the sizes of such copies at the
   * path `name`, limited to those that a reader of `folder` may see.
   */
  tracesFor(name: string, folder: string): Set<number> {
    const allowed = this.#traces.filter((trace) =>
      trace.name === name &&
      trace.audiences.some((one) =>
        one.name.startsWith(folder) && one.currentName.startsWith(folder)
      )
    );
    return new Set(allowed.flatMap(({ sizes }) => sizes));
  }

  takeSnapshot(at: number): void {
    const files = this.files().map(({ name, size }) => ({ name, size, currentName: name }));
    this.snapshots.push({ at, files });
  }

  #addTrace(name: string, sizes: readonly number[]): void {
    if (sizes.length === 0) return;
    const audiences = [{ name, currentName: name }];
    this.#traces.push({ name, sizes: [...new Set(sizes)], currentName: name, audiences });
  }
}
