// A backup in a folder without encryption: format 1. It has the form of a data folder without a
// database, so `rescue` reads it like one.
//
//   skyring-backup              says what the folder is
//   blocks/segments/N           blocks (segment_format.ts); a closed segment never changes
//   blocks/segments/N.open      marks a segment that was not synced, so its blocks are checked
//   blocks/lists/N.list         optional: the blocks in a closed segment (segment_list.ts)
//   snapshots/TIME.records      the records of one run (record_file.ts)
//   snapshots/TIME.own          the pool's own records of that run, one JSON object a line
//   snapshots/TIME.keys         what opens those, as JSON; only in runs of a pool without a secret
//
// Invariants: nothing is ever removed. The records of a run get their name after its blocks are on
// disk.

import { Buffer } from "node:buffer";
import { join } from "node:path";
import * as v from "valibot";
import { poolKeysShape } from "../../shared/api/backup_answers.ts";
import { segmentBytesMax } from "../../shared/base/disk_limits.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { createBlockPaths } from "../engine/blocks/store/block_paths.ts";
import { headerOf, recordHeaderBytes } from "../engine/blocks/store/segment_format.ts";
import type {
  Backup,
  BackupWriter,
  NewRun,
  OnDamage,
  RunTotals,
  SavedRun,
} from "../engine/upkeep/rescue/backup_port.ts";
import { FoundBlocks } from "../engine/upkeep/rescue/found_blocks.ts";
import {
  noFindings,
  readRecordFile,
  recordFilesIn,
  writeRecordFile,
} from "../engine/upkeep/rescue/record_file.ts";
import { blocksFolder } from "../platform/disk/disk_space.ts";
import { namesIn, readIfThere, writeAll, writeDurably } from "../platform/disk/durable_file.ts";
import { syncFile, syncFolder } from "../platform/work/system.ts";
import { type FolderLock, lockFolder } from "../platform/disk/folder_lock.ts";
import { Semaphore } from "../platform/work/semaphore.ts";
import { misuse } from "../command/cli_failure.ts";
import type { Pace } from "../platform/work/pace.ts";
import { flushFiles, flushNames } from "../platform/disk/flush.ts";
import { runsByTime } from "../../shared/formats/v0_5/backup_runs.ts";
import { nextTurn } from "../platform/work/clock.ts";
import { addToTotals } from "../engine/upkeep/rescue/run_totals.ts";
import { KiB } from "../../shared/base/limits.ts";
import { ifExists } from "../platform/disk/disk_errors.ts";
import {
  listedRecordsMax,
  type ListEntry,
  removeSegmentList,
  writeSegmentList,
} from "../engine/blocks/store/segment_list.ts";

const markFile = "skyring-backup";
const markText = "A backup of a Skyring pool, format 1.\n" +
  "Fill a new pool:     skyring backup --restore FOLDER\n" +
  "Copy the files out:  skyring rescue FOLDER --to DIR\n";

const keysJson = v.pipe(v.string(), v.parseJson(), poolKeysShape);

interface WriterOptions {
  readonly pace: Pace | undefined;
  /** The latest of all known clocks. */
  readonly now: number;
  /** Whether to read every block's header, instead of the lists of the segments. */
  readonly readsHeaders: boolean;
}

interface OpenSegment {
  readonly file: Deno.FsFile;
  readonly path: string;
  readonly entries: ListEntry[];
  end: number;
}

/** Whether a folder is such a backup. */
export function isPlainBackup(folder: string): boolean {
  return namesIn(folder).includes(markFile);
}

/** Opens a backup to read it. Any other folder has no runs. @throws system errors */
export function readPlainBackup(folder: string, now: number): Backup {
  const { pathOf, ...runs } = runsIn(folder, now);
  const blocks = new FoundBlocks();
  return {
    name: folder,
    isAbsent: namesIn(folder).length === 0,
    ...runs,
    open: (at, onDamage) => {
      for (const { path, isOpen } of segmentsIn(folder)) {
        blocks.addSegment(path, { checks: isOpen });
      }
      return openRun(pathOf(at), { blocks, onDamage });
    },
    [Symbol.dispose]: () => blocks[Symbol.dispose](),
  };
}

