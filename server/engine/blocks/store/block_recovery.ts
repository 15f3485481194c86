// Adds missing rows before the block store opens. After a crash the last few groups of blocks have
// no rows; after the loss of the database, or damage to the index, no block has one. These blocks
// count as held but never verified, so a rebuilt index starts a scrub at once.

import { syncGroupBytesMax } from "../../../../shared/base/disk_limits.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import { ProgressMeter } from "../../../../shared/base/progress_meter.ts";
import { codecOf } from "../../../../shared/blocks/cid.ts";
import { isShardId } from "../../../../shared/blocks/shard_id.ts";
import { rewriteTail } from "../../../platform/disk/cache_recovery.ts";
import { readAt } from "../../../platform/disk/durable_file.ts";
import { syncFolder } from "../../../platform/work/system.ts";
import { pointOfShard, shardHeaderBytes } from "../shards/shard_format.ts";
import { clearDoomedLists, listDoomedLists, listSegments, usedOf } from "./segment_rows.ts";
import {
  addBlock,
  type BlockEntry,
  countPoints,
  deleteScrubState,
  markIndexed,
  readIndexed,
  readTotals,
  replaceBlock,
} from "./block_index.ts";
import { openFolders, type StoreDisk } from "./block_paths.ts";
import type { Statement } from "../../../platform/disk/database.ts";
import { emptyIndex, isIndexIntact } from "./index_damage.ts";
import { adoptLooseFiles, looseFolders } from "./loose_blocks.ts";
import {
  type FoundRecord,
  offsetOf,
  placeAt,
  recordHeaderBytes,
  scanRecords,
  segmentOf,
} from "./segment_format.ts";
import { type ListEntry, readSegmentList, removeSegmentList } from "./segment_list.ts";
import type { SegmentEnd } from "./segment_writer.ts";
import { DirectReader } from "../../../platform/disk/direct_reader.ts";
import { blockBytesMax } from "../../../../shared/base/limits.ts";
import { discardFoundBlocks, rebuildSorted } from "./sorted_rebuild.ts";
import { matches } from "./verified_store.ts";

const entriesAtOnce = 500;
/** Stands in the index while loose files are being entered: after a crash, that begins again. */
const adoptingLoose = -1n;
/** The index of fewer segments stays in the page cache, so the order of its rows is irrelevant. */
const sortedSegmentsMin = 64;
const progressEveryMs = 30_000;

/** Segments that are read in turn, lowest first. */
interface SegmentPass {
  readonly segments: readonly number[];
  readonly onProgress: (progress: string) => void;
}

/**
 * Makes the index match the segments.
 * @returns where to append next
 * @throws {SkyringError} as Database; disk errors as they are
 */
export async function recoverBlocks(
  recovery: StoreDisk,
  onProgress: (progress: string) => void = () => {},
): Promise<SegmentEnd> {
  const { database, paths } = recovery;
  const segments = await openFolders(paths);
  // Fsync the directory, in case the previous process was killed just after creating a segment.
  if (segments.length > 0) await syncFolder(paths.segments);
  if (database.wasChecked && !isIndexIntact(database)) {
    onProgress("the index is damaged; reading all segments");
    await emptyIndex(database);
  }
  const marked = readIndexed(database);
  const isLost = marked === adoptingLoose ||
    (marked === 0n && readTotals(database).blocks === 0);
  if (isLost && (await looseFolders(paths)).length > 0) {
    await database.write([markIndexed(adoptingLoose)]);
    await adoptLooseFiles(recovery);
    await database.write([markIndexed(0n)]);
  }
  if (isLost && segments.length >= sortedSegmentsMin && readTotals(database).blocks === 0) {
    // The newest two segments need the extra care below.
    await enterSorted(recovery, { segments: segments.slice(0, -2), onProgress });
  }
  await discardFoundBlocks(database);
  await removeDoomedLists(recovery);
  const report = reportProgress(recovery, { segments, onProgress });
  const indexed = readIndexed(database);
  const known = new Set(listSegments(database).map(({ id }) => id));
  const removable = new Set(segments.filter((id) => !known.has(id)));
  let last: SegmentEnd | undefined;
  for (const segment of segments) {
    const isBack = !known.has(segment) && segment <= segmentOf(indexed);
    if (isBack) await enterAgain(recovery, segment);
    if (segment >= segmentOf(indexed)) {
      report(segment);
      const from = segment === segmentOf(indexed) ? offsetOf(indexed) : 0;
      // After a failed fsync, the end of a segment may exist only in the page cache, so write it to
      // disk again. Older segments need this too, since an earlier recovery may have left one
      // unflushed. When the whole index is rebuilt, only the newest two segments are rewritten.
      const trustsCache = isLost && !segments.slice(-2).includes(segment);
      if (!trustsCache && !await rewriteLastGroup(paths.segment(segment), from)) {
        removable.delete(segment); // a later start may read its skipped records
      }
      last = await enterRecords(recovery, { segment, end: from, trustsCache });
    }
  }
  // Compaction never sees a segment without a row, such as one whose only record is torn.
  const openSegment = segmentOf(readIndexed(database));
  for (const id of removable) {
    if (id >= openSegment || usedOf(database, id) > 0) continue;
    await removeSegmentList(paths.segment(id));
    await Deno.remove(paths.segment(id));
  }
  // Nothing is appended after a torn record, or in a file that has become shorter.
  return last ?? { segment: Math.max(segmentOf(indexed), segments.at(-1) ?? 0) + 1, end: 0 };
}

