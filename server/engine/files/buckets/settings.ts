// Reads and changes the settings of buckets (shared/files/buckets/bucket_settings.ts).

import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  bucketRecords,
  type BucketSettings,
} from "../../../../shared/files/buckets/bucket_settings.ts";
import { addsGrant, checkOpening } from "../../../../shared/files/buckets/public_access.ts";
import type { OwnRecords } from "../own/own_records.ts";
import { publicSince } from "../../../../shared/formats/fields/bucket_fields.ts";

/**
 * The settings as this node's catalog has them; `{}` without any. Requests use these: a quorum
 * for each would stop some buckets whenever two nodes are away.
 */
export async function knownSettings(own: OwnRecords, bucket: string): Promise<BucketSettings> {
  return (await own.peek(bucketRecords, bucket))?.value ?? {};
}

/** The present settings, read through a quorum. @throws {SkyringError} no_quorum */
export async function currentSettings(own: OwnRecords, bucket: string): Promise<BucketSettings> {
  return (await own.get(bucketRecords, bucket))?.value ?? {};
}

/** Gives the fields that change; `undefined` removes one. It may run several times, and throw. */
export type SettingsEdit = (settings: BucketSettings) => BucketSettings;

/** Changes settings, so that no other change is lost. @throws as `edit` and OwnRecords.change() */
export async function changeSettings(
  { own, now }: { readonly own: OwnRecords; readonly now: () => number },
  { bucket, edit }: { readonly bucket: string; readonly edit: SettingsEdit },
): Promise<void> {
  const first = { createdAt: now() };
  const file = await own.files.peek(bucketRecords.folder + bucket);
  const store = ({ isFresh }: { readonly isFresh: boolean }): Promise<void> =>
    own.change(bucketRecords, {
      id: bucket,
      edit(settings = first) {
        const changed = edit(settings);
        if (changed.quota === 0 && settings.quota !== 0) throw zeroQuotaRefused(bucket);
        checkOpening(changed, { bucket, settings });
        // Changing public access discards the paused access, so that no restore widens it.
        const isDecided = "policy" in changed || "acl" in changed;
        const next = { ...settings, ...isDecided && { pausedPublic: undefined }, ...changed };
        if (next.policy === undefined && next.acl === undefined) return next;
        if (!addsGrant(next, { bucket, settings })) {
          return { ...next, accessChangedAt: publicSince(settings, file) };
        }
        if (!isFresh) throw new NeedsRefresh();
        return { ...next, accessChangedAt: own.clock.tick() };
      },
    });
  try {
    await store({ isFresh: false });
  } catch (error) {
    if (!(error instanceof NeedsRefresh)) throw error;
    await own.refresh();
    await store({ isFresh: true });
  }
}

/** Inputs refuse a quota of 0 earlier. This covers one that is copied from a stored record. */
function zeroQuotaRefused(bucket: string): SkyringError {
  const text = `Cannot give ${bucket}/ a quota of 0: use a larger quota, or \`none\``;
  return new SkyringError("bad_setting", text, { data: { bucket } });
}

/**
 * Aborts a settings edit that turns out to extend public access. Such a change must be dated after
 * the bucket's deletions, and an edit cannot fetch them, because it runs inside consensus.
 */
class NeedsRefresh extends Error {}
