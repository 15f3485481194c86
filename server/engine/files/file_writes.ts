// The ways in which a name gets content: push, copy, rename, restore, adopt and join. All of them
// pass one check before and one write after, so each keeps earlier versions, and follows the quota
// and the settings of the name's bucket.
//
// Invariant: a name points only to content whose blocks all had their copies confirmed just before,
// or that it takes over from another name in an atomic rename (renamed_content.ts).
// From the first block until the name is decided, the work counts as a push: the collector relies
// on that.

import { assert } from "../../../shared/base/assert.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { toHex } from "../../../shared/base/hash.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { flagAsRenamed, notFound, putVersion } from "../../../shared/files/entry_changes.ts";
import {
  attributesOfVersion,
  dateOf,
  knownAttributes,
} from "../../../shared/files/file_attributes.ts";
import { decodeEntry, type FileEntry, historyOf } from "../../../shared/files/file_entry.ts";
import { fileIdOf, type Provenance, provenanceOfVersion } from "../../../shared/files/file_ids.ts";
import { arrivalOf } from "../../../shared/files/file_moves.ts";
import { isImplied, labelsOfContent } from "../../../shared/files/file_labels.ts";
import {
  contentAuthorOf,
  type ExpiringVersion,
  fileKey,
  type FileRecord,
} from "../../../shared/files/file_record.ts";
import { ancestorAt } from "../../../shared/files/scopes.ts";
import { arrivingVersions } from "../../../shared/files/version_fates.ts";
import { topFolderOf } from "../../../shared/base/paths.ts";
import type { Cause } from "../../../shared/files/timeline.ts";
import { isOwnRecord, ownNameRefused } from "../../../shared/names/own_names.ts";
import type { Formed } from "../../../shared/upkeep/policies/form.ts";
import { heldWords } from "../../../shared/jobs/undo/hold.ts";
import { allInOrder } from "../../platform/work/all_in_order.ts";
import { joinContent } from "../blocks/join.ts";
import { linkContent } from "../blocks/link.ts";
import { pushBytes } from "../blocks/push.ts";
import { changeOf, isMarkOfRequest } from "../names/request_mark.ts";
import { formFor } from "./file_forms.ts";
import { conditionFailed, formOfFile, holdsFor, infoOf, ownersUsable } from "./file_info.ts";
import { assertFreeToUse, entryOf } from "./file_records.ts";
import { keepBucket, predecessorsOf } from "./file_removal.ts";
import { clashGuard } from "./name_clashes.ts";
import {
  assertLockAllowed,
  newLock,
  newVersionId,
  type QuotaWrite,
  type Reservation,
} from "./new_versions.ts";
import { versionsFor, versionsToMove } from "./past_files.ts";
import type {
  NameOptions,
  PastVersion,
  Pool,
  PushOptions,
  PushResult,
  RenameSource,
} from "./pool.ts";
import { trimToQuota } from "./spare_versions.ts";
import type { EntryEdit } from "./entry_edits.ts";
import { type AtomicRename, attemptRename } from "./atomic_rename.ts";
import { isArrival } from "../../../shared/files/move_leftovers.ts";
import type { FilePorts } from "./history_changes.ts";
import { recountAfterPauses, suspendedDuring } from "./paused_writes.ts";
import { linkOrLease, type NamedContent } from "./renamed_content.ts";
import { seesFound } from "../../../shared/files/kept_sight.ts";
import { withAudiences } from "./audiences.ts";

/** What a write has once its blocks are stored. */
interface Stored {
  readonly file: FileRecord;
  /**
   * Earlier versions that the new file inherits from a file that had the same name until a recent
   * rename. If omitted, they are looked up during the write.
   */
  readonly predecessors?: readonly ExpiringVersion[];
  readonly copies: Pick<NamedContent, "least" | "zones" | "estimated" | "assertLeased">;
  readonly source?: Source;
}

