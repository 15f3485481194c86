// One run of `backup`. It writes the list of all records, and fetches only the blocks that the
// backup lacks.
//
// Days can pass between listing a file and copying it, and by then the pool may have collected that
// version. So if content is missing, the run lists the pool again, and saves its newer state.

import { savedRecordsAnswer } from "../../shared/api/backup_answers.ts";
import { lacksContent } from "../../shared/names/key_record.ts";
import { backupApi } from "../../shared/api/endpoints/backup_endpoints.ts";
import { hasCode, messageOf } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { MiB } from "../../shared/base/limits.ts";
import { counted } from "../../shared/base/words.ts";
import { codecOf } from "../../shared/blocks/cid.ts";
import { readShape } from "../../web/client/answer_shape.ts";
import { pathFor } from "../../web/client/api_call.ts";
import { batchesOf, blocksOf, type DagBlock } from "../engine/blocks/dag_blocks.ts";
import type { BackupWriter, RunTotals } from "../engine/upkeep/rescue/backup_port.ts";
import {
  allContentsOf,
  recordOfJson,
  type SavedRecord,
} from "../engine/upkeep/rescue/saved_record.ts";
import { forEachConcurrent, Semaphore } from "../platform/work/semaphore.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import type { BackupPorts, BackupProgress } from "./backup_ports.ts";
import { discardPiece } from "../platform/net/sockets/socket_buffers.ts";
import { PoolBlocks } from "../transfer/pool_blocks.ts";
import { RecordCounts } from "./record_counts.ts";
import type { OwnSnapshot } from "./own_snapshot.ts";
import { answersOf } from "./pool_pages.ts";
import { LatestRecords } from "../engine/upkeep/rescue/latest_records.ts";
import type { Content } from "../../shared/upkeep/replication/contents.ts";
import { nextTurn } from "../platform/work/clock.ts";
import { DiskMap } from "./disk_map.ts";
import { addToTotals, fileCountOf, type FileTotals } from "../engine/upkeep/rescue/run_totals.ts";

/** What a run is to do. */
export interface RunOrder {
  readonly writer: BackupWriter;
  /** The path or URL of the backup. */
  readonly name: string;
  readonly own: OwnSnapshot;
  /** About how many bytes the pool has, for the progress bar. */
  readonly poolBytes: number;
  /** The time of the run. */
  readonly at: number;
  /** The lineage of the pool. */
  readonly lineage: string | undefined;
  /** The totals of the last run, if another pool has made it. */
  readonly foreign: RunTotals | undefined;
}

/** What a run has done. */
export interface RunResult {
  readonly counts: RecordCounts;
  readonly totals: RunTotals;
  readonly fetched: { blocks: number; bytes: number };
}

interface Run extends BackupPorts, RunOrder, RunResult {
  readonly totals: FileTotals & { failed: number };
  /** Why the pool could not supply some content, by its root. */
  readonly missing: DiskMap;
  /** The roots that this pass has seen. `poolBytes` counts the content of identical files once. */
  readonly seen: DiskMap;
  readonly pool: PoolBlocks;
  readonly largeFiles: Semaphore;
  /** Stops the files that are waiting, so that they do not time out one after another. */
  readonly failed: AbortController;
  /** Blocks on their way, which two files may share. */
  readonly fetching: Map<Cid, Promise<Uint8Array>>;
  /** Bytes of those blocks. */
  readonly room: Semaphore;
  /** The progress of the current pass: one listing of the pool, with the copying of its blocks. */
  progress: BackupProgress;
}

/** Reports bytes that the backup already has. */
type OnSkip = (bytes: number) => void;

/** How old the pool's own records may be when a run ends, and in a checkpoint. */
const ownAgeMsMax = { run: 60_000, checkpoint: 6 * 3_600_000 };
const passesMax = 3;
/** Large files take turns, so that each finishes early, and its blocks share few packs. */
const largeFilesAtOnce = 2;
/** Enough to fill the requests for small blocks. */
const recordsAtOnce = 512;
/** Blocks of one file that are worked on at the same time. */
const blocksAtOnce = 8;
const roomBytes = 8 * MiB;

