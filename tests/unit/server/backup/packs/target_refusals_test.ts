// When a backup must not write to its target: a concurrent prune could delete the packs that it
// relies on, and an older release could damage a newer format.

import assert from "node:assert/strict";
import { BackupKey } from "../../../../../server/backup/packs/backup_key.ts";
import { lockBucket } from "../../../../../server/backup/packs/bucket_lock.ts";
import { markName, PackBackup } from "../../../../../server/backup/packs/pack_backup.ts";
import { MovedClock } from "../../../../pool/stories/moved_clock.ts";

function memoryBucket() {
  const objects = new Map();
  return {
    name: "bucket",
    async *list(prefix) {
      yield [...objects.values()].filter(({ name }) => name.startsWith(prefix));
    },
    read: ({ name }) => Promise.resolve({ bytes: objects.get(name).content, lockedUntil: 0 }),
    write(name, content) {
      objects.set(name, { name, content, writtenAt: Date.now() });
      return Promise.resolve(objects.get(name));
    },
    remove: ({ name }) => Promise.resolve(objects.delete(name)),
    blindSpots: () => Promise.resolve({}),
    retentionMs: () => Promise.resolve(0),
  };
}

Deno.test("lockBucket() refuses a prune until a running backup has released its lock", async () => {
  const bucket = memoryBucket();
  const key = new BackupKey();
  const lock = await lockBucket(bucket, { key, isForPrune: false });
  await assert.rejects(lockBucket(bucket, { key, isForPrune: true }), /locked by process/).finally(
    lock.release,
  );
  await (await lockBucket(bucket, { key, isForPrune: true })).release();
});

Deno.test("a bucket's lock is not confirmed after its computer has slept", async () => {
  using clock = new MovedClock();
  const lock = await lockBucket(memoryBucket(), { key: new BackupKey(), isForPrune: false });
  await lock.confirm();
  clock.aheadMs = 25 * 60_000;
  await assert.rejects(lock.confirm(), /the lock has expired/).finally(lock.release);
});

Deno.test("PackBackup.find() refuses the format of a newer release", async () => {
  const bucket = memoryBucket();
  await bucket.write(markName, new TextEncoder().encode("format 99\n"));
  await assert.rejects(new PackBackup(bucket, new BackupKey()).find(), /newer release/);
});
