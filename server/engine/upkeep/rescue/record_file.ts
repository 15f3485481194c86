// A file of saved records: a snapshot in a data folder, or the list of a backup. Each line has a
// checksum, so damage costs only the lines that it touches.
//
//   CRC-32 of the JSON as 8 hex digits | space | JSON | newline
//
//   first line   { "format": 1, "pool": ... }      what the node knew of its pool; a snapshot
//                                                  adds "state", which names what it has saved
//   each record  { "kind": ..., "name": ... }      saved_record.ts; a key may occur twice
//   last line    { "records": N }
//
// Invariant: a file gets its name only after it was synced and read back whole.

import { join } from "node:path";
import { crc32 } from "node:zlib";
import * as v from "valibot";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { recordJsonSchema } from "../../../../shared/names/record_json.ts";
import { isMissingFile } from "../../../platform/disk/disk_errors.ts";
import { namesIn, readAt, removeIfThere, writeAll } from "../../../platform/disk/durable_file.ts";
import { syncFile, syncFolder } from "../../../platform/work/system.ts";
import { jsonOfRecord, recordOfJson, type SavedRecord } from "./saved_record.ts";

const poolSchema = v.object({
  /** Members of the last roster; 0 when that is not known. */
  members: v.number(),
  /** The addresses of other members, by their ids. */
  addresses: v.record(v.string(), v.array(v.string())),
});
const firstSchema = v.object({
  format: v.literal(1),
  pool: poolSchema,
  state: v.optional(v.string()),
});
const lastSchema = v.object({ records: v.number() });

/** The part of an unfinished file that has been written, with the CRC-32 of its bytes. */
export const writtenShape = v.object({ bytes: v.number(), records: v.number(), crc: v.number() });
export type WrittenPart = v.InferOutput<typeof writtenShape>;

/** What a node knew of its pool. */
export type KnownPool = v.InferOutput<typeof poolSchema>;

/** What a reader of records found beside them. It is final after the last record. */
export interface Findings {
  pool: KnownPool;
  /** Whether nothing was damaged or missing. */
  isWhole: boolean;
}

/** A file of records, with the time at which it was begun, in ms since the epoch. */
export interface RecordFile {
  readonly path: string;
  readonly at: number;
}

interface RecordContent {
  readonly pool: KnownPool;
  readonly state?: string | undefined;
  readonly pages: AsyncIterable<readonly SavedRecord[]>;
  /** Continues the unfinished file after this part, which canResume() must have accepted. */
  readonly resumeAfter?: WrittenPart | undefined;
  /** Called after each page has been written. */
  readonly onWritten?: (part: WrittenPart) => Promise<void>;
}

const namePattern = /^(\d{4}-\d\d-\d\dT\d\d)(\d\d)(\d\d\.\d{3}Z)\.records$/;
const unfinished = "unfinished";
const readBytes = 256 * 1024;
/** No record is longer, so a longer line is damage. */
const lineCharactersMax = 2 * 2 ** 20;
/** Records that are checked before other work gets its turn. */
const recordsPerTurn = 500;

/** The folder of these files in a data folder or a backup. */
export function snapshotsFolder(folder: string): string {
  return join(folder, "snapshots");
}

/** Findings before anything was read. */
export function noFindings(): Findings {
  return { pool: { members: 0, addresses: {} }, isWhole: false };
}

/** The files of a data folder or a backup, newest first. @throws system errors */
export function recordFilesIn(folder: string): RecordFile[] {
  const place = snapshotsFolder(folder);
  return namesIn(place).filter((name) => namePattern.test(name)).map((name) => ({
    path: join(place, name),
    at: Date.parse(name.replace(namePattern, "$1:$2:$3")),
  })).sort((one, other) => other.at - one.at);
}

/**
 * Writes the newest file of a folder, and checks it.
 * @returns its path and how many records it has
 * @throws {SkyringError} disk_failed when it reads back wrong; system errors; what `pages` throws
 */
export async function writeRecordFile(
  folder: string,
  { now, isExact, beforeNaming, keepsUnfinished, ...content }: RecordContent & {
    readonly now: number;
    /** Names the file after `now` even if another one has a later time. */
    readonly isExact?: boolean;
    /** Whether the file is kept after a failure, so that a later call can resume it. */
    readonly keepsUnfinished?: () => boolean;
    /** Writes what must be on disk before the file counts. It gets the file's path. */
    readonly beforeNaming?: (path: string) => Promise<void>;
  },
): Promise<{ readonly path: string; readonly records: number }> {
  const place = snapshotsFolder(folder);
  await Deno.mkdir(place, { recursive: true, mode: 0o700 });
  // Wakes the disk on another thread, so that the synchronous listing below is cached.
  await Array.fromAsync(Deno.readDir(place));
  // The order of the files must survive a clock that was put back.
  const at = isExact ? now : Math.max(now, (recordFilesIn(folder)[0]?.at ?? 0) + 1);
  const path = join(place, `${new Date(at).toISOString().replaceAll(":", "")}.records`);
  const temporary = join(place, unfinished);
  try {
    const records = await writeLines(temporary, content);
    await requireWhole(temporary);
    await beforeNaming?.(path);
    await Deno.rename(temporary, path);
    await syncFolder(place);
    return { path, records };
  } finally {
    if (!keepsUnfinished?.()) await removeIfThere(temporary);
  }
}

