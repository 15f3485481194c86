// The settings of a bucket as the API, the command line and the dashboard show and change them.

import type { Caller } from "../../../../shared/access/people/rights.ts";
import type { BucketChange, BucketView } from "../../../../shared/api/bucket_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  bucketRecords,
  type BucketSettings,
  settingOptions,
} from "../../../../shared/files/buckets/bucket_settings.ts";
import { settingTable } from "../../../../shared/files/buckets/setting_table.ts";
import { isBucketName, newBucketRule } from "../../../../shared/names/bucket_name.ts";
import { allBuckets, type BucketPorts, hasTopFolder, makeBucket } from "./buckets.ts";
import { changeSettings, type SettingsEdit } from "./settings.ts";
import type { Buckets } from "./bucket_rules.ts";
import { assertLimitsConfirmed } from "./limit_consent.ts";

type ViewPorts = BucketPorts & {
  readonly poolSettings: { get(flag: "keep-versions"): number };
};
type Ports = BucketPorts & { readonly buckets: Buckets; readonly now: () => number };
type ChangePorts = Ports & ViewPorts & {
  readonly caller: Caller;
  readonly undoFor: (caller: Caller) => { heldSince(): ReadonlyMap<string, number> };
};

/** All buckets with their settings. @throws {SkyringError} no_quorum */
export async function bucketViews(
  ports: ViewPorts,
  signal: AbortSignal,
): Promise<(BucketView & { readonly createdAt: number })[]> {
  const buckets = await allBuckets(ports, signal);
  return await Promise.all(buckets.map(async ({ name, createdAt }) => ({
    ...await viewOf(ports, name),
    createdAt,
  })));
}

/** One bucket with its settings and its bytes. @throws {SkyringError} not_found */
export async function bucketView(
  ports: Ports & ViewPorts,
  bucket: string,
): Promise<BucketView & { readonly used: number }> {
  if (!await hasTopFolder(ports, { bucket })) throw absent(bucket);
  const used = await ports.buckets.usedBy(bucket);
  return { ...await viewOf(ports, bucket), used };
}

/**
 * Changes the settings of a bucket, all or none. With `claim`, a missing bucket is created:
 * `claim` checks its name, and then calls `create`. A limit that would delete existing data needs
 * `force`.
 * @throws {SkyringError} not_found, bad_name, bad_setting, conflict, forbidden
 */
export async function changeBucket(
  ports: ChangePorts,
  { bucket, change, claim, force = false }: {
    readonly bucket: string;
    readonly change: BucketChange;
    readonly force?: boolean | undefined;
    readonly claim?: ((create: () => Promise<void>) => Promise<void>) | undefined;
  },
): Promise<void> {
  const exists = await hasTopFolder(ports, { bucket, isSure: true });
  if (!exists && claim === undefined) throw absent(bucket);
  const needsBucket = settingOptions.some((one) => one.field in change && !one.isForAnyFolder);
  if (exists && !isBucketName(bucket) && needsBucket) {
    const text = `Cannot change ${bucket}: this folder can have only a quota and the hold ` +
      `setting. Other settings require a valid bucket name: ${newBucketRule}`;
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
    ports.buckets.editFor({ bucket, versioning, ...(lock && { lock }) });
  // A bucket without a trash has no holds, so this would purge the held files.
  const dropsHold = change.trashDays === 0 && change.hold !== false;
  if (dropsHold && ports.undoFor(ports.caller).heldSince().has(`${bucket}/`)) {
    const text = `Cannot turn off the trash of ${bucket}/ during a hold: the held files would be ` +
      "purged. Release the hold first";
    throw new SkyringError("conflict", text, { data: { held: true } });
  }
  const retentionMs = ports.poolSettings.get("keep-versions");
  await assertLimitsConfirmed(ports, { bucket, change, force, retentionMs });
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
  const changed: BucketSettings = {};
  for (const { field, store } of settingOptions) {
    const value = change[field as keyof BucketChange];
    if (value === undefined) continue;
    // Two options may change the same stored field.
    Object.assign(changed, store(value, { bucket, stored: { ...settings, ...changed } }));
  }
  return changed;
}

async function viewOf({ own, poolSettings }: ViewPorts, name: string): Promise<BucketView> {
  const { value = {}, isUnreadable } = await own.peek(bucketRecords, name, { tolerate: true }) ??
    {};
  const retentionMs = poolSettings.get("keep-versions");
  const head = { name, retentionMs, ...isUnreadable && { isUnreadable } };
  return Object.assign(head, ...settingTable.map(({ view }) => view(value, name)));
}

function absent(bucket: string): SkyringError {
  return new SkyringError("not_found", `Cannot find bucket ${bucket}: it does not exist`, {
    data: { bucket },
  });
}
