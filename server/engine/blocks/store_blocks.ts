// Stores blocks that come one by one with their CIDs, as in a CAR. They belong to no file yet, and
// the collector leaves them for a while. A name for their root then keeps them for good.

import { Buffer } from "node:buffer";
import { SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { KiB } from "../../../shared/base/limits.ts";
import { digestOf } from "../../../shared/blocks/cid.ts";
import { needPossible } from "../../../shared/upkeep/replication/push_rule.ts";
import { orAborted } from "../../../shared/peer/wait.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";
import { hashBlock } from "./block_hash.ts";
import { shardTakers } from "./place.ts";
import type { PushPorts } from "./push.ts";
import { SentCopies } from "./send_copies.ts";

/** Blocks that are sent at the same time share their fsyncs. */
const sentAtOnce = 64;
/** Limits the memory in use. A block counts as large until it has been read. */
const largeAtOnce = 8;
const smallBytesMax = 32 * KiB;

/** A block as somebody else names it. */
export interface GivenBlock {
  readonly cid: Cid;
  readonly bytes: Uint8Array;
}

/** Reads blocks into memory from `allocate`, which is reused after a block has been stored. */
export type GivenBlocks = (allocate: (bytes: number) => Uint8Array) => AsyncIterable<GivenBlock>;

/**
 * Checks each block and makes its copies.
 * @throws {SkyringError} bad_block, too_few_copies, full; what `blocks` throws
 */
export async function storeBlocks(
  ports: PushPorts,
  blocks: GivenBlocks,
  { replicas, need = 1, signal }: {
    readonly replicas: number;
    /** Leaves become shards of this code, if enough members can take them. */
    readonly need?: number | undefined;
    readonly signal?: AbortSignal | undefined;
  },
): Promise<void> {
  const possible = needPossible({ need, replicas }, shardTakers(ports.ring).roomy);
  const copies = new SentCopies(ports, { replicas, need: possible, signal });
  const allocate = (bytes: number) => ports.buffers?.take(bytes) ?? new Uint8Array(bytes);
  const iterator = blocks(allocate)[Symbol.asyncIterator]();
  const large = new Semaphore(() => largeAtOnce);
  const sendSome = async () => {
    for (;;) {
      const leave = await large.take();
      try {
        copies.signal.throwIfAborted();
        const next = await orAborted(iterator.next(), copies.signal);
        if (next.done) return;
        const { cid, bytes } = next.value;
        assertMatches(next.value);
        if (bytes.length <= smallBytesMax) leave();
        if (await copies.send(copies.add(cid), bytes)) ports.buffers?.free(bytes);
      } finally {
        leave();
      }
    }
  };
  const lanes = Array.from({ length: sentAtOnce }, sendSome);
  try {
    await Promise.all(lanes);
    await orAborted(copies.settle(), copies.signal);
  } finally {
    await copies.stop();
    await Promise.allSettled(lanes);
  }
}

function assertMatches({ cid, bytes }: GivenBlock): void {
  if (Buffer.compare(hashBlock(bytes), digestOf(cid)) === 0) return;
  const text = `Cannot store ${cid}: its content does not match its CID`;
  throw new SkyringError("bad_block", text, { data: { cid } });
}
