// Finds out why a database did not open. Deno's exec() drops SQLite's extended error code, so a
// file system without memory maps looks like a failing disk. prepare() keeps the code.

import { DatabaseSync } from "node:sqlite";
import { hasCode, SkyringError } from "../../../shared/base/errors.ts";
import { failureOf, isFailedMap } from "./sqlite_failure.ts";

/** Replaces a database's I/O error if its cause is a refused memory map. Other errors stay. */
export function diagnoseFailedOpen(error: unknown): unknown {
  if (!hasCode(error, "disk_failed") || error.data["reason"] !== "disk I/O error") return error;
  const file = String(error.data["file"]);
  let database: DatabaseSync | undefined;
  try {
    // A read-only connection cannot checkpoint or delete the log of a disk that really fails.
    database = new DatabaseSync(file, { readOnly: true });
    database.prepare("SELECT 1 FROM sqlite_schema");
    return error;
  } catch (cause) {
    if (!isFailedMap(cause)) return error;
    const text = `Cannot use database ${file}: ${failureOf(cause).message}`;
    return new SkyringError("disk_failed", text, { cause, data: error.data });
  } finally {
    database?.close();
  }
}
