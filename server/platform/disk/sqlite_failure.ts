// Classifies SQLite's errors. The library gives the result code, or only its text when a statement
// could not be prepared.
// Source: https://sqlite.org/rescode.html

import type { Failure } from "./database_messages.ts";

const kindByCode: ReadonlyMap<number, Failure["kind"]> = new Map([
  [8, "disk"], // SQLITE_READONLY
  [10, "disk"], // SQLITE_IOERR, with all its extended codes (fsync, write, short read)
  [11, "corrupt"], // SQLITE_CORRUPT
  [13, "full"], // SQLITE_FULL
  [14, "disk"], // SQLITE_CANTOPEN
  [26, "corrupt"], // SQLITE_NOTADB
]);

/** SQLITE_CANTOPEN, and SQLITE_IOERR with WRITE, TRUNCATE, SHMOPEN and SHMSIZE. */
const failedWriteCodes: ReadonlySet<number> = new Set([14, 778, 1_546, 4_618, 4_874]);

/** SQLITE_IOERR_SHMMAP. SQLite calls it a "disk I/O error", although the disk is healthy. */
const failedMapCode = 5_386;
const failedMapMessage = "its file system refused a shared memory map, which SQLite needs. " +
  "This is not a disk failure. Put the data folder directly on a local disk, or mount mergerfs " +
  "with cache.files=auto-full";

/** SQLITE_IOERR_GETTEMPPATH, which SQLite also calls a "disk I/O error". */
const noTemporaryFolderCode = 6_410;

const kindByText: readonly (readonly [string, Failure["kind"]])[] = [
  ["attempt to write a readonly database", "disk"],
  ["disk I/O error", "disk"],
  ["database disk image is malformed", "corrupt"],
  ["malformed database schema", "corrupt"],
  ["database or disk is full", "full"],
  ["unable to open database file", "disk"],
  ["file is not a database", "corrupt"],
];

/** Classifies an error of the SQLite library. @throws never */
export function failureOf(thrown: unknown): Failure {
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  const code = errcodeOf(thrown);
  if (isFailedMap(thrown)) return { kind: "disk", message: failedMapMessage };
  const byCode = code === undefined ? undefined : kindByCode.get(code & 0xff);
  const byText = kindByText.find(([text]) => message.includes(text))?.[1];
  return { kind: byCode ?? byText ?? "statement", message };
}

/**
 * Whether SQLite could not write, enlarge or make a file. A full quota looks like this, and so does
 * a broken disk. Unlike a failed sync, it leaves nothing in doubt: the transaction did not happen.
 */
export function isFailedWrite(thrown: unknown): boolean {
  return failedWriteCodes.has(errcodeOf(thrown) ?? 0);
}

/** Whether the file system refused the shared memory map of a database. */
export function isFailedMap(thrown: unknown): boolean {
  return errcodeOf(thrown) === failedMapCode;
}

/** Whether an error, or one of its causes, says that SQLite found no temporary folder. */
export function lacksTemporaryFolder(thrown: unknown): boolean {
  return errcodeOf(thrown) === noTemporaryFolderCode ||
    thrown instanceof Error && lacksTemporaryFolder(thrown.cause);
}

function errcodeOf(thrown: unknown): number | undefined {
  if (typeof thrown !== "object" || thrown === null || !("errcode" in thrown)) return undefined;
  return typeof thrown.errcode === "number" ? thrown.errcode : undefined;
}
