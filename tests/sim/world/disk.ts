// A machine's disk: its speed, its faults, and what a power failure can take from it. The files are
// real, because SQLite needs that, but are never really flushed. Instead, the disk remembers how to
// undo each change until its file or directory is flushed. Each becomes durable separately.

import type { Prng } from "../../../shared/base/prng.ts";

interface World {
  readonly prng: Prng;
  readonly counts: { fsyncs: number };
  note(text: string): void;
}

/** A change that a power failure can undo. */
export interface Change {
  /** Flushing any of these files or directories makes the change durable. */
  readonly flushedBy: readonly object[];
  /** The directory entries that it changed. */
  readonly paths?: readonly string[];
  readonly isRename?: boolean;
  undo(): void;
  /** Frees what undo() needs. */
  release?(): void;
}

/** A moment at which a process can crash. */
export interface WritePoint {
  readonly what: string;
  readonly phase: "before" | "after";
}

export class Disk {
  /** The mean duration of an fsync. Other calls take a tenth of it. */
  fsyncMs = 1;
  /** While true, every write that needs space fails. */
  isFull = false;
  /** Reports the free bytes of a small disk. Writes do not check it. */
  freeBytes: (() => number) | undefined;
  /** False for a file system that reports no creation times, such as NFS. */
  hasBirthTimes = true;
  /** True for 64-bit inode numbers, which Deno rounds so that neighbors share one. */
  roundsInodes = false;
  /** Called before and after each write, commit and fsync. It may kill the process. */
  onWrite: ((point: WritePoint) => void) | undefined;
  /** Called before each read of the block store that may miss the page cache. */
  onRead: ((offset: number) => void) | undefined;
  /** Called before a directory is listed, so that a test can change files during a scan. */
  onList: ((path: string) => void) | undefined;
  /** Decides whether a file watcher misses an event. */
  losesEvent: (() => boolean) | undefined;
  /** If false, every change is durable at once. */
  canLosePower = false;
  #unflushed: Change[] = [];

  constructor(readonly world: World, readonly name: string) {}

  /** Draws the duration of one call. */
  delayMs(kind: "fsync" | "other"): number {
    return this.world.prng.between(0.2, 1.8) * this.fsyncMs * (kind === "fsync" ? 1 : 0.1);
  }

  /** Calls `crash` at the given write point from now; each write has two, and 0 is the next. */
  crashAt(points: number, crash: (point: WritePoint) => void): void {
    this.onWrite = (point) => {
      if (points-- > 0) return;
      this.onWrite = undefined;
      crash(point);
    };
  }

  /** Performs a write between its two crash points. */
  write<Result>(process: { assertAlive(): void }, what: string, perform: () => Result): Result {
    process.assertAlive();
    this.onWrite?.({ what, phase: "before" });
    process.assertAlive();
    const result = perform();
    this.world.note(`${this.name} ${what}`);
    this.onWrite?.({ what, phase: "after" });
    process.assertAlive();
    return result;
  }

  requireSpace(): void {
    if (!this.isFull) return;
    throw Object.assign(new Error("No space left on device (os error 28)"), { code: "ENOSPC" });
  }

  record(change: Change): void {
    if (!this.canLosePower) change.release?.();
    else this.#unflushed.push(change);
  }

  /** Starts an fsync. @returns its completion, which covers only the changes made before now */
  startFlush(inode: object): () => void {
    const covered = new Set(this.#unflushed.filter(({ flushedBy }) => flushedBy.includes(inode)));
    return () => {
      this.world.counts.fsyncs++;
      this.#keep(covered);
    };
  }

  /** Undoes the newest unflushed changes of each file and directory, back to a random one. */
  loseUnflushed(): void {
    const { prng } = this.world;
    const groups = Map.groupBy(this.#unflushed, ({ flushedBy }) => flushedBy[0]);
    const kept = [...groups.values()]
      .flatMap((changes) => changes.slice(0, prng.chance(0.5) ? 0 : prng.int(changes.length + 1)));
    this.#keep(new Set(kept));
    for (const change of this.#unflushed.toReversed()) change.undo();
    this.dispose();
  }

  /** Makes all changes durable, which also frees the inodes of deleted files. */
  flushAll(): void {
    this.#keep(new Set(this.#unflushed));
  }

  /** Runs `action`. @returns a function that makes the changes of that action durable */
  track(action: () => void): () => void {
    const earlier = new Set(this.#unflushed);
    action();
    const changes = new Set(this.#unflushed).difference(earlier);
    return () => this.#keep(changes);
  }

  /** Makes changes durable, together with the earlier ones without which they are impossible. */
  #keep(changes: Set<Change>): void {
    const kept: Change[] = [];
    for (const change of this.#unflushed.toReversed()) {
      if (!changes.has(change) && !kept.some((later) => dependsOn(later, change))) continue;
      if (change.paths !== undefined) kept.push(change);
      changes.add(change);
      change.release?.();
    }
    this.#unflushed = this.#unflushed.filter((change) => !changes.has(change));
  }

  dispose(): void {
    for (const change of this.#unflushed.splice(0)) change.release?.();
  }
}

/**
 * A flushed new file does not save its new parent directory, but a rename never loses both names.
 */
function dependsOn(later: Change, earlier: Change): boolean {
  return (later.paths ?? []).some((path) =>
    earlier.paths?.some((other) => {
      const isInside = (one: string) => one.startsWith(`${other}/`);
      if (other === path || other.startsWith(`${path}/`)) return true;
      return isInside(path) && (earlier.isRename || !later.paths?.every(isInside));
    })
  );
}
