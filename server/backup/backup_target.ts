// Opens the target of a backup. With a key it is an encrypted backup in a
// folder or a bucket, and otherwise a folder without encryption.

import { resolve } from "node:path";
import { poolMarkOf } from "../../shared/api/pool_mark.ts";
import { messageOf } from "../../shared/base/errors.ts";
import { unquoted } from "../../shared/base/pasted.ts";
import type { Backup } from "../engine/upkeep/rescue/backup_port.ts";
import { namesIn, removeIfThere, statIfThere } from "../platform/disk/durable_file.ts";
import { misuse } from "../command/cli_failure.ts";
import type { BackupPorts } from "./backup_ports.ts";
import { S3Store } from "../transfer/s3/s3_store.ts";
import { isStoreUrl, storeUrlOf } from "../transfer/s3/store_login.ts";
import { BackupKey } from "./packs/backup_key.ts";
import { BucketStore } from "./packs/bucket_store.ts";
import { folderStore } from "./packs/folder_store.ts";
import { type ObjectStore, type StoreLock } from "./packs/object_store.ts";
import { markName, PackBackup } from "./packs/pack_backup.ts";
import { readPlainBackup } from "./backup_folder.ts";
import type { S3Login } from "../transfer/s3/signed_headers.ts";
import type { Pace } from "../platform/work/pace.ts";
import { CacheFailure } from "./packs/index_database.ts";
import type { CacheOptions } from "./packs/index_loader.ts";

/** Where a backup is. */
export interface Place {
  /** Its absolute path, or its URL. */
  readonly name: string;
  /**
   * The backup's name in status reports. It overrides the default name, which can include a host
   * name and so may change when a container is recreated.
   */
  readonly reportedAs?: string;
  readonly inBucket?: { readonly url: URL; readonly bucket: string; readonly prefix: string };
}

/** A place with the means to use it. */
export interface Target extends Place, CacheOptions {
  readonly pace: Pace | undefined;
  /** For an encrypted backup, its object store and its key (or the path of the key file). */
  readonly encrypted?: {
    readonly key: BackupKey | string;
    /** Opens the store, by default with the command's signal and rate limit. */
    readonly store: (limits?: { signal: AbortSignal; pace: Pace | undefined }) => ObjectStore;
  };
}

/** An encrypted backup that nobody else changes. */
export interface LockedBackup extends AsyncDisposable {
  readonly backup: PackBackup;
  readonly lock: StoreLock;
}

/** The place that an operand names. @throws {SkyringError} bad_setting */
export function placeOf(operand: string, userFolder: string): Place {
  if (!isStoreUrl(operand)) return { name: resolve(userFolder, operand) };
  const url = storeUrlOf(operand);
  const [bucket, ...below] = url?.pathname.split("/").filter(Boolean) ?? [];
  // Other programs mean a bucket by the first name in s3://NAME/PREFIX.
  const lacksHost = /^s3:\/\/[^.:/]*(\/|$)/i.test(unquoted(operand));
  if (url === undefined || bucket === undefined || lacksHost || url.search + url.hash !== "") {
    throw misuse("Cannot use this URL: write https://HOST/BUCKET, or https://HOST/BUCKET/PREFIX");
  }
  try {
    const prefix = below.map((part) => `${decodeURIComponent(part)}/`).join("");
    return { name: [url.origin, bucket, ...below].join("/"), inBucket: { url, bucket, prefix } };
  } catch (error) {
    throw misuse(`Cannot use this URL: ${messageOf(error)}`);
  }
}

/** Opens the folder or bucket of an encrypted backup. A bucket requires `login`. */
export function storeAt({ name, inBucket }: Place, { login, signal, ...options }: {
  readonly login: S3Login | undefined;
  readonly signal: AbortSignal;
  readonly pace: Pace | undefined;
  readonly lockFolder?: string;
}): ObjectStore {
  return inBucket && login
    ? new BucketStore(new S3Store(login, signal), { ...inBucket, ...options, name })
    : folderStore(name, options.pace);
}

/** Returns a target's key, from its file if necessary. @throws {SkyringError} bad_setting */
export function loadKey(key: BackupKey | string): BackupKey {
  return typeof key === "string" ? BackupKey.read(key) : key;
}

