// Deletes one name, and what that leaves behind: the file in the trash unless it was really renamed
// (shared/files/renames.ts), and a marker, so that a bucket outlives its last file.

import { isRefusal } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import type { RecentMap } from "../../../shared/base/recent_map.ts";
import { hasVersions, type Value } from "../../../shared/cluster/consensus/value.ts";
import { deleteFile, notFound, type Renamed } from "../../../shared/files/entry_changes.ts";
import { kindOf } from "../../../shared/files/file_attributes.ts";
import {
  decodeEntry,
  type FileEntry,
  noEntry,
  pinDates,
  withHistory,
} from "../../../shared/files/file_entry.ts";
import { idOf } from "../../../shared/files/file_history.ts";
import { type ExpiringVersion, fileKey } from "../../../shared/files/file_record.ts";
import {
  type ChangeTime,
  expiringAfter,
  mergeVersions,
} from "../../../shared/files/file_versions.ts";
import { isPurgeableByUndo } from "../../../shared/files/move_leftovers.ts";
import { visibleVersions } from "../../../shared/files/past/moved_trash.ts";
import {
  hasFileOf,
  headersOfRenamed,
  missingVersions,
  recentNewName,
  versionsThatLeft,
} from "../../../shared/files/renames.ts";
import { lastStateTime } from "../../../shared/files/timeline_changes.ts";
import { bucketOf } from "../../../shared/names/bucket_name.ts";
import { owns } from "../../../shared/access/people/rights.ts";
import { isPiledUp } from "../../../shared/jobs/undo/mass_change.ts";
import type { Catalog } from "../names/catalog.ts";
import { changeOf } from "../names/request_mark.ts";
import { conditionFailed, holdsFor } from "./file_info.ts";
import { type FileRecordsPorts, readRecord } from "./file_records.ts";
import { keepFolder } from "./folder_marks.ts";
import { type EntryEdit, Histories, type HistoryPorts } from "./history_changes.ts";
import { type BucketRules, newVersionId } from "./new_versions.ts";
import type { PastFilesPorts } from "./past_files.ts";
import type { Pool, RemoveOptions } from "./pool.ts";

/** A rename whose new name a client has written through this node. */
export interface Claim {
  readonly from: string;
  readonly to: string;
}

/** Comparisons of who reaches two names. A pool without users has none. */
export interface AccessRules {
  /** Whether some user may read the first name, but not the second. */
  readonly losesReaders?: ((from: string, to: string) => Promise<boolean>) | undefined;
  /** Whether some member owns the second name, but not the first. */
  readonly gainsOwner?: ((from: string, to: string) => Promise<boolean>) | undefined;
}

export interface RemovalPorts
  extends
    FileRecordsPorts,
    AccessRules,
    Pick<HistoryPorts, "relocateLinks">,
    Pick<PastFilesPorts, "now" | "keepVersionsMs" | "clock" | "holds" | "renames"> {
  readonly catalog: Pick<Catalog, "get" | "getAny" | "preload" | "page" | "whenCached" | "cleared">;
  readonly buckets: BucketRules;
  readonly histories: Histories;
  /** The last such rename of each content. */
  readonly claims: RecentMap<Cid, Claim>;
}

