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
import type { KnownFile } from "../../files/read_results.ts";
import type { ChangeCaller, NameOptions, WriteCondition } from "../../files/write_options.ts";
import type { Pool } from "../../files/pool.ts";
import { isFolder } from "../../../../shared/base/paths.ts";
import { guarded, type Pair, type Unlocks } from "./work.ts";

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
  // A rename checks its source when it writes, so it needs no quorum read of a known name.
  const known = kind === "move" ? await pool.peek(from) : undefined;
  const opened = known ? undefined : (await pool.open(from)).info;
  const name = (known ?? opened)?.name ?? from;
  if (name === to) return false; // It was requested in another Unicode form.
  if (opened && !conditionHolds(required, opened)) throw sourceChanged(kind, opened);
  const target = targetOptions({ ...change, to, condition });
  try {
    if (kind === "copy" && opened) await pool.copy(opened, target);
    else await pool.rename({ name, condition: guarded(change, required) }, target);
  } catch (error) {
    if (!hasCode(error, "precondition_failed")) throw error;
    if (error.data["name"] === to) throw condition ? nameTaken(to) : error;
    throw required ? sourceChanged(kind, { name, cid: String(error.data["cid"]) }) : error;
  }
  return true;
}

function sourceChanged(verb: string, { name, cid }: { name: string; cid: string }): SkyringError {
  const text = `Cannot ${verb} ${name}: it has changed in the meantime`;
  return new SkyringError("precondition_failed", text, { data: { name, cid } });
}

/** The options for writing the new name of a moved or copied file. */
export function targetOptions({ to, condition, unlocks, ...caller }: Target): NameOptions {
  return {
    ...caller,
    name: checkedTarget(to, isFolder(to)),
    condition: guarded({ unlocks }, condition),
    skipsEarlyRead: true,
    inherits: unlocks === undefined ? [moveHeader] : [moveHeader, locksHeader],
  };
}

/**
 * Deletes a folder marker, or a file that `movedTo` already has, unless its record has changed.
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
