// The record of an unfinished command. Up to 0.6.0, a revocation had no `grant`, and up to 0.7.0,
// no command had `begunAt`. The time of the audit entry stands in for their times. Up to 0.11.0,
// only that entry's wording had a command's `folderFate` or `removalCount`.

import * as v from "valibot";
import { auditEntryShape } from "../../access/people/audit_entry.ts";
import { newQuota } from "../../files/buckets/quota_values.ts";
import type { RecordFormat } from "../../names/record_format.ts";

const bequestShape = v.object({
  heir: v.string(),
  heirId: v.string(),
  userId: v.string(),
  folders: v.array(v.string()),
});

/** Who inherits which folders when a user is removed. */
export type Bequest = v.InferOutput<typeof bequestShape>;

const schema = v.object({
  /** The action and its target, such as `["group.remove", "office"]`. */
  key: v.array(v.string()),
  auditId: v.string(),
  entry: auditEntryShape,
  /** What finishing needs to know once the target has changed, such as ids or folder names. */
  cleanup: v.array(v.string()),
  bequest: v.optional(bequestShape),
  /** Identifies the permission that a revocation removes, if names are reused. */
  grant: v.optional(v.object({
    /** The ID of the user or group that loses access. */
    holderId: v.string(),
    /**
     * A logical time at which the folder had the name in this record. If the revocation is
     * interrupted, the pool finds the folder by following the renames since that time.
     */
    namedAt: v.number(),
  })),
  /** Of a user's removal: what happens to their folder. */
  folderFate: v.optional(v.picklist(["keep", "trash"])),
  /** Of a group's change: how many members it removes, or 0 if it also does anything else. */
  removalCount: v.optional(v.number()),
  /** The `auditId` of those two codes. 0.11.0 keeps them when it replaces the command. */
  codedFor: v.optional(v.string()),
  /** The hybrid time at which the command began. */
  begunAt: v.optional(v.number()),
  /** When a node last worked on it, in ms since the epoch. */
  claimedAt: v.number(),
  /** Set if the pool tried to finish it and was refused. It does not try again. */
  hasFailed: v.optional(v.boolean()),
});

type Stored = v.InferOutput<typeof schema>;

/** A command that has started, with the audit entry to write when it has taken effect. */
export type PendingCommand = Omit<Stored, "begunAt" | "grant" | "codedFor"> & {
  readonly begunAt: number;
  /** Its `holderId` is null if the command does not identify a permission. */
  readonly grant: { readonly holderId: string | null; readonly namedAt: number };
};

/** The format of these records. */
export const pendingCommandFormat: RecordFormat<PendingCommand, Stored> = {
  schema,
  upgrade: ({ codedFor, ...command }) => ({
    ...command,
    ...codedFor !== command.auditId && codesInWording(command.entry),
    begunAt: command.begunAt ?? command.entry.at,
    grant: command.grant ?? { holderId: null, namedAt: command.entry.at },
  }),
  toStored: ({ grant: { holderId, namedAt }, ...command }) => ({
    ...command,
    ...(command.folderFate ?? command.removalCount) !== undefined && { codedFor: command.auditId },
    ...holderId !== null && { grant: { holderId, namedAt } },
  }),
};

/**
 * The quota that a command gives its new user: null for no limit, or undefined to leave it alone.
 * A command that 0.9.0 began may ask for a quota that can no longer be set.
 */
export function quotaOfNewUser({ cleanup: [wanted] }: PendingCommand): number | null | undefined {
  const quota = wanted ? Number(wanted) : null;
  return v.is(v.nullable(newQuota), quota) ? quota : undefined;
}

/** These texts are those of 0.11.0, and must not follow changes of the audit log's wording. */
function codesInWording(
  { action, detail }: Stored["entry"],
): Pick<Stored, "folderFate" | "removalCount"> {
  if (action === "user.remove") {
    return { folderFate: detail === "folder moved to the trash" ? "trash" : "keep" };
  }
  if (action !== "group.change") return {};
  const parts = new Set(detail.split(", "));
  const onlyRemoves = parts.values().every((part) => /^\S+ removed$/.test(part));
  return { removalCount: onlyRemoves ? parts.size : 0 };
}