/** The part of the pool that deletes. */
export function createFileRemoval(
  ports: RemovalPorts,
  pool: Pick<Pool, "peek" | "push">,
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
  return {
    async remove(name, options = {}) {
      const { condition, marksAbsent, imported, by } = options;
      await ports.catalog.preload([name, `${bucketOf(name)}/`].map(fileKey));
      const known = ports.catalog.get(fileKey(name))?.value;
      const movedTo = options.renamed && (options.renamed.to ?? claimedName(ports, name, known));
      if (known !== undefined) await keepBucket(name, known);
      const settings = await ports.buckets.settingsFor(name, options.signal);
      const judgeRename = await renameCheck(ports, name, { ...options, movedTo });
      await ports.histories.fold(name);
      const time = changeTime(ports);
      const versionId = newVersionId(settings, { ...options, what: `delete ${name}` });
      const writtenAt = imported?.writtenAt ?? time.now;
      const marker = { kind: "marker", versionId, writtenAt, by } as const;
      const isVersioned = settings.versioning !== undefined || options.isForGood === true;
      const deletion = { ...time, marker, isVersioned, isImported: imported !== undefined };
      let renamed: Renamed | undefined;
      const edit: EntryEdit = (entry, open) => {
        if (entry.current === undefined && !(isVersioned && marksAbsent)) return undefined;
        if (!holdsFor(condition, { name, entry })) return undefined;
        renamed = judgeRename(entry, time);
        return deleteFile(entry, { ...deletion, open, renamed });
      };
      const cause = () => {
        const other = renamed === undefined ? options.otherName : movedTo;
        const takesVersions = renamed?.skipsTrash;
        const { keyId, operation, isRoutine, movesWithFolder } = options;
        return { by, keyId, operation, other, isRoutine, movesWithFolder, takesVersions };
      };
      const change = { edit, cause, ...changeOf(options, "delete") };
      const written = await ports.histories.change(name, change);
      if (!written.ok) {
        throw written.value === undefined ? notFound(name) : conditionFailed(name, written.value);
      }
      const { before, value } = written;
      if (movedTo !== undefined) forgetClaim(ports, name, before);
      if (renamed?.skipsTrash && movedTo !== undefined && before !== undefined) {
        await trashIfLost(ports, { name, movedTo, before: decodeEntry(before) });
      }
      await returnLinks(ports, decodeEntry(before), { name, movedTo });
      if (known === undefined && before) await keepBucket(name, before);
      return hasVersions(value.body) ? { marker: idOf(marker) } : {};
    },
  };
}

/** The earlier versions for a new file whose name was freed by a rename a moment ago. */
export async function predecessorsOf(
  ports: RemovalPorts,
  name: string,
): Promise<readonly ExpiringVersion[]> {
  const value = ports.catalog.getAny(fileKey(name))?.value;
  if (!value?.deleted) return [];
  const [entry, time] = [decodeEntry(value), changeTime(ports)];
  const movedTo = recentNewName(entry, { name, now: time.now });
  if (movedTo === undefined) return [];
  // If `a/x` is renamed and a new `a/x` is created soon after, the new file inherits the old one's
  // earlier versions. Skip that if the folder `a/` was also renamed in between, because the new
  // file is then in an unrelated folder with the same name.
  if ((await ports.renames.lineage()).pathOf(name, lastStateTime(entry)).length > 0) return [];
  return versionsThatLeft(entry, await entryOf(ports, movedTo), time);
}

/**
 * Points a file's share links back to its old name when the new name is deleted. This is needed
 * after an interrupted rename, which leaves the file under both names.
 */
async function returnLinks(
  { catalog, relocateLinks }: RemovalPorts,
  { current, timeline }: FileEntry,
  { name, movedTo }: { readonly name: string; readonly movedTo: string | undefined },
): Promise<void> {
  const origin = timeline?.find(({ other }) => other !== undefined)?.other;
  if (origin === undefined || current?.fileId === undefined) return;
  const { fileId, cid: deletedCid } = current;
  if (movedTo === undefined) await relocateLinks?.(catalog, { fileId, name, deletedCid });
  else if (movedTo === origin) await relocateLinks?.(catalog, { fileId, name: origin });
}

/** A client may say that a file has moved, but not where to. This node may have seen that. */
function claimedName(
  ports: RemovalPorts,
  name: string,
  value: Value | undefined,
): string | undefined {
  const cid = decodeEntry(value).current?.cid;
  const claim = cid && ports.claims.get(cid);
  return claim?.from === name ? claim.to : undefined;
}

/** Forgets a finished rename, so that a later delete of the same content goes to the trash. */
function forgetClaim({ claims }: RemovalPorts, name: string, value: Value | undefined): void {
  const cid = decodeEntry(value).current?.cid;
  if (cid !== undefined && claims.get(cid)?.from === name) claims.delete(cid);
}

