// Lists the blocks of a file in the order of the block index. Looking them up in file order would
// cost a seek for each block, instead of one for each page of the index.

import type { Cid } from "../../../shared/base/ids.ts";
import { storedIdOf } from "../../../shared/blocks/shard_id.ts";
import { reportProgress } from "../../platform/work/work_progress.ts";
import type { FetchPorts } from "./block_fetcher.ts";
import { CopyLedger } from "./copies.ts";
import { blocksOf } from "./dag_blocks.ts";
import { fetchBlock } from "./pull.ts";

interface ListedFile {
  readonly cid: Cid;
  readonly size: number;
  readonly need: number;
  readonly signal: AbortSignal | undefined;
}

/**
 * Yields the stored IDs of a file's blocks, in batches that fit one query.
 * @throws as fetchBlock(); the signal's reason, even after the last batch
 */
export async function* idsInHashOrder(
  ports: FetchPorts,
  { cid: root, size, need, signal }: ListedFile,
): AsyncGenerator<Cid[]> {
  const finishStep = (): void => {
    signal?.throwIfAborted();
    reportProgress(signal);
  };
  const loadInner = (cid: Cid): Promise<Uint8Array> =>
    fetchBlock(ports, cid, { signal }).finally(finishStep);
  const ledger = new CopyLedger(1);
  for await (const { cid } of blocksOf({ root, size }, loadInner)) {
    ledger.add(storedIdOf(cid, need));
  }
  for (const rows of ledger.batches()) {
    yield rows.map((row) => ledger.cidAt(row));
    finishStep();
  }
}
