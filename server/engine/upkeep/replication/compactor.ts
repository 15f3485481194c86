// The loop that returns the space of removed blocks to the disk (blocks/store/compaction.ts), at a
// set pace. Bad blocks go to quarantine and are fetched again, as with the scrubber.

import { undefinedIf } from "../../../../shared/base/errors.ts";
import {
  compactBusyBytesPerSecond,
  compactBytesPerSecond,
  MiB,
} from "../../../../shared/base/limits.ts";
import type { BlockFiles } from "../../blocks/store/block_files.ts";
import { getVerified } from "../../blocks/store/verified_store.ts";
import type { Activity } from "../../files/activity.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";

interface CompactorOptions {
  /** Must report quarantined blocks (repair_service.ts), so that repair fetches them again. */
  readonly blocks: BlockFiles;
  readonly activity: Pick<Activity, "busy">;
  readonly clock: Clock;
}

const everyMs = 10_000;

/** Creates the worker that reclaims the space of deleted blocks in segments. @throws never */
export function createCompactor(options: CompactorOptions): WorkerOptions {
  const { blocks, activity, clock } = options;
  let moved = 0;
  const step = async (signal: AbortSignal): Promise<StepReport> => {
    const bytes = await blocks.compact((cid) => undefinedIf("corrupt", getVerified(blocks, cid)));
    moved += bytes ?? 0;
    const yields = activity.busy && !blocks.needsSpace();
    const rate = yields ? compactBusyBytesPerSecond : compactBytesPerSecond;
    await clock.sleep((bytes ?? 0) / rate * 1_000, signal);
    const progress = `${Math.round(moved / MiB)} MiB compacted to reclaim disk space`;
    return { more: bytes !== undefined && !signal.aborted, progress };
  };
  return { name: "compactor", needs: ["isDatabaseChecked"], everyMs, step };
}
