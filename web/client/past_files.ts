// What a node says about replaced and deleted files, checked.

import * as v from "valibot";
import { checkedCid, type Shaped } from "../../shared/api/fields.ts";
import {
  deletedListAnswer,
  type trashDoneAnswer,
  versionsShape,
} from "../../shared/api/file_answers.ts";
import { readShape } from "./answer_shape.ts";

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
const { items, writtenAt, isWithheld, operations, purgedUntil, movedOperations } =
  versionsShape.entries;
const version = v.object({ ...v.pick(items.item, fields).entries, cid: checkedCid });
const pastShape = v.object({
  cid: v.nullable(checkedCid),
  writtenAt,
  items: v.array(version),
  deleted: v.optional(v.array(version)),
  isWithheld,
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

/** A version that was replaced or deleted. Size in bytes, times in ms since the epoch. */
export type PastVersion = Shaped<typeof version>;

/** What a name held before, the last replaced version first. `cid` is null if it is deleted. */
export type PastVersions = Shaped<typeof pastShape>;

/** A file in the trash. */
export type DeletedFile = Shaped<typeof deletedShape>;

/** What became of deleted files. */
export type TrashChange = Omit<Shaped<typeof trashDoneAnswer>, "next" | "job">;

/** @throws {SkyringError} bad_message */
export function readVersions(value: unknown): PastVersions {
  return readShape(pastShape, value);
}

/** @throws {SkyringError} bad_message */
export function readDeleted(value: unknown): DeletedFile {
  return readShape(deletedShape, value);
}