/** Copies the pool. @throws {CliFailure}, and as the client and the writer */
export async function runBackup(ports: BackupPorts, order: RunOrder): Promise<RunResult> {
  await requireRestored(ports, order);
  const { own } = order;
  await own.refresh(ownAgeMsMax.run);
  using missing = new DiskMap();
  using seen = new DiskMap();
  const run: Run = {
    ...ports,
    ...order,
    pool: new PoolBlocks(ports.client),
    largeFiles: new Semaphore(() => largeFilesAtOnce),
    counts: new RecordCounts(ports),
    totals: { files: 0, bytes: 0, failed: 0 },
    missing,
    seen,
    failed: new AbortController(),
    fetching: new Map(),
    room: new Semaphore(() => roomBytes),
    fetched: { blocks: 0, bytes: 0 },
    progress: startPass({ ...ports, ...order }),
  };
  const { counts, fetched } = run;
  const totals = () => ({ ...run.totals, failed: counts.failures, pool: order.lineage });
  await order.writer.write({
    at: order.at,
    pages: savedPages(run),
    get own() {
      return own.lines.keys();
    },
    get keys() {
      return own.keys;
    },
    totals,
    onStored: (bytes) => run.progress.add(bytes),
  }).finally(() => run.progress.end());
  counts.own = own.lines.size;
  return { counts, totals: totals(), fetched };
}

function startPass({ startProgress, poolBytes }: BackupPorts & RunOrder): BackupProgress {
  return startProgress("backing up", poolBytes || undefined);
}

/**
 * The records of the pool, after all their blocks. The listing can repeat a rename's target, but
 * readers of a run expect each name once.
 */
async function* savedPages(run: Run): AsyncGenerator<readonly SavedRecord[]> {
  const { missing, own, counts } = run;
  for (let pass = 1;; pass++) {
    using records = new LatestRecords();
    // Content that was missing may be back, for example after a node has restarted.
    using missingBefore = new DiskMap();
    for (const cid of missing.keys()) missingBefore.add(cid);
    missing.clear();
    run.seen.clear();
    await copyListing(run, records);
    if (pass < passesMax && missing.keys().some((cid) => !missingBefore.has(cid))) {
      run.progress.end();
      run.progress = startPass(run);
      continue;
    }
    await own.refresh(ownAgeMsMax.run);
    // Warnings follow, which must not share a line with the progress bar.
    if (missing.size + own.unreadable.size > 0) run.progress.end();
    for (const name of own.unreadable.keys()) {
      counts.fail(name, "its content is missing from the pool");
    }
    for await (const page of batchesOf(ReadableStream.from(records.all()))) {
      for (const record of page) countRecord(run, record);
      yield page;
    }
    return;
  }
}

/** Lists the pool into `records`, and copies their blocks. */
async function copyListing(run: Run, records: LatestRecords): Promise<void> {
  const listed = new RecordCounts(run);
  let count = 0;
  const pages = answersOf(
    run,
    (page) => pathFor(backupApi.listBackupRecords, { query: { renames: true, ...page } }),
  );
  for await (const answer of pages) {
    const page = readShape(savedRecordsAnswer, answer).items.map(recordOfJson);
    await forEachConcurrent(page, recordsAtOnce, (record) => saveBlocks(run, record));
    count += page.length;
    for (const record of page) {
      listed.add(record);
      records.add(record);
    }
    run.progress.label(listed.text());
  }
  // The next restore would take this empty list.
  if (count === 0 && run.writer.hasContent) {
    const text =
      `Cannot back up: the pool is empty, but ${run.name} is not. To restore the pool, run ` +
      "this command with --restore";
    throw new CliFailure(exitCodes.failed, text);
  }
}

/**
 * Refuses a new pool that nobody has restored yet, whose run the next restore would take. It comes
 * before any copying, or a second attempt would find that pool's content in the backup.
 */
async function requireRestored(ports: BackupPorts, order: RunOrder): Promise<void> {
  const { foreign, writer, name } = order;
  if (foreign === undefined) return;
  const has = (cid: Cid) => writer.has(cid);
  const { doubt, isEmpty } = await compareWithPool(ports, { foreign, has });
  // An empty pool is refused later, whoever made the last run.
  if (isEmpty || doubt === undefined) return;
  const text = `Cannot back up: the last run in ${name} ${doubt}. To recover those files, run ` +
    "this command with --restore. To back up this pool, use a new target, or add --force; a " +
    "later --keep then prunes the other pool's runs";
  throw new CliFailure(exitCodes.failed, text);
}

/** Compares another pool's run with this pool. `doubt` is set if this pool lacks most of it. */
export async function compareWithPool(
  ports: BackupPorts,
  { foreign, has }: { readonly foreign: RunTotals; readonly has: (cid: Cid) => boolean },
): Promise<{ readonly isEmpty: boolean; readonly doubt: string | undefined }> {
  let [isEmpty, files] = [true, 0];
  const pages = answersOf(ports, (query) => pathFor(backupApi.listBackupRecords, { query }));
  for await (const answer of pages) {
    for (const record of readShape(savedRecordsAnswer, answer).items.map(recordOfJson)) {
      isEmpty = false;
      if (record.key.kind !== "file" || record.value.deleted) continue;
      // A run that does not name its pool may be of this one, so then only the number counts.
      if (allContentsOf(record).some(({ cid }) => has(cid)) || foreign.pool === undefined) files++;
    }
  }
  const count = counted(fileCountOf(foreign), "file");
  const doubt = `has ${count} from another pool, and this pool lacks ${
    fileCountOf(foreign) === 1 ? "it" : "most of them"
  }`;
  return { isEmpty, doubt: 2 * files < foreign.files ? doubt : undefined };
}

