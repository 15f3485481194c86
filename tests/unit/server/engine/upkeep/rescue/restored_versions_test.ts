// Backups of kept versions, restored over a pool that has the name already.

import assert from "node:assert/strict";
import type { Outcome } from "../../../../../../shared/cluster/consensus/consensus_port.ts";
import { decodeEntry, historyOf } from "../../../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../../../shared/files/file_record.ts";
import type { HistoryItem } from "../../../../../../shared/files/kept_list.ts";
import { contentsOf } from "../../../../../../shared/upkeep/replication/contents.ts";
import { blocksOf } from "../../../../../../server/engine/blocks/dag_blocks.ts";
import { readPage } from "../../../../../../server/engine/files/history_changes.ts";
import { createPoolRecords } from "../../../../../../server/engine/upkeep/rescue/pool_records.ts";
import {
  type SavedRecord,
  withWidePagesOpened,
} from "../../../../../../server/engine/upkeep/rescue/saved_record.ts";
import { type Bucket, withBucket } from "../../files/versioned_bucket.ts";
import { recordOfHistory } from "../../../../../record_bytes.ts";

const key = fileKey("box/a");
const signal = new AbortController().signal;

function backupOf({ ports, clock }: Bucket) {
  const records = createPoolRecords({
    ...ports,
    records: { ...ports.records, decided: () => undefined },
    useFeature: () => Promise.resolve(),
    offers: {
      async operate(_, change): Promise<Outcome> {
        assert.ok(change.kind === "edit");
        try {
          const written = await ports.records.change(key, (_, last) => change.edit(last), {
            lock: { open: () => [] },
          });
          return written.ok
            ? { kind: "ok", value: written.value, version: written.version }
            : { kind: "failed", value: written.value };
        } catch (thrown) {
          return { kind: "failed", value: undefined, thrown };
        }
      },
    },
  });
  const save = (): SavedRecord => ports.catalog.getAny(key) ?? assert.fail();
  const restore = async (record: SavedRecord) => {
    const [dry] = await records.restore([record], { dryRun: true, signal });
    if (dry?.outcome !== "restored") return dry?.outcome;
    const [done] = await records.restore([record], { dryRun: false, signal });
    return done?.reason ?? done?.outcome;
  };
  const later = (history: readonly HistoryItem[]): SavedRecord => ({
    key,
    value: { ...recordOfHistory(history), stamp: [clock.time + 1, 0] },
  });
  return { save, restore, later };
}

Deno.test("a restore brings deleted versions back below a later change, each once", () =>
  withBucket({ versioning: "Enabled" }, async (bucket) => {
    const { pool, put, texts } = bucket;
    const { save, restore } = backupOf(bucket);
    const all = Array.from({ length: 50 }, (_, at) => `text ${at}`);
    const ids: string[] = [];
    for (const text of all.slice(0, 25)) ids.push(await put(text));
    const saved = save();
    assert.equal(await restore(saved), "present");
    for (const text of all.slice(25)) await put(text);
    assert.equal(await restore(saved), "present", "they all lie in the pool's pages");
    for (const at of [3, 23]) await pool.kept.remove("box/a", { versionId: ids[at] ?? "" });
    assert.equal(await restore(saved), "restored");
    assert.deepEqual(await texts(), all.toReversed());
    assert.equal(await bucket.ports.buckets.usedBy("box"), all.join("").length);
    assert.equal(await restore(saved), "present");
  }));

Deno.test("a forged record neither hides a locked version nor takes its blocks", () => {
  const lock = { retention: { mode: "COMPLIANCE", days: 2 } } as const;
  return withBucket({ versioning: "Enabled", lock }, async (bucket) => {
    const { pool, put, texts } = bucket;
    const { save, restore, later } = backupOf(bucket);
    const all = Array.from({ length: 25 }, (_, at) => `text ${at}`);
    const ids: string[] = [];
    for (const text of all) ids.push(await put(text));
    const history = historyOf(decodeEntry(save().value));
    const [top, page] = [history[0], history.at(-1)];
    assert.ok(top?.kind === "file" && page?.kind === "page");
    for (const versionId of [ids[0], ids[23]]) {
      const marker = { kind: "marker", versionId, writtenAt: 1 } as const;
      await restore(later([marker, ...history]));
      await restore(later([{ ...top, versionId }]));
      const imported = { versionId: versionId ?? "", writtenAt: 1 };
      await assert.rejects(pool.remove("box/a", { imported }), { code: "forbidden" });
      await assert.rejects(put("other", { imported }), { code: "forbidden" });
    }
    await restore(later([top, { ...page, lockedUntil: 0 }]));
    await restore(later([top, { ...page, ...page.list }]));
    assert.deepEqual((await texts()).slice(-25), all.toReversed());
    const walked = new Set<string>();
    for (const { cid: root, size } of contentsOf(save())) {
      for await (const { cid } of blocksOf({ root, size }, (cid) => pool.block(cid))) {
        walked.add(cid);
      }
    }
    for (const versionId of ids) {
      assert.ok(walked.has((await pool.open("box/a", { versionId })).info.cid));
      await assert.rejects(pool.kept.remove("box/a", { versionId }), { code: "forbidden" });
    }
  });
});

