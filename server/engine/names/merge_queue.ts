// The writes of a catalog, one after another. Merges that wait for their turn share one commit.

import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";

/** Entries that several merges put into one commit. */
const mergedEntriesMax = 500;
/** How long a merge that is not urgent waits for others. */
const gatherMs = 40;

/** Entries for a catalog, and its era when they were asked for. */
export interface Merge {
  readonly entries: readonly CatalogEntry[];
  readonly era: number;
}

interface Waiting<Change> extends Merge, PromiseWithResolvers<readonly Change[]> {}

/** The queue of one catalog. Each promise rejects with the error of its own work. */
export class MergeQueue<Change extends { readonly entry: CatalogEntry }> {
  readonly #commit: (merges: readonly Merge[]) => Promise<readonly Change[]>;
  readonly #waiting: Waiting<Change>[] = [];
  #committing: readonly Merge[] = [];
  #failures = 0;
  #last: Promise<unknown> = Promise.resolve();
  #gathering: ReturnType<typeof setTimeout> | undefined;

  /** @param commit writes some merges, and tells which of their entries changed the catalog */
  constructor(commit: (merges: readonly Merge[]) => Promise<readonly Change[]>) {
    this.#commit = commit;
  }

  /** Merges that have not ended yet. */
  get open(): readonly Merge[] {
    return [...this.#committing, ...this.#waiting];
  }

  /** How many commits have failed. */
  get failures(): number {
    return this.#failures;
  }

  /** Resolves with the changes that these entries made. An urgent merge takes others along. */
  add({ entries, era }: Merge, isUrgent: boolean): Promise<readonly Change[]> {
    const { promise, resolve, reject } = Promise.withResolvers<readonly Change[]>();
    this.#waiting.push({ entries, era, promise, resolve, reject });
    if (isUrgent) this.#planCommits();
    else this.#gathering ??= setTimeout(() => this.#planCommits(), gatherMs);
    return promise;
  }

  /** Runs other work when the commits that are planned have ended. */
  inTurn<T>(work: () => Promise<T>): Promise<T> {
    const turn = this.#last.then(work);
    this.#last = turn.catch(() => undefined); // the caller gets the error
    return turn;
  }

  /** Resolves when everything so far has ended, without a wait for more merges. */
  async settled(): Promise<void> {
    if (this.#gathering !== undefined) this.#planCommits();
    await this.#last;
  }

  #planCommits(): void {
    clearTimeout(this.#gathering);
    this.#gathering = undefined;
    const newest = this.#waiting.at(-1);
    void this.inTurn(async () => {
      while (newest !== undefined && this.#waiting.includes(newest)) await this.#commitSome();
    });
  }

  async #commitSome(): Promise<void> {
    let entries = 0;
    const end = this.#waiting.findIndex((each, at) =>
      (entries += each.entries.length) > mergedEntriesMax && at > 0
    );
    const group = this.#waiting.splice(0, end < 0 ? this.#waiting.length : end);
    this.#committing = group;
    try {
      const made = new Map((await this.#commit(group)).map((change) => [change.entry, change]));
      for (const each of group) each.resolve(each.entries.flatMap((one) => made.get(one) ?? []));
    } catch (error) {
      this.#failures++;
      for (const each of group) each.reject(error);
    }
    this.#committing = [];
  }
}
