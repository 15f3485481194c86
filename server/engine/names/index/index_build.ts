// Brings the index up to date with the catalog, a page at a time. Pages whose record versions match
// are skipped, so one procedure serves a first build, recovery after a crash, and a check.
//
// Live changes reach the index throughout, so a range that was compared once stays correct. The
// prefix that a waiting query needs can therefore be compared first.

import { RecentMap } from "../../../../shared/base/recent_map.ts";
import type { IndexOperations, NameRange } from "./index_store.ts";
import { prefixRange } from "./index_tables.ts";
import type { IndexedRecord } from "./record_facts.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";

/**
 * Runs an operation in the index worker, after all catalog changes queued so far have been applied.
 * @throws {SkyringError} unavailable, internal
 */
export type IndexCall = <Name extends keyof IndexOperations>(
  operation: Name,
  argument: Parameters<IndexOperations[Name]>[0],
) => Promise<ReturnType<IndexOperations[Name]>>;

/**
 * The methods with which the index reads the catalog. In paged results, `last` is the name after
 * which to continue, or undefined on the final page.
 */
export interface IndexSource {
  /** Identifies the catalog's state after the last change that was sent to the index. */
  fingerprint(): string;
  /**
   * The concatenated version IDs of the first page of records in a range; undefined if they cannot
   * be read cheaply.
   */
  marks(range: NameRange): Promise<{ marks: string; last: string | undefined } | undefined>;
  page(prefix: string, after?: string): { records: IndexedRecord[]; last: string | undefined };
  /** Reads what page() needs from the disk, without blocking the main thread. */
  preloadPage(prefix: string, after?: string): unknown;
  /** Returns one file name for each direct child of a folder, up to one page of children. */
  children(prefix: string): Promise<string[]>;
  records(names: readonly string[]): IndexedRecord[];
  /** Runs `read` between catalog writes, so it sees exactly the changes sent to the index. */
  betweenMerges<Result>(read: () => Result): Promise<Result>;
}

interface Pass {
  after: string | undefined;
  isDone: boolean;
  /** The work done so far, in units of the cost of rewriting one page of records. */
  effort: number;
  running?: Promise<void> | undefined;
}

/** Why a build has paused. */
export const noSpaceWords = "Cannot finish indexing this node's files: its disk is full";

const matchingPageEffort = 0.1;
/**
 * How many pages are indexed before a query returns partial results: about half a second's work.
 */
const awaitedPagesMax = 10;
const passesMax = 1_000;
/** How many uncommitted names a build keeps in memory on a full disk before it pauses. */
const unsavedNamesMax = 100_000;

/** One comparison of an index with its catalog. Methods throw as the source and the index do. */
export class IndexBuild {
  readonly #source: IndexSource;
  readonly #call: IndexCall;
  readonly #all: Pass = { after: undefined, isDone: false, effort: 0 };
  readonly #ahead = new RecentMap<string, Pass>(passesMax);
  /** How many index records this build has added, updated or removed to match the catalog. */
  corrected = 0;
  /** Whether the build is paused because its disk is full. */
  needsSpace = false;
  #saved = 0;

  constructor(source: IndexSource, call: IndexCall) {
    this.#source = source;
    this.#call = call;
  }

  get isDone(): boolean {
    return this.#all.isDone;
  }

  /**
   * Updates the index below a prefix. After the first few pages, it stops at `deadline`, which is a
   * performance.now() value.
   * @returns whether the prefix is fully indexed
   */
  async cover(prefix: string, deadline = 0): Promise<boolean> {
    const pass = prefix === ""
      ? this.#all
      : this.#ahead.get(prefix) ?? { after: undefined, isDone: false, effort: 0 };
    this.#ahead.set(prefix, pass);
    while (!pass.isDone && !this.isDone) {
      if (pass.effort >= awaitedPagesMax && performance.now() >= deadline) return false;
      await this.#step(prefix, pass);
    }
    return true;
  }

  /** Updates the whole index from the catalog, and stops early if `isNeeded` returns false. */
  async runWhile(isNeeded: () => boolean): Promise<void> {
    while (!this.isDone && isNeeded()) await this.#step("", this.#all);
  }

  #step(prefix: string, pass: Pass): Promise<void> {
    return pass.running ??= this.#comparePage(prefix, pass).finally(() => pass.running = undefined);
  }

  async #comparePage(prefix: string, pass: Pass): Promise<void> {
    if (pass.effort >= awaitedPagesMax && this.corrected - this.#saved >= unsavedNamesMax) {
      this.needsSpace = !await this.#call("commit", null);
      if (this.needsSpace) throw new SkyringError("unavailable", noSpaceWords, { retriable: true });
      this.#saved = this.corrected;
    }
    // Names never contain NUL, so this suffix gives the next possible name.
    const rangeTo = (last: string | undefined): NameRange => ({
      from: pass.after === undefined ? prefix : `${pass.after}\x01`,
      to: last === undefined ? prefixRange(prefix)[1] : `${last}\x01`,
    });
    const advance = (last: string | undefined, effort: number): void => {
      [pass.after, pass.isDone, pass.effort] = [last, last === undefined, pass.effort + effort];
    };
    const expected = await this.#source.marks(rangeTo(undefined));
    if (expected && expected.marks === await this.#call("readMarks", rangeTo(expected.last))) {
      return advance(expected.last, matchingPageEffort);
    }
    await this.#source.preloadPage(prefix, pass.after);
    // Await the index's reply outside betweenMerges(), so that it never blocks catalog writes.
    const { last, replaced } = await this.#source.betweenMerges(() => {
      const { records, last } = this.#source.page(prefix, pass.after);
      return { last, replaced: this.#call("replaceRange", { ...rangeTo(last), records }) };
    });
    const corrected = await replaced;
    this.corrected += corrected;
    advance(last, 1);
  }
}
