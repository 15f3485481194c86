// The loop of an operation on many files: a list of passes, each of which handles one page of names
// at a time. Memory does not grow with the folder.
//
// Invariants: running a page twice does no harm, and no page begins unless the job may continue.
// A checkpoint only saves time, except the one after a pass that commits.

/** One walk over the names of an operation. */
export interface Pass {
  /** Handles the page of names after `after`. @returns the next `after`, or null at the end */
  page(after: string | undefined): Promise<string | null>;
  /** The end of this pass is stored in the pool, because the next one must never run it again. */
  readonly commits?: boolean;
  /** The pass runs with the permissions that its user had at the start, even if they are gone. */
  readonly mustFinish?: boolean;
  /** Whether this pass only cleans up, and so skips the check that the job may still continue. */
  readonly isCleanup?: boolean;
}

/** Where an operation resumes: the index of a pass, and the last name that it has handled. */
export interface Checkpoint {
  readonly pass: number;
  readonly after?: string | undefined;
}

/** How a job starts, checks and saves its passes. */
export interface RunOptions {
  readonly from: Checkpoint;
  /** Whether a failure has ended the operation early. */
  readonly isStopped?: () => boolean;
  /** Throws if the job must stop. */
  readonly assertActive: (pass: Pass) => Promise<void>;
  readonly save: (checkpoint: Checkpoint, options: { readonly commits: boolean }) => Promise<void>;
}

/** Runs the passes in order. @throws what a pass or an option throws */
export async function runPasses(
  passes: readonly Pass[],
  { from, isStopped, assertActive, save }: RunOptions,
): Promise<void> {
  let { pass: index, after } = from;
  for (let pass = passes[index]; pass !== undefined; pass = passes[index]) {
    if (isStopped?.()) return;
    if (!pass.isCleanup) await assertActive(pass);
    const next = await pass.page(after);
    [index, after] = next === null ? [index + 1, undefined] : [index, next];
    await save({ pass: index, after }, { commits: next === null && pass.commits === true });
  }
}

/** A pass that consists of a single step. */
export function step(work: () => Promise<unknown>, flags: Omit<Pass, "page"> = {}): Pass {
  return { ...flags, page: () => work().then(() => null) };
}

/** A pass over a list that is part of the job's parameters. */
export function listPass<Item>(
  items: readonly Item[],
  { pageSize, handle }: {
    readonly pageSize: number;
    readonly handle: (page: readonly Item[]) => Promise<unknown>;
  },
): Pass[] {
  const page = async (after = "0"): Promise<string | null> => {
    const end = Number(after) + pageSize;
    await handle(items.slice(Number(after), end));
    return end < items.length ? String(end) : null;
  };
  return items.length === 0 ? [] : [{ page }];
}
