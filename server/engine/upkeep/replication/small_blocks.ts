// Schedules the repair of many small blocks. Fetched one by one, each would cost a round trip, a
// seek on the source and an fsync here. Instead, each source delivers batches in the order of its
// own disk, and skips the blocks that another source has taken. So a faster source delivers more.

import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { haveCidsMax, KiB } from "../../../../shared/base/limits.ts";
import { isShardId } from "../../../../shared/blocks/shard_id.ts";
import type { Sourced } from "../../../../shared/upkeep/replication/plan.ts";
import { smallBlockBytesMax } from "../../../../shared/upkeep/replication/repair_window.ts";
import { forEachConcurrent, Semaphore } from "../../../platform/work/semaphore.ts";
import type { WantedBlock } from "./references/wanted.ts";

/** A block to repair, with its holders. */
export type RepairJob = Sourced<WantedBlock, NodeId>;

export interface SmallBlockPorts {
  /** The blocks' positions on a source's disk; undefined if the source does not report them. */
  readonly locate: (source: NodeId, cids: readonly Cid[]) => Promise<readonly number[] | undefined>;
  /** Fetches and stores a batch. @returns the jobs whose blocks the source did not deliver */
  readonly fetch: (source: NodeId, batch: readonly RepairJob[]) => Promise<readonly RepairJob[]>;
  readonly shouldContinue: () => boolean;
}

const batchMax = { blocks: 32, bytes: 256 * KiB } as const;
/** These leave half of a peer's pending requests, and of the store's write queue, to users. */
const runningBatchesMax = { perSource: 4, total: 12 } as const;
/** One query for positions travels while the source answers another. */
const runningQueriesMax = 2;

/**
 * Repairs the small blocks among `jobs`, if there are enough for a batch.
 * @returns the remaining jobs, including the failed ones @throws as the ports
 */
export async function fetchSmallBlocks(
  jobs: readonly RepairJob[],
  ports: SmallBlockPorts,
): Promise<readonly RepairJob[]> {
  const small = jobs.filter(({ block: { cid, bytes } }) =>
    bytes > 0 && bytes <= smallBlockBytesMax && !isShardId(cid)
  );
  if (small.length < batchMax.blocks) return jobs;
  const remaining = new Set(jobs);
  const running = new Semaphore(() => runningBatchesMax.total);
  const sources = new Set(small.flatMap(({ holders }) => holders));
  await forEachConcurrent(sources, sources.size, async (source) => {
    const held = small.filter(({ holders }) => holders.includes(source));
    // A slow source must not delay the repair once the others have taken all its blocks.
    const shouldContinue = () => ports.shouldContinue() && held.some((job) => remaining.has(job));
    const sorted = await sortByPosition(held, { ...ports, source, shouldContinue });
    const batches = claimBatches(sorted, remaining);
    await forEachConcurrent(batches, runningBatchesMax.perSource, async (batch) => {
      const failed = await running.run(() =>
        ports.shouldContinue() ? ports.fetch(source, batch) : batch
      );
      for (const job of failed) remaining.add(job);
      // A source that delivers nothing must leave the other blocks to the other sources.
      if (failed.length === batch.length) batches.return();
    });
  });
  return [...remaining];
}

async function sortByPosition(
  jobs: readonly RepairJob[],
  { locate, source, shouldContinue }: SmallBlockPorts & { readonly source: NodeId },
): Promise<readonly RepairJob[]> {
  const pages = Map.groupBy(jobs, (_, index) => Math.floor(index / haveCidsMax));
  const located: { readonly job: RepairJob; readonly position: number }[] = [];
  let hasFailed = false;
  await forEachConcurrent(pages.values(), runningQueriesMax, async (page) => {
    const cids = page.map(({ block }) => block.cid);
    const positions = !hasFailed && shouldContinue() ? await locate(source, cids) : undefined;
    if (positions === undefined) hasFailed = true;
    else located.push(...page.map((job, index) => ({ job, position: positions[index] ?? 0 })));
  });
  if (hasFailed) return jobs;
  return located.sort((one, other) => one.position - other.position).map(({ job }) => job);
}

/** Yields the jobs that are still in `remaining`, and removes them from it. */
function* claimBatches(
  jobs: readonly RepairJob[],
  remaining: Set<RepairJob>,
): Generator<readonly RepairJob[], void> {
  let batch: RepairJob[] = [];
  let bytes = 0;
  for (const job of jobs) {
    if (!remaining.delete(job)) continue;
    batch.push(job);
    bytes += job.block.bytes;
    if (batch.length < batchMax.blocks && bytes < batchMax.bytes) continue;
    yield batch;
    [batch, bytes] = [[], 0];
  }
  if (batch.length > 0) yield batch;
}
