// What a node says about replaced and deleted files, checked.

import * as v from "valibot";
import { checkedCid, fieldsOf } from "../../shared/api/fields.ts";
import {
  deletedListAnswer,
  trashDoneAnswer,
  versionsShape,
} from "../../shared/api/file_answers.ts";
import { readShape } from "./answer_shape.ts";
import type { JobProgress } from "./operations.ts";
import type { FileAttributes } from "../../shared/files/file_attributes.ts";

const fields = [
  "size",
  "chunkBytes",
  "replicas",
  "writtenAt",
  "replacedAt",
  "keptUntil",
  "by",
  "mtime",
  "mode",
] as const;
const { items, writtenAt, operations, purgedUntil, movedOperations } = versionsShape.entries;
const version = v.object({ ...v.pick(items.item, fields).entries, cid: checkedCid });
const pastShape = v.object({
  cid: v.nullable(checkedCid),
  writtenAt,
  items: v.array(version),
  deleted: v.optional(v.array(version)),
  operations,
  purgedUntil,
  movedOperations,
});
const { name, deletedAt, deletedBy, operation, isHeld, isForeign } =
  deletedListAnswer.entries.items.item.entries;
const deletedShape = v.object({
  name,
  deletedAt,
  deletedBy,
  operation,
  isHeld,
  isForeign,
  ...version.entries,
});
const trashChangeShape = fieldsOf(trashDoneAnswer, [
  "files",
  "bytes",
  "taken",
  "unconfirmed",
  "obstacles",
  "held",
  "foreign",
  "next",
  "job",
]);

/** A version that was replaced or deleted. Size in bytes, times in ms since the epoch. */
export interface PastVersion extends FileAttributes {
  readonly cid: string;
  readonly size: number;
  /** Bytes of each block but the last. */
  readonly chunkBytes: number;
  /** Copies of each block. */
  readonly replicas: number;
  readonly writtenAt: number;
  readonly replacedAt: number;
  /** It can be restored until then. */
  readonly keptUntil: number;
  /** The user who stored it, or `key ID` for an access key. Tokens leave no name. */
  readonly by?: string | undefined;
}

/** What a name held before, the last replaced version first. */
export interface PastVersions {
  /** The present version, and when it was written; null if the file is deleted. */
  readonly cid: string | null;
  readonly writtenAt: number | null;
  readonly items: readonly PastVersion[];
  /** The versions of other files that had this name, and are in the trash. */
  readonly deleted?: readonly PastVersion[] | undefined;
  /** The CID that each write with an `operation` has stored. */
  readonly operations?: Readonly<Record<string, string>> | undefined;
  /** When the name last had an upload of yours that is now purged. */
  readonly purgedUntil?: number | undefined;
  /** Each `operation` of yours whose file has moved to another name. */
  readonly movedOperations?: readonly string[] | undefined;
}

/** A file in the trash. */
export interface DeletedFile extends PastVersion {
  readonly name: string;
  readonly deletedAt: number;
  readonly deletedBy?: string | undefined;
  /** The ID of the operation that deleted this file, if any. `trash.restore()` can undo it. */
  readonly operation?: string | undefined;
  /** True if a hold keeps it after a mass change. Only an admin can purge it then. */
  readonly isHeld?: boolean | undefined;
  /** True if the caller may not purge it. */
  readonly isForeign?: boolean | undefined;
}

/** What became of deleted files. */
export interface TrashChange {
  readonly files: number;
  readonly bytes: number;
  /** Names that were not restored, because another file has them now, or for lack of `confirm`. */
  readonly taken: readonly string[];
  /** Those of `taken` that need `confirm`, and the links or public access that would show them. */
  readonly unconfirmed?: readonly string[] | undefined;
  readonly obstacles?: readonly string[] | undefined;
  /** Files that stay in the trash, because their folder is held after a mass change. */
  readonly held?: number | undefined;
  /** Files that stay, because someone else deleted them in a shared folder. */
  readonly foreign?: number | undefined;
}

/** @throws {SkyringError} bad_message */
export function readVersions(value: unknown): PastVersions {
  return readShape(pastShape, value);
}

/** @throws {SkyringError} bad_message */
export function readDeleted(value: unknown): DeletedFile {
  return readShape(deletedShape, value);
}

/** One page of a change, or its running job. @throws {SkyringError} bad_message */
export function readTrashChange(
  value: unknown,
): TrashChange & { readonly next: string | null; readonly job?: JobProgress | undefined } {
  return readShape(trashChangeShape, value);
}
