// Deletes one name, and what that leaves behind: a bucket outlives its last file, and a name whose
// file was renamed remembers for a while where it went. Editors save by renaming a document, giving
// its name to the new content and deleting the old one. The document must keep its versions.

import { isRefusal } from "../../../shared/base/errors.ts";
import type { Value } from "../../../shared/consensus/value.ts";
import { bucketOf } from "../../../shared/names/bucket_name.ts";
import {
  decodeFileRecord,
  encodeFileRecord,
  fileKey,
  type FileRecord,
  versionsIn,
} from "../../../shared/names/file_record.ts";
import { contentsIn, versionsAfter } from "../../../shared/names/file_versions.ts";
import type { Catalog } from "../names/catalog.ts";
import type { RecordEdit } from "../names/records.ts";
import { changeOf } from "../names/request_mark.ts";
import { conditionFailed, holdsFor, notFound } from "./file_info.ts";
import { changeRecord, type FileRecordsPorts, readRecord } from "./file_records.ts";
import { isImplied, keepFolder } from "./folder_marks.ts";
import type { PastFilesPorts } from "./past_files.ts";
import type { Pool } from "./pool.ts";

interface RemovalPorts extends FileRecordsPorts, Pick<PastFilesPorts, "now" | "keepVersionsMs"> {
  readonly catalog: Pick<Catalog, "get" | "getAny">;
}

/** In the tombstone of a renamed file: its new name. */
const movedHeader = "skyring-moved-to";
/** The longest time between the steps of one save, in which a large document may be uploaded. */
const saveMsMax = 600_000;

/** The part of the pool that deletes. */
export function createFileRemoval(
  ports: RemovalPorts,
  pool: Pick<Pool, "entries" | "push">,
): Pick<Pool, "remove"> {
  const keepBucket = async (name: string, { stamp: [writtenAt] }: Value): Promise<void> => {
    const bucket = bucketOf(name);
    if (bucket === undefined || name === `${bucket}/`) return;
    const mark = ports.catalog.getAny(fileKey(`${bucket}/`))?.value;
    // Whoever deletes a bucket with its files may delete the mark before the last of them.
    if (mark !== undefined && (!mark.deleted || mark.stamp[0] > writtenAt)) return;
    try {
      await keepFolder(bucket, pool, { implied: true });
    } catch (error) {
      // A pool without room for the mark must still be able to delete.
      if (!isRefusal(error)) throw error;
    }
  };
  /** Two clients that rename a file in opposite directions delete both of its names. */
  const trashIfLost = async (name: string, movedTo: string, before: Value): Promise<void> => {
    const file = decodeFileRecord(before.body);
    if (file === undefined || await keeperOf(ports, movedTo, file) !== undefined) return;
    const now = ports.now();
    const since = now - ports.keepVersionsMs;
    const body = encodeFileRecord(file, versionsAfter(before, { next: undefined, now, since }));
    const edit: RecordEdit = (current) => current ? undefined : { deleted: true, body };
    await changeRecord(ports, { name, edit });
  };
  return {
    async remove(name, { condition, moved = false, movedTo, ...caller } = {}) {
      const known = ports.catalog.get(fileKey(name))?.value;
      if (known !== undefined) await keepBucket(name, known);
      const now = ports.now();
      const since = now - ports.keepVersionsMs;
      const edit: RecordEdit = (current) => {
        const file = current && decodeFileRecord(current.body);
        if (file === undefined || !holdsFor(condition, { name, current })) return undefined;
        const headers = movedTo === undefined ? undefined : { [movedHeader]: movedTo };
        const body = moved || isImplied(file)
          ? encodeFileRecord({ ...file, headers })
          : encodeFileRecord(file, versionsAfter(current, { next: undefined, now, since }));
        return { deleted: true, body };
      };
      const written = await changeRecord(ports, { name, edit, ...changeOf(caller, "delete") });
      if (!written.ok) {
        throw written.value === undefined ? notFound(name) : conditionFailed(name, written.value);
      }
      if (moved && movedTo && written.before) await trashIfLost(name, movedTo, written.before);
      if (known === undefined && written.before) await keepBucket(name, written.before);
    },
  };
}

/** The record of the file that has just left this name for another one; undefined without one. */
export async function predecessorOf(ports: RemovalPorts, name: string): Promise<Value | undefined> {
  const left = ports.catalog.getAny(fileKey(name))?.value;
  if (!left?.deleted || ports.now() - left.stamp[0] > saveMsMax) return undefined;
  const file = decodeFileRecord(left.body);
  const movedTo = file?.headers?.[movedHeader];
  return file === undefined || movedTo === undefined
    ? undefined
    : await keeperOf(ports, movedTo, file);
}

/** The record of a name if it is known to keep this content, as its file or as a version. */
async function keeperOf(
  ports: RemovalPorts,
  name: string,
  file: Pick<FileRecord, "cid">,
): Promise<Value | undefined> {
  const last = await readRecord(ports, name).then((read) => read.last, (error) => {
    if (isRefusal(error)) return undefined;
    throw error;
  });
  // If it has moved on, or was deleted for good, no record keeps its blocks.
  if (last === undefined) return undefined;
  const kept = last.deleted ? versionsIn(last.body) : contentsIn(last);
  return kept.some(({ cid }) => cid === file.cid) ? last : undefined;
}
