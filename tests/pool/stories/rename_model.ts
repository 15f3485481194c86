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
  /**
   * The sizes that identify this path's earlier and deleted versions. Everyone who can read the
   * path must see these versions.
   */
  readonly past: Set<number>;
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
    const slot = this.slots.get(name) ?? { past: new Set() };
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
    if (slot.current) slot.past.add(slot.current.size);
    if (file) slot.past.delete(file.size);
    slot.current = file;
  }

  /** Moves a name's current file, if any, along with its earlier and deleted versions. */
  move({ from, to }: Pair): void {
    const { current, past } = this.slot(from);
    const replaces = this.slot(to).current !== undefined;
    for (const size of past) this.slot(to).past.add(size);
    if (current) this.set(to, current);
    this.slots.set(from, { past: new Set() });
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
      this.move({ from: name, to: renamed(name) });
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