/** Content that the pool has already, and what comes along to its new name. */
interface Source extends Pick<FileRecord, "copyOf"> {
  readonly cid: Cid;
  /** The options of the write replace these fields. */
  readonly fields?: Pick<
    FileRecord,
    "etag" | "headers" | "mtime" | "mode" | "isRenamed" | "storedAt"
  >;
  /** How the content is stored. It keeps that, so no byte moves. */
  readonly like?: Formed | undefined;
  /** Who stored the content of a renamed file. */
  readonly author?: string;
  /** The entry of its old name. */
  readonly entry?: FileEntry;
  readonly isCounted?: boolean;
  /** The earlier versions that it brings from its old name. */
  readonly brought?: readonly ExpiringVersion[] | undefined;
  /** Whether the file is new (the default), renamed or restored. This determines its ID. */
  readonly provenance?: Provenance | undefined;
  /** The rename that the write commits. */
  readonly rename?: AtomicRename | undefined;
  /** Whether content that the name had before gets its ETag and headers back. */
  readonly restoresLabels?: boolean;
  /** The name that it is renamed or copied from. */
  readonly origin?: Pick<Cause, "other" | "isCopy"> | undefined;
}

interface CheckedWrite extends PushOptions {
  /** Checks the condition only when the name is written, which saves a quorum read. */
  readonly checksLate?: boolean;
}

interface FinalWrite extends NameOptions {
  readonly sleptMs: number;
  /** Set after long pauses. The write then fails unless the record last changed at this time. */
  readonly ifChangedAt: number | undefined;
}

type Writes = Pick<Pool, "push" | "copy" | "rename" | "restore" | "adopt" | "join" | "checkWrite">;

/** The part of the pool that writes files. `pool.open` finds the versions that buckets keep. */
export function createFileWrites(ports: FilePorts, pool: Pick<Pool, "open" | "peek">): Writes {
  // A restore, or a rename within a top folder, adds no content and must cost no versions.
  const trimmed = async (written: Promise<PushResult>): Promise<PushResult> => {
    const result = await written;
    if (result.info.size > 0) await trimToQuota(ports, result.info.name);
    return result;
  };
  const copy: Pool["copy"] = (source, options) => {
    const fields = { ...labelsOfContent(source), mtime: dateOf(source), mode: source.mode };
    const isOther = source.name !== "" && source.name !== options.name;
    const origin = isOther ? { other: source.name, isCopy: true } : undefined;
    const provenance = source.name === options.name ? { kind: "restored" } as const : undefined;
    const like = formOfFile(source);
    return link(ports, { cid: source.cid, fields, like, origin, provenance }, options);
  };
  const pushFile: Pool["push"] = (body, options) => trimmed(push(ports, body, options));
  const markPool = { ...pool, push: pushFile };
  const unlessClashing = clashGuard(ports.catalog);
  return {
    push: pushFile,
    copy: (source, options) => trimmed(copy(source, options)),

    async rename(source, options) {
      const [from, to] = [source.name, options.name];
      if (isOwnRecord(from)) throw ownNameRefused(from);
      const written = attemptRename(ports, { ...options, from, to }, async (rename) => {
        const content = await renamed(ports, { ...source, rename }, options);
        if (rename.source && !options.keepsCopy) {
          await keepBucket(ports, markPool, { name: from, value: rename.source });
        }
        return await link(ports, content, { ...options, skipsEarlyRead: true });
      });
      return await (topFolderOf(from) === topFolderOf(to) ? written : trimmed(written));
    },

    async restore(name, version, given = {}) {
      const options = { ...given, name };
      if ("versionId" in version) {
        const { info } = await pool.open(name, { ...version, mayRead: given.mayRead });
        return await unlessClashing(name, () => copy(info, options));
      }
      // The plan of an undo has checked its names.
      if ("file" in version) return await restorePast(ports, version, options);
      const source = await earlierVersion(ports, version.cid, options);
      const restore = () => link(ports, source, options);
      return await (version.allowsClash ? restore() : unlessClashing(name, restore));
    },

    adopt(cid, options) {
      const entry = entryOf(ports, options.name);
      const isRestore = entry.expiring.some((one) => one.cid === cid);
      // This call is an upload of already stored content if `mtime` is set. An upload must not take
      // the file ID of a deleted file that happens to have the same content. So look up the earlier
      // version's ID only if `mtime` is absent, as in a restore.
      const provenance = options.mtime === undefined ? provenanceOfVersion(entry, cid) : undefined;
      const named = () => link(ports, { cid, restoresLabels: true, provenance }, options);
      const work = isRestore ? named : () => trimmed(named());
      // An upload of known content has a date. Such uploads come all day, and are no import.
      if (options.mtime !== undefined) return work();
      return ports.activity.imports.name(
        isRestore ? () => unlessClashing(options.name, work) : work,
      );
    },

    async join([first, ...others], options) {
      await assertMayWrite(ports, options);
      assert(first !== undefined, "a file is joined from one part at least");
      const { replicas } = await formFor(ports, options);
      const { chunkBytes, signal } = options;
      const joining = { parts: [first, ...others] as const, replicas, chunkBytes, signal };
      return await ports.activity.countPush(async () => {
        const cid = await joinContent(ports, joining);
        return await trimmed(link(ports, { cid, isCounted: true }, options));
      });
    },

    async checkWrite(name, { bytes = 0, freedBytes: size = 0 } = {}) {
      await assertMayWrite(ports, { name });
      const write = { name, bytes, replaced: () => [{ size }], isPart: true, isDryRun: true };
      (await ports.buckets.quotas.reserve(write)).release();
    },
  };
}

