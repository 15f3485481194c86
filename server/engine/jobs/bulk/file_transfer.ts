// Moves or copies one file. No byte moves: the new name gets content that the pool already has.

import { hasCode, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { allowed, checkMark, checkName } from "../../../../shared/base/name.ts";
import { locksHeader, moveHeader } from "../../../../shared/files/file_labels.ts";
import {
  isOwnName,
  isOwnRecord,
  ownFolder,
  ownNameRefused,
} from "../../../../shared/names/own_names.ts";
import { conditionHolds } from "../../files/file_info.ts";
import type {
  ChangeCaller,
  FileInfo,
  KnownFile,
  NameOptions,
  Pool,
  WriteCondition,
} from "../../files/pool.ts";
import { requireCurrent } from "../../files/pool_reads.ts";
import { guarded, isFolder, type Pair, type Unlocks } from "./work.ts";

/** Who changes a file, and which WebDAV locks they hold. A replaced file keeps its locks. */
export interface FileChange extends ChangeCaller {
  readonly unlocks?: Unlocks | undefined;
}

/** The destination name of a file transfer, and the precondition for writing to that name. */
interface Target extends FileChange {
  readonly to: string;
  readonly condition: WriteCondition | undefined;
}

/** The move or copy of one file. */
export interface FileTransfer extends Pair, FileChange {
  readonly kind: "move" | "copy";
  /** Whether a file that has the new name becomes an earlier version. */
  readonly replaces: boolean;
  /** What the source must meet. */
  readonly condition?: WriteCondition | undefined;
}

/**
 * Gives a file a new name, or a second one. A moved file keeps its dates and versions.
 * @returns false if the file already had that name
 * @throws {SkyringError} bad_name, not_found, exists, precondition_failed, forbidden, no_quorum
 */
export async function transferFile(
  pool: Pool,
  { kind, from, to: given, replaces, condition: required, ...change }: FileTransfer,
): Promise<boolean> {
  if (kind === "move") assertNotOwn(from);
  const to = checkedTarget(given, false);
  if (from === to) return false;
  const condition = replaces ? undefined : { kind: "absent" } as const;
  const known = kind === "move" ? await pool.peek(from) : undefined;
  if (known !== undefined && conditionHolds(required, known)) {
    // Try the rename with the local catalog's entry first, which saves a round trip. If that entry
    // is outdated or the target exists, nothing is written, and the quorum read below takes over.
    const options = { ...targetOptions({ ...change, to, condition }), isUnconfirmed: true };
    const written = await pool.rename(known, options).catch((error) => {
      if (!hasCode(error, "precondition_failed", "not_found", "full")) throw error;
    });
    if (written !== undefined) {
      await removeOldName(pool, { ...change, file: known, movedTo: to });
      return true;
    }
  }
  const { info: file } = await pool.open(from);
  requireCurrent(file);
  if (file.name === to) return false; // It was requested in another Unicode form.
  if (!conditionHolds(required, file)) {
    const text = `Cannot ${kind} ${from}: it has changed in the meantime`;
    throw new SkyringError("precondition_failed", text, { data: { name: from, cid: file.cid } });
  }
  try {
    await link(pool, { ...change, kind, file, to, condition });
  } catch (error) {
    const isTaken = hasCode(error, "precondition_failed") && error.data["name"] === to;
    throw condition && isTaken ? nameTaken(to) : error;
  }
  if (kind === "move") await removeOldName(pool, { ...change, file, movedTo: to });
  return true;
}

/** Writes the new name of a file. */
export async function link(
  pool: Pool,
  { kind, file, ...target }: Target & Pick<FileTransfer, "kind"> & { readonly file: FileInfo },
): Promise<void> {
  const options = targetOptions(target);
  await (kind === "move" ? pool.rename(file, options) : pool.copy(file, options));
}

function targetOptions({ to, condition, unlocks, ...caller }: Target): NameOptions {
  return {
    ...caller,
    name: checkedTarget(to, isFolder(to)),
    condition: guarded({ unlocks }, condition),
    skipsEarlyRead: true,
    inherits: unlocks === undefined ? [moveHeader] : [moveHeader, locksHeader],
  };
}

/**
 * Deletes the old name of a moved file, unless its record has changed since it got the new one.
 * Equal content is not enough, because somebody may have moved the file back.
 */
export async function removeOldName(
  pool: Pool,
  { file: { name, cid, modifiedAt }, movedTo, unlocks, ...caller }: FileChange & {
    readonly file: Pick<KnownFile, "name" | "cid" | "modifiedAt">;
    readonly movedTo: string | undefined;
    readonly otherName?: string;
  },
): Promise<void> {
  const allows = (current: KnownFile | undefined): boolean =>
    current?.name === name && current.cid === cid &&
    (isFolder(name) || current.modifiedAt === modifiedAt);
  const condition = guarded({ unlocks }, { kind: "judged", allows });
  const reason = isFolder(name) || movedTo === undefined
    ? { isMarker: true }
    : { renamed: { to: movedTo } };
  await undefinedIf("not_found", pool.remove(name, { ...caller, ...reason, condition }));
}

/** A new name in its stored form. @throws {SkyringError} bad_name, forbidden */
export function checkedTarget(text: string, isMarker: boolean): string {
  const name = allowed(isMarker ? checkMark(text) : checkName(text));
  if (isOwnName(name)) throw ownNameRefused(name);
  return name;
}

/** Refuses to move or delete the pool's own records. @throws {SkyringError} forbidden */
export function assertNotOwn(name: string): void {
  if (name === ownFolder || isOwnRecord(name)) throw ownNameRefused(name);
}

/** The error for a target that exists. */
export function nameTaken(name: string): SkyringError {
  return new SkyringError("exists", `Cannot use ${name}: the name is taken`, { data: { name } });
}
