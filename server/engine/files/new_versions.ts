// What a bucket's settings ask of a new version: an id, a lock, and room in the quota.

import { createHash } from "node:crypto";
import { SkyringError } from "../../../shared/base/errors.ts";
import {
  assertRetainable,
  retentionFrom,
  type VersioningSettings,
} from "../../../shared/files/buckets/versioning.ts";
import { nullVersion } from "../../../shared/files/file_history.ts";
import type { FileRecord, VersionLock } from "../../../shared/files/file_record.ts";
import type { ChangeCaller, ImportedVersion, NameOptions } from "./write_options.ts";
import { randomBytes } from "../../platform/work/random.ts";

/** What the settings of buckets ask of the pool. Methods throw as those of Pool. */
export interface BucketRules {
  /** The settings for a change of this name; none for names outside of buckets. */
  settingsFor(name: string): Promise<VersioningSettings>;
  /** How long the bucket of a name keeps its trash at most, in ms; Infinity without a limit. */
  trashMsOf(name: string): Promise<number>;
  /** Whether a bucket below or around a prefix may have kept versions. It needs no quorum. */
  mayKeepVersions(prefix: string): Promise<boolean>;
  readonly quotas: QuotaRules;
  /** The longest retention, in ms. */
  readonly lockMsMax: number;
}

/** A write as a quota sees it. */
export interface QuotaWrite {
  readonly name: string;
  /** True if it is one of several writes, which free the replaced bytes only together. */
  readonly isPart: boolean;
  /** Its size as far as it is known at the start. */
  readonly bytes: number;
  /** The files that it replaces, as they are now. */
  readonly replaced: () =>
    readonly (Pick<FileRecord, "size" | "versionId"> & Partial<FileRecord>)[];
  /** True if the quota has this content already: as parts, or under the old name of a rename. */
  readonly isCounted?: boolean | undefined;
  /** True if nothing will be stored, so that reserve() itself must give the final decision. */
  readonly isDryRun?: boolean;
}

/** Room in a quota that is kept for one write. */
export interface Reservation {
  /** The same bytes, until they no longer fit. @throws {SkyringError} full */
  counted(body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>;
  /**
   * Confirms that this size fits. Call it before the name is written. @throws {SkyringError} full
   */
  resize(bytes: number): Promise<void>;
  release(): void;
}

/** What quotas ask of writes. */
export interface QuotaRules {
  /** Whether the top folder of a name has a quota, or has versioning and may get one. */
  countsRenames(name: string): Promise<boolean>;
  /** @throws {SkyringError} full */
  reserve(write: QuotaWrite): Promise<Reservation>;
  /** The quota of a name's top folder, if its earlier versions have over twice that size. */
  overrunOf(name: string): Promise<{ readonly folder: string; readonly quota: number } | undefined>;
  /** Runs `trim` if the earlier versions of a name's top folder exceed its quota by a tenth. */
  whenOverrun(
    name: string,
    trim: (limit: { readonly folder: string; readonly quota: number }) => Promise<void>,
  ): Promise<void>;
}

/** The id of a new version; undefined for `null`. A repeated request gets the same one. */
export function newVersionId(
  { versioning }: VersioningSettings,
  { request, imported, what }: ChangeCaller & {
    readonly imported?: ImportedVersion | undefined;
    readonly what: string;
  },
): string | undefined {
  const given = imported?.versionId;
  if (given === nullVersion || versioning === undefined) return undefined;
  if (given !== undefined || versioning === "Suspended") return given;
  if (request === undefined) return randomBytes(16).toString("hex");
  return createHash("sha256").update(`${request} ${what}`).digest("hex").slice(0, 32);
}

/** Refuses a lock that a name cannot have. @throws {SkyringError} bad_request, bad_setting */
export function assertLockAllowed(
  ports: { readonly buckets: BucketRules; readonly now: () => number },
  { name, lock, settings }: {
    readonly name: string;
    readonly lock: VersionLock;
    readonly settings: VersioningSettings;
  },
): void {
  if (settings.lock === undefined) {
    throw new SkyringError("bad_request", `Cannot lock ${name}: its bucket has no object lock`);
  }
  assertRetainable((lock.retention?.until ?? 0) - ports.now(), ports.buckets.lockMsMax);
}

/** The lock of a new version: what its upload asks for, or else the bucket's default. */
export function newLock(
  { lock: rule }: VersioningSettings,
  { lock, imported, skipsRetention, now }: Omit<NameOptions, "name"> & { readonly now: number },
): VersionLock {
  const usual = imported === undefined && !skipsRetention ? rule?.retention : undefined;
  return { ...lock, retention: lock?.retention ?? (usual && retentionFrom(usual, now)) };
}
