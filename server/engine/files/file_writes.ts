// The ways in which a name gets content: push, copy, rename, restore, adopt and join. Each stores
// or finds the content, and leaves the checks and the name's record to checked_write.ts.

import { assert } from "../../../shared/base/assert.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { toHex } from "../../../shared/base/hash.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { notFound } from "../../../shared/files/entry_changes.ts";
import {
  attributesOfVersion,
  dateOf,
  knownAttributes,
} from "../../../shared/files/file_attributes.ts";
import { decodeEntry, type FileEntry, historyOf } from "../../../shared/files/file_entry.ts";
import { fileIdOf, provenanceOfVersion } from "../../../shared/files/file_ids.ts";
import { arrivalOf } from "../../../shared/files/file_moves.ts";
import { labelsOfContent } from "../../../shared/files/file_labels.ts";
import { contentAuthorOf, type FileRecord } from "../../../shared/files/file_record.ts";
import { ancestorAt } from "../../../shared/files/scopes.ts";
import { topFolderOf } from "../../../shared/base/paths.ts";
import { isOwnRecord, ownNameRefused } from "../../../shared/names/own_names.ts";
import { heldWords } from "../../../shared/jobs/undo/hold.ts";
import { allInOrder } from "../../platform/work/all_in_order.ts";
import { joinContent } from "../blocks/join.ts";
import { pushBytes } from "../blocks/push.ts";
import { formFor } from "./file_forms.ts";
import { conditionFailed, formOfFile, holdsFor, ownersUsable } from "./file_info.ts";
import { entryOf } from "./file_records.ts";
import { keepBucket, predecessorsOf } from "./file_removal.ts";
import { clashGuard } from "./name_clashes.ts";
import { versionsFor, versionsToMove } from "./past_files.ts";
import type { NameOptions, PushOptions, PushResult, RenameSource } from "./write_options.ts";
import type { PastVersion } from "./version_queries.ts";
import type { Pool } from "./pool.ts";
import { trimToQuota } from "./spare_versions.ts";
import { type AtomicRename, attemptRename } from "./atomic_rename.ts";
import { isArrival } from "../../../shared/files/move_leftovers.ts";
import type { FilePorts } from "./history_changes.ts";
import { linkOrLease } from "./renamed_content.ts";
import { seesFound } from "../../../shared/files/kept_sight.ts";
import { assertMayWrite, type Source, write } from "./checked_write.ts";
import { nothing } from "../../../shared/base/bytes.ts";
import { markerLabelOf } from "../../../shared/files/frozen.ts";
import { emptyCid } from "../../../shared/files/timeline.ts";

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
    // No record may have kept the empty block of a past file, or of a data set's marker.
    if (source.cid === emptyCid && (source.isUnkept || markerLabelOf(source))) {
      const { mtime, mode, ...labels } = fields;
      const empty = { mtime, mode, labels: () => labels, ...options, contentLength: 0 };
      return push(ports, nothing(), empty);
    }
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
  const author = restoredAuthor(entry, known);
  return { cid, fields, entry, provenance: provenanceOfVersion(entry, cid), ...author };
}

/** A file from the trash is still its author's. Replacing a current version is a new save. */
function restoredAuthor(
  { current }: FileEntry,
  file: Pick<FileRecord, "by" | "author">,
): Pick<Source, "author"> {
  return current === undefined ? { author: contentAuthorOf(file) ?? "" } : {};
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
    const entry = entryOf(ports, options.name);
    const { current, gone, expiring } = entry;
    const isDisplaced = expiring.some((one) => one.cid === cid && one.displacedId);
    const kind = isDisplaced || fileId === (current ?? gone)?.fileId ? "restored" : "new";
    return link(
      ports,
      { ...source, ...restoredAuthor(entry, file), provenance: { kind } },
      options,
    );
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