/** Locks a backup, or makes one in an empty folder. @throws {SkyringError} bad_setting, locked */
export async function writePlainBackup(
  folder: string,
  options: WriterOptions,
): Promise<BackupWriter> {
  // A folder counts as empty if it has only lost+found and the leftovers of an interrupted set-up.
  const ignored = ["lost+found", "lock", `${markFile}.new`];
  const isEmpty = namesIn(folder).every((name) => ignored.includes(name));
  if (!isEmpty && !isPlainBackup(folder)) {
    throw misuse(
      `Cannot back up to ${folder}: expected an earlier backup, or a new or empty folder`,
    );
  }
  const lock = await lockFolder(folder);
  try {
    if (isEmpty) await writeDurably(join(folder, markFile), markText, { mode: 0o644 });
    // Flush the segment files that a killed backup left open. This backup reuses the blocks in
    // those files, which may so far be only in the page cache.
    await flushFiles(segmentsIn(folder).filter(({ isOpen }) => isOpen).map(({ path }) => path));
    const writer = new FolderWriter(lock, options);
    await writer.findBlocks(options);
    return writer;
  } catch (error) {
    await lock.release();
    throw error;
  }
}

function runsIn(
  folder: string,
  now: number,
): BackupWriter["earlier"] & { pathOf(at: number): string } {
  const found = (isPlainBackup(folder) ? recordFilesIn(folder) : [])
    .map((file) => ({ ...file, writtenAt: Deno.statSync(file.path).mtime?.getTime() ?? file.at }));
  const files = runsByTime(found, now);
  const pathOf = (at: number) => files.get(at)?.path ?? "";
  const runs = [...files.keys()].sort((one, other) => other - one);
  return { runs, pathOf, totalsOf: (at) => Promise.resolve(totalsIn(pathOf(at))) };
}

function beside(recordsPath: string, ending: "own" | "keys"): string {
  return recordsPath.replace(/records$/, ending);
}

function totalsIn(path: string): RunTotals {
  const findings = noFindings();
  const totals = { files: 0, bytes: 0 };
  for (const record of readRecordFile(path, findings)) addToTotals(totals, record);
  return { ...totals, failed: findings.isWhole ? 0 : 1 };
}

async function openRun(
  path: string,
  { blocks, onDamage }: { readonly blocks: FoundBlocks; readonly onDamage: OnDamage },
): Promise<SavedRun> {
  const keyBytes = await readIfThere(beside(path, "keys"));
  const keys = v.safeParse(v.optional(keysJson), keyBytes && Buffer.from(keyBytes).toString());
  if (!keys.success) onDamage(beside(path, "keys"), "it is damaged");
  return {
    blocks,
    keys: keys.success ? keys.output : undefined,
    *records() {
      const findings = noFindings();
      yield* readRecordFile(path, findings);
      if (!findings.isWhole) onDamage(path, "it is damaged; use --at to select an earlier run");
    },
    own: () => linesIn(beside(path, "own"), onDamage),
  };
}

