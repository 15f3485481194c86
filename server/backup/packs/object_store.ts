// Where an encrypted backup lies: named objects that are written whole and never change. A folder
// and a bucket of S3 are its two kinds.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { BackupKey } from "./backup_key.ts";

/** An object that was listed or written. */
export interface StoredObject {
  /** Below the target, with slashes. */
  readonly name: string;
  readonly bytes: number;
  /** By the clock of the store, in ms since the epoch. */
  readonly writtenAt: number;
  /** The ETag of an object in a bucket. Unlike `writtenAt`, a write and a listing agree on it. */
  readonly tag?: string | undefined;
  /** In a bucket with versioning, the ids of all its versions and markers, the newest first. */
  readonly versions?: readonly string[] | undefined;
  /** The one of them that is read, unless that is the current one. */
  readonly version?: string | undefined;
}

/** Bytes [start, end). */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

/** How a write reports its progress. */
export interface WriteOptions {
  /** Under a rate limit, it receives the size of each piece that the limit lets through. */
  readonly onSent?: (bytes: number) => void;
}

/** Who wants to change a backup. */
export interface LockWish {
  readonly key: BackupKey;
  /** A prune may begin in a store that has no room even for a lock. */
  readonly isForPrune: boolean;
}

/** The right to change a backup. */
export interface StoreLock {
  /** Call it before each step that relies on being alone. @throws {SkyringError} locked */
  confirm(): Promise<void>;
  release(): Promise<void>;
}

/** The parts of a bucket with versioning that an access key may not see. */
export interface BlindSpots {
  /** Delete markers then hide objects, and deleting an object frees no space. */
  readonly versions: boolean;
  /** Locks are then never extended. */
  readonly objectLock: boolean;
}

/** Methods throw SkyringError `full` or `forbidden`, and the errors of a disk or a network. */
export interface ObjectStore {
  /** Its path or URL. */
  readonly name: string;
  /** The poolMarkOf() of the Skyring pool that has the bucket. It is known after a listing. */
  readonly poolMark?: string | undefined;
  /** The ID of the access key with which it is used. A folder has none. */
  readonly keyId?: string | undefined;
  /** The objects whose names begin with this text, a page at a time. */
  list(prefix: string): AsyncIterable<readonly StoredObject[]>;
  /**
   * Fewer bytes than asked for if it is shorter. `lockedUntil` is 0 without object lock.
   * @throws {SkyringError} unavailable if it is gone
   */
  read(
    object: StoredObject,
    range?: ByteRange,
  ): Promise<{ readonly bytes: Uint8Array; readonly lockedUntil: number }>;
  write(name: string, bytes: Uint8Array, options?: WriteOptions): Promise<StoredObject>;
  /** Frees its space. @returns false while object lock protects it */
  remove(object: StoredObject): Promise<boolean>;
  /** How long object lock protects a new object, in ms; 0 without it. */
  retentionMs(): Promise<number>;
  /** Makes object lock protect an object up to a time. */
  retain(object: StoredObject, until: number): Promise<void>;
  /** What the store does not show to this access key. Complete only after a write. */
  blindSpots(): Promise<BlindSpots>;
  /** Gets an empty place ready for a new backup. @throws {SkyringError} bad_setting */
  prepare(): Promise<void>;
  /** @throws {SkyringError} locked */
  lock(wish: LockWish): Promise<StoreLock>;
}

/** The error for an object that was listed, and is gone. */
export function goneError(name: string): SkyringError {
  return new SkyringError("unavailable", `${name} is missing`);
}

/** A whole listing, for a prefix that has few objects. @throws as the store */
export async function listAll(store: ObjectStore, prefix: string): Promise<StoredObject[]> {
  return (await Array.fromAsync(store.list(prefix))).flat();
}

/**
 * Deletes objects that do no harm if they remain.
 * @returns false at the first that remains, as with object lock or a key that may only add
 */
export async function tryRemoveAll(
  store: ObjectStore,
  objects: readonly StoredObject[],
): Promise<boolean> {
  // A delete marker frees no space, and hides an object only from a key that cannot list versions.
  const remove = async (object: StoredObject) =>
    !(await store.blindSpots()).versions && await store.remove(object);
  for (const object of objects) if (!await remove(object).catch(() => false)) return false;
  return true;
}
