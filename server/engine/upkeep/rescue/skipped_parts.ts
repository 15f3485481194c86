// A restore never replaces an internal record. If the pool already has one with the same name, this
// lists the users, keys, permissions and settings of the backup that are therefore not restored.

import * as v from "valibot";
import type { SkippedPart } from "../../../../shared/api/access_answers.ts";
import { bucketFolder, settingsFolder } from "../../../../shared/names/own_names.ts";
import { subjectOfRecord } from "../../../../shared/names/own_subjects.ts";

type Fields = Readonly<Record<string, unknown>>;

/** Two values of one record, with their secrets decrypted. */
export interface RecordPair {
  readonly saved: Fields;
  readonly present: Fields;
  /** Whether the pool wrote its record itself, instead of getting it from an earlier restore. */
  readonly isOriginal: boolean;
}

const keyShape = v.object({ id: v.string(), label: v.string() });
const accountShape = v.object({
  id: v.string(),
  keys: v.optional(v.array(keyShape), []),
  revokedKeys: v.optional(v.array(keyShape), []),
  grants: v.optional(v.array(v.object({ folder: v.string(), access: v.string() })), []),
});
type Account = v.InferOutput<typeof accountShape>;

/** These change without anyone's decision, or differ even between equal settings. */
const bookkeeping = ["createdAt", "setAt", "conversion", "idleSince", "stateKey", "keyMark"];
const bucketNouns: Readonly<Record<string, string>> = {
  lock: "object lock",
  lifecycle: "expiration rules",
  policy: "access policy",
  acl: "public access",
  pausedPublic: "paused public access",
  blocked: "public access block",
  trashDays: "trash period",
  isNeverHeld: "hold setting",
  cors: "CORS rules",
};
const removed = { reason: "deleted after the backup", wasRemoved: true };
const differing = { reason: "this pool has a different one", wasRemoved: false };

/** What the saved record `name` has that the pool's lacks, except for the pool settings. */
export function skippedPartsOf(name: string, pair: RecordPair): SkippedPart[] {
  const { saved, present } = pair;
  const subject = subjectOfRecord(name, JSON.stringify(saved));
  if (subject === null || name.startsWith(settingsFolder)) return [];
  if (name.startsWith(bucketFolder)) return skippedSettings(name.slice(bucketFolder.length), pair);
  const [field] = ["user", "group", "sso"].filter((one) => one in saved);
  if (field !== undefined && present[field] === null) return [{ subject, ...removed }];
  const [old, now] = [saved, present].map((one) => v.safeParse(accountShape, one[field ?? ""]));
  if (!old?.success || !now?.success) {
    return textOf(saved) === textOf(present) ? [] : [{ subject, ...differing }];
  }
  return skippedAccess(subject, { saved: old.output, present: now.output, pair });
}

function skippedAccess(
  owner: string,
  { saved, present, pair }: Record<"saved" | "present", Account> & { readonly pair: RecordPair },
): SkippedPart[] {
  const isSame = saved.id === present.id;
  const reason = isSame
    ? `this pool already has ${owner}, and a restore does not change it`
    : "this pool has a different one with that name";
  const partOf = (subject: string, isRevoked = false): SkippedPart =>
    isSame && (pair.isOriginal || isRevoked)
      ? { subject, ...removed }
      : { subject, reason: isSame ? reason : `its owner is skipped`, wasRemoved: false };
  const keys = saved.keys.filter(({ id }) => !present.keys.some((key) => key.id === id));
  const grants = saved.grants.filter(({ folder, access }) =>
    !isSame || !present.grants.some((one) => one.folder === folder && one.access === access)
  );
  return [
    ...isSame ? [] : [{ subject: owner, reason, wasRemoved: false }],
    ...keys.map(({ id, label }) =>
      partOf(`the key "${label}" of ${owner}`, present.revokedKeys.some((key) => key.id === id))
    ),
    ...grants.map(({ folder, access }) =>
      partOf(`the ${access} permission of ${owner} for ${folder || "the pool"}`)
    ),
  ];
}

function skippedSettings(
  bucket: string,
  { saved, present, isOriginal }: RecordPair,
): SkippedPart[] {
  const isSame = isOriginal && saved["createdAt"] !== undefined &&
    saved["createdAt"] === present["createdAt"];
  const fields = Object.keys(saved).filter((field) =>
    !bookkeeping.includes(field) && textOf(saved[field]) !== textOf(present[field])
  );
  return fields.map((field) => {
    const subject = `the ${bucketNouns[field] ?? field} of bucket ${bucket}`;
    if (present[field] !== undefined) return { subject, ...differing };
    const reason = "this pool already has that bucket, and a restore does not change it";
    return isSame ? { subject, ...removed } : { subject, reason, wasRemoved: false };
  });
}

/** JSON with sorted fields and without the bookkeeping, for comparisons. */
function textOf(value: unknown): string | undefined {
  return JSON.stringify(value, (_name, inner) => {
    if (typeof inner !== "object" || inner === null || Array.isArray(inner)) return inner;
    const fields = Object.entries(inner).filter(([field]) => !bookkeeping.includes(field));
    return Object.fromEntries(fields.sort(([one], [other]) => one < other ? -1 : 1));
  });
}