/**
 * Whether the unfinished file describes this pool and still begins with the `written` part. That
 * part was not synced, so a power failure may have damaged it. @throws system errors
 */
export async function canResume(
  folder: string,
  { written, pool }: { readonly written: WrittenPart; readonly pool: KnownPool },
): Promise<boolean> {
  const path = join(snapshotsFolder(folder), unfinished);
  using file = await undefinedIf(isMissingFile, Deno.open(path));
  if (file === undefined) return false;
  const buffer = new Uint8Array(readBytes);
  let crc = 0;
  for (let left = written.bytes; left > 0;) {
    const count = await file.read(buffer.subarray(0, left));
    if (count === null) return false;
    crc = crc32(buffer.subarray(0, count), crc);
    left -= count;
  }
  return crc === written.crc &&
    JSON.stringify(headOfRecordFile(path).pool) === JSON.stringify(pool);
}

/** Frees the space of an unfinished file. @throws system errors */
export async function discardUnfinished(folder: string): Promise<void> {
  await removeIfThere(join(snapshotsFolder(folder), unfinished));
}

/** The records of a file, without the damaged ones. @throws system errors */
export function* readRecordFile(path: string, findings: Findings): Generator<SavedRecord> {
  let [records, hasFirst] = [0, false];
  for (const line of linesOf(path)) {
    const json = jsonOf(line);
    if (v.is(recordJsonSchema, json)) {
      records++;
      yield recordOfJson(json);
    } else if (v.is(firstSchema, json)) {
      hasFirst = true;
      findings.pool = json.pool;
    } else if (v.is(lastSchema, json)) {
      findings.isWhole = hasFirst && json.records === records;
    }
  }
}

/** What the first line of a file says. @throws system errors */
export function headOfRecordFile(
  path: string,
): { readonly pool: KnownPool; readonly state?: string | undefined } {
  const [line = ""] = linesOf(path);
  const json = jsonOf(line);
  return v.is(firstSchema, json) ? json : noFindings();
}

async function writeLines(
  path: string,
  { pool, state, pages, resumeAfter, onWritten }: RecordContent,
): Promise<number> {
  const isNew = resumeAfter === undefined;
  using file = await Deno.open(path, { write: true, create: true, truncate: isNew, mode: 0o600 });
  let { bytes, records, crc } = resumeAfter ?? { bytes: 0, records: 0, crc: 0 };
  const write = async (values: readonly unknown[]): Promise<void> => {
    if (values.length === 0) return;
    const lines = new TextEncoder().encode(values.map(lineOf).join(""));
    bytes += lines.length;
    crc = crc32(lines, crc);
    await writeAll(file, lines);
  };
  if (isNew) {
    await write([{ format: 1, pool, state }]);
  } else {
    await file.truncate(bytes);
    await file.seek(bytes, Deno.SeekMode.Start);
  }
  for await (const page of pages) {
    await write(page.map(jsonOfRecord));
    records += page.length;
    await onWritten?.({ bytes, records, crc });
  }
  await write([{ records }]);
  await syncFile(file);
  return records;
}

async function requireWhole(path: string): Promise<void> {
  const findings = noFindings();
  let records = 0;
  for (const _ of readRecordFile(path, findings)) {
    if (++records % recordsPerTurn === 0) await new Promise((next) => setTimeout(next));
  }
  if (findings.isWhole) return;
  throw new SkyringError(
    "disk_failed",
    `Cannot write ${path}: the data read back from the disk differs from what was written`,
  );
}

function checksumOf(text: string): string {
  return crc32(text).toString(16).padStart(8, "0");
}

function lineOf(value: unknown): string {
  const text = JSON.stringify(value);
  return `${checksumOf(text)} ${text}\n`;
}

function jsonOf(line: string): unknown {
  const text = line.slice(9);
  return text !== "" && line.startsWith(`${checksumOf(text)} `) ? JSON.parse(text) : undefined;
}

function* linesOf(path: string): Generator<string> {
  using file = Deno.openSync(path);
  const { size } = file.statSync();
  const decoder = new TextDecoder();
  let rest = "";
  for (let at = 0; at < size; at += readBytes) {
    const bytes = readAt(file, at, Math.min(readBytes, size - at));
    const lines = (rest + decoder.decode(bytes, { stream: true })).split("\n");
    rest = lines.pop()?.slice(0, lineCharactersMax) ?? "";
    yield* lines;
  }
}
