// The renames by which a restore gives folders their old names. Each is an ordinary move, with a
// job of its own. It finishes even if the restore is cancelled, since a folder with two names is
// worse than a folder with either of them.

import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { statesAfter } from "../../../../shared/files/later_changes.ts";
import { assertNoFailure } from "../../../../shared/files/tally.ts";
import { hasFile, type NameState } from "../../../../shared/files/timeline.ts";
import { isFolder, movedName } from "../../../../shared/base/paths.ts";
import type { BulkRun } from "../bulk/bulk_run.ts";
import { isMoveUnfinished } from "../bulk/move_marks.ts";
import type { Pair } from "../bulk/work.ts";
import { keepFolder } from "../../files/folder_marks.ts";
import { shownNames } from "../folders/operation_kind.ts";
import type { Operations } from "../folders/operations.ts";
import type { PastPorts } from "./past_folder.ts";
import { entryOf } from "../../files/file_records.ts";

/** The renames of one restore. Times in ms since the epoch. */
interface JobRenames {
  readonly renames?: readonly Pair[] | undefined;
  readonly isConfirmed?: boolean | undefined;
  /** Who restores. */
  readonly by?: string | undefined;
  readonly begunAt: number;
}

/** While a folder is being renamed, the job checks this often whether it must stop. */
const renameTurnMs = 2_000;

/** Runs the renames that have not been made yet. @throws as Operations.run() */
export async function renameFolders(
  { operations, renames, pool }: PastPorts & {
    readonly operations: Pick<Operations, "run" | "follow">;
  },
  { order, run }: { readonly order: JobRenames; readonly run: BulkRun },
): Promise<void> {
  const { isConfirmed, begunAt } = order;
  for (const pair of order.renames ?? []) {
    const isDone = (await renames.lineage()).touching(pair.from).some(({ from, to, movedAt }) =>
      from === pair.from && to === pair.to && movedAt >= begunAt
    );
    if (isDone && !await run.retry(() => isMoveUnfinished(pool, pair))) continue;
    // The attachments and the trash of a folder that was deleted since must go back too.
    await run.retry(() => keepFolder(pair.from.slice(0, -1), pool, { implied: true }));
    const move = { kind: "move", pairs: [pair], onTaken: "replace", isConfirmed, begunAt } as const;
    const what = `${shownNames([pair.from])} back to ${shownNames([pair.to])}`;
    const [caller, waitMs] = [await run.activeCaller(), renameTurnMs];
    let outcome = await run.retry(() =>
      operations.run(caller, { ...move, recordedAs: run.id }, { waitMs })
    );
    const { id } = outcome.job;
    if (!outcome.isDone) {
      run.report({
        note: `job ${id} is renaming ${what}, and will continue even if the restore is cancelled`,
      });
      await run.save(run.mark);
    }
    while (!outcome.isDone) {
      await run.assertOwned();
      outcome = await run.retry(() => operations.follow(caller, { id, waitMs })).catch((error) => {
        if (!hasCode(error, "conflict")) throw error;
        const text = `Cannot rename ${what}: ${error.message}. Run the restore again to finish it`;
        throw new SkyringError("conflict", text);
      });
    }
    assertNoFailure(outcome.stayed);
    run.report({ note: `renamed ${what}` });
  }
}

/**
 * Whether somebody has changed a file since the restore began, under its name or under one that it
 * had before the restore's renames, which ended at `renamedAt`.
 * @returns undefined if no rename concerns the name
 */
export function isChangedBesideRenames(
  ports: PastPorts,
  { name, renames = [], by, begunAt, renamedAt }: JobRenames & {
    readonly name: string;
    readonly renamedAt: number;
  },
): boolean | undefined {
  if (!renames.some(({ from, to }) => name.startsWith(from) || name.startsWith(to))) {
    return undefined;
  }
  const isMoved = (one: string, other: string): boolean =>
    renames.some((pair) => movedName(one, pair).normalize("NFC") === other);
  const isOwn = (one: string, state: NameState): boolean =>
    state.other === undefined
      ? state.by === undefined && state.isRoutine === true && !hasFile(state) // The trash followed.
      : state.by === by && !state.isCopy &&
        (isMoved(one, state.other) || isMoved(state.other, one));
  const isChanged = (one: string, until: number): boolean =>
    statesAfter(entryOf(ports, one), { at: begunAt, now: ports.now() })
      .some((state) => state.from < until && !isOwn(one, state));
  if (isChanged(name, Infinity)) return true;
  // A move deletes the old marker without naming the new one.
  if (isFolder(name)) return false;
  let former = name;
  for (const { from, to } of renames.toReversed()) {
    if (!former.startsWith(to)) continue;
    former = from + former.slice(to.length);
    if (isChanged(former, renamedAt)) return true;
  }
  return false;
}
