// Versions, locks and quotas of buckets, in the real pool over a real catalog.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { SkyringError } from "../../../../../shared/base/errors.ts";
import { decodeEntry } from "../../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../../shared/files/file_record.ts";
import { contentsOf } from "../../../../../shared/upkeep/replication/contents.ts";
import { blocksOf } from "../../../../../server/engine/blocks/dag_blocks.ts";
import { transferFile } from "../../../../../server/engine/jobs/bulk/file_transfer.ts";
import type { VersionCursor } from "../../../../../server/engine/files/version_queries.ts";
import { createPool } from "../../../../../server/engine/files/pool_service.ts";
import { changeOnePage } from "../../../../../server/engine/jobs/bulk/trash_pages.ts";
import { plainPurger } from "./real_pool.ts";
import { pieces } from "../blocks/test_pool.ts";
import { withBucket } from "./versioned_bucket.ts";

const dayMs = 86_400_000;
const signal = new AbortController().signal;

Deno.test("versions and markers stack up, and the version null is replaced while suspended", () =>
  withBucket({}, async ({ pool, set, put, texts }) => {
    assert.equal(await put("plain"), "null");
    await set({ versioning: "Enabled" });
    const one = await put("one");
    await put("one");
    const { marker = "" } = await pool.remove("box/a");
    assert.deepEqual(await texts(), ["-", "one", "one", "plain"]);
    await assert.rejects(pool.open("box/a"), { code: "not_found", message: /was deleted/ });
    await pool.kept.remove("box/a", { versionId: marker });
    assert.equal((await pool.open("box/a")).info.size, 3, "the next one is the present");
    await set({ versioning: "Suspended" });
    await put("new");
    assert.deepEqual(await texts(), ["new", "one", "one"]);
    assert.deepEqual(await pool.remove("box/a"), { marker: "null" });
    assert.deepEqual(await texts(), ["-", "one", "one"]);
    await set({});
    await put("by a node that knows no settings");
    await pool.remove("box/a", { renamed: { to: undefined } });
    await pool.kept.remove("box/a", { versionId: one });
    assert.deepEqual(await texts(), ["-", "one"]);
  }));

Deno.test("older versions lie in pages that keep all their blocks, and can be changed there", () =>
  withBucket({ versioning: "Enabled" }, async ({ pool, ports, put, texts }) => {
    const all = ["", "x".repeat(2 ** 20), ...Array.from({ length: 44 }, (_, at) => `text ${at}`)];
    const ids: string[] = [];
    const needed: string[] = [];
    for (const text of all) {
      ids.push(await put(text, { chunkBytes: 262_144 }));
      needed.push(
        ...(await pool.blocks("box/a", { after: -1, limit: 9 })).items.map(({ cid }) => cid),
      );
      needed.push((await pool.open("box/a")).info.cid);
    }
    await pool.remove("box/a");
    await changeOnePage(pool, { kind: "purge", purger: plainPurger, prefix: "", limit: 9, signal });
    const entry = ports.catalog.getAny(fileKey("box/a")) ?? assert.fail();
    const kept = decodeEntry(entry.value).objectVersions;
    assert.ok(kept.length <= 22 && kept.filter(({ kind }) => kind === "page").length === 1);
    const walked = new Set<string>();
    for (const { cid: root, size } of contentsOf(entry)) {
      for await (const { cid } of blocksOf({ root, size }, (cid) => pool.block(cid))) {
        walked.add(cid);
      }
    }
    assert.deepEqual(needed.filter((cid) => !walked.has(cid)), []);

    const listed: string[] = [];
    let after: VersionCursor | null | undefined;
    while (after !== null) {
      const page = await pool.kept.list({ prefix: "box/a", limit: 7, after });
      listed.push(
        ...page.items.map((item) => item.kind === "version" ? item.version.versionId : ""),
      );
      after = page.next;
    }
    assert.deepEqual(listed.slice(1), ids.toReversed());
    await pool.setHeaders("box/a", () => ({ tag: "old" }), { versionId: ids[2] });
    assert.deepEqual((await pool.open("box/a", { versionId: ids[2] })).info.headers, {
      tag: "old",
    });
    await pool.kept.remove("box/a", { versionId: ids[1] ?? "" });
    await put("last");
    assert.deepEqual(await texts(), ["last", "-", ...all.toSpliced(1, 1).toReversed()]);
    for (const versionId of listed.filter((id) => id !== ids[1]).slice(0, -1)) {
      await pool.kept.remove("box/a", { versionId });
    }
    assert.deepEqual(await texts(), ["last", ""]);
  }));