function push(
  ports: FilePorts,
  body: AsyncIterable<Uint8Array>,
  options: PushOptions,
): Promise<PushResult> {
  const { contentLength, chunkBytes, digests, signal } = options;
  return write(ports, { ...options, bytes: contentLength ?? 0 }, async (reservation) => {
    // Internal records skip the space check: like deletions, they may use the metadata reserve.
    if (contentLength !== 0 || !isOwnRecord(options.name)) ports.assertRoom(contentLength);
    if (contentLength !== 0) await assertNotOverheld(ports, options.partOf ?? options.name);
    const form = await formFor(ports, options);
    const { replicas, need } = form;
    const content = { replicas, need, chunkBytes, contentLength, digests, signal };
    const stored = storedEmptyBlock(ports, options) ??
      await pushBytes(ports, reservation.counted(body), content);
    const sha256 = digests?.find(({ algorithm }) => algorithm === "sha-256")?.digest;
    const file: FileRecord = {
      cid: stored.root,
      size: stored.size,
      blocks: stored.blocks,
      chunkBytes: stored.chunkBytes,
      ...form.fieldsOf(stored),
      writer: ports.nodeName,
      ...knownAttributes(options),
      ...(sha256 === undefined ? {} : { sha256: toHex(sha256) }),
      ...options.labels?.(),
    };
    return { file, copies: stored };
  });
}

/**
 * Lets a zero-byte upload reuse the block of an existing zero-byte record, named by `emptyRecord`.
 * That record keeps the block from being garbage collected.
 * @returns the block's details, or undefined if the upload must store its own block
 */
function storedEmptyBlock(ports: FilePorts, { contentLength, emptyRecord }: PushOptions) {
  if (contentLength !== 0 || emptyRecord === undefined) return undefined;
  const { current: file } = entryOf(ports, emptyRecord);
  if (file?.size !== 0) return undefined;
  return { ...file, ...ownersUsable(ports, file), root: file.cid, need: file.need ?? 1 };
}

/** Held versions cannot be trimmed to a quota, so the folder takes no more content instead. */
async function assertNotOverheld(ports: FilePorts, name: string): Promise<void> {
  if (ports.holds.since(name) === undefined) return;
  const limit = await ports.buckets.quotas.overrunOf(name);
  if (limit === undefined) return;
  const { folder: bucket, quota } = limit;
  const text = `Cannot store ${name}: ${bucket}/ exceeds its quota if earlier versions are ` +
    `counted, and ${heldWords}`;
  throw new SkyringError("full", text, { data: { bucket, quota, held: true } });
}