/** Whether a folder has an encrypted backup. */
export function isEncryptedFolder(folder: string): boolean {
  return namesIn(folder).includes(markName);
}

/** Performs work on a target, and repeats it without the cache if that fails. @throws as `work` */
export async function withCacheFallback<Result>(
  { target, output }: { readonly target: Target; readonly output?: BackupPorts["output"] },
  work: (target: Target) => Promise<Result>,
): Promise<Result> {
  try {
    return await work(target);
  } catch (error) {
    if (!(error instanceof CacheFailure)) throw error;
    output?.warn(`${error.message}. Continuing without it`);
    return await work({ ...target, cacheFolder: undefined });
  }
}

/** Opens a backup to read it. An empty place has no runs. @throws as PackBackup.find() */
export async function readBackup(
  { name, encrypted, cacheFolder, stopping }: Target,
  now = Date.now(),
): Promise<Backup> {
  if (encrypted === undefined) return readPlainBackup(name, now);
  const backup = new PackBackup(encrypted.store(), loadKey(encrypted.key), {
    cacheFolder,
    stopping,
  });
  await backup.find(now);
  return backup;
}

/**
 * Like `backup.find()`, but refuses a bucket of the pool `lineage`, which would be lost with it.
 * @throws {CliFailure} and as PackBackup.find()
 */
export function findOutsidePool(
  backup: PackBackup,
  { lineage, now }: { readonly lineage: string | undefined; readonly now?: number },
): Promise<boolean> {
  return backup.find(now).finally(() => {
    if (lineage === undefined || backup.store.poolMark !== poolMarkOf(lineage)) return;
    throw misuse(`Cannot back up to ${backup.name}: it is part of this pool. Choose another store`);
  });
}

/**
 * Locks an encrypted backup, and for a run makes one in an empty place. `createsKey` writes
 * its key then. @throws {SkyringError} bad_setting, cannot_decrypt, locked, and as the store
 */
export async function lockBackup(
  { output }: BackupPorts,
  { key: source, store: storeOf, isForPrune, createsKey = false, now, lineage, ...cache }:
    & Required<Target>["encrypted"]
    & CacheOptions
    & {
      isForPrune: boolean;
      createsKey?: boolean | undefined;
      now: number;
      /** The pool that a run backs up. */
      lineage?: string;
    },
): Promise<LockedBackup> {
  const keyPath = typeof source === "string" ? source : undefined;
  const isNewKey = keyPath !== undefined && createsKey &&
    await statIfThere(keyPath) === undefined;
  // The file KEY_FILE.unused marks a generated key that no backup uses yet. It lets the user repeat
  // a failed --new-key command even though the key file now exists.
  const unusedMarker = `${keyPath}.unused`;
  const isUnusedKey = isNewKey ||
    keyPath !== undefined && await statIfThere(unusedMarker) !== undefined;
  const [store, key] = [storeOf(), isNewKey ? new BackupKey() : loadKey(source)];
  const backup = new PackBackup(store, key, cache);
  await using undo = new AsyncDisposableStack();
  undo.use(backup);
  if (!await findOutsidePool(backup, { lineage, now })) {
    if (isForPrune) throw misuse(`Cannot use ${store.name}: it contains no backup`);
    if (createsKey && !isUnusedKey) {
      throw misuse(`Cannot write a new key: ${keyPath} exists. To use it, leave out --new-key`);
    }
    await store.prepare();
  }
  const lock = await store.lock({ key, isForPrune });
  undo.defer(() => lock.release());
  // Another process may have changed it before the lock.
  if (!await backup.find(now)) {
    if (isNewKey) await key.save(keyPath, { marker: unusedMarker });
    if (isUnusedKey) {
      output.warn(
        `wrote a new key to ${keyPath}. Keep a copy elsewhere, such as in a password manager: ` +
          "without the key, nobody can read this backup",
      );
    } else output.remark?.(`started a new backup, because ${store.name} had none`);
    await backup.create();
  }
  if (isUnusedKey) await removeIfThere(unusedMarker);
  const held = undo.move();
  return { backup, lock, [Symbol.asyncDispose]: () => held.disposeAsync() };
}
