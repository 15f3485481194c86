// The record of a folder's last rename. A release keeps the fields that it does not know when it
// renames the folder again. So a flag is stored as the time of the rename that set it.
//
// Up to 0.5.0, a rename had no `job`. Up to 0.6.0 it had no author, and up to 0.7.0 no scopes.

import * as v from "valibot";
import { targetContents } from "../../jobs/folders/rename_plan.ts";
import type { RecordFormat } from "../../names/record_format.ts";

const schema = v.object({
  from: v.string(),
  to: v.string(),
  targetHeld: v.picklist(targetContents),
  /**
   * Equals `begunAt` if the new name's trash had only traces. It is a time, because in an old
   * record the field can be left over from an earlier rename.
   */
  onlyTracesAt: v.optional(v.number()),
  begunAt: v.number(),
  /**
   * Who renamed the folder. It is valid only if `author.begunAt` equals the record's `begunAt`,
   * because in a record of 0.6.0 the field can be left over from an earlier rename.
   */
  author: v.optional(v.object({ name: v.string(), begunAt: v.number() })),
  /** The id of the job that runs it, or that ran it last. */
  job: v.optional(v.string()),
  /** Since when the new name counts, in ms since the epoch. Absent while files still get it. */
  movedAt: v.optional(v.number()),
  /** Equals `movedAt` once all traces have scopes. A rename by 0.7.0 changed only `movedAt`. */
  scopedAt: v.optional(v.number()),
  /** Short hashes of the attachments that it has copied, until all files have their new names. */
  copied: v.optional(v.array(v.string())),
  /** Where earlier folders of this name went, the oldest first. */
  earlier: v.optional(
    v.array(
      v.object({
        to: v.string(),
        movedAt: v.number(),
        by: v.optional(v.string()),
        scoped: v.optional(v.boolean()),
      }),
    ),
  ),
  /** The time of the last rename that no longer fits into `earlier`. */
  forgottenUntil: v.optional(v.number()),
  /** The trash has followed the renames of this name up to this time. */
  trashMovedUntil: v.optional(v.number()),
});

type Stored = v.InferOutput<typeof schema>;

/** A rename that has begun or ended. */
export type RenameRecord = Omit<Stored, "onlyTracesAt" | "author" | "job" | "scopedAt"> & {
  /** Whether the new name's trash had only traces. */
  readonly hasOnlyTraces: boolean;
  /** Who renamed the folder; undefined for the admin token, or if that is unknown. */
  readonly by: string | undefined;
  /** The ID of the job that runs it, or that ran it last; null if that is unknown. */
  readonly job: string | null;
  /** Whether all traces have scopes. It applies only to this value of `movedAt`. */
  readonly isScoped: boolean;
};

/** The format of these records. */
export const folderRenameFormat: RecordFormat<RenameRecord, Stored> = {
  schema,
  upgrade: ({ onlyTracesAt, author, job, scopedAt, ...rename }) => ({
    ...rename,
    hasOnlyTraces: onlyTracesAt === rename.begunAt,
    by: author?.begunAt === rename.begunAt ? author.name : undefined,
    job: job ?? null,
    isScoped: scopedAt !== undefined && scopedAt === rename.movedAt,
  }),
  toStored: ({ hasOnlyTraces, by, job, isScoped, ...rename }) => ({
    ...rename,
    onlyTracesAt: hasOnlyTraces ? rename.begunAt : undefined,
    author: by === undefined ? undefined : { name: by, begunAt: rename.begunAt },
    job: job ?? undefined,
    scopedAt: isScoped ? rename.movedAt : undefined,
  }),
};