/** A version that a name keeps. @throws {SkyringError} not_found, exists (another folder) */
async function earlierVersion(
  ports: FilePorts,
  cid: Cid,
  { name, mayRead = () => true }: NameOptions,
): Promise<Source> {
  const entry = decodeEntry((await ports.histories.renames.read(name)).last);
  const earlier = await versionsFor(ports, { name, entry, mayRead });
  const history = historyOf(entry);
  const kept = await ports.histories.withPages((open) =>
    history.flatMap((version, at) =>
      version.kind === "file" && version.cid === cid &&
        seesFound({ version, history, at }, { name, entry, mayRead, open })
        ? [version]
        : []
    )
  );
  const known = [...kept, ...earlier].find((version) => version.cid === cid);
  if (known === undefined) {
    const text = `Cannot restore ${name}: its version ${cid} is no longer kept`;
    throw new SkyringError("not_found", text, { data: { name, cid } });
  }
  const { scope } = earlier.find((version) => version === known) ?? {};
  if (scope !== undefined && await ports.losesReaders?.(name, ancestorAt(name, scope))) {
    const folder = ancestorAt(name, scope + 1);
    const text = `Cannot restore ${name}: it belongs to an earlier folder named ${folder}, ` +
      "and the current folder with that name is shared with other people";
    throw new SkyringError("exists", text, { data: { name, cid } });
  }
  const fields = { ...labelsOfContent(known), ...attributesOfVersion(known) };
  return { cid, fields, entry, provenance: provenanceOfVersion(entry, cid) };
}

/**
 * Writes back the past version that an undo has found. The restored file gets its old file ID,
 * unless a file under another name keeps that ID.
 */
function restorePast(
  ports: FilePorts,
  { file, brought, movedFrom: from, endsNewName }: PastVersion,
  options: NameOptions,
): Promise<PushResult> {
  const { cid, fileId } = file;
  const source = { cid, fields: file, like: file, brought, origin: { other: from } };
  if (from === undefined) {
    const { current, gone, expiring } = entryOf(ports, options.name);
    const isDisplaced = expiring.some((one) => one.cid === cid && one.displacedId);
    const kind = isDisplaced || fileId === (current ?? gone)?.fileId ? "restored" : "new";
    return link(ports, { ...source, provenance: { kind } }, options);
  }
  // The undo deletes the new name in a later pass, which puts later edits into its trash.
  return attemptRename(ports, { ...options, from, to: options.name, keepsCopy: true }, (rename) => {
    const { current, changedAt } = decodeEntry(rename.source);
    const takesId = endsNewName && current !== undefined && current.fileId === fileId;
    const provenance = takesId &&
      { kind: "renamed", from, fileId: fileIdOf(from, current, changedAt) } as const;
    // The quota already counts the file under the name that it is being moved back from.
    const counted = { ...source, isCounted: true };
    return link(ports, provenance ? { ...counted, provenance, rename } : counted, options);
  });
}

/** The source of a rename, with the earlier versions of its old name. */
async function renamed(
  ports: FilePorts,
  { name: from, condition, rename }: RenameSource & { readonly rename: AtomicRename },
  { name, keepsCopy, movedFolder }: Parameters<Pool["rename"]>[1],
): Promise<Source> {
  const entry = decodeEntry(rename.source);
  const { current: file, changedAt } = entry;
  if (file === undefined) throw notFound(from);
  if (!holdsFor(condition, { name: from, entry })) throw conditionFailed(from, rename.source);
  const brought = await versionsToMove(ports, { name: from, entry });
  const movesWithFolder = movedFolder !== undefined;
  const fields = {
    ...labelsOfContent(file),
    mtime: file.mtime ?? changedAt,
    mode: file.mode,
    storedAt: movesWithFolder ? file.storedAt ?? file.writtenAt ?? changedAt : undefined,
  };
  const same = { cid: file.cid, fields, entry, brought, author: contentAuthorOf(file) ?? "" };
  const counted = { fields: { ...fields, isRenamed: true }, isCounted: true };
  const { copyOf } = file;
  if (from === name) {
    // Clients change a file's mode by renaming it to its own name. The quota already counts a
    // renamed file's content, so charge it again only if versioning keeps the previous state.
    const isFree = file.isRenamed && !(await ports.buckets.settingsFor(name)).versioning;
    return { ...same, ...isFree && counted, copyOf };
  }
  // If a client repeats a rename, the copy that it left must not displace the file's ID.
  const isRepeated = copyOf && copyOf.targetId === decodeEntry(rename.target).current?.fileId;
  const fileId = isRepeated ? copyOf.targetId : fileIdOf(from, file, changedAt);
  const writtenAt = arrivalOf(from, entry) === "moved" ? undefined : file.writtenAt ?? changedAt;
  const provenance = { kind: "renamed", from, fileId, movesWithFolder, writtenAt } as const;
  const addsCopy = keepsCopy && !isRepeated && hasTwin(ports, entry);
  const isFree = !addsCopy && topFolderOf(from) === topFolderOf(name) &&
    await ports.buckets.quotas.countsRenames(name);
  return { ...same, ...isFree && counted, origin: { other: from }, provenance, rename };
}

