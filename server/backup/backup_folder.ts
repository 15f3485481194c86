// A backup in a folder without encryption: format 1. It has the form of a data folder without a
// database, so `rescue` reads it like one.
//
//   skyring-backup              says what the folder is
//   blocks/segments/N           blocks (segment_format.ts); a closed segment never changes
//   blocks/segments/N.open      marks a segment that was not synced, so its blocks are checked
//   snapshots/TIME.records      the records of one run (record_file.ts)
//   snapshots/TIME.own          the pool's own records of that run, one JSON object a line
//   snapshots/TIME.keys         what opens those, as JSON; only for a pool without a secret
//
// Invariants: nothing is ever removed. The records of a run get their name after its blocks are on
// disk.

import { Buffer } from "node:buffer";
import { join } from "node:path";
import * as v from "valibot";
import { poolKeysShape } from "../../shared/api/backup_answers.ts";
import { segmentBytesMax } from "../../shared/base/disk_limits.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { decodeCurrent } from "../../shared/files/file_entry.ts";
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

const markFile = "skyring-backup";
const markText = "A backup of a Skyring pool, format 1.\n" +
  "Fill a new pool:     skyring backup --restore FOLDER\n" +
  "Copy the files out:  skyring rescue FOLDER --to DIR\n";

const keysJson = v.pipe(v.string(), v.parseJson(), poolKeysShape);

interface WriterOptions {
  readonly pace: Pace | undefined;
  /** The latest of all known clocks. */
  readonly now: number;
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
    ...runs,
    open: (at, onDamage) => {
      addBackupBlocks(folder, blocks);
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
    const { segments } = createBlockPaths(blocksFolder(folder));
    const unclosed = namesIn(segments).flatMap((name) => /^(\d+)\.open$/.exec(name)?.[1] ?? []);
    await flushFiles(unclosed.map((name) => join(segments, name)));
    return new FolderWriter(lock, options);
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
  let [files, bytes] = [0, 0];
  for (const { key, value } of readRecordFile(path, findings)) {
    if (key.kind !== "file" || value.deleted) continue;
    files++;
    bytes += decodeCurrent(value.body)?.size ?? 0;
  }
  return { files, bytes, failed: findings.isWhole ? 0 : 1 };
}

async function openRun(
  path: string,
  { blocks, onDamage }: { readonly blocks: FoundBlocks; readonly onDamage: OnDamage },
): Promise<SavedRun> {
  const textOf = async (ending: "own" | "keys") => {
    const bytes = await readIfThere(beside(path, ending));
    return bytes && Buffer.from(bytes).toString();
  };
  const keys = v.safeParse(v.optional(keysJson), await textOf("keys"));
  if (!keys.success) onDamage(beside(path, "keys"), "it is damaged");
  return {
    blocks,
    keys: keys.success ? keys.output : undefined,
    *records() {
      const findings = noFindings();
      yield* readRecordFile(path, findings);
      if (!findings.isWhole) onDamage(path, "it is damaged; use --at to select an earlier run");
    },
    async own() {
      const text = await textOf("own");
      if (text === undefined) onDamage(beside(path, "own"), "it is missing");
      return text?.split("\n").filter(Boolean) ?? [];
    },
  };
}

/** Adds the blocks of a backup. @returns the number of its last segment */
function addBackupBlocks(folder: string, blocks: FoundBlocks): number {
  const paths = createBlockPaths(blocksFolder(folder));
  const names = new Set(namesIn(paths.segments));
  let last = 0;
  for (const name of names) {
    if (!/^\d+$/.test(name)) continue;
    blocks.addSegment(paths.segment(Number(name)), { checks: names.has(`${name}.open`) });
    last = Math.max(last, Number(name));
  }
  return last;
}

/** Appends blocks to new segments of a backup. Methods throw system errors. */
class FolderWriter implements BackupWriter {
  readonly hasContent: boolean;
  readonly earlier: BackupWriter["earlier"];
  readonly #lock: FolderLock;
  readonly #pace: Pace | undefined;
  readonly #folder: string;
  readonly #blocks = new FoundBlocks();
  readonly #turn = new Semaphore(() => 1);
  #onStored: NewRun["onStored"];
  #segment: number;
  #open: { readonly file: Deno.FsFile; readonly path: string; end: number } | undefined;

  constructor(lock: FolderLock, { pace, now }: WriterOptions) {
    this.#pace = pace;
    this.#lock = lock;
    this.#folder = lock.folder;
    this.#segment = addBackupBlocks(lock.folder, this.#blocks);
    this.earlier = runsIn(lock.folder, now);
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
      await writeDurably(beside(path, "own"), own.map((line) => `${line}\n`).join(""));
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

  async #begin(): Promise<{ file: Deno.FsFile; path: string; end: number }> {
    const paths = createBlockPaths(blocksFolder(this.#folder));
    await Deno.mkdir(paths.segments, { recursive: true, mode: 0o700 });
    await syncFolder(paths.root);
    await syncFolder(this.#folder);
    const path = paths.segment(++this.#segment);
    await writeDurably(`${path}.open`, new Uint8Array(0));
    const file = await Deno.open(path, { write: true, createNew: true, mode: 0o600 });
    return { file, path, end: 0 };
  }

  async #end(): Promise<void> {
    if (this.#open === undefined) return;
    const { path, end } = this.#open;
    using file = this.#open.file;
    this.#open = undefined;
    await file.truncate(end);
    await syncFile(file);
    await Deno.remove(`${path}.open`);
    await syncFolder(join(path, ".."));
  }
}
