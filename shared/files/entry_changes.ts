// The changes of a file's entry. Each is a pure function, and keeps all that it does not name. They
// throw only what `open` throws, unless they say otherwise. Object lock is checked afterwards, for
// every change alike (object_lock.ts).

import { endOf } from "../access/people/past_rights.ts";
import type { Cid } from "../base/ids.ts";
import { SkyringError } from "../base/errors.ts";
import { attributesOfVersion, knownAttributes } from "./file_attributes.ts";
import {
  type FileEntry,
  hasObjectVersions,
  historyOf,
  pinDates,
  withFile,
  withHistory,
} from "./file_entry.ts";
import { findVersion, type Found, idOf, makeRoomFor, withoutVersion } from "./file_history.ts";
import { isImplied, isPlaceholder, labelsOfContent } from "./file_labels.ts";
import type { ExpiringVersion, FileRecord, VersionLock } from "./file_record.ts";
import { type ChangeTime, expiringAfter, mergeVersions, withoutName } from "./file_versions.ts";
import { isLocked } from "./object_lock.ts";
import type { DeleteMarker, KeptFile, OpenPage } from "./kept_list.ts";
import type { TrustedTime } from "../base/trusted_time.ts";
import { endOfFound, seesFound } from "./kept_sight.ts";
import type { MayRead } from "./lineage.ts";

/** What a new version or delete marker needs to find its place. */
interface NewVersion extends ChangeTime {
  readonly open: OpenPage;
  /** Whether an import chose its id. Such an id may be that of an old version. */
  readonly isImported?: boolean | undefined;
}

/** New content for a name. */
export interface Put extends NewVersion {
  readonly file: FileRecord;
  /** The time by which locks are judged. */
  readonly trusted: TrustedTime;
  /** Earlier versions that come from another name. */
  readonly brought?: readonly ExpiringVersion[] | undefined;
  /** Headers of the present file that the new one keeps. */
  readonly inherits?: readonly string[] | undefined;
  /** Whether content that the name had before gets its ETag and headers back. */
  readonly restoresLabels?: boolean | undefined;
}

/** The end of a name's present file. */
export interface Deletion extends NewVersion {
  /** Used only if the bucket has versioning, or the entry has object versions. */
  readonly marker: DeleteMarker;
  readonly isVersioned: boolean;
  readonly renamed?: Renamed | undefined;
}

/** What the pool has found out about a file that is deleted because it has a new name. */
export interface Renamed {
  /** True if the file and its earlier versions do not go to the trash. */
  readonly skipsTrash: boolean;
  /**
   * The earlier versions that the rename leaves at the old path because they belong to another
   * file. For example, `a/` was renamed and a new `a/` was created. Renaming the new `a/x` must not
   * move the versions that the first `a/x` left behind.
   */
  readonly remaining?: readonly ExpiringVersion[];
  /** The headers of such a tombstone. */
  readonly headers?: FileRecord["headers"];
}

/** Which version of a name. Without an id, the present file. */
export interface WantedVersion {
  readonly name: string;
  readonly versionId: string | undefined;
  readonly open: OpenPage;
  /** A version that this caller does not see counts as missing. */
  readonly mayRead?: MayRead | undefined;
}

/** Puts a file on top. What it replaces becomes an earlier version. */
export function putVersion(before: FileEntry, put: Put): FileEntry {
  const { file, brought = [], inherits = [], now, trusted } = put;
  const isVoid = isPlaceholder(before.current) && !isLocked(before.current ?? {}, trusted);
  const entry = isVoid ? { ...before, current: undefined } : before;
  // An implied folder marker is no version. It replaces none, and none keeps it.
  const history = historyOf(entry).filter((item) => item.kind !== "file" || !isImplied(item));
  const { kept, replaced } = isImplied(file)
    ? { kept: history, replaced: undefined }
    : makeRoomFor(history, { ...put, id: idOf(file) });
  const isPresent = entry.current && replaced?.version === history[0];
  const lost = isPresent ? [] : asExpiring(replaced, { ...put, entry });
  const past = expiringAfter(entry, { ...put, next: file.cid });
  const expiring = mergeVersions([...brought, ...past, ...lost], now);
  // Content that comes back to its name gets its date back, unless the caller gives one.
  const known = [entry.current ?? entry.gone, ...entry.expiring]
    .find((one) => one?.cid === file.cid);
  const { etag, headers: given } = put.restoresLabels && known ? labelsOfContent(known) : file;
  const inherited = Object.entries(before.current?.headers ?? {})
    .filter(([name]) => inherits.includes(name));
  const headers = inherited.length === 0 ? given : { ...given, ...Object.fromEntries(inherited) };
  const old = put.restoresLabels ? entry.expiring.find(({ cid }) => cid === file.cid) : undefined;
  const attributes = old ? attributesOfVersion(old) : known && knownAttributes(known);
  const next = { ...attributes, ...file, etag, headers };
  return withFile({ ...entry, objectVersions: kept, expiring }, next);
}