/**
 * Whether a rename has left a copy of this file, or this is that copy. Only one is free of charge.
 */
function hasTwin(ports: FilePorts, { current: file, timeline }: FileEntry): boolean {
  const other = file?.copyOf?.name ?? timeline?.find(isArrival)?.other;
  const twin = other === undefined ? undefined : entryOf(ports, other).current;
  return twin?.cid === file?.cid && (file?.copyOf ?? twin?.copyOf) !== undefined;
}

function link(ports: FilePorts, source: Source, options: NameOptions): Promise<PushResult> {
  const { cid, fields, like, entry, isCounted, author } = source;
  const knownSize = entry?.current?.cid === cid ? entry.current.size : undefined;
  // Jobs choose their names from a list, and an early refusal would spare them no upload.
  const checksLate = options.condition?.kind === "judged";
  return write(ports, { ...options, isCounted, bytes: knownSize ?? 0, checksLate }, async () => {
    const form = await formFor(ports, { ...options, cid, like, entry });
    const { signal } = options;
    const linking = { cid, size: knownSize, replicas: form.replicas, need: form.need, signal };
    const [linked, predecessors] = await allInOrder([
      linkOrLease(ports, { ...linking, rename: source.rename }),
      predecessorsOf(ports, options.name),
    ]);
    const { size, need, blocks, chunkBytes, ...copies } = linked;
    const file: FileRecord = {
      cid,
      size,
      blocks,
      chunkBytes,
      ...form.fieldsOf({ need, size }),
      writer: ports.nodeName,
      ...fields && { etag: fields.etag, headers: fields.headers, ...knownAttributes(fields) },
      storedAt: fields?.storedAt,
      copyOf: source.copyOf,
      ...fields?.isRenamed && { isRenamed: true },
      ...author !== undefined && author !== (options.by ?? "") && { author },
      ...options.labels?.(),
      ...knownAttributes(options),
    };
    return { file, copies, predecessors, source };
  });
}

/** Checks, lets `store` bring the blocks to their holders, and decides the name. */
async function write(
  ports: FilePorts,
  options: CheckedWrite & Pick<QuotaWrite, "bytes" | "isCounted">,
  store: (reservation: Reservation) => Promise<Stored>,
): Promise<PushResult> {
  const { name, partOf } = options;
  return await ports.activity.countPush(async () => {
    const sleptAtStartMs = ports.sleptMs();
    const atStart = await ports.catalog.whenCached(() => ports.catalog.getAny(fileKey(name)));
    await assertMayWrite(ports, options);
    const replaced = () => {
      const { current } = decodeEntry(ports.catalog.get(fileKey(partOf ?? name))?.value);
      return current === undefined ? [] : [current];
    };
    const reservation = await ports.buckets.quotas.reserve({
      ...options,
      replaced,
      isPart: partOf !== undefined,
    });
    try {
      const stored = await store(reservation);
      await options.pendingCheck;
      await reservation.resize(stored.file.size);
      const sleptMs = await recountAfterPauses(ports, {
        sleptMs: sleptAtStartMs,
        recount: () => recount(ports, stored.file, options),
      });
      const wasPaused = sleptMs > sleptAtStartMs;
      const ifChangedAt = wasPaused ? decodeEntry(atStart?.value).changedAt : undefined;
      return await decideName(ports, stored, { ...options, sleptMs, ifChangedAt });
    } finally {
      reservation.release();
    }
  });
}

