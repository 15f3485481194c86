// The settings of a bucket for versions, object lock and quota, and how they may change.

import * as v from "valibot";
import { SkyringError } from "../../base/errors.ts";
import { counted } from "../../base/words.ts";
import { type Retention } from "../file_record.ts";
import { dayMs } from "./lifecycle.ts";
import { retentionModes } from "../version_values.ts";
import { storedQuota } from "../../formats/fields/bucket_fields.ts";

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(1));

/** The retention of new versions whose upload names none. It has days or years. */
export const defaultRetentionShape = v.object({
  mode: v.picklist(retentionModes),
  days: v.optional(count),
  years: v.optional(count),
});

/** These settings as fields of a bucket's record. */
export const versioningFields = {
  /** Absent if it was never enabled. */
  versioning: v.optional(v.picklist(["Enabled", "Suspended"])),
  /** Present once object lock is enabled. That never ends. */
  lock: v.optional(v.object({ retention: v.optional(defaultRetentionShape) })),
  /** The most bytes of its files, kept versions and parts together. */
  quota: v.optional(storedQuota),
};

/** The retention of new versions whose upload names none. */
export type DefaultRetention = v.InferOutput<typeof defaultRetentionShape>;

/** These settings of one bucket. */
export type VersioningSettings = v.InferOutput<v.ObjectSchema<typeof versioningFields, undefined>>;

/** How long a default retention lasts, in ms. A year has 365 days, as in S3. */
export function lengthOf({ days = 0, years = 0 }: DefaultRetention): number {
  return (days + 365 * years) * dayMs;
}

/** The retention of a version that is written at a time. */
export function retentionFrom(rule: DefaultRetention, now: number): Retention {
  return { mode: rule.mode, until: now + lengthOf(rule) };
}

/** Refuses settings that would let locked versions go. @throws {SkyringError} conflict */
export function assertLockable(bucket: string, { versioning, lock }: VersioningSettings): void {
  if (lock === undefined || versioning === "Enabled") return;
  const text = `Cannot change bucket ${bucket}: with object lock, versioning must be enabled`;
  throw new SkyringError("conflict", text, { data: { bucket } });
}

/** Refuses a retention that is longer than the pool allows. @throws {SkyringError} bad_setting */
export function assertRetainable(lengthMs: number, lockMsMax: number): void {
  if (lengthMs <= lockMsMax) return;
  const days = Math.floor(lockMsMax / dayMs);
  const text = `Cannot set this retention period: the pool's maximum is ${counted(days, "day")}`;
  throw new SkyringError("bad_setting", text, { data: { limit: lockMsMax } });
}
