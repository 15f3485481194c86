// Parts of the engine that walk the whole catalog must not name a record with a secret.

import assert from "node:assert/strict";
import { entry } from "../../names/catalog_nodes.ts";
import * as v from "valibot";
import {
  recordKeyOf,
  registerKey,
} from "../../../../../../shared/cluster/consensus/register_key.ts";
import type { RecordKey } from "../../../../../../shared/cluster/consensus/value.ts";
import {
  accountFolder,
  linkFolder,
  ownFolders,
  policyFolder,
} from "../../../../../../shared/names/own_names.ts";
import { featuresOfRecord } from "../../../../../../shared/files/record_features.ts";
import { OwnRecords } from "../../../../../../server/engine/files/own/own_records.ts";
import { createPool } from "../../../../../../server/engine/files/pool_service.ts";
import { saveRecords } from "../../../../../../server/engine/files/own/own_backup.ts";
import { restoreRecord } from "../../../../../../server/engine/upkeep/rescue/own_restore.ts";
import { filesWith } from "../../../../../../server/engine/upkeep/replication/losses.ts";
import { reportedNameOf } from "../../../../../../server/engine/upkeep/replication/references/wanted.ts";
import { createPoolRecords } from "../../../../../../server/engine/upkeep/rescue/pool_records.ts";
import { createPoolPorts, withPoolPorts } from "../real_pool.ts";
import { sortedById } from "../../../../../../server/engine/files/own/record_index.ts";
import {
  changeSettings,
  currentSettings,
} from "../../../../../../server/engine/files/buckets/settings.ts";
import { createPrng } from "../../../../../../shared/base/prng.ts";

const unused = () => Promise.reject(new Error("not used by this test"));

Deno.test("neither the cursors of a backup nor the list of damaged files name a secret", () =>
  withPoolPorts(Date.now, async (ports) => {
    const own = createPool({ ...ports, isOwn: true });
    for (const name of [".a", `${ownFolders.secret}alice`, `${ownFolders.secret}bob`, "z"]) {
      await own.push(new Blob([]).stream(), { name });
    }
    const records = createPoolRecords({
      ...ports,
      records: { ...ports.records, decided: unused },
      offers: { operate: unused },
      useFeature: unused,
    });
    const names: string[] = [];
    let after: RecordKey | null = null;
    do {
      const { items, next } = await records.page({ after, limit: 1 });
      names.push(...items.map(({ key }) => key.name));
      assert.doesNotMatch(next?.name ?? "", /alice|bob/);
      after = next && (recordKeyOf(registerKey(next)) ?? null);
    } while (after !== null);
    assert.deepEqual(names, [".a", "z"]);

    const cids = new Set([(await own.stat("z")).cid]);
    const damaged = await filesWith({ ...ports, loadInner: unused }, { cids, withinMs: 60_000 });
    assert.deepEqual(damaged.files, [".a", "z"]);
  }));

Deno.test("OwnRecords stores no record before its feature is on, and peek() follows a change", () =>
  withPoolPorts(Date.now, async (ports) => {
    const useFeature = (name: string) => Promise.reject(new Error(`cannot switch on ${name}`));
    const own = new OwnRecords(createPool({ ...ports, isOwn: true }), { ...ports, useFeature });
    const shape = v.object({ count: v.number() });
    const policy = { folder: policyFolder, shape };
    await assert.rejects(own.change(policy, { id: "a", edit: () => ({ count: 1 }) }), /on erasure/);
    assert.equal(await own.peek(policy, "a"), undefined);
    const plain = { folder: ownFolders.records, shape };
    for (const count of [1, 2]) {
      await own.change(plain, { id: "a", edit: () => ({ count }) });
      assert.deepEqual((await own.peek(plain, "a"))?.value, { count });
    }
  }));

Deno.test("restoreRecord() stores no record whose feature cannot be enabled", () =>
  withPoolPorts(Date.now, async (ports) => {
    const files = createPool({ ...ports, isOwn: true });
    const names = [`${ownFolders.records}plain`, `${accountFolder}users/alice`];
    for (const name of names) await files.push(new Blob([]).stream(), { name });
    const useFeature = (name: string) => Promise.reject(new Error(`a node lacks ${name}`));
    const backup = {
      own: new OwnRecords(files, { ...ports, useFeature }),
      poolKeys: () => [new Uint8Array(32)],
    };
    const { items: [plain, sealed] } = await saveRecords(backup, { cursor: undefined, limit: 9 });
    const nextPorts = createPoolPorts(Date.now);
    const next = createPool({ ...nextPorts, isOwn: true });
    const target = { ...backup, own: new OwnRecords(next, { ...nextPorts, useFeature }) };
    assert.ok(plain !== undefined && sealed !== undefined);
    assert.equal((await restoreRecord(target, plain)).outcome, "added");
    await assert.rejects(restoreRecord(target, sealed), /a node lacks accounts/);
    await assert.rejects(next.stat(names[1] ?? ""), { code: "not_found" });
  }));