Deno.test("a restore judges locks by the trusted time", () => {
  const lock = { retention: { mode: "COMPLIANCE", days: 2 } } as const;
  return withBucket({ versioning: "Enabled", lock }, async (bucket) => {
    const { ports: { catalog, records }, clock } = bucket;
    bucket.ports.clock = { ...bucket.ports.clock, now: () => clock.time };
    await bucket.put("text");
    const { save, restore, later } = backupOf(bucket);
    const [version] = historyOf(decodeEntry(save().value));
    const retention = { mode: "GOVERNANCE", until: version.retention.until + 1 };
    const weaker = () => later([{ ...version, retention }]);
    // A restore writes past the records' own check of locks.
    records.change = (_, edit) =>
      Promise.resolve({ ok: !!edit(undefined, save().value), ...save() });
    const trusted = clock.time;
    clock.time += 365 * 86_400_000;
    const believed = await restore(weaker());
    catalog.clock.trusted = () => trusted;
    assert.match(await restore(weaker()), /lock/);
    assert.equal(believed, "restored");
  });
});

Deno.test("a pool that is too small for a code restores its files as copies", () =>
  withBucket({ versioning: "Enabled" }, async (bucket) => {
    const { save, restore, later } = backupOf(bucket);
    for (let at = 0; at < 25; at++) await bucket.put(`text ${at}`);
    const history = historyOf(decodeEntry(save().value));
    const [top, page] = [history[0], history.at(-1)];
    assert.ok(top?.kind === "file" && page?.kind === "page");
    const code = { need: 8, replicas: 3 };
    const coded = [{ cid: top.cid, size: top.size, ...code }];
    assert.match(
      await restore(later([top, { ...page, coded }])) ?? "",
      /8\+2, which needs 9 nodes/,
    );
    const versions = ["one", "two"].map((versionId) => ({ ...top, ...code, versionId }));
    assert.equal(await restore(later([...versions, ...history])), "restored");
    assert.equal((await bucket.texts()).length, 27);
    assert.deepEqual(contentsOf(save()).filter(({ need }) => need !== undefined), []);
  }));

Deno.test("a pool that is too small for a code gets the versions of an opened page", () =>
  withBucket({ versioning: "Enabled" }, async (bucket) => {
    const { save, restore, later } = backupOf(bucket);
    for (let at = 0; at < 25; at++) await bucket.put(`text ${at}`);
    const history = historyOf(decodeEntry(save().value));
    const [top, page] = [history[0], history.at(-1)];
    assert.ok(top?.kind === "file" && page?.kind === "page");
    const code = { need: 8, replicas: 3 };
    const lost = { ...top, ...code, versionId: "lost" };
    const versions = [...await readPage(bucket.ports, page), lost];
    const wide = { ...page, coded: [{ cid: top.cid, size: top.size, ...code }] };
    const opened = (item: HistoryItem, needMax = 7) => {
      const record = later([...history.slice(0, -1), item]);
      return withWidePagesOpened(record, { needMax, read: () => versions });
    };
    const huge = { ...wide, list: { ...wide.list, size: 2 ** 19 } };
    for (const closed of [opened(wide, 8), opened(huge)]) {
      assert.equal(historyOf(decodeEntry(closed.value)).at(-1)?.kind, "page");
    }
    assert.equal(await restore(opened(wide)), "restored");
    assert.equal((await bucket.texts()).length, 26);
  }));

Deno.test("a dry run reads no name that a fresh catalog lacks, and all if it is not fresh", () =>
  withBucket({}, async ({ ports, put }) => {
    await put("text");
    const { value } = ports.catalog.getAny(key) ?? assert.fail();
    const saved = [key, fileKey("box/new")].map((key) => ({ key, value }));
    for (const isFresh of [true, false]) {
      const names: string[] = [];
      const read = (key) => (names.push(key.name), ports.records.read(key));
      const freshCatalog = () => Promise.resolve(isFresh);
      const records = createPoolRecords({ ...ports, freshCatalog, records: { read } });
      const results = await records.restore(saved, { dryRun: true, signal });
      assert.deepEqual(results.map(({ outcome }) => outcome), ["present", "restored"]);
      assert.deepEqual(names, isFresh ? ["box/a"] : ["box/a", "box/new"]);
    }
  }));