async function saveBlocks(run: Run, record: SavedRecord): Promise<void> {
  if (lacksContent(record)) return;
  const { writer, missing } = run;
  const contents = allContentsOf(record);
  for (const content of contents) {
    if (missing.has(content.cid)) continue;
    // A short key keeps the table small, and a collision would only affect the progress bar.
    const isDuplicate = !run.seen.add(content.cid.slice(-12));
    const onSkip = (bytes: number): void => run.progress.skip(isDuplicate ? 0 : bytes);
    try {
      if (codecOf(content.cid) === "raw") await saveLeaf(run, content, onSkip);
      else if (writer.contents?.isWhole(content)) onSkip(content.size);
      else if (content.size <= roomBytes) await saveTree(run, content, onSkip);
      else await run.largeFiles.run(() => saveTree(run, content, onSkip));
    } catch (error) {
      // A lost block costs one file. A pool that does not answer ends the run.
      if (!isLoss(error)) {
        run.failed.abort(error);
        throw error;
      }
      missing.add(content.cid, messageOf(error));
    }
  }
  if (contents.some(({ cid }) => missing.has(cid))) return;
  if (writer.earlier.checkpoint !== undefined) await run.own.refresh(ownAgeMsMax.checkpoint);
  await writer.noteSaved?.(record);
}

function isLoss(error: unknown): boolean {
  return hasCode(error, "unavailable", "not_found", "corrupt", "bad_block");
}

async function saveTree(run: Run, content: Content, onSkip: OnSkip): Promise<void> {
  const { writer } = run;
  const tracker = writer.contents?.track(content);
  const loadInner = async (cid: Cid) => {
    const bytes = writer.inner(cid) ?? await fetchBlock(run, { cid });
    tracker?.add(cid);
    return bytes;
  };
  const blocks = blocksOf({ root: content.cid, size: content.size }, loadInner);
  for await (const batch of batchesOf(blocks)) {
    run.signal.throwIfAborted();
    const wanted: DagBlock[] = [];
    for (const leaf of batch.filter((block) => block.kind === "leaf")) {
      if (tracker?.add(leaf.cid)) onSkip(leaf.size);
      else wanted.push(leaf);
    }
    await forEachConcurrent(wanted, blocksAtOnce, (leaf) => saveLeaf(run, leaf, onSkip));
    for (const { cid } of wanted) tracker?.add(cid);
    // Blocks that the backup has need no I/O, but the timer that renews the lock must still run.
    if (content.size > roomBytes) await nextTurn();
  }
  tracker?.finish();
}

function countRecord({ counts, totals, missing }: Run, record: SavedRecord): void {
  const { name } = record.key;
  if (lacksContent(record)) return counts.fail(name, "its value is missing from the pool");
  const contents = missing.size > 0 ? allContentsOf(record) : [];
  const [failure] = contents.flatMap(({ cid }) => missing.get(cid) ?? []);
  if (failure !== undefined) return counts.fail(name, failure);
  counts.add(record);
  addToTotals(totals, record);
}

async function saveLeaf(
  run: Run,
  leaf: { readonly cid: Cid; readonly size: number },
  onSkip: OnSkip,
): Promise<void> {
  const { writer } = run;
  if (writer.has(leaf.cid)) return onSkip(leaf.size);
  const leave = await run.room.take(leaf.size);
  try {
    // Another file may have brought it while this one waited.
    if (writer.has(leaf.cid)) return;
    const bytes = await fetchBlock(run, leaf);
    // A block of another codec may also be an inner block, which another file is about to read.
    if (codecOf(leaf.cid) === "raw") discardPiece(bytes);
  } finally {
    leave();
  }
}

function fetchBlock(
  { pool, writer, fetching, fetched, failed }: Run,
  { cid, size = 0 }: { readonly cid: Cid; readonly size?: number },
): Promise<Uint8Array> {
  async function fetchOnce(): Promise<Uint8Array> {
    failed.signal.throwIfAborted();
    const bytes = await pool.fetch(cid, size);
    if (writer.has(cid)) return bytes;
    await writer.add(cid, bytes);
    fetched.blocks++;
    fetched.bytes += bytes.length;
    return bytes;
  }
  const work = fetching.get(cid) ?? fetchOnce().finally(() => fetching.delete(cid));
  fetching.set(cid, work);
  return work;
}