async function enterSorted(disk: StoreDisk, pass: SegmentPass): Promise<void> {
  const { database, paths, now } = disk;
  const report = reportProgress(disk, pass);
  await rebuildSorted({
    database,
    segments: pass.segments,
    *entriesOf(segment) {
      report(segment);
      using file = Deno.openSync(paths.segment(segment));
      for (const record of readSegmentList(paths.segment(segment), file) ?? scanRecords(file, 0)) {
        yield entryOf(record, { file, segment, at: now() });
      }
    },
    onProgress: pass.onProgress,
  });
}

/** Returns a function to call before each segment is read. A short pass reports nothing. */
function reportProgress(
  { now }: StoreDisk,
  { segments, onProgress }: SegmentPass,
): (segment: number) => void {
  const meter = new ProgressMeter(now);
  let reportedAt = now();
  return (segment) => {
    if (Math.abs(now() - reportedAt) < progressEveryMs) return;
    reportedAt = now();
    onProgress(meter.describe(segments.indexOf(segment) / segments.length));
  };
}

async function removeDoomedLists({ database, paths }: StoreDisk): Promise<void> {
  const doomed = listDoomedLists(database);
  for (const id of doomed) await removeSegmentList(paths.segment(id));
  if (doomed.length > 0) await undefinedIf("metadata_full", database.write([clearDoomedLists]));
}

/**
 * Rewrites and flushes the unindexed end of a segment, which a failed fsync may have left only in
 * the page cache. The writer stops at such a failure, so only its last group commit is affected.
 * @returns false if the disk is too full for that
 */
async function rewriteLastGroup(path: string, indexedBytes: number): Promise<boolean> {
  const { size } = await Deno.stat(path);
  return size <= indexedBytes ||
    await rewriteTail(path, Math.min(size - indexedBytes, syncGroupBytesMax));
}

/** Verifies a block on disk with direct I/O. Returns true if direct I/O is unavailable. */
async function isOnDisk(
  reader: DirectReader,
  path: string,
  { cid, bytes, end }: FoundRecord,
): Promise<boolean> {
  const content = new Uint8Array(bytes);
  return await reader.read({ path, offset: end - bytes, bytes }, content)
    .then((wasRead) => !wasRead || matches(cid, content), () => false);
}

/**
 * Enters the blocks of a segment that an earlier start missed, unless repair has brought them
 * meanwhile.
 */
async function enterAgain({ database, paths, now }: StoreDisk, segment: number): Promise<void> {
  using file = await Deno.open(paths.segment(segment));
  const rows: Statement[] = [];
  for (const record of readSegmentList(paths.segment(segment), file) ?? scanRecords(file, 0)) {
    if (rows.length === 0) rows.push(deleteScrubState);
    const entry = entryOf(record, { file, segment, at: now() });
    rows.push(...countPoints([entry]), addBlock(entry));
    if (rows.length >= entriesAtOnce) await database.write(rows.splice(0));
  }
  await database.write(rows);
}

function entryOf(
  { cid, bytes, offset, point }: FoundRecord & ListEntry,
  { file, segment, at }: {
    readonly file: Deno.FsFile;
    readonly segment: number;
    readonly at: number;
  },
): BlockEntry {
  const kind = codecOf(cid) === "raw" ? "leaf" : "inner";
  const place = placeAt(segment, offset);
  const shard = isShardId(cid)
    ? { point: point ?? pointOfShard(readAt(file, offset + recordHeaderBytes, shardHeaderBytes)) }
    : {};
  return { cid, kind, bytes, place, touchedAt: at, verifiedAt: 0, ...shard };
}

/**
 * Enters all complete records after `end`.
 * @returns where to append next if this segment is the last
 */
async function enterRecords(
  { database, paths, now }: StoreDisk,
  { segment, end: from, trustsCache }: SegmentEnd & { readonly trustsCache: boolean },
): Promise<SegmentEnd> {
  using file = await Deno.open(paths.segment(segment), { read: true, write: true });
  const { size } = await file.stat();
  if (size > from) await file.syncData();
  let end = from;
  const rows: Statement[] = [];
  const enter = () => database.write([...rows.splice(0), markIndexed(placeAt(segment, end))]);
  const reader = new DirectReader(blockBytesMax);
  const listed = from === 0 ? readSegmentList(paths.segment(segment), file) : undefined;
  for (const record of listed ?? scanRecords(file, from)) {
    // Rejected pages stay unwritten if the disk was too full for the rewrite. Skipping their record
    // also closes the segment, so that no new block shares such a page.
    const isSuspect = !trustsCache && record.end > size - syncGroupBytesMax;
    if (isSuspect && !await isOnDisk(reader, paths.segment(segment), record)) continue;
    const entry = entryOf(record, { file, segment, at: now() });
    rows.push(...countPoints([entry]), ...replaceBlock(entry));
    end = record.end;
    if (rows.length >= entriesAtOnce) await enter();
  }
  if (rows.length > 0) await enter();
  return end === size ? { segment, end } : { segment: segment + 1, end: 0 };
}
