// What the passes of an operation share: the caller's pool, the tally, and the rule that a job
// never overrides what somebody did after it started.

import { isFromWrongClock } from "../../../../shared/cluster/consensus/clock.ts";
import type { Catalog } from "../../names/catalog.ts";
import { isRefusal, type SkyringError } from "../../../../shared/base/errors.ts";
import { isFolder } from "../../../../shared/base/paths.ts";
import { kindOf } from "../../../../shared/files/file_attributes.ts";
import { decodeEntry, type FileEntry } from "../../../../shared/files/file_entry.ts";
import { isChangedAfter } from "../../../../shared/files/later_changes.ts";
import { addFailure, type Failure, type Tally } from "../../../../shared/files/tally.ts";
import { forEachPaced } from "../../../platform/work/paced_lanes.ts";
import type { ChangedScanPorts } from "../../names/changed_scan.ts";
import { conditionHolds } from "../../files/file_info.ts";
import type { FileInfo, KnownFile } from "../../files/read_results.ts";
import type { WriteCondition } from "../../files/write_options.ts";
import type { Pool } from "../../files/pool.ts";
import { openIfThere, requireWhole } from "../../files/pool_reads.ts";
import { scanCatalog } from "../../names/catalog_scan.ts";
import type { FeatureSwitch, RenameRules } from "../../files/pool_ports.ts";
import { entryOf } from "../../files/file_records.ts";

/** An old and a new name. Both are files, or both are folders, which end with a slash. */
export interface Pair {
  readonly from: string;
  readonly to: string;
}

/** The names of this node, regardless of permissions. They must not reach the caller. */
export interface NamePorts extends ChangedScanPorts {
  readonly catalog: ChangedScanPorts["catalog"] & Pick<Catalog, "clock" | "getAny" | "preload">;
  readonly frozen?: FeatureSwitch;
  readonly renames: Pick<RenameRules, "lineage" | "pending">;
  /** In ms since the epoch. */
  readonly now: () => number;
}

/** Whether WebDAV's locks allow a change of this record. */
export type Unlocks = (current: KnownFile) => boolean;

/** An operation in progress. */
export interface Work {
  /** It applies the permissions that the caller has for the current page. */
  readonly pool: Pool;
  readonly names: NamePorts;
  readonly tally: Tally;
  readonly signal: AbortSignal;
  /** Permissions are checked, and progress is saved, between pages. */
  readonly pageSize: number;
  /** Whether an earlier run may have done some of the work. */
  readonly isResumed: boolean;
  readonly unlocks: Unlocks | undefined;
  /** Repeats work for as long as the pool is not ready for it. */
  retry<Result>(work: () => Promise<Result>): Promise<Result>;
}

/** One page of a folder. */
export interface Page {
  readonly files: readonly FileInfo[];
  readonly next: string | null;
}

/** Changes that wait at the same time share their messages and their writes to disk. */
const changesAtOnce = 64;

/** Changes several names at once, and notes those that the pool refuses. */
export async function changeEach<Item extends { readonly name: string }>(
  work: Pick<Work, "tally" | "signal" | "retry"> & { readonly concurrency?: number },
  items: readonly Item[],
  change: (item: Item) => Promise<unknown>,
): Promise<void> {
  await forEachPaced(items, work.concurrency ?? changesAtOnce, async (item) => {
    work.signal.throwIfAborted();
    try {
      await work.retry(() => change(item));
    } catch (error) {
      work.signal.throwIfAborted();
      if (!isRefusal(error)) throw error;
      addFailure(work.tally, failureOf(item.name, error));
    }
  });
}

/** The failure of one name. */
export function failureOf(name: string, error: SkyringError): Failure {
  const { code, message: detail, data, retriable } = error;
  return { name, code, detail, data, retriable };
}

/** The records of a folder after a name, including its markers. */
export async function listPage(
  { pool, pageSize: limit }: Pick<Work, "pool" | "pageSize">,
  { folder, after }: { readonly folder: string; readonly after: string | undefined },
): Promise<Page> {
  const page = await pool.entries({ prefix: folder, after, limit, fresh: true });
  requireWhole(page);
  const files = page.items.flatMap((entry) => entry.kind === "file" ? [entry.info] : []);
  const bare = after === undefined ? await bareMarker(pool, folder) : undefined;
  return { files: bare === undefined ? files : [bare, ...files], next: page.next };
}

/** Whether a folder has a file or a marker. */
export async function hasFolder(pool: Pool, folder: string): Promise<boolean> {
  return (await listPage({ pool, pageSize: 1 }, { folder, after: undefined })).files.length > 0;
}

/** Earlier releases stored an empty folder under its name without a slash. */
async function bareMarker(pool: Pool, folder: string): Promise<FileInfo | undefined> {
  const name = folder.slice(0, -1);
  return kindOf(await pool.peek(name) ?? {}) === "folder" ? await currentOf(pool, name) : undefined;
}

/** A file by its exact name, read through a quorum. */
export async function currentOf(pool: Pool, name: string): Promise<FileInfo | undefined> {
  const info = (await openIfThere(name, pool))?.info;
  return info?.name === name ? info : undefined;
}

/** The local entry of a file, or those of all names in a folder, including deleted ones. */
export async function* entriesAt(
  ports: NamePorts,
  path: string,
): AsyncGenerator<[string, FileEntry]> {
  if (!isFolder(path)) return yield [path, entryOf(ports, path)];
  for await (const page of scanCatalog(ports, { kind: "file", prefix: path })) {
    for (const { key, value } of page) yield [key.name, decodeEntry(value)];
  }
}

/** Whether somebody has written or deleted a name since the operation started. */
export function isLater({ tally, names }: Work, entry: FileEntry | undefined): boolean {
  return entry !== undefined && isChangedAfter(entry, { at: tally.begunAt, now: names.now() });
}

/** Whether `time` is after a job's cutoff. A date from a wrong clock counts as earlier. */
export function isAfter(time: number, { cutoff, now }: Record<"cutoff" | "now", number>): boolean {
  return time > cutoff && !isFromWrongClock(time, now);
}

/** Counts the files at or below the given paths. */
export async function countFilesAt(
  ports: NamePorts,
  names: readonly string[],
  counts: (name: string) => boolean,
): Promise<number> {
  let total = 0;
  for (const path of names) {
    for await (const [name, { current }] of entriesAt(ports, path)) {
      if (current && isCounted({ name, mode: current.mode }) && counts(name)) total++;
    }
  }
  return total;
}

/** A write condition that also respects the WebDAV locks of other clients. */
export function guarded(
  { unlocks }: { readonly unlocks?: Unlocks | undefined },
  asked?: WriteCondition,
): WriteCondition | undefined {
  if (unlocks === undefined) return asked;
  const allows = (current: KnownFile | undefined, entry?: FileEntry): boolean =>
    conditionHolds(asked, current, entry) && (current === undefined || unlocks(current));
  return { kind: "judged", allows };
}

/** Folder markers do not count as files. */
export function isCounted(
  file: { readonly name: string; readonly mode?: number | undefined },
): boolean {
  return !isFolder(file.name) && kindOf(file) !== "folder";
}

/**
 * The name under which a job stores a moved file. Unlike movedName(), it is normalized, and an old
 * marker without a slash (see bareMarker()) becomes the new folder's marker.
 */
export function newNameOf(name: string, { from, to }: Pair): string {
  return (to + name.slice(from.length)).normalize("NFC");
}
