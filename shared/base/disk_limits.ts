// Limits of the database and of the block store, each with its reason.

import { assert } from "./assert.ts";
import { burstWaitMs, GiB, KiB, MiB, valueBytesMax } from "./limits.ts";

/** Statements of one transaction. Copying them to the worker stops the sender for a moment. */
export const transactionStatementsMax = 4_000;
/** Bytes of the parameters of one transaction: one large value and its rows. */
export const transactionBytesMax = 8 * MiB;
/** Transactions share one commit up to these limits. More wait for the next commit. */
export const commitStatementsMax = 4_000;
export const commitBytesMax = 8 * MiB;
/** The memory that a commit is passed in. It also has room for the texts of new statements. */
export const commitMemoryBytes = 2 * commitBytesMax;
/** Writes that wait for a commit. More are refused as busy. */
export const queuedStatementsMax = 200_000;
export const queuedBytesMax = 64 * MiB;
/** Different SQL texts in one process. Values must be parameters, not part of the text. */
export const sqlTextsMax = 1_000;
/** A database up to this size is checked at every start, which takes 0.3 s once it is cached. */
export const checkBytesMax = 256 * MiB;

/** The store begins a new segment at this size. Compaction rewrites at most this much at once. */
export const segmentBytesMax = 128 * MiB;
/** The maximum size of one write to a segment file. A fast disk gets one fsync per write. */
export const appendBytesMax = 4 * MiB + 64 * KiB;
/**
 * The maximum bytes per fsync on a hard disk. With batches of this size, the disk spends 85% of its
 * time writing data.
 */
export const syncGroupBytesMax = 32 * MiB + 64 * KiB;
/** The store rewrites a segment when more than this share of it belongs to no block. */
export const segmentWasteShare = 1 / 3;
/** The share while the disk is short of space. Even the reserve has enough room for that. */
export const segmentWasteShareFull = 1 / 16;
/** Segments kept open for reading. */
export const openSegmentsMax = 64;
/** Puts that wait or are under way, in blocks and in bytes. More are refused as busy. */
export const putsWaitingMax = 1_024;
export const putsWaitingBytesMax = 96 * MiB;
/** Rows of new blocks share a commit. They wait at most this long, or until this many wait. */
export const newRowsWaitMs = 250;
export const newRowsAtOnce = 256;
/** Few large blocks arrive in that time, so their rows wait for a pause, but at most this long. */
export const largeRowsWaitMs = 5_000;
export const largeRowsPauseMs = 2 * burstWaitMs;
/** A lease or verification of a block that lies further in the future comes from a wrong clock. */
export const blockTimeAheadMsMax = 3_600_000;
/** Bad blocks kept for inspection; the oldest go first. */
export const quarantinedBlocksMax = 256;
/** How often a node checks a full disk: another program may have made room. */
export const reserveRetryMs = 5_000;
/** A file of this size is deleted when the disk is full, so that deletes still work. */
export const diskReserveBytes = 16 * MiB;

assert(transactionBytesMax <= queuedBytesMax, "a transaction must fit the queue");
assert(transactionBytesMax <= commitBytesMax, "a transaction must fit a commit");
assert(valueBytesMax < transactionBytesMax, "a value must fit a transaction");

/** The capacity of a node without `--capacity`. */
export const capacityDefaultBytes = 10 * GiB;
