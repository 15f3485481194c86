// Each condition of a purge, and of a deletion that skips the trash, by itself.

import assert from "node:assert/strict";
import { guardedPool } from "../../../../../server/engine/access/people/guarded_pool.ts";
import type { Pool } from "../../../../../server/engine/files/pool.ts";
import { createPool } from "../../../../../server/engine/files/pool_service.ts";
import { changeOnePage } from "../../../../../server/engine/jobs/bulk/trash_pages.ts";
import { purgeFiles } from "../../../../../server/engine/jobs/bulk/purges.ts";
import { newTally } from "../../../../../shared/files/tally.ts";
import { purgeLeftovers } from "../../../../../server/engine/jobs/folders/move_leftovers.ts";
import { dropMovedVersions } from "../../../../../server/engine/jobs/folders/old_versions.ts";
import { type Caller, tokenHolder } from "../../../../../shared/access/people/rights.ts";
import type { Cid } from "../../../../../shared/base/ids.ts";
import { decodeEntry, encodeEntry } from "../../../../../shared/files/file_entry.ts";
import { assertLocksKept } from "../../../../../shared/files/object_lock.ts";
import { mayPurge } from "../../../../../shared/files/purge_rights.ts";
import { fileKey } from "../../../../../shared/files/file_record.ts";
import { testBlock } from "../../../../contract/block_fixture.ts";
import { type Bucket, withBucket } from "./versioned_bucket.ts";

const { signal } = new AbortController();
const versioned = { versioning: "Enabled" } as const;

function caller(name: string | undefined, access: "read" | "write"): Caller {
  const grants = [{ folder: "box/", access }];
  return { kind: name ? "user" : "key", name, role: "member", grants, mayWrite: true };
}

/** The sizes of what a name keeps in the trash and as earlier versions, the newest first. */
function expiringOf({ ports }: Bucket, name = "box/a"): number[] {
  return decodeEntry(ports.catalog.getAny(fileKey(name))?.value).expiring.map(({ size }) => size);
}

/** An admin whose audit entries each call `onLog`. */
function purgerOf({ ports, own }: Bucket, onLog = () => {}) {
  const log = { info: onLog, warn: assert.fail };
  const options = { now: ports.now, nodeName: "a", own, log };
  return { caller: tokenHolder, accounts: { options, directory: () => ({ isUsed: true }) } };
}

Deno.test("a member's pool purges nothing in another's folder, nor without permission", () =>
  withBucket({}, async (bucket) => {
    await bucket.put("1");
    await bucket.pool.remove("box/a");
    const purge = (by: Caller) => guardedPool(bucket.pool, by).pool.giveUp("box/a", Infinity);
    assert.equal(await purge(caller("ben", "write")), "foreign");
    await assert.rejects(purge(caller(undefined, "read")), { code: "forbidden" });
    assert.equal(mayPurge(caller(undefined, "read"), "box/a"), false);
    assert.deepEqual(expiringOf(bucket), [1]);
    await purge(caller(undefined, "write"));
    assert.deepEqual(expiringOf(bucket), []);
  }));

Deno.test("deleting a version needs permission and its condition, and a bypass an admin", () =>
  withBucket(versioned, async ({ pool, put, texts }) => {
    const versionId = await put("1");
    const remove = (access: "read" | "write", more = {}) =>
      guardedPool(pool, caller(undefined, access)).pool.kept.remove("box/a", {
        versionId,
        ...more,
      });
    await assert.rejects(remove("read"), { code: "forbidden" });
    await assert.rejects(remove("write", { bypassesGovernance: true }), /only admins/);
    await assert.rejects(remove("write", { allows: () => false }), { code: "precondition_failed" });
    assert.deepEqual(await texts(), ["1"]);
    await remove("write");
    assert.deepEqual(await texts(), []);
  }));

Deno.test("a lock is not kept by other content under the same version ID", () =>
  withBucket({ ...versioned, lock: {} }, async ({ ports, put }) => {
    await put("1", { lock: { legalHold: true } });
    const before = ports.catalog.getAny(fileKey("box/a")).value;
    const entry = decodeEntry(before);
    const changeTo = (cid: Cid) => {
      const after = { ...before, ...encodeEntry({ ...entry, current: { ...entry.current, cid } }) };
      assertLocksKept({ name: "box/a", before, after, now: 0 });
    };
    changeTo(entry.current.cid);
    assert.throws(() => changeTo(testBlock(1, 1).cid), /legal hold/);
  }));

