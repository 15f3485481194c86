// Headers of files: what clients of S3 and WebDAV keep beside the content. They are in the file's
// record, so each change of them is exact, and every list has them.

import { changeVersion, requireVersion } from "../../../shared/files/entry_changes.ts";
import { decodeEntry } from "../../../shared/files/file_entry.ts";
import { changeOf } from "../names/request_mark.ts";
import { conditionFailed, knownOf } from "./file_info.ts";
import { Histories } from "./history_changes.ts";
import type { Pool } from "./pool.ts";
import type { EntryEdit } from "./entry_edits.ts";

/** The part of the pool that changes headers alone. */
export function createFileHeaders(histories: Histories): Pick<Pool, "setHeaders"> {
  return {
    async setHeaders(name, editHeaders, { mtime, versionId, ...caller } = {}) {
      const edit: EntryEdit = (entry, open) =>
        changeVersion(entry, { name, versionId, open }, (file) => {
          const headers = editHeaders(file.headers ?? {});
          return headers && { ...file, headers, mtime: mtime ?? file.mtime };
        });
      const cause = () => ({ by: caller.by, keyId: caller.keyId });
      const change = { edit, cause, ...changeOf(caller, "headers") };
      const written = await histories.change(name, change);
      if (!written.ok) throw conditionFailed(name, written.value);
      const { value } = written;
      await histories.fold(name, { isLazy: true });
      const { version } = await histories.withPages((open) =>
        requireVersion(decodeEntry(value), { name, versionId, open })
      );
      return knownOf(name, { file: version, value });
    },
  };
}
