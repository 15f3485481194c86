// The one way to change a part of a file's record. All that the change does not name stays.

import type { Value, Written } from "../consensus/value.ts";
import {
  decodeFileRecord,
  encodeFileRecord,
  type FileRecord,
  type FileVersion,
  versionsIn,
} from "./file_record.ts";

/** A record with some parts changed. It gets a new stamp, so its file gets the old one as dates. */
export function edited(
  { deleted, body, stamp: [changedAt] }: Pick<Value, "deleted" | "body" | "stamp">,
  { file = decodeFileRecord(body), versions = versionsIn(body) }: {
    readonly file?: FileRecord | undefined;
    readonly versions?: readonly FileVersion[];
  },
): Omit<Written, "stamp"> | undefined {
  if (file === undefined) return undefined;
  const { writtenAt = changedAt, mtime = writtenAt } = file;
  return { deleted, body: encodeFileRecord({ ...file, writtenAt, mtime }, versions) };
}