async function recount(
  ports: FilePorts,
  { cid, size, replicas, need = 1 }: FileRecord,
  { name, signal }: NameOptions,
): Promise<void> {
  await ports.assertReadable();
  const linked = await linkContent(ports, { cid, size, replicas, need, signal });
  if (linked.need !== need) throw suspendedDuring(name, "too few nodes are online now");
}

/** Refuses a write before its content is stored, if it would be refused afterwards. */
async function assertMayWrite(ports: FilePorts, options: CheckedWrite): Promise<void> {
  const { name, lock, condition, request } = options;
  assertFreeToUse(ports, name);
  await ports.assertReadable();
  ports.assertWritable();
  const holdsLocally = options.skipsEarlyRead &&
    holdsFor(condition, { name, entry: entryOf(ports, name) });
  if (condition === undefined || options.checksLate || holdsLocally) {
    await ports.records.assertDecidable(fileKey(name));
  } else {
    const { value, last, stale, requests } = await ports.histories.renames.read(name);
    // If another node has already made this change, its condition held at that time.
    const made = request !== undefined && requests.some((mark) => isMarkOfRequest(mark, request));
    const holds = stale || made || holdsFor(condition, { name, entry: decodeEntry(last) });
    if (!holds) throw conditionFailed(name, value);
  }
  const settings = await ports.buckets.settingsFor(name);
  if (lock !== undefined) {
    assertLockAllowed({ ...ports, now: ports.catalog.clock.wall }, { name, lock, settings });
  }
}

async function decideName(
  ports: FilePorts,
  { file: content, copies, predecessors: prefetched, source }: Stored,
  options: FinalWrite,
): Promise<PushResult> {
  const { name, condition, imported, inherits, by } = options;
  const { rename, restoresLabels, origin } = source ?? {};
  const move = { from: origin?.other ?? name, to: name };
  const brought = await withAudiences(ports, source?.brought ?? [], move);
  const provenance: Provenance = source?.provenance ?? { kind: "new" };
  const recheck = await options.finalCheck?.(name);
  const predecessors = prefetched ?? await predecessorsOf(ports, name);
  const settings = isImplied(content) ? {} : await ports.buckets.settingsFor(name);
  await ports.histories.fold(name);
  // Time and id are those of the request, so that a repeated attempt writes the same.
  const [now, trusted] = [ports.now(), ports.catalog.clock.trusted()];
  const what = `put ${content.cid}`;
  const file: FileRecord = {
    ...content,
    ...newLock(settings, { ...options, now: ports.catalog.clock.wall() }),
    versionId: newVersionId(settings, { ...options, what: `${what} ${name}` }),
    writtenAt: imported?.writtenAt,
    by,
  };
  // A part that is sent again needs no earlier version, and no quota would count it.
  const since = options.partOf === undefined ? ports.retention.purgeCutoff(trusted) : Infinity;
  const isImported = imported !== undefined;
  const put = { file, inherits, restoresLabels, isImported, now, trusted, since };
  const edit: EntryEdit = (entry, open) => {
    recheck?.();
    copies.assertLeased?.();
    if (!holdsFor(condition, { name, entry })) return undefined;
    if (options.ifChangedAt !== undefined && options.ifChangedAt !== entry.changedAt) {
      throw suspendedDuring(name, "the file has changed meanwhile");
    }
    const all = arrivingVersions(entry, [...brought, ...predecessors]);
    return putVersion(entry, { ...put, brought: all, open });
  };
  const { keyId, operation, isRoutine } = options;
  const cause = () => ({ ...origin, by, keyId, operation, isRoutine });
  const change = { edit, cause, provenance, wasChecked: true, ...changeOf(options, what) };
  // The old name gets the flag first, so that a quota counts the content once at every moment.
  const prepare = file.isRenamed ? flagAsRenamed : undefined;
  const written =
    await (rename?.commit({ ...change, prepare }) ?? ports.histories.change(name, change));
  if (!written.ok) throw conditionFailed(name, written.value);
  const { value, before } = written;
  const { fileId } = decodeEntry(value).current ?? {};
  const info = infoOf(name, { file: { ...file, fileId }, value, stale: false, copies });
  return { created: before === undefined, info };
}
