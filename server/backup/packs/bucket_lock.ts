// Keeps two processes from changing a backup in a bucket at once. It needs neither a conditional
// write nor the right to delete: each writes an object, and then looks for those of others.
//
//   locks/ID-0, locks/ID-1, ...   the holder writes the next one every few minutes
//   locks/ID-end                  it has ended, and could not delete those
//
// The holder also locks a temporary file. So its own computer sees at once that it was killed.
//
// Invariant: a holder stops before others take its lock for stale. Ages are compared on the clock
// of the store.

import { hostname } from "node:os";
import { basename } from "node:path";
import * as v from "valibot";
import { hasCode, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { noTemporaryFolder } from "../../command/cli_failure.ts";
import { removeIfThere } from "../../platform/disk/durable_file.ts";
import type { BackupKey } from "./backup_key.ts";
import {
  type LockWish,
  type ObjectStore,
  type StoredObject,
  type StoreLock,
  tryRemoveAll,
} from "./object_store.ts";
import { randomBytes } from "../../platform/work/random.ts";

// These times are part of the backup format: all releases that share a bucket must agree on them.
const renewMs = 5 * 60_000;
const heldMs = 20 * 60_000;
const staleMs = 30 * 60_000;
/** A run deletes at most this many expired lock objects, and leaves the rest to later runs. */
const expiredObjectsMax = 10_000;
const filePrefix = "skyring-backup-";
const namePattern = /^locks\/([0-9a-f]{32})-(\d+|end)$/;
const holderShape = v.object({ host: v.string(), pid: v.number(), file: v.string() });

/** Takes the lock. @throws {SkyringError} locked, and as the store */
export async function lockBucket(
  store: ObjectStore,
  { key, isForPrune, folder }: LockWish & { readonly folder?: string | undefined },
): Promise<StoreLock> {
  const id = randomBytes(16).toString("hex");
  const written: StoredObject[] = [];
  let [count, renewedAt] = [0, Date.now()];
  const path = await Deno.makeTempFile({ prefix: filePrefix, ...folder && { dir: folder } })
    .catch((error) => Promise.reject(folder === undefined ? noTemporaryFolder(error) : error));
  const file = await Deno.open(path, { write: true });
  await file.lock(true);
  const holder = { host: hostname(), pid: Deno.pid, file: path };
  const write = (name: string) => store.write(name, key.sealDocument(name, holder));
  // What cannot be ended becomes stale.
  const end = async (id: string, objects: readonly StoredObject[]) =>
    await tryRemoveAll(store, objects) || await write(`locks/${id}-end`).catch(() => false);
  const isLost = () => written.length > 0 && Date.now() - renewedAt > heldMs;
  const renew = async () => {
    const before = Date.now();
    const writing = write(`locks/${id}-${count++}`);
    // A full store must still be pruned. A run must not begin there: it would rely on packs that
    // such a prune deletes meanwhile.
    const object = await (isForPrune ? undefinedIf("full", writing) : writing);
    if (isLost()) return;
    const isFirst = written.length === 0;
    if (object !== undefined) [written[written.length], renewedAt] = [object, before];
    if (isFirst) await requireAlone(store, { key, id, end, now: object?.writtenAt ?? before });
  };
  // After a failed renewal there is time for more. confirm() tells when there is none.
  const timer = setInterval(() => written.length > 0 && renew().catch(() => false), renewMs);
  const release = async () => {
    clearInterval(timer);
    const isEnded = await end(id, written);
    file.close();
    if (isEnded) await removeIfThere(path);
  };
  await renew().catch(async (error) => {
    await release();
    throw error;
  });
  const confirm = async () => {
    if (written.length === 0) await renew();
    if (!isLost()) return;
    const why =
      "the lock has expired, for example because this computer was asleep. Run the command again";
    throw new SkyringError("locked", `Cannot continue writing to ${store.name}: ${why}`);
  };
  return { confirm, release };
}

async function requireAlone(
  store: ObjectStore,
  { key, id, now, end }: {
    readonly key: BackupKey;
    readonly id: string;
    readonly now: number;
    readonly end: (id: string, objects: readonly StoredObject[]) => Promise<unknown>;
  },
): Promise<void> {
  const retentionMs = await store.retentionMs();
  const recent: StoredObject[] = [];
  const ended: StoredObject[] = [];
  // With a key that cannot delete, the objects of all earlier runs are still there.
  for await (const page of store.list("locks/")) {
    for (const object of page.filter(({ name }) => namePattern.test(name))) {
      const ageMs = now - object.writtenAt;
      if (ageMs <= staleMs) recent.push(object);
      else if (ageMs >= retentionMs && ended.length < expiredObjectsMax) ended.push(object);
    }
  }
  for (const [other, objects] of Map.groupBy(recent, ({ name }) => namePattern.exec(name)?.[1])) {
    const [last] = objects.toSorted((one, next) => next.writtenAt - one.writtenAt);
    if (other === id || other === undefined || last === undefined) continue;
    if (objects.some(({ name }) => name.endsWith("end"))) {
      if (now - last.writtenAt >= retentionMs) ended.push(...objects);
      continue;
    }
    const holder = await holderOf(store, { key, object: last });
    if (holder === undefined) continue;
    if (!isLeft(holder.file)) {
      const text = `Cannot change ${store.name}: it is locked by process ${holder.pid} on ` +
        `${holder.host}. If that process was killed, the lock expires within ` +
        `${staleMs / 60_000} minutes`;
      throw new SkyringError("locked", text);
    }
    if (await end(other, objects) && basename(holder.file).startsWith(filePrefix)) {
      await removeIfThere(holder.file);
    }
  }
  await tryRemoveAll(store, ended);
}

/** Undefined if it has ended since the list. */
async function holderOf(
  store: ObjectStore,
  { key, object }: { readonly key: BackupKey; readonly object: StoredObject },
): Promise<v.InferOutput<typeof holderShape> | undefined> {
  const read = await undefinedIf("unavailable", store.read(object));
  try {
    return read && key.openDocument(object.name, { bytes: read.bytes, shape: holderShape });
  } catch (error) {
    if (hasCode(error, "corrupt")) return { host: "another key", pid: 0, file: "" };
    throw error;
  }
}

/** Whether the file is on this computer, and nobody has it locked. */
function isLeft(path: string): boolean {
  try {
    using file = Deno.openSync(path);
    return file.tryLockSync(false);
  } catch {
    return false;
  }
}
