// The record of a hold (shared/jobs/undo/hold.ts). Release 0.5.0 did not grade mass changes.

import * as v from "valibot";
import { type RecordFormat, storedObject } from "../../names/record_format.ts";

const grades = ["encrypted", "ordinary"] as const;

const author = v.nullable(v.string());
const schema = v.object({
  folder: v.string(),
  /** Changes up to this time do not count again. */
  acceptedAt: v.number(),
  /** The same for single authors. */
  accepted: v.optional(v.array(storedObject({ by: author, at: v.number() }))),
  /** The IDs of recent reports of suspicious files from `sync`, so that repeats raise no alarm. */
  reports: v.optional(v.array(v.string())),
  /** Ordered by `since`. `until` identifies each. */
  changes: v.array(storedObject({
    since: v.number(),
    lastAt: v.number(),
    until: v.number(),
    undoneAt: v.nullable(v.number()),
    files: v.number(),
    bytes: v.number(),
    replaced: v.number(),
    renamed: v.number(),
    deleted: v.number(),
    by: author,
    keyId: v.optional(v.string()),
    otherKeyIds: v.optional(v.array(v.string())),
    grade: v.fallback(v.optional(v.picklist(grades)), undefined),
    isRelated: v.optional(v.boolean()),
    withheld: v.optional(storedObject({ folder: v.string(), files: v.number() })),
    dismissedBy: v.optional(v.array(v.string())),
  })),
});

type Stored = v.InferOutput<typeof schema>;

/** `ordinary`: the sampled files show no sign of encryption. null: they were never sampled. */
export type ChangeGrade = typeof grades[number] | null;

/** What the pool remembers of the mass changes in one top folder. */
export type HoldRecord = Omit<Stored, "changes"> & {
  changes: (Omit<Stored["changes"][number], "grade"> & { grade: ChangeGrade })[];
};

/** The format of these records. */
export const holdFormat: RecordFormat<HoldRecord, Stored> = {
  schema,
  upgrade: (hold) => ({
    ...hold,
    changes: hold.changes.map((change) => ({ ...change, grade: change.grade ?? null })),
  }),
  toStored: (hold) => ({
    ...hold,
    changes: hold.changes.map((change) => ({ ...change, grade: change.grade ?? undefined })),
  }),
};

/** A change without the fields of later releases, which may not be meant for every reader. */
export function knownPartOf(
  { grade, withheld, ...change }: HoldRecord["changes"][number],
): HoldRecord["changes"][number] {
  const { entries } = schema.entries.changes.item;
  const known = Object.entries(change).filter(([field]) => Object.hasOwn(entries, field));
  return {
    ...Object.fromEntries(known) as typeof change,
    ...withheld && { withheld: { folder: withheld.folder, files: withheld.files } },
    grade,
  };
}
