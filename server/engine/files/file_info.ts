// What callers learn of a file, from its record.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { Mutable } from "../../../shared/base/mutable.ts";
import { codecOf } from "../../../shared/blocks/cid.ts";
import type { Value } from "../../../shared/cluster/consensus/value.ts";
import { notFound } from "../../../shared/files/entry_changes.ts";
import { decodeCurrent, type FileEntry } from "../../../shared/files/file_entry.ts";
import { fileIdOf } from "../../../shared/files/file_ids.ts";
import { isImplied } from "../../../shared/files/file_labels.ts";
import { contentAuthorOf, type FileRecord } from "../../../shared/files/file_record.ts";
import { storedTypeOf } from "../../../shared/files/stored_types.ts";
import { isOwnName } from "../../../shared/names/own_names.ts";
import { type Formed, nodesOfForm } from "../../../shared/upkeep/policies/form.ts";
import { slotOfCid } from "../../../shared/cluster/ring/slot.ts";
import { type CopyCount, type HoldersPorts, weakest } from "../blocks/holders.ts";
import type { FileInfo, KnownFile } from "./read_results.ts";
import type { CopySource, WriteCondition } from "./write_options.ts";
import { markerLabelOf } from "../../../shared/files/frozen.ts";
import { emptyCid } from "../../../shared/files/timeline.ts";

const noContent = { cid: emptyCid, size: 0 };

/** The form in which a file is stored. */
export function formOfFile({ need, replicas }: Pick<CopySource, "need" | "replicas">): Formed {
  return { need, replicas: replicas.wanted };
}

/** When the pool got a version, in ms since the epoch. A change of its headers does not move it. */
export function writtenAtOf(file: Pick<FileInfo, "writtenAt" | "modifiedAt">): number {
  return file.writtenAt ?? file.modifiedAt;
}

/** Whether a change may replace or delete this version; undefined stands for none. */
export function conditionHolds(
  condition: WriteCondition | undefined,
  current: KnownFile | undefined,
  entry?: FileEntry,
): boolean {
  if (condition === undefined) return true;
  if (condition.kind === "judged") return condition.allows(current, entry);
  if (condition.kind !== "matches") return current === undefined;
  return current !== undefined && condition.cids.includes(current.cid) &&
    (condition.isFree?.(current) ?? true);
}

/** Counts usable owners of the root, as an estimate of the file's copies. @throws never */
export function ownersUsable(ports: Pick<HoldersPorts, "ring">, file: FileRecord): CopyCount {
  const { ring } = ports;
  const owners = ring.placement().ownersOf(slotOfCid(file.cid), nodesOfForm(file));
  return weakest(ports, [owners.filter((id) => ring.isUsable(id))], [file.need ?? 1]);
}

/** The file in a register's value. @throws {SkyringError} not_found */
export function fileOf(
  name: string,
  value: Value | undefined,
): { readonly file: FileRecord; readonly value: Value } {
  const file = value && decodeCurrent(value.body);
  if (value === undefined || file === undefined) throw notFound(name);
  return { file, value };
}

/** Judges a condition by the entry of a name. No list has an implied mark, so it is absent. */
export function holdsFor(
  condition: WriteCondition | undefined,
  { name, entry }: { readonly name: string; readonly entry: FileEntry },
): boolean {
  const { current, changedAt } = entry;
  if (condition === undefined) return true;
  if (condition.kind === "unused") return changedAt === 0;
  if (condition.kind === "absent") return current === undefined || isImplied(current);
  const value = { stamp: [changedAt, 0] } as const;
  return conditionHolds(condition, current && knownOf(name, { file: current, value }), entry);
}

/** The error for a change whose condition does not hold. @throws never */
export function conditionFailed(name: string, value: Value | undefined): SkyringError {
  const cid = value && decodeCurrent(value.body)?.cid;
  const state = cid === undefined
    ? "it does not exist"
    : `it already exists or has changed (its CID is ${cid})`;
  return new SkyringError("precondition_failed", `Cannot change file ${name}: ${state}`, {
    data: { name, cid: cid ?? "" },
  });
}

/** A file as callers see it. @throws never */
export function infoOf(
  name: string,
  of: {
    readonly file: FileRecord;
    readonly value: Pick<Value, "stamp"> | undefined;
    readonly stale: boolean;
    readonly copies: CopyCount;
  },
): FileInfo {
  const { file, value, stale, copies } = of;
  const { least, zones, estimated, uncertain } = copies;
  const replicas = {
    wanted: file.replicas,
    least,
    zones,
    ...estimated && { estimated },
    ...uncertain && { uncertain },
  };
  return Object.assign(knownOf(name, { file, value }), { replicas, stale });
}

/** What the record alone says of a file. @throws never */
export function knownOf(
  name: string,
  { file, value }: { readonly file: FileRecord; readonly value: Pick<Value, "stamp"> | undefined },
): KnownFile {
  // A data set's marker stores the directory blocks, which are no content of a file.
  const { cid, size, chunkBytes, writer } = markerLabelOf(file) ? { ...file, ...noContent } : file;
  const blocks = codecOf(cid) === "raw" ? 1 : file.blocks;
  const [modifiedAt, by] = [value?.stamp[0] ?? 0, contentAuthorOf(file)];
  // If no file ID is stored, derive one, but only for the current version of a user's file. A kept
  // version, an internal record or content requested by CID gets no derived ID.
  const hasId = file.fileId !== undefined || !("kind" in file || writer === "" || isOwnName(name));
  const known: Mutable<KnownFile> = { name, cid, size, blocks, chunkBytes, writer, modifiedAt };
  if (hasId) known.id = fileIdOf(name, file, modifiedAt);
  if (file.need !== undefined) known.need = file.need;
  if (file.writtenAt !== undefined) known.writtenAt = file.writtenAt;
  if (by !== undefined) known.by = by;
  if (file.versionId !== undefined) known.versionId = file.versionId;
  if (file.retention !== undefined) known.retention = file.retention;
  if (file.legalHold !== undefined) known.legalHold = file.legalHold;
  if (file.mtime !== undefined) known.mtime = file.mtime;
  if (file.mode !== undefined) known.mode = file.mode;
  if (file.etag !== undefined) known.etag = file.etag;
  if (file.headers !== undefined) known.headers = file.headers;
  const type = storedTypeOf(file);
  if (type !== undefined) known.type = type;
  return known;
}