Deno.test("restoreRecord() enables the features that a record needs", () =>
  withPoolPorts(Date.now, async (ports) => {
    const files = createPool({ ...ports, isOwn: true });
    const used: string[] = [];
    const useFeature = (name: string) => Promise.resolve(void used.push(name));
    const own = new OwnRecords(files, { ...ports, useFeature });
    const backup = { own, poolKeys: () => [new Uint8Array(32)] };
    const cases = [
      [linkFolder, { kind: "upload" }, []],
      [accountFolder, { user: null }, ["accounts"]],
      [policyFolder, {}, ["erasure"]],
    ] as const;
    for (const [folder, value, features] of cases) {
      const kind = { folder, shape: v.looseObject({}) };
      await own.change(kind, { id: "a", edit: () => value });
      const key = { kind: "file", name: `${folder}a` } as const;
      const stored = ports.catalog.get(key)?.value;
      assert.deepEqual(stored && featuresOfRecord(key, stored), features);
      const { items } = await saveRecords(backup, { cursor: undefined, limit: 9 });
      await own.remove(kind, "a");
      used.length = 0;
      for (const saved of items) await restoreRecord(backup, saved);
      assert.deepEqual(used, features);
      await own.remove(kind, "a");
    }
  }));

Deno.test("an index finds the same records as a scan, after random changes and a reset", () =>
  withPoolPorts(Date.now, async (ports) => {
    const own = new OwnRecords(createPool({ ...ports, isOwn: true }), ports);
    const shape = v.object({ keys: v.array(v.string()) });
    const kind = {
      folder: ownFolders.records,
      shape,
      keysOf: ({ keys }: { keys: string[] }) => keys,
    };
    const [index, prng] = [await own.index(kind), createPrng(1)];
    const folders = ["", "a/", "a/b/", "a/b/c/", "ab/", "b/", "\u{1F600}/", "\uFB01/"];
    for (let step = 0; step < 200; step++) {
      const [id = "", ...rest] = prng.shuffle([..."abcdefgh"]);
      const [asked = "", ...others] = prng.shuffle(folders);
      if (step === 100) await ports.catalog.clear();
      if (rest[0] === "a") await own.remove(kind, id);
      else await own.change(kind, { id, edit: () => ({ keys: others.slice(0, step % 4) }) });
      const { items } = await own.list(kind, { limit: 100 });
      const scan = (test: (key: string) => boolean) =>
        items.filter(({ value }) => value.keys.some(test));
      assert.deepEqual(sortedById(index.all()), items);
      assert.deepEqual([...index.at(asked)], scan((key) => key === asked));
      assert.deepEqual(sortedById(index.below(asked)), scan((key) => key.startsWith(asked)));
      assert.deepEqual(
        sortedById(index.above(asked)),
        scan((key) => key !== asked && asked.startsWith(key)),
      );
    }
  }));

Deno.test("public access is dated after fetched changes, even before they are committed", () =>
  withPoolPorts(Date.now, async (ports) => {
    const own = new OwnRecords(createPool({ ...ports, isOwn: true }), ports);
    const change = (fields) =>
      changeSettings({ own, now: Date.now }, { bucket: "site", edit: () => fields });
    await change({ acl: "public-read" });
    const { accessChangedAt } = await currentSettings(own, "site");
    assert.ok(accessChangedAt > 0);

    own.refresh = () => assert.fail("blocking access must not wait for other nodes");
    await change({ blocked: { IgnorePublicAcls: true } });
    assert.equal((await currentSettings(own, "site")).accessChangedAt, accessChangedAt);

    const [{ key, value }, stamp] = [entry("site/a", 1), [Date.now() + 25_000, 0] as const];
    own.refresh = () => {
      void ports.catalog.mergeSoon([{ key, value: { ...value, stamp } }], ports.catalog.era);
      return Promise.resolve(true);
    };
    await change({ blocked: undefined });
    assert.ok((await currentSettings(own, "site")).accessChangedAt > stamp[0]);
  }));

Deno.test("a peeked record is decoded once, and follows changes, deletion and a reset", () =>
  withPoolPorts(Date.now, async (ports) => {
    const own = new OwnRecords(createPool({ ...ports, isOwn: true }), ports);
    const kind = { folder: ownFolders.records, shape: v.object({ count: v.number() }) };
    const peek = async () => (await own.peek(kind, "a"))?.value.count;
    for (const end of [() => own.remove(kind, "a"), () => ports.catalog.clear()]) {
      assert.equal(await peek(), undefined);
      for (const count of [1, 2]) {
        await own.change(kind, { id: "a", edit: () => ({ count }) });
        assert.equal(await peek(), count);
      }
      const name = `${kind.folder}a`;
      assert.equal(await own.files.peek(name), await own.files.peek(name));
      await end();
      assert.equal(await peek(), undefined);
    }
  }));

Deno.test("a wanted block names its file, unless that is a secret", () => {
  const names = ["a", `${accountFolder}a`].map((name) => reportedNameOf({ kind: "file", name }));
  assert.deepEqual(names, ["a", null]);
});

Deno.test("OwnRecords stores no value that its schema would not read", () =>
  withPoolPorts(Date.now, async (ports) => {
    const own = new OwnRecords(createPool({ ...ports, isOwn: true }), ports);
    const shape = v.object({ count: v.pipe(v.number(), v.minValue(1)) });
    const kind = { folder: ownFolders.records, shape };
    await own.change(kind, { id: "old", edit: () => ({ count: 1 }) });
    for (const count of [0, NaN, Infinity]) {
      for (const id of ["old", "new"]) {
        const refusal = { code: "bad_setting", data: { field: "count" } };
        await assert.rejects(own.change(kind, { id, edit: () => ({ count }) }), refusal);
      }
    }
    const { items } = await own.list(kind, { limit: 9 });
    assert.deepEqual(items.map(({ id, value }) => [id, value]), [["old", { count: 1 }]]);
  }));
