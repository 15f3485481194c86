// What `backup` and `rescue` need of a backup, whatever its format and wherever it lies.

import type { PoolKeys } from "../../../../shared/api/backup_answers.ts";
import { hasCode, type SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import type { ContentPart } from "./found_blocks.ts";
import type { SavedRecord } from "./saved_record.ts";
import type { Content } from "../../../../shared/upkeep/replication/contents.ts";
import type { FileTotals } from "./run_totals.ts";

/** Checked blocks. Methods throw what isDamage() knows, or the errors of a target. */
export interface BlockSource {
  require(cid: Cid): Uint8Array | Promise<Uint8Array>;
  /** The bytes of content, in order. */
  read(part: ContentPart): Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
}

/** The size of a run. */
export interface RunTotals extends Readonly<FileTotals> {
  /** Names that the run could not copy whole. */
  readonly failed: number;
  /** The lineage of the pool that it copied. Earlier releases and format 1 do not record it. */
  readonly pool?: string | undefined;
}

/** One finished run. */
export interface SavedRun {
  readonly blocks: BlockSource;
  /** The keys of its pool, if the backup has them. */
  readonly keys: PoolKeys | undefined;
  records(): Iterable<SavedRecord> | AsyncIterable<SavedRecord>;
  /** The pool's own records, each as JSON. */
  own(): AsyncIterable<string>;
}

/** Hears of a part of a backup that cannot be read. The rest is still used. */
export type OnDamage = (what: string, reason: string) => void;

/** A backup, opened to be read. */
export interface Backup extends Disposable {
  /** Its path or URL. */
  readonly name: string;
  /** When each finished run began, in ms since the epoch, the newest first. */
  readonly runs: readonly number[];
  /** The time of the last checkpoint, while no run has finished. It is read like a run. */
  readonly checkpoint?: number | undefined;
  /** Whether nothing of a backup is at its place, as when its disk is not mounted. */
  readonly isAbsent?: boolean;
  /** @throws what isDamage() knows */
  totalsOf(at: number): Promise<RunTotals>;
  /** @throws what isDamage() knows */
  open(at: number, onDamage: OnDamage): Promise<SavedRun>;
}

/** A run to be written. */
export interface NewRun {
  /** Its time, which no other run has. */
  readonly at: number;
  /** Each page comes after its blocks were added. */
  readonly pages: AsyncIterable<readonly SavedRecord[]>;
  /** Like `keys`, it can change until the last page. */
  readonly own: Iterable<string>;
  readonly keys: PoolKeys | undefined;
  /** Final after the last page. */
  readonly totals: () => RunTotals;
  /** Reports bytes as they reach the target, which can be minutes after they were added. */
  readonly onStored?: (bytes: number) => void;
}

/** Remembers the content that a backup has completely, so that a run can skip its blocks. */
export interface ContentCache {
  /** Returns false if a block is missing, or if that is unknown. */
  isWhole(content: Content): boolean;
  track(content: Content): ContentTracker;
}

/** Receives each block of some content, and then finish(). */
export interface ContentTracker {
  /** Returns false if the backup lacks the block. The caller then saves it, and adds it again. */
  add(cid: Cid): boolean;
  finish(): void;
}

/** A backup that is locked for one more run. */
export interface BackupWriter {
  /** Whether it has a finished run with any content. */
  readonly hasContent: boolean;
  /** Its finished runs, as Backup has them. */
  readonly earlier: Pick<Backup, "runs" | "checkpoint" | "totalsOf">;
  readonly contents?: ContentCache;
  /** Blocks that were read back, and were not what they should be. */
  readonly badCopies: number;
  /** Reads back a share of its blocks, from 0 to 1. It no longer has those that are damaged. */
  check(share: number, onRead: (bytes: number) => void): Promise<void>;
  /** Whether it has a block. Nothing is read. */
  has(cid: Cid): boolean;
  /** The checked bytes of an inner block, if it has them at hand. */
  inner(cid: Cid): Uint8Array | undefined;
  /** Adds a block that was checked. */
  add(cid: Cid, bytes: Uint8Array): Promise<void>;
  /** Reports, during write(), that all blocks of a record were added. */
  noteSaved?(record: SavedRecord): Promise<void>;
  /** Makes all blocks durable, and then the run. */
  write(run: NewRun): Promise<void>;
  /** Keeps the blocks of an unfinished run as far as it can, and frees what it holds. */
  close(): Promise<void>;
}

/** Whether an error says that some content is missing or damaged, so that other content is not. */
export function isDamage(error: unknown): error is SkyringError {
  return hasCode(error, "unavailable", "corrupt");
}

/** Returns the result of a read, or undefined if the data is damaged. @throws its other errors */
export function unlessDamaged<T>(read: Promise<T>): Promise<T | undefined> {
  return read.catch((error) => isDamage(error) ? undefined : Promise.reject(error));
}