/** Deletes the present file, into the trash. With object versions, it stays below a marker. */
export function deleteFile(entry: FileEntry, deletion: Deletion): FileEntry {
  const { marker, renamed, now } = deletion;
  const { current: file } = entry;
  const history = historyOf(entry);
  const isTraceless = file !== undefined && (renamed?.skipsTrash === true || isImplied(file));
  const headers = renamed?.headers;
  const ended: FileEntry = isTraceless
    ? { ...entry, current: { ...file, headers }, expiring: renamed?.remaining ?? [] }
    : { ...entry, expiring: expiringAfter(entry, { ...deletion, deletedBy: marker.by }) };
  if (isImplied(file)) return withHistory(ended, entry.objectVersions);
  // A node may not have heard of the setting yet. What has an id stays in any case.
  if (!deletion.isVersioned && !hasObjectVersions(entry)) return withHistory(ended, []);
  const { kept, replaced } = makeRoomFor(history, { ...deletion, id: idOf(marker) });
  const isPresent = replaced?.version === history[0];
  const lost = isTraceless && isPresent ? [] : asExpiring(replaced, { ...deletion, entry });
  const expiring = mergeVersions([...ended.expiring, ...lost], now);
  return withHistory({ ...ended, expiring }, [marker, ...kept]);
}

/** Takes a version out of the history, into the trash. The next one may become the present. */
export function removeVersion(
  entry: FileEntry,
  { found, open, now, by }: {
    readonly found: Found;
    readonly open: OpenPage;
    readonly now: number;
    readonly by?: string | undefined;
  },
): FileEntry {
  const removed = asExpiring(found, { entry, open, now }).map((one) => ({ ...one, deletedBy: by }));
  const expiring = mergeVersions([...removed, ...entry.expiring], now);
  return withHistory({ ...entry, expiring }, withoutVersion(found, open));
}

/** Changes the fields of one version; undefined if `change` refuses. @throws as requireVersion() */
export function changeVersion(
  entry: FileEntry,
  wanted: WantedVersion,
  change: (file: KeptFile) => FileRecord | undefined,
): FileEntry | undefined {
  const { version, history, at } = requireVersion(entry, wanted);
  const file = change(version);
  if (file === undefined) return undefined;
  if (at === 0 && entry.current !== undefined) return pinDates({ ...entry, current: file });
  const all = history.with(at, { ...version, ...file, writtenAt: version.writtenAt });
  return pinDates({ ...entry, objectVersions: entry.current === undefined ? all : all.slice(1) });
}

/** Sets the fields that `lock` has on one version. @throws as requireVersion() */
export function setLock(
  entry: FileEntry,
  { lock, ...wanted }: WantedVersion & { readonly lock: VersionLock },
): FileEntry | undefined {
  return changeVersion(entry, wanted, (file) => ({ ...file, ...lock }));
}

/** Flags the current file, so that a quota counts its content once under both names of a rename. */
export function flagAsRenamed(entry: FileEntry): FileEntry {
  return { ...entry, current: entry.current && { ...entry.current, isRenamed: true } };
}

/**
 * Gives up the versions that were replaced or deleted up to a time; undefined without any. `keeps`
 * names contents that stay: for some seconds after a node's start, all its changes have one time.
 */
export function expireVersions(
  entry: FileEntry,
  replacedUntil: number,
  keeps: readonly Cid[] = [],
): FileEntry | undefined {
  const expiring = entry.expiring
    .filter(({ cid, replacedAt }) => replacedAt > replacedUntil || keeps.includes(cid));
  return expiring.length === entry.expiring.length ? undefined : pinDates({ ...entry, expiring });
}

/**
 * A version with content, and its place in the history.
 * @throws {SkyringError} not_found; `data.marker` is the id of a delete marker that is there
 */
export function requireVersion(
  entry: FileEntry,
  { name, versionId: id, open, mayRead }: WantedVersion,
): Found & { readonly version: KeptFile } {
  const history = historyOf(entry);
  const [top] = history;
  const found = id === undefined
    ? top && top.kind !== "page" && { version: top, history, at: 0 }
    : findVersion(history, { id, open });
  if (!found || !seesFound(found, { name, entry, mayRead, open })) {
    throw id === undefined ? notFound(name) : noVersion(name, id);
  }
  const { version } = found;
  if (version.kind === "file") return { ...found, version };
  const data = { name, marker: idOf(version), markedAt: version.writtenAt };
  const state = id === undefined ? "it was deleted" : `version ${id} is a delete marker`;
  throw new SkyringError("not_found", `Cannot find file ${name}: ${state}`, { data });
}

/** The error for a name without a file. */
export function notFound(name: string, details: SkyringError["data"] = {}): SkyringError {
  const text = `Cannot find file ${name}: it does not exist`;
  return new SkyringError("not_found", text, { data: { name, ...details } });
}

/** The error for a version that a name does not have. */
export function noVersion(name: string, versionId: string): SkyringError {
  const text = `Cannot find version ${versionId} of ${name}`;
  return new SkyringError("not_found", text, { data: { name, versionId } });
}

/** A version that has left the history, as the trash lists it; a marker leaves nothing. */
function asExpiring(
  found: Found | undefined,
  { entry, open, now }: {
    readonly entry: FileEntry;
    readonly open: OpenPage;
    readonly now: number;
  },
): readonly ExpiringVersion[] {
  if (found?.version.kind !== "file") return [];
  const { version } = found;
  // A record lists each content once, and this one may have been current again later.
  const ends = entry.expiring.filter(({ cid }) => cid === version.cid).map(endOf);
  const endedAt = Math.max(endOfFound(found, entry, open), ...ends);
  const times = { writtenAt: version.writtenAt, replacedAt: now, ...endedAt < now && { endedAt } };
  return [{ ...withoutName(version), ...times }];
}
