// The lifecycle rules of a bucket: when objects, older versions and unfinished uploads are due.
// Source: Amazon S3 User Guide, "Lifecycle configuration elements"

import * as v from "valibot";
import { type Tags, tagsShape } from "./tags.ts";

/** A day in ms. */
export const dayMs = 86_400_000;

const count = v.optional(v.number());

/** One rule: a filter, and what happens to the objects that fit it. */
export const lifecycleRuleShape = v.object({
  id: v.string(),
  isEnabled: v.boolean(),
  prefix: v.optional(v.string()),
  /** The prefix came outside of a filter. Programs compare what they get back. */
  hasNoFilter: v.optional(v.boolean()),
  tags: v.optional(tagsShape),
  bytesOver: count,
  bytesUnder: count,
  days: count,
  /** In ms since the epoch. */
  date: count,
  dropsLoneMarkers: v.optional(v.boolean()),
  /** Days after a version was replaced. */
  noncurrentDays: count,
  /** So many replaced versions stay, however old. */
  newerVersions: count,
  uploadDays: count,
});
/** A rule as it is stored. */
export type LifecycleRule = v.InferOutput<typeof lifecycleRuleShape>;

/** What filters read of an object. */
export interface Filtered {
  readonly key: string;
  readonly size: number;
  readonly tags: Tags;
}

/** The enabled rules whose filter an object fits. */
export function rulesFor(
  rules: readonly LifecycleRule[],
  { key, size, tags }: Filtered,
): LifecycleRule[] {
  return rules.filter((rule) =>
    rule.isEnabled && key.startsWith(rule.prefix ?? "") &&
    size > (rule.bytesOver ?? -1) && size < (rule.bytesUnder ?? Infinity) &&
    (rule.tags ?? []).every(([name, value]) => tags.some(([n, v]) => n === name && v === value))
  );
}

/** The first midnight UTC that is so many days or more after a time. Never, without days. */
export function dueAfter(at: number, days: number | undefined): number {
  return days === undefined ? Infinity : Math.ceil(at / dayMs + days) * dayMs;
}

/** When the present version of an object expires, and by which rule; undefined for never. */
export function expiryOf(
  rules: readonly LifecycleRule[],
  object: Filtered & { readonly writtenAt: number },
): { readonly at: number; readonly id: string } | undefined {
  return rulesFor(rules, object)
    .map(({ id, date, days }) => ({ id, at: date ?? dueAfter(object.writtenAt, days) }))
    .filter(({ at }) => at < Infinity)
    .sort((one, other) => one.at - other.at)[0];
}

/**
 * Whether to read a bucket again after a walk that began `at` a time. That is every hour, and less
 * often where a walk takes long. Days end at midnight, so each day has a walk soon after it.
 */
export function isExpiryDue(
  last: { readonly at: number; readonly tookMs: number },
  now: number,
): boolean {
  const sinceMs = Math.abs(now - last.at);
  const isNextDay = Math.floor(now / dayMs) !== Math.floor(last.at / dayMs);
  return sinceMs >= dayMs / 24 && (isNextDay || sinceMs >= 500 * last.tookMs);
}

/** The ID of the rule that the API, the command line and the dashboard set for a whole bucket. */
const ownRuleId = "skyring-expire";

/** That rule, unless an S3 client has disabled it. */
export function ownRuleIn(rules: readonly LifecycleRule[]): LifecycleRule | undefined {
  return rules.find(({ id, isEnabled }) => id === ownRuleId && isEnabled);
}

/** The rules after a change to that rule's periods; undefined if no rule is left. */
export function withOwnRule(
  rules: readonly LifecycleRule[],
  change: Pick<LifecycleRule, "days" | "noncurrentDays">,
): LifecycleRule[] | undefined {
  const { days, noncurrentDays } = { ...ownRuleIn(rules), ...change };
  const after = rules.filter(({ id }) => id !== ownRuleId);
  if ((days ?? noncurrentDays) !== undefined) {
    const dropsLoneMarkers = days === undefined || undefined;
    after.push({ id: ownRuleId, isEnabled: true, days, noncurrentDays, dropsLoneMarkers });
  }
  return after.length === 0 ? undefined : after;
}