async function* linesIn(path: string, onDamage: OnDamage): AsyncGenerator<string> {
  using file = ifExists(() => Deno.openSync(path));
  if (file === undefined) return onDamage(path, "it is missing");
  const decoder = new TextDecoder();
  const buffer = new Uint8Array(64 * KiB);
  let rest = "";
  for (let bytes = await file.read(buffer); bytes !== null; bytes = await file.read(buffer)) {
    const lines = (rest + decoder.decode(buffer.subarray(0, bytes), { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    yield* lines.filter(Boolean);
  }
  if (rest !== "") yield rest;
}

function segmentsIn(folder: string): { number: number; path: string; isOpen: boolean }[] {
  const paths = createBlockPaths(blocksFolder(folder));
  const names = new Set(namesIn(paths.segments));
  return [...names].filter((name) => /^\d+$/.test(name)).map((name) => ({
    number: Number(name),
    path: paths.segment(Number(name)),
    isOpen: names.has(`${name}.open`),
  }));
}

/** Collects a segment's list. One with too many records stays incomplete, and is not written. */
function addToList(entries: ListEntry[], entry: ListEntry): void {
  if (entries.length < listedRecordsMax) entries.push(entry);
}

/** Appends blocks to new segments of a backup. Methods throw system errors. */
class FolderWriter implements BackupWriter {
  hasContent = false;
  readonly earlier: BackupWriter["earlier"];
  readonly #lock: FolderLock;
  readonly #pace: Pace | undefined;
  readonly #folder: string;
  readonly #blocks = new FoundBlocks();
  readonly #turn = new Semaphore(() => 1);
  #onStored: NewRun["onStored"];
  #segment = 0;
  #open: OpenSegment | undefined;

  constructor(lock: FolderLock, { pace, now }: WriterOptions) {
    this.#pace = pace;
    this.#lock = lock;
    this.#folder = lock.folder;
    this.earlier = runsIn(lock.folder, now);
  }

  /** Indexes the existing segments, and adds the lists that an earlier release did not write. */
  async findBlocks({ readsHeaders }: WriterOptions): Promise<void> {
    for (const { number, path, isOpen } of segmentsIn(this.#folder)) {
      const entries: ListEntry[] = [];
      const onHeader = (entry: ListEntry): void => addToList(entries, entry);
      this.#blocks.addSegment(path, { checks: isOpen, readsHeaders, onHeader });
      // A segment with a damaged header gets no new list, and must not keep its old one.
      if (readsHeaders) await removeSegmentList(path);
      if (!isOpen) await writeSegmentList(path, entries);
      this.#segment = Math.max(this.#segment, number);
    }
    this.hasContent = this.earlier.runs.length > 0 && this.#blocks.hasAny();
  }

  get badCopies(): number {
    return this.#blocks.badCopies;
  }

  has(cid: Cid): boolean {
    return this.#blocks.has(cid);
  }

  async check(share: number, onRead: (bytes: number) => void): Promise<void> {
    for (const cid of share > 0 ? this.#blocks.cids({ unclaimed: false }) : []) {
      if (Math.random() >= share) continue;
      onRead(this.#blocks.get(cid)?.length ?? 0);
      await nextTurn();
    }
  }

  inner(cid: Cid): Uint8Array | undefined {
    return this.#blocks.get(cid);
  }

  async add(cid: Cid, bytes: Uint8Array): Promise<void> {
    await this.#pace?.(bytes.length);
    return await this.#turn.run(async () => {
      const open = this.#open ??= await this.#begin();
      // After a failed write, the next record takes the place of its remains.
      await open.file.seek(open.end, Deno.SeekMode.Start);
      await writeAll(open.file, headerOf({ cid, bytes }));
      await writeAll(open.file, bytes);
      const offset = open.end + recordHeaderBytes;
      this.#blocks.add(cid, { path: open.path, offset, bytes: bytes.length });
      addToList(open.entries, { cid, bytes: bytes.length });
      open.end = offset + bytes.length;
      this.#onStored?.(bytes.length);
      if (open.end >= segmentBytesMax) await this.#end();
    });
  }

  async write(run: NewRun): Promise<void> {
    const { at, pages } = run;
    this.#onStored = run.onStored;
    // A run without its revocations would let revoked access keys work again.
    const beforeNaming = async (path: string) => {
      const { own, keys } = run;
      await this.#sync();
      await writeDurably(beside(path, "own"), Iterator.from(own).map((line) => `${line}\n`));
      if (keys !== undefined) await writeDurably(beside(path, "keys"), JSON.stringify(keys));
    };
    const { pool } = noFindings();
    const content = { now: at, isExact: true, pool, pages, beforeNaming };
    const { path } = await writeRecordFile(this.#folder, content);
    await flushNames([path]);
  }

  async close(): Promise<void> {
    using _ = this.#blocks;
    await this.#sync().finally(() => this.#lock.release());
  }

  async #sync(): Promise<void> {
    await this.#turn.run(() => this.#end());
  }

  async #begin(): Promise<OpenSegment> {
    const paths = createBlockPaths(blocksFolder(this.#folder));
    await Deno.mkdir(paths.segments, { recursive: true, mode: 0o700 });
    await syncFolder(paths.root);
    await syncFolder(this.#folder);
    const path = paths.segment(++this.#segment);
    await writeDurably(`${path}.open`, new Uint8Array(0));
    const file = await Deno.open(path, { write: true, createNew: true, mode: 0o600 });
    return { file, path, entries: [], end: 0 };
  }

  async #end(): Promise<void> {
    if (this.#open === undefined) return;
    const { path, entries, end } = this.#open;
    using file = this.#open.file;
    this.#open = undefined;
    await file.truncate(end);
    await syncFile(file);
    await Deno.remove(`${path}.open`);
    await syncFolder(join(path, ".."));
    await writeSegmentList(path, entries);
  }
}
