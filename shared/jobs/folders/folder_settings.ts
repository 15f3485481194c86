// The settings of a bucket as attachments, and what they become when a folder is renamed. Most
// belong to the top folder. A lifecycle rule or a public policy with a prefix belongs to the folder
// that the prefix names.

import { counted, listed } from "../../base/words.ts";
import type { BucketSettings } from "../../files/buckets/bucket_settings.ts";
import type { LifecycleRule } from "../../files/buckets/lifecycle.ts";
import { withPolicyNames } from "../../files/buckets/policy.ts";
import { grantsOf, publicVerbsByFolder } from "../../files/buckets/public_access.ts";
import { settingTable } from "../../files/buckets/setting_table.ts";
import { folderOf, lastSegment, movedName, topOf } from "../../base/paths.ts";
import type { Attachment } from "./attachment.ts";
import type { PausedAttachment } from "./access_pause.ts";
import { isoTime } from "../../base/times.ts";

type Field = keyof BucketSettings;

/** The stored fields that move with a renamed folder, each with its rule. */
const moved = settingTable.flatMap(({ rename }) =>
  Object.entries(rename).flatMap(([field, rule]) => rule ? [{ field: field as Field, rule }] : [])
);
const movedFields = moved.map(({ field }) => field);

/** The settings of a top folder, each at the folder that it holds for. */
export function settingAttachments(settings: BucketSettings, bucket: string): Attachment[] {
  return [
    ...publicAccess(settings, bucket),
    ...(settings.lifecycle ?? []).map((rule) => expiryAttachment(rule, bucket)),
    ...moved.flatMap(({ field, rule }): Attachment[] => {
      const value = settings[field];
      const text = value !== undefined && "describe" in rule && rule.describe(value);
      const terms = JSON.stringify(value);
      return text ? [{ kind: "setting", folder: `${bucket}/`, id: rule.id, text, terms }] : [];
    }),
  ];
}

/** The public access of a bucket that deletions have paused. */
export function pausedSettings(
  { pausedPublic = [] }: BucketSettings,
  bucket: string,
): PausedAttachment[] {
  return pausedPublic.flatMap(({ folder, pause, ...part }) =>
    publicAccess(part, bucket).slice(0, 1).map((item) => ({ ...item, folder, pause }))
  );
}

/** The fields of the settings with these ids, as a bucket of another name needs them. */
export function settingsForBucket(
  settings: BucketSettings,
  { ids, bucket }: { readonly ids: readonly string[]; readonly bucket: string },
): BucketSettings {
  // A pattern such as `box*` stands for the bucket and for all its keys.
  const resource = (pattern: string) =>
    /^[^/]*\*$/.test(pattern) ? `${bucket}*` : pattern.replace(/^[^/]*/, bucket);
  const policy = settings.policy &&
    withPolicyNames(settings.policy, { resource, prefix: (prefix) => prefix });
  const all = { ...settings, policy };
  const fields = moved.filter(({ rule }) => ids.includes(rule.id)).map(({ field }) => field);
  return Object.fromEntries(
    fields.flatMap((field) => all[field] === undefined ? [] : [[field, all[field]]]),
  );
}

/** Whether a bucket has a setting that it would not get from `wanted` anyway. */
export function hasOtherSettings(present: BucketSettings, wanted: BucketSettings): boolean {
  return movedFields.some((field) =>
    present[field] !== undefined && JSON.stringify(present[field]) !== JSON.stringify(wanted[field])
  );
}

/**
 * The changed fields when the setting `id` moves from one folder of a bucket to another one.
 * Without `to`, the rules and statements for that folder are removed.
 */
export function withPrefixMoved(
  { policy, pausedPublic, lifecycle }: BucketSettings,
  { id, from, to }: {
    readonly id: string;
    readonly from: string;
    readonly to?: string | undefined;
  },
): BucketSettings {
  const bucket = `${topOf(from)}/`;
  const resource = (name: string) =>
    name.startsWith(from) ? to && movedName(name, { from, to }) : name;
  const prefix = (key: string) => resource(bucket + key)?.slice(bucket.length);
  if (id === "public") {
    return { policy: policy && withPolicyNames(policy, { resource, prefix }), pausedPublic };
  }
  const rules = (lifecycle ?? []).flatMap((rule) => {
    if (rule.prefix === undefined) return [rule];
    const next = prefix(rule.prefix);
    return next === undefined ? [] : [{ ...rule, prefix: next }];
  });
  return { lifecycle: rules.length === 0 ? undefined : rules };
}

/** The changed fields of a bucket that holds only old versions: what protects or expires them. */
export function settingsOfOldVersions(
  { versioning, lock, lifecycle }: BucketSettings,
): BucketSettings {
  const none = movedFields.map((field) => [field, undefined]);
  const rules = (lifecycle ?? []).filter((rule) => rule.noncurrentDays !== undefined)
    .map((rule) => ({ ...rule, days: undefined, date: undefined }));
  return {
    ...Object.fromEntries(none),
    versioning,
    lock,
    lifecycle: rules.length === 0 ? undefined : rules,
  };
}

function publicAccess(settings: BucketSettings, bucket: string): Attachment[] {
  // A policy that is blocked now opens the folder again when the block is lifted.
  const isBlocked = grantsOf(settings, bucket).length === 0;
  const verbsByFolder = publicVerbsByFolder(settings, bucket);
  const item = { kind: "setting", id: "public" } as const;
  if (verbsByFolder.size === 0 && settings.policy !== undefined) {
    return [{ ...item, folder: `${bucket}/`, text: "a public policy" }];
  }
  return Array.from(verbsByFolder, ([folder, verbs]) => ({
    ...item,
    folder,
    terms: JSON.stringify([isBlocked, ...[...verbs].sort()]),
    text: `anyone can ${listed([...verbs])}${isBlocked ? ", but public access is blocked" : ""}`,
  }));
}

function expiryAttachment(rule: LifecycleRule, bucket: string): Attachment {
  const { isEnabled, prefix = "", days, date, noncurrentDays } = rule;
  const folder = folderOfKey(bucket, prefix);
  const isFiltered = folder !== `${bucket}/${prefix}` ||
    (rule.tags ?? []).length > 0 || (rule.bytesOver ?? rule.bytesUnder) !== undefined;
  const some = isFiltered ? "some " : "";
  const effects = [
    days !== undefined && `${some}files expire after ${daysText(days)}`,
    date !== undefined && `${some}files expire on ${isoTime(date).slice(0, 10)}`,
    noncurrentDays !== undefined && `${some}old versions expire after ${daysText(noncurrentDays)}`,
  ].filter((effect) => effect !== false);
  const text = isEnabled && effects.length > 0 ? effects.join(", ") : `lifecycle rule ${rule.id}`;
  const { id: _id, prefix: _prefix, hasNoFilter: _form, ...effect } = rule;
  const fields = Object.entries(effect).filter(([, value]) => value !== undefined).sort();
  const terms = JSON.stringify([lastSegment(prefix), fields]);
  return { kind: "setting", folder, id: "expiry", text, terms };
}

function folderOfKey(bucket: string, key: string): string {
  return `${bucket}/${folderOf(key)}`;
}

function daysText(days: number): string {
  return counted(days, "day");
}
