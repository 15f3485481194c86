// Gives the pool what the settings of buckets ask of each write, and changes those settings. The
// pool applies them, so they hold through every API.

import { RecentMap } from "../../../../shared/base/recent_map.ts";
import {
  bucketRecords,
  type BucketSettings,
} from "../../../../shared/files/buckets/bucket_settings.ts";
import {
  assertLockable,
  assertRetainable,
  lengthOf,
  type VersioningSettings,
} from "../../../../shared/files/buckets/versioning.ts";
import { sameBallot } from "../../../../shared/cluster/consensus/ballot.ts";
import type { Ballot } from "../../../../shared/cluster/consensus/value.ts";
import { bucketOf } from "../../../../shared/names/bucket_name.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import type { BucketRules } from "../new_versions.ts";
import type { Catalog } from "../../names/catalog.ts";
import type { OwnRecords } from "../own/own_records.ts";
import { BucketUsage, type Usage } from "../quotas/bucket_usage.ts";
import { Quotas } from "../quotas/quotas.ts";
import { currentSettings, knownSettings } from "./settings.ts";
import type { FreshCatalog } from "../../names/fresh_page.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import { dayMs } from "../../../../shared/files/buckets/lifecycle.ts";
import type { FreeSpace } from "../../../../shared/files/space_usage.ts";

export interface BucketRulesPorts {
  readonly catalog: Catalog;
  readonly freshCatalog: FreshCatalog;
  /** A function, since the store of own records is made from a pool that has these rules. */
  readonly own: () => OwnRecords;
  readonly lockMsMax: number;
}

/** Neither setting can be removed. */
export type VersioningChange = {
  readonly [Name in "versioning" | "lock"]?: NonNullable<VersioningSettings[Name]>;
};

/** What routes ask about buckets and other top folders. Methods throw as those of Pool. */
export interface Buckets extends Pick<BucketRules, "lockMsMax" | "trashMsOf"> {
  /** The bytes that count for a quota. */
  usedBy(bucket: string): Promise<number>;
  /** The bytes of files, and of earlier versions and the trash, with other nodes' last changes. */
  freshUsage(bucket: string): Promise<Usage>;
  /** The bytes that are used and left of a quota, for display; undefined without a readable one. */
  quotaOf(bucket: string): Promise<FreeSpace["quota"]>;
  /**
   * Checks new settings. @returns the edit for changeSettings(),
   * which throws `conflict` if a lock would be without versioning
   */
  editFor(
    change: VersioningChange & { readonly bucket: string },
  ): (settings: VersioningSettings) => VersioningSettings;
}

const cachedBucketsMax = 1_000;

/** The rules of a node's buckets. */
export function createBucketRules(ports: BucketRulesPorts): BucketRules & Buckets {
  const { catalog, freshCatalog, own, lockMsMax } = ports;
  const usage = new BucketUsage(catalog);
  const cache = new RecentMap<string, readonly [Ballot, BucketSettings]>(cachedBucketsMax);
  const known = async (bucket: string): Promise<BucketSettings> => {
    const version =
      (await catalog.whenCached(() => catalog.get(fileKey(bucketRecords.folder + bucket))))?.value
        .version;
    if (version === undefined) return {};
    const [cachedAt, cached] = cache.get(bucket) ?? [];
    if (cachedAt && cached && sameBallot(cachedAt, version)) return cached;
    const settings = await knownSettings(own(), bucket);
    cache.set(bucket, [version, settings]);
    return settings;
  };
  return {
    lockMsMax,
    quotas: new Quotas({ catalog, usage, settingsOf: known, freshCatalog }),
    usedBy: async (bucket) => (await usage.of(bucket)).bytes,
    async freshUsage(bucket) {
      await freshCatalog();
      return await usage.of(bucket);
    },
    async quotaOf(bucket) {
      const { quota } = await undefinedIf("corrupt", known(bucket)) ?? {};
      if (quota === undefined) return undefined;
      const { bytes: used } = await usage.of(bucket);
      return { bytes: quota, used, left: Math.max(0, quota - used) };
    },
    async trashMsOf(name) {
      const bucket = bucketOf(name);
      const settings = bucket ? await undefinedIf("corrupt", known(bucket)) : undefined;
      return (settings?.trashDays ?? Infinity) * dayMs;
    },
    async mayKeepVersions(prefix) {
      if (!prefix.includes("/")) return true;
      const bucket = bucketOf(prefix);
      const settings = bucket ? await undefinedIf("corrupt", known(bucket)) : {};
      return settings === undefined || settings.versioning !== undefined;
    },
    async settingsFor(name) {
      const bucket = bucketOf(name);
      if (bucket === undefined || name === `${bucket}/`) return {};
      const settings = await known(bucket);
      // A version that misses its default retention could not be protected afterwards.
      return settings.lock === undefined ? settings : await currentSettings(own(), bucket);
    },
    editFor({ bucket, ...change }) {
      const retention = change.lock?.retention;
      if (retention !== undefined) assertRetainable(lengthOf(retention), lockMsMax);
      return (settings) => {
        assertLockable(bucket, { ...settings, ...change });
        return change;
      };
    },
  };
}
