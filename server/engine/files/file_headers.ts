// Headers of files: what clients of S3 and WebDAV keep beside the content. They are in the file's
// record, so each change of them is exact, and every list has them.

import { edited } from "../../../shared/names/file_edit.ts";
import { decodeFileRecord, type FileRecord } from "../../../shared/names/file_record.ts";
import type { Value } from "../../../shared/consensus/value.ts";
import type { RecordEdit } from "../names/records.ts";
import { changeOf } from "../names/request_mark.ts";
import { conditionFailed, fileOf, knownOf, notFound } from "./file_info.ts";
import { changeRecord, type FileRecordsPorts } from "./file_records.ts";
import type { Pool, PushOptions } from "./pool.ts";

/** The part of the pool that changes headers alone. */
export function createFileHeaders(ports: FileRecordsPorts): Pick<Pool, "setHeaders"> {
  return {
    async setHeaders(name, editHeaders, { mtime: given, ...caller } = {}) {
      const edit: RecordEdit = (current) => {
        const file = current && decodeFileRecord(current.body);
        const headers = file && editHeaders(file.headers ?? {});
        if (current === undefined || file === undefined || headers === undefined) return undefined;
        return edited(current, { file: { ...file, headers, mtime: given ?? file.mtime } });
      };
      const written = await changeRecord(ports, { name, edit, ...changeOf(caller, "headers") });
      if (!written.ok && written.value === undefined) throw notFound(name);
      if (!written.ok) throw conditionFailed(name, written.value);
      return knownOf(name, fileOf(name, written.value));
    },
  };
}

/** The headers of a new version, with those that it keeps of the one before. @throws never */
export function headersAfter(
  current: Value | undefined,
  { headers }: Pick<FileRecord, "headers">,
  { inherits = [] }: Pick<PushOptions, "inherits">,
): Pick<FileRecord, "headers"> {
  const before = current && decodeFileRecord(current.body)?.headers;
  const kept = Object.entries(before ?? {}).filter(([name]) => inherits.includes(name));
  return kept.length === 0 ? { headers } : { headers: { ...headers, ...Object.fromEntries(kept) } };
}