Deno.test("a purge keeps held versions, whichever of its two checks knows of the hold", () =>
  withBucket({}, async (bucket) => {
    await bucket.put("1");
    await bucket.pool.remove("box/a");
    for (const [checked, since] of [[1, undefined], [undefined, 1]]) {
      const holds = { check: () => Promise.resolve(checked), since: () => since };
      await createPool({ ...bucket.ports, holds }).giveUp("box/a", Infinity);
      assert.deepEqual(expiringOf(bucket), [1]);
    }
  }));

Deno.test("emptying the trash spares a file that is deleted after the trash was listed", () =>
  withBucket({}, async (bucket) => {
    const { pool, put } = bucket;
    await put("1");
    await pool.remove("box/a");
    const deleted: Pool["deleted"] = async (query) => {
      const page = await pool.deleted(query);
      await put("22");
      await pool.remove("box/a");
      return page;
    };
    const page = { kind: "purge", prefix: "box/", limit: 9, signal } as const;
    await changeOnePage({ ...pool, deleted }, { ...page, purger: purgerOf(bucket) });
    assert.deepEqual(expiringOf(bucket), [2]);
  }));

Deno.test("a purge is logged before it begins, and spares the versions that it must keep", () =>
  withBucket({}, async (bucket) => {
    const { pool, put } = bucket;
    await put("1");
    const { cid } = await pool.peek("box/a");
    await put("22");
    await pool.remove("box/a");
    const logged: number[][] = [];
    await purgeFiles(
      { pool, signal, tally: newTally(0), retry: (work) => work() },
      {
        purger: purgerOf(bucket, () => void logged.push(expiringOf(bucket))),
        prefix: "box/",
        files: [{ name: "box/a", size: 2, until: Infinity, keeps: [cid] }],
      },
    );
    assert.deepEqual([logged[0], logged.at(-1)], [[2, 1], [1]]);
  }));

Deno.test("a file goes to the trash even if it is deleted as a marker, a record or a move", async () => {
  for (const claim of [{ isMarker: true }, { isOwn: true }, { renamed: { to: "box/b" } }]) {
    await withBucket({}, async (bucket) => {
      await bucket.put("1");
      await bucket.put("other", { name: "box/b" });
      await bucket.pool.remove("box/a", claim);
      assert.deepEqual(expiringOf(bucket), [1], JSON.stringify(claim));
      const { timeline } = decodeEntry(bucket.ports.catalog.getAny(fileKey("box/a")).value);
      assert.equal(timeline[0].other, undefined, "its history shows a deletion, not a move");
    });
  }
});

Deno.test("the deletion that finishes a move obeys its condition", () =>
  withBucket({}, async ({ pool, put }) => {
    for (const name of ["box/a", "box/b"]) await put("1", { name });
    const condition = { kind: "judged", allows: () => false } as const;
    const removal = pool.remove("box/a", { renamed: { to: "box/b" }, condition });
    await assert.rejects(removal, { code: "precondition_failed" });
    assert.equal((await pool.peek("box/a"))?.size, 1);
  }));

Deno.test("a renamed folder's old name loses only a single version that has moved", async () => {
  const cases = [
    [["moved"], []],
    [["other"], ["-", "other"]],
    [["moved", "moved"], ["-", "moved", "moved"]],
  ];
  for (const [versions, left] of cases) {
    await withBucket(versioned, async ({ pool, put, texts, clock }) => {
      for (const text of versions) await put(text);
      await pool.remove("box/a");
      await put("moved", { name: "new/a" });
      const now = () => clock.time;
      const page = { from: "box/", to: "new/", after: undefined, pageSize: 9 };
      await dropMovedVersions({ pool, clock: { now, trusted: now } }, page);
      assert.deepEqual(await texts(), left);
    });
  }
});

Deno.test("an undone move keeps the delete marker above an earlier version", () =>
  withBucket(versioned, async (bucket) => {
    const { pool, ports, put, texts, clock } = bucket;
    await put("earlier");
    await pool.remove("box/a");
    await put("moved", { name: "home/a" });
    const since = ++clock.time;
    await pool.rename({ name: "home/a" }, { name: "box/a" });
    await pool.rename({ name: "box/a" }, { name: "home/a" });
    const work = { signal, tally: newTally(0), retry: (step) => step(), pageSize: 9 };
    const passes = purgeLeftovers(
      { ...work, wholePool: pool, names: ports, ports: purgerOf(bucket) },
      { pairs: [{ from: "box/a", to: "home/a" }], since },
    );
    for (const pass of passes) await pass.page(undefined);
    assert.deepEqual(await texts(), ["-", "-", "earlier"]);
  }));
