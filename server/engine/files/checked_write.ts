// The steps that every write of a file passes: the early checks, the quota's reservation, and the
// change of the name's record. So each keeps earlier versions, and follows its bucket's settings.
//
// Invariant: a name points only to content whose blocks all had their copies confirmed just before,
// or that it takes over from another name in an atomic rename (renamed_content.ts).
// From the first block until the name is decided, the work counts as a push: the collector relies
// on that.

import type { Cid } from "../../../shared/base/ids.ts";
import { flagAsRenamed, putVersion } from "../../../shared/files/entry_changes.ts";
import { decodeEntry, type FileEntry } from "../../../shared/files/file_entry.ts";
import type { Provenance } from "../../../shared/files/file_ids.ts";
import { isImplied } from "../../../shared/files/file_labels.ts";
import {
  type ExpiringVersion,
  fileKey,
  type FileRecord,
} from "../../../shared/files/file_record.ts";
import { arrivingVersions } from "../../../shared/files/version_fates.ts";
import type { Cause } from "../../../shared/files/timeline.ts";
import type { Formed } from "../../../shared/upkeep/policies/form.ts";
import { linkContent } from "../blocks/link.ts";
import { changeOf, isMarkOfRequest } from "../names/request_mark.ts";
import { conditionFailed, holdsFor, infoOf } from "./file_info.ts";
import { assertFreeToUse, entryOf } from "./file_records.ts";
import { predecessorsOf } from "./file_removal.ts";
import {
  assertLockAllowed,
  newLock,
  newVersionId,
  type QuotaWrite,
  type Reservation,
} from "./new_versions.ts";
import type { NameOptions, PushOptions, PushResult } from "./write_options.ts";
import type { EntryEdit } from "./entry_edits.ts";
import type { AtomicRename } from "./atomic_rename.ts";
import type { FilePorts } from "./history_changes.ts";
import { recountAfterPauses, suspendedDuring } from "./paused_writes.ts";
import type { NamedContent } from "./renamed_content.ts";
import { withAudiences } from "./audiences.ts";
import { assertNotInFrozen } from "./frozen_folders.ts";
import { isFolder } from "../../../shared/base/paths.ts";
import { labelOf } from "../../../shared/files/frozen.ts";
import { withoutLabel } from "../../../shared/files/frozen_rules.ts";
import { isOwnName } from "../../../shared/names/own_names.ts";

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
export interface Source extends Pick<FileRecord, "copyOf"> {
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

/** Checks, lets `store` bring the blocks to their holders, and decides the name. */
export async function write(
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
export async function assertMayWrite(ports: FilePorts, options: CheckedWrite): Promise<void> {
  const { name, lock, condition, request } = options;
  assertFreeToUse(ports, name);
  await ports.assertReadable();
  ports.assertWritable();
  const { partOf: target = name, wholeFolder, movedFolder } = options;
  // A data set allows implied markers, which only their labels identify.
  const isPlain = (wholeFolder ?? movedFolder) === undefined && !isFolder(name);
  if (isPlain && ports.frozen?.isOn() && !isOwnName(target)) await assertNotInFrozen(ports, target);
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
  // A rename checks at its source that the whole data set moves (atomic_rename.ts).
  const wholeFolder = rename && options.movedFolder !== undefined ? "" : options.wholeFolder;
  const checks = { wholeFolder, wasChecked: true };
  const change = { edit, cause, provenance, ...checks, ...changeOf(options, what) };
  // The old name gets the flag first, so that a quota counts the content once at every moment.
  const prepare = file.isRenamed ? flagAsRenamed : undefined;
  const written =
    await (rename?.commit({ ...change, prepare }) ?? ports.histories.change(name, change));
  if (!written.ok) throw conditionFailed(name, written.value);
  const { value, before } = written;
  const { current } = decodeEntry(value);
  const labels = labelOf(current) === undefined && labelOf(file) && withoutLabel(file);
  const info = infoOf(name, {
    file: { ...file, ...labels, fileId: current?.fileId },
    value,
    stale: false,
    copies,
  });
  return { created: before === undefined, info };
}
