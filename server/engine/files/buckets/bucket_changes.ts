// The settings of a bucket as the command line and the dashboard show and change them. They have
// one lifecycle rule of their own, for the whole bucket, and leave the rules of S3 clients alone.

import type { BucketChange, BucketView } from "../../../../shared/api/bucket_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { BucketSettings } from "../../../../shared/files/buckets/bucket_settings.ts";
import type { LifecycleRule } from "../../../../shared/files/buckets/lifecycle.ts";
import { levelOf, policyOf } from "../../../../shared/files/buckets/policy.ts";
import { grantsOf } from "../../../../shared/files/buckets/public_access.ts";
import { isBucketName, newBucketRule } from "../../../../shared/names/bucket_name.ts";
import { allBuckets, type BucketPorts, hasTopFolder, makeBucket } from "./buckets.ts";
import { changeSettings, knownSettings, type SettingsEdit } from "./settings.ts";
import type { Buckets } from "./bucket_rules.ts";

type Ports = BucketPorts & { readonly buckets: Buckets; readonly now: () => number };

const ownRule = "skyring-expire";

/** All buckets with their settings. @throws {SkyringError} no_quorum */
export async function bucketViews(
  ports: BucketPorts,
  signal: AbortSignal,
): Promise<(BucketView & { readonly createdAt: number })[]> {
  const buckets = await allBuckets(ports, signal);
  return await Promise.all(buckets.map(async ({ name, createdAt }) => ({
    ...viewOf(name, await knownSettings(ports.own, name)),
    createdAt,
  })));
}

/** One bucket with its settings and its bytes. @throws {SkyringError} not_found */
export async function bucketView(
  ports: Ports,
  bucket: string,
): Promise<BucketView & { readonly used: number }> {
  if (!await hasTopFolder(ports, { bucket })) throw absent(bucket);
  const used = await ports.buckets.usedBy(bucket);
  return { ...viewOf(bucket, await knownSettings(ports.own, bucket)), used };
}

/**
 * Changes the settings of a bucket, all or none. With `claim`, a missing bucket is created:
 * `claim` checks its name, and then calls `create`.
 * @throws {SkyringError} not_found, bad_name, bad_setting, conflict, forbidden
 */
export async function changeBucket(
  ports: Ports,
  { bucket, change, claim, signal }: {
    readonly bucket: string;
    readonly change: BucketChange;
    readonly claim?: ((create: () => Promise<void>) => Promise<void>) | undefined;
    readonly signal: AbortSignal;
  },
): Promise<void> {
  const exists = await hasTopFolder(ports, { bucket, isSure: true });
  if (!exists && claim === undefined) throw absent(bucket);
  const needsBucket = Object.keys(change).some((one) => one !== "quota" && one !== "hold");
  if (exists && !isBucketName(bucket) && needsBucket) {
    const text =
      `Cannot change ${bucket}: only a quota can be set on this folder. Other settings require a ` +
      `valid bucket name: ${newBucketRule}`;
    throw new SkyringError("bad_setting", text);
  }
  if (change.public !== undefined && change.policy !== undefined) {
    throw new SkyringError(
      "bad_setting",
      "Cannot set both public and policy: both set the bucket policy",
    );
  }
  const { lock, versioning = lock && "Enabled" } = change;
  const keeping = versioning &&
    await ports.buckets.editFor({ bucket, signal, versioning, ...(lock && { lock }) });
  const edit: SettingsEdit | undefined = Object.keys(change).length === 0
    ? undefined
    : (settings) => ({ ...changedBy(change, { bucket, settings }), ...keeping?.(settings) });
  if (!exists) await claim?.(async () => void await makeBucket(ports, { bucket, edit }));
  else if (edit !== undefined) await changeSettings(ports, { bucket, edit });
}

function changedBy(
  change: BucketChange,
  { bucket, settings }: { readonly bucket: string; readonly settings: BucketSettings },
): BucketSettings {
  const { quota, trashDays, website, expireDays, expireVersionDays } = change;
  return {
    ...(change.public && { policy: policyOf(change.public, bucket), acl: undefined }),
    ...(change.policy !== undefined && { policy: change.policy }),
    ...(quota !== undefined && { quota: quota ?? undefined }),
    ...(trashDays !== undefined && { trashDays: trashDays ?? undefined }),
    ...(change.hold !== undefined && { isNeverHeld: change.hold ? undefined : true }),
    ...(website !== undefined && { website: website ?? undefined }),
    ...((expireDays !== undefined || expireVersionDays !== undefined) &&
      { lifecycle: rulesAfter(change, settings.lifecycle ?? []) }),
  };
}

function rulesAfter(
  change: BucketChange,
  rules: readonly LifecycleRule[],
): LifecycleRule[] | undefined {
  const before = rules.find(isOwnRule);
  const { expireDays = before?.days, expireVersionDays = before?.noncurrentDays } = change;
  const [days, noncurrentDays] = [expireDays ?? undefined, expireVersionDays ?? undefined];
  const after = rules.filter(({ id }) => id !== ownRule);
  if ((days ?? noncurrentDays) !== undefined) {
    const dropsLoneMarkers = days === undefined || undefined;
    after.push({ id: ownRule, isEnabled: true, days, noncurrentDays, dropsLoneMarkers });
  }
  return after.length === 0 ? undefined : after;
}

function isOwnRule({ id, isEnabled }: LifecycleRule): boolean {
  return id === ownRule && isEnabled;
}

function viewOf(name: string, settings: BucketSettings): BucketView {
  const { lifecycle = [] } = settings;
  const rule = lifecycle.find(isOwnRule);
  return {
    name,
    public: levelOf(grantsOf(settings, name), name),
    policy: settings.policy ?? null,
    versioning: settings.versioning ?? null,
    lock: settings.lock ?? null,
    quota: settings.quota ?? null,
    expireDays: rule?.days ?? null,
    expireVersionDays: rule?.noncurrentDays ?? null,
    otherRules: lifecycle.filter((one) => one !== rule).length,
    trashDays: settings.trashDays ?? null,
    ...settings.isNeverHeld && { hold: false },
    corsRules: settings.cors?.length ?? 0,
    website: settings.website ?? null,
  };
}

function absent(bucket: string): SkyringError {
  return new SkyringError("not_found", `Cannot find bucket ${bucket}: it does not exist`, {
    data: { bucket },
  });
}