/** Reads the new name of a file. @returns a test of whether the file has really moved there */
async function renameCheck(
  ports: RemovalPorts,
  name: string,
  { movedTo: to, isMarker, isOwn, isMember, by, inherited }: RemoveOptions & {
    readonly movedTo: string | undefined;
  },
): Promise<(entry: FileEntry, time: ChangeTime) => Renamed | undefined> {
  if (to === undefined || to === name) {
    // The pool's own records and empty folder markers have no content that anybody could miss.
    return ({ current: file, expiring }) => {
      const isFolder = file?.size === 0 && (name.endsWith("/") || kindOf(file) === "folder");
      const isEmpty = isFolder && expiring.every(({ size }) => size === 0);
      return isOwn && ports.isOwn || isMarker && isEmpty ? { skipsTrash: true } : undefined;
    };
  }
  const mover = { name: by, inherited };
  const isColleague = isMember === true && !owns(mover, name);
  // If a member moves someone else's file to a folder with a different owner, keep a copy in the
  // old folder's trash. Otherwise the new owner could purge the only copy.
  const changesOwner = isColleague &&
    (owns(mover, to) || await ports.gainsOwner?.(name, to) === true);
  // At its new name, a held version could leave its folder, or be pushed out by further renames.
  const leavesHold = ports.holds.since(name) !== undefined;
  const leavesTrace = changesOwner || leavesHold || await ports.losesReaders?.(name, to) === true;
  const lineage = await ports.renames.lineage();
  const judge = (target: FileEntry, entry: FileEntry, time: ChangeTime): Renamed | undefined => {
    if (!hasFileOf(target, entry, time.now)) return undefined;
    const own = visibleVersions(entry, { name, lineage, mayRead: () => false });
    const isComplete = missingVersions(target, { ...entry, expiring: own }, time).length === 0;
    return {
      skipsTrash: isComplete,
      remaining: missingVersions(target, entry, time),
      headers: headersOfRenamed({ ...entry, expiring: own }, { from: name, to }),
    };
  };
  // Mostly this node has just written the new name. trashIfLost() finds out if that is outdated.
  const known = (one: string) => decodeEntry(ports.catalog.getAny(fileKey(one))?.value);
  const isKnown = judge(known(to), known(name), changeTime(ports))?.skipsTrash;
  const target = isKnown ? known(to) : await entryOf(ports, to);
  return (entry, time) => {
    const renamed = judge(target, entry, time);
    const needsTrace = leavesTrace || isPiledUp(target, time.now) ||
      isColleague && isPurgeableByUndo(target, { from: name, user: by });
    return renamed && { ...renamed, skipsTrash: renamed.skipsTrash && !needsTrace };
  };
}

/**
 * Puts a file into the trash after all, if its new name no longer has it. That happens when two
 * clients rename it in opposite directions.
 */
async function trashIfLost(
  ports: RemovalPorts,
  { name, movedTo, before }: {
    readonly name: string;
    readonly movedTo: string;
    readonly before: FileEntry;
  },
): Promise<void> {
  const time = changeTime(ports);
  if (before.current?.size === 0 && name.endsWith("/")) return;
  if (hasFileOf(await entryOf(ports, movedTo), before, time.now)) return;
  const edit: EntryEdit = (entry) => {
    // A file that has taken the name meanwhile gets the lost one as an earlier version.
    const lost = expiringAfter(before, { ...time, next: entry.current?.cid })
      .map((one) => one.fate === "replaced" ? { ...one, fate: undefined } : one);
    const expiring = mergeVersions([...lost, ...entry.expiring], time.now);
    if (entry.current !== undefined) return pinDates({ ...entry, expiring });
    return withHistory({ ...entry, gone: before.current, expiring }, entry.objectVersions);
  };
  await ports.histories.change(name, { edit });
}

/** The entry of a name by a quorum. It counts as empty if no quorum answers. */
async function entryOf(ports: RemovalPorts, name: string): Promise<FileEntry> {
  try {
    const { last, stale } = await readRecord(ports, name);
    return stale ? noEntry : decodeEntry(last);
  } catch (error) {
    if (isRefusal(error)) return noEntry;
    throw error;
  }
}

function changeTime({ now: clock, keepVersionsMs }: RemovalPorts): ChangeTime {
  const now = clock();
  return { now, since: now - keepVersionsMs };
}
