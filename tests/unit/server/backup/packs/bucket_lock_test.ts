// A key that cannot delete leaves the lock objects of all its runs in the bucket.

import assert from "node:assert/strict";
import { BackupKey } from "../../../../../server/backup/packs/backup_key.ts";
import { lockBucket } from "../../../../../server/backup/packs/bucket_lock.ts";
import { MemoryStore } from "../backup_model.ts";

Deno.test("lockBucket() deletes old locks in batches, and finds a holder among them", async () => {
  const store = new MemoryStore();
  const wish = { key: new BackupKey(), isForPrune: false };
  const old = { bytes: new Uint8Array(1), writtenAt: 0, lockedUntil: 0 };
  for (let at = 0; at < 12_000; at++) {
    store.objects.set(`locks/${String(at).padStart(32, "0")}-0`, old);
  }
  const lock = await lockBucket(store, wish);
  assert.equal(store.objects.size, 2_001);
  await assert.rejects(lockBucket(store, wish), { code: "locked" });
  await lock.release();
  await (await lockBucket(store, wish)).release();
  assert.equal(store.objects.size, 0);
});
