// Tests a backup target before it is saved, and explains what is wrong with it.

import { dirname, join, resolve, sep } from "node:path";
import { hasCode } from "../../../shared/base/errors.ts";
import { sinceText } from "../../../shared/base/words.ts";
import { namesIn, realPathOf, statIfThere } from "../../platform/disk/durable_file.ts";
import { isPlainBackup } from "../backup_folder.ts";
import { isEncryptedFolder } from "../backup_target.ts";
import { misuse } from "../../command/cli_failure.ts";
import type { PackBackup } from "../packs/pack_backup.ts";
import { randomBytes } from "../../platform/work/random.ts";

/**
 * Resolves a disk target against `--backup-folder`.
 * @throws {SkyringError} if it is outside that folder, or inside another backup or a data folder
 */
export async function allowedPath(path: string, allowed: string | undefined): Promise<string> {
  if (allowed === undefined) {
    throw misuse("Cannot back up to a disk: this node was started without --backup-folder");
  }
  if (!(await statIfThere(allowed))?.isDirectory) {
    throw misuse(`Cannot find the folder ${allowed}: check that its disk is mounted`);
  }
  const target = resolve(allowed, path);
  const root = await Deno.realPath(allowed);
  const refuse = (why: string): Error => misuse(`Cannot back up to ${target}: ${why}`);
  const real = isInside(target, allowed) && await realPathOf(target).catch(() => undefined);
  if (!real || !isInside(real, root)) {
    throw refuse(`this node may only use folders inside ${allowed}`);
  }
  // Refuse a target inside another backup or a node's data folder, where even the test files could
  // do damage.
  for (let inner = real; inner.length > root.length; inner = dirname(inner)) {
    const outer = dirname(inner);
    if (isEncryptedFolder(outer) || isPlainBackup(outer)) {
      throw refuse(`it is inside the backup ${outer}`);
    }
    if (["identity", "blocks"].every((name) => namesIn(outer).includes(name))) {
      throw refuse(`it is inside the data folder ${outer}`);
    }
  }
  return target;
}

function isInside(inner: string, outer: string): boolean {
  return join(inner, sep).startsWith(join(outer, sep));
}

/** Checks that a folder is writable. @returns warnings for the admin */
export async function probeFolder(
  { store, key, name }: PackBackup,
  dataFolder: string,
): Promise<string[]> {
  await (await store.lock({ key, isForPrune: false })).release();
  const [target, data] = await Promise.all([Deno.stat(name), Deno.stat(dataFolder)]);
  return target.dev === data.dev
    ? ["This folder is on the same disk as the node's data. If that disk fails, you lose both."]
    : [];
}

/** Writes, reads and deletes an object. @returns notes for the admin */
export async function probeBucket(
  { store, name }: PackBackup,
  { mustDelete }: { readonly mustDelete: boolean },
): Promise<string[]> {
  // Give the test object the name of a released backup lock. Backups ignore such objects, so it
  // does no harm if the access key cannot delete it.
  const object = await store.write(`locks/${randomBytes(16).toString("hex")}-end`, randomBytes(16));
  await store.read(object);
  const { versions, objectLock } = await store.blindSpots();
  if (versions && mustDelete) {
    throw misuse(
      `Cannot prune ${name}: its bucket has versioning, so the key needs s3:ListBucketVersions`,
    );
  }
  await store.remove(object).catch((error) => {
    if (!hasCode(error, "forbidden")) throw error;
    if (!mustDelete) return;
    const advice = "Choose to keep all runs, or use a key with delete permission";
    throw misuse(`Cannot prune old runs in ${name}: this key may not delete. ${advice}`);
  });
  if (objectLock) {
    return ["The key lacks s3:GetBucketObjectLockConfiguration, so locks cannot be extended."];
  }
  const lockMs = await store.retentionMs();
  return lockMs > 0 ? [`Object lock protects each run for ${sinceText(lockMs)}.`] : [];
}
