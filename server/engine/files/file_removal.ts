// Deletes one name. The file goes to the trash unless another name has taken it over, and its
// bucket gets a marker, so that it outlives its last file.

import { isRefusal, undefinedIf } from "../../../shared/base/errors.ts";
import { hasVersions, type Value } from "../../../shared/cluster/consensus/value.ts";
import { deleteFile, notFound } from "../../../shared/files/entry_changes.ts";
import { decodeEntry, type FileEntry, noEntry } from "../../../shared/files/file_entry.ts";
import { idOf } from "../../../shared/files/file_history.ts";
import { type ExpiringVersion, fileKey } from "../../../shared/files/file_record.ts";
import type { ChangeTime } from "../../../shared/files/file_versions.ts";
import {
  hasFileOf,
  isEmptyMarker,
  recentNewName,
  versionsThatLeft,
} from "../../../shared/files/renames.ts";
import { bucketOf } from "../../../shared/names/bucket_name.ts";
import { changeOf } from "../names/request_mark.ts";
import { conditionFailed, holdsFor } from "./file_info.ts";
import { readRecord } from "./file_records.ts";
import { keepFolder } from "./folder_marks.ts";
import type { FilePorts } from "./history_changes.ts";
import { newVersionId } from "./new_versions.ts";
import { versionsToMove } from "./past_files.ts";
import type { RemoveOptions } from "./write_options.ts";
import type { Pool } from "./pool.ts";
import type { EntryEdit } from "./entry_edits.ts";
import { attemptRename } from "./atomic_rename.ts";
import { isOwnName } from "../../../shared/names/own_names.ts";
import { underName } from "./rename_settlement.ts";

/** The part of the pool that deletes. */
export function createFileRemoval(
  ports: FilePorts,
  pool: Pick<Pool, "peek" | "push">,
): Pick<Pool, "remove"> {
  return {
    async remove(name, options = {}) {
      const { condition, marksAbsent, imported, by, keyId, operation, isRoutine } = options;
      await ports.catalog.preload([name, `${bucketOf(name)}/`].map(fileKey));
      const known = ports.catalog.get(fileKey(name))?.value;
      if (known !== undefined) await keepBucket(ports, pool, { name, value: known });
      if (options.renamed && await removeMoved(ports, name, options)) return {};
      const settings = await ports.buckets.settingsFor(name);
      await ports.histories.fold(name);
      const time = changeTime(ports);
      const versionId = newVersionId(settings, { ...options, what: `delete ${name}` });
      const writtenAt = imported?.writtenAt ?? time.now;
      const marker = { kind: "marker", versionId, writtenAt, by } as const;
      const isVersioned = settings.versioning !== undefined || options.isForGood === true;
      const deletion = { ...time, marker, isVersioned, isImported: imported !== undefined };
      let skipsTrash = false;
      const edit: EntryEdit = (entry, open) => {
        if (entry.current === undefined && !(isVersioned && marksAbsent)) return undefined;
        if (!holdsFor(condition, { name, entry })) return undefined;
        // The pool's own records and empty folder markers have no content that anybody could miss.
        skipsTrash = options.isOwn === true && ports.isOwn === true ||
          options.isMarker === true && isEmptyMarker(name, entry);
        return deleteFile(entry, { ...deletion, open, renamed: { skipsTrash } });
      };
      const cause = () => {
        const other = skipsTrash ? undefined : options.otherName;
        const { mayBeSave } = options;
        return { by, keyId, operation, other, isRoutine, mayBeSave, takesVersions: skipsTrash };
      };
      const wholeFolder = options.wholeFolder ?? options.movedFolder;
      const change = { edit, cause, wholeFolder, ...changeOf(options, "delete") };
      const written = await ports.histories.change(name, change);
      if (!written.ok) {
        throw written.value === undefined ? notFound(name) : conditionFailed(name, written.value);
      }
      const { before, value } = written;
      if (known === undefined && before) await keepBucket(ports, pool, { name, value: before });
      return hasVersions(value.body) ? { marker: idOf(marker) } : {};
    },
  };
}

/** Gives a file's bucket a marker, so that the bucket stays when the file leaves it. */
export async function keepBucket(
  { catalog }: Pick<FilePorts, "catalog">,
  pool: Pick<Pool, "peek" | "push">,
  { name, value: { stamp: [writtenAt] } }: { readonly name: string; readonly value: Value },
): Promise<void> {
  const bucket = bucketOf(name);
  if (bucket === undefined || name === `${bucket}/`) return;
  const mark = catalog.getAny(fileKey(`${bucket}/`))?.value;
  // A client that deletes a whole bucket may delete its marker first, so do not recreate it.
  if (mark !== undefined && (!mark.deleted || mark.stamp[0] > writtenAt)) return;
  // A pool without space for the marker must still be able to delete.
  await undefinedIf(isRefusal, keepFolder(bucket, pool, { implied: true }));
}

/**
 * Deletes a file whose content another name already has. This runs as a rename that leaves its
 * target as it is, so two names cannot each be deleted in favor of the other.
 * @returns false if the file needs an ordinary deletion instead
 */
async function removeMoved(
  ports: FilePorts,
  from: string,
  options: RemoveOptions,
): Promise<boolean> {
  const to = options.renamed?.to ?? (await readEntry(ports, from)).current?.copyOf?.name;
  if (to === undefined || to === from || isOwnName(to)) return false;
  const removal = attemptRename(ports, { ...options, from, to }, async (rename) => {
    const entry = decodeEntry(rename.source);
    const hasMoved = hasFileOf(decodeEntry(rename.target), entry, ports.now());
    if (!hasMoved || !holdsFor(options.condition, { name: from, entry })) throw notFound(from);
    const request = changeOf(options, "delete");
    return await rename.commit({ ...request, edit: (target) => target, isSilent: true });
  });
  return await undefinedIf("not_found", underName(from, removal)) !== undefined;
}

/** The earlier versions for a new file whose name was freed by a rename a moment ago. */
export async function predecessorsOf(
  ports: FilePorts,
  name: string,
): Promise<readonly ExpiringVersion[]> {
  const value = ports.catalog.getAny(fileKey(name))?.value;
  if (!value?.deleted) return [];
  const [entry, time] = [decodeEntry(value), changeTime(ports)];
  const movedTo = recentNewName(entry, { name, now: time.now });
  if (movedTo === undefined) return [];
  const target = await readEntry(ports, movedTo);
  // If the folder has been renamed in between, the new file must not inherit its traces.
  const expiring = await versionsToMove(ports, { name: movedTo, entry: target });
  return versionsThatLeft(entry, { ...target, expiring }, time);
}

/** The entry of a name by a quorum. It counts as empty if no quorum answers. */
async function readEntry(ports: FilePorts, name: string): Promise<FileEntry> {
  const read = await undefinedIf(isRefusal, readRecord(ports, name));
  return read === undefined || read.stale ? noEntry : decodeEntry(read.last);
}

function changeTime({ now, catalog, retention }: FilePorts): ChangeTime {
  return { now: now(), since: retention.purgeCutoff(catalog.clock.trusted()) };
}