Deno.test("a locked version stays through every change of the pool, also inside of a page", () => {
  const lock = { retention: { mode: "COMPLIANCE", days: 2 } } as const;
  return withBucket({ versioning: "Enabled", lock }, async ({ pool, clock, set, put, texts }) => {
    const refused = (work: Promise<unknown>) => assert.rejects(work, { code: "forbidden" });
    const until = clock.time + dayMs;
    const strict = await put("strict", { replicas: 2 });
    await refused(pool.setReplicas("box/a", 1));
    const mild = await put("mild", { lock: { retention: { mode: "GOVERNANCE", until } } });
    const held = await put("held", { lock: { legalHold: true } });
    for (let count = 0; count < 21; count++) await put("later");
    await transferFile(pool, { kind: "move", from: "box/a", to: "away/a", replaces: false });
    await pool.remove("away/a");
    await changeOnePage(pool, { kind: "purge", purger: plainPurger, prefix: "", limit: 9, signal });
    await set({});
    await put("without settings");
    await set({ versioning: "Enabled", lock });
    const remove = (versionId: string, bypassesGovernance = false) =>
      pool.kept.remove("box/a", { versionId, bypassesGovernance });
    await refused(remove(strict, true));
    await refused(remove(mild));
    const weaken = { versionId: strict, bypassesGovernance: true };
    for (
      const retention of [
        undefined,
        { mode: "COMPLIANCE", until },
        { mode: "GOVERNANCE", until: until + 9 * dayMs },
      ] as const
    ) {
      await refused(pool.kept.setLock("box/a", { ...weaken, lock: { retention } }));
    }
    assert.deepEqual((await texts()).slice(-3), ["held", "mild", "strict"]);
    await remove(mild, true);
    clock.time += 3 * dayMs;
    await remove(strict);
    await refused(remove(held, true));
    await pool.kept.setLock("box/a", { versionId: held, lock: { legalHold: false } });
    await remove(held);
    const tooLong = { retention: { mode: "COMPLIANCE", until: until + 4_000 * dayMs } } as const;
    await assert.rejects(put("x", { lock: tooLong }), { code: "bad_setting" });
  });
});

Deno.test("a quota counts files, kept versions and parts, and never stops a delete", () =>
  withBucket({ quota: 10 }, async ({ pool, ports, own, set, put }) => {
    const full = (work: Promise<unknown>) =>
      assert.rejects(work, { code: "full", message: /quota/ });
    await put("123456");
    await full(put("12345", { name: "box/b", contentLength: 5 }));
    await full(put("12345", { name: "box/b" }));
    await full(pool.copy(await pool.stat("box/a"), { name: "box/b" }));
    await put("1", { name: "box/c" });
    const large = (await pool.stat("box/a")).cid;
    await full(pool.adopt(large, { name: "box/b" }));
    await pool.remove("box/c");
    await put("1234567890");
    await transferFile(pool, { kind: "move", from: "box/a", to: "box/b", replaces: false });
    await pool.remove("box/b");
    assert.equal(await ports.buckets.usedBy("box"), 0);
    await set({ quota: 10, versioning: "Enabled" });
    const first = await put("1234");
    await put("1234");
    await pool.remove("box/a");
    const part = (text: string) =>
      own.files.push(pieces(Buffer.from(text)), { name: `.skyring/uploads/box/id/${text}` });
    await part("12");
    await full(part("1"));
    await pool.kept.remove("box/a", { versionId: first });
    assert.equal(await ports.buckets.usedBy("box"), 6);
  }));

Deno.test("the trash restores the deleted file, not an older version that was removed later", () =>
  withBucket({ versioning: "Enabled" }, async ({ pool, clock, put, texts }) => {
    const versionId = await put("old");
    await put("new");
    await pool.remove("box/a");
    clock.time++;
    await pool.kept.remove("box/a", { versionId });
    await changeOnePage(pool, { kind: "restore", prefix: "box/", limit: 9, signal });
    assert.deepEqual(await texts(), ["new", "-", "new"]);
  }));

Deno.test("without a majority, a kept version of a deleted file can still be read", () =>
  withBucket({ versioning: "Enabled" }, async ({ pool, ports, put }) => {
    const versionId = await put("old");
    await pool.remove("box/a");
    const read = () => Promise.reject(new SkyringError("no_quorum", "Cannot decide"));
    const alone = createPool({ ...ports, records: { ...ports.records, read } });
    const { info } = await alone.open("box/a", { versionId, stale: true });
    assert.deepEqual([info.size, info.stale], [3, true]);
    await assert.rejects(alone.open("box/a"), { code: "no_quorum" });
    await assert.rejects(alone.open("box/a", { versionId: "newer", stale: true }), {
      code: "no_quorum",
    });
  }));
