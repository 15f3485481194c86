// The versions that buckets keep, as callers see them, and what a bucket's settings ask of a write.

import type { VersioningSettings } from "../../../shared/buckets/versioning.ts";
import type { VersionLock } from "../../../shared/names/file_record.ts";
import type { ChangeCaller, EntryQuery, KnownFile } from "./pool.ts";

/** What the settings of buckets ask of the pool. Methods throw as those of Pool. */
export interface BucketRules {
  /** The settings for a change of this name; none for names outside of buckets. */
  settingsFor(name: string, signal: AbortSignal | undefined): Promise<VersioningSettings>;
  /** The quota that a name counts for, and the bytes that are left of it. */
  roomFor(name: string): Promise<QuotaRoom | undefined>;
  /** The bytes that count for a bucket's quota. */
  usedBy(bucket: string): Promise<number>;
  /**
   * Checks new settings, and makes the pool ready for them. @returns the edit for changeSettings(),
   * which throws `conflict` if a lock would be without versioning
   */
  editFor(
    change: VersioningChange & { readonly bucket: string; readonly signal: AbortSignal },
  ): Promise<(settings: VersioningSettings) => VersioningSettings>;
  /** The longest retention, in ms. */
  readonly lockMsMax: number;
}

/** Neither setting can be removed. */
export type VersioningChange = {
  readonly [Name in "versioning" | "lock"]?: NonNullable<VersioningSettings[Name]>;
};

/** Sizes in bytes. `left` may be negative. */
export interface QuotaRoom {
  readonly bucket: string;
  readonly quota: number;
  readonly left: number;
}

/** One version of a name. */
export interface VersionInfo {
  readonly name: string;
  /** `null` for the one that was written without versioning. */
  readonly versionId: string;
  readonly isLatest: boolean;
  /** In ms since the epoch. */
  readonly writtenAt: number;
  /** When the next version was written; undefined for the latest. Only lists tell it. */
  readonly replacedAt?: number | undefined;
  /** undefined for a delete marker. */
  readonly file: KnownFile | undefined;
}

/** A place in a list of versions. Without an id, it is after all versions of the name. */
export interface VersionCursor {
  readonly name: string;
  readonly versionId?: string | undefined;
}

export interface VersionQuery extends Omit<EntryQuery, "after"> {
  readonly after?: VersionCursor | undefined;
  /** Whether `prefix` is the whole name. */
  readonly isExact?: boolean;
}

/** Names in byte order, and the versions of each from the newest to the oldest. */
export interface VersionList {
  readonly items: readonly (
    | { readonly kind: "version"; readonly version: VersionInfo }
    | { readonly kind: "prefix"; readonly prefix: string }
  )[];
  readonly next: VersionCursor | null;
  readonly stale: boolean;
}

/** An order about one version. */
export interface VersionOrder extends ChangeCaller {
  /** Without one, the present file. */
  readonly versionId?: string | undefined;
  /** Whether a retention in governance mode yields. Only administrators may ask for it. */
  readonly bypassesGovernance?: boolean | undefined;
}

/** All methods throw as those of Pool, and `forbidden` when a lock is in the way. */
export interface KeptVersions extends Pick<BucketRules, "usedBy" | "editFor"> {
  list(query: VersionQuery): Promise<VersionList>;
  /**
   * Removes a version for good, into the trash. The next one becomes the present. `allows` judges
   * it in the same step; `isAlone`: the name has no other version.
   */
  remove(
    name: string,
    order: VersionOrder & {
      readonly versionId: string;
      readonly allows?: (version: VersionInfo & { readonly isAlone: boolean }) => boolean;
    },
  ): Promise<VersionInfo>;
  /** Sets the fields of the lock that it has; a retention of `undefined` is removed. */
  setLock(name: string, order: VersionOrder & { readonly lock: VersionLock }): Promise<void>;
}
