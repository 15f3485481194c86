// Records with a real database. A decided change is answered as decided, even if this node's own
// copy fails.

import assert from "node:assert/strict";
import { HybridClock } from "../../../../../shared/cluster/consensus/clock.ts";
import { SkyringError } from "../../../../../shared/base/errors.ts";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { changeDeadlineMs } from "../../../../../shared/base/limits.ts";
import type { Value } from "../../../../../shared/cluster/consensus/value.ts";
import { catalogMigrations } from "../../../../../server/engine/names/catalog_table.ts";
import { openDatabase } from "../../../../../server/platform/disk/database.ts";
import { Catalog } from "../../../../../server/engine/names/catalog.ts";
import type { CatalogSync } from "../../../../../server/engine/names/catalog_sync.ts";
import { clockMigrations, Records } from "../../../../../server/engine/names/records.ts";
import { entry } from "./catalog_nodes.ts";
import { inFolder } from "../../../../temp_folder.ts";

const key = { kind: "file", name: "a" } as const;

for (const code of ["busy", "metadata_full"] as const) {
  Deno.test(`Records answer what was decided when the catalog refuses it with ${code}`, async () => {
    const folder = await Deno.makeTempDir();
    const path = `${folder}/skyring.db`;
    const database = await openDatabase({ path, migrations: [clockMigrations] });
    let register: Value | undefined;
    let merges = 0;
    const catalog = {
      getAny: () => undefined,
      versionOf: () => undefined,
      merge: () => {
        merges++;
        return Promise.reject(new SkyringError(code, "Cannot write: no room"));
      },
    } as unknown as Catalog;
    const records = new Records({
      catalog,
      sync: { announce: () => undefined } as unknown as CatalogSync,
      database,
      clock: new HybridClock({ wall: Date.now }),
      sleptMs: () => 0,
      second: () => assert.fail("several nodes decided"),
      operate: (_key, change) => {
        if (change.kind === "edit") {
          const next = change.edit(register);
          const version = [1, 1, asNodeId("n"), 1] as const;
          if (next !== undefined) register = { ...next, version, n: 1, recent: [version] };
        }
        return Promise.resolve({ kind: "ok", value: register, version: register?.version });
      },
    });
    try {
      const body = new TextEncoder().encode("v1");
      const written = await records.change(key, () => ({ deleted: false, body }));
      assert.ok(written.ok, "it was decided");
      assert.deepEqual((await records.read(key)).value?.body, body);
      assert.equal(merges, 2);
    } finally {
      await database.stop();
      await Deno.remove(folder, { recursive: true });
    }
  });
}

Deno.test("read() without a quorum gives a decided copy as stale, and never says that there is none", async () => {
  const folder = await Deno.makeTempDir();
  const database = await openDatabase({
    path: `${folder}/skyring.db`,
    migrations: [clockMigrations, catalogMigrations],
  });
  const catalog = await Catalog.open({ database, tombstoneAgeMs: Infinity, now: Date.now });
  let seen: readonly Value[] = [entry("a", 3).value];
  const records = new Records({
    catalog,
    sync: {} as CatalogSync,
    database,
    clock: new HybridClock({ wall: Date.now }),
    sleptMs: () => 0,
    awaitedFor: () => ["desk", "shed"],
    operate: (_key, _change, limits) => {
      assert.ok((limits?.deadlineMs ?? Infinity) <= 100, "nobody waits long for dead deciders");
      return Promise.resolve({ kind: "no_quorum", seen });
    },
    second: () => assert.fail("nothing was changed"),
  });
  const noQuorum = {
    code: "no_quorum",
    message: /Start desk or shed again, or run skyring forget/,
  };
  try {
    await assert.rejects(records.change(key, () => assert.fail("no change is tried")), noQuorum);
    await assert.rejects(records.read(key), noQuorum);
    const copy = entry("a", 1);
    await catalog.merge([copy]);
    const { value } = copy;
    assert.deepEqual(await records.read(key), { value, last: value, stale: true, requests: [] });
    const whole = { ...value, content: new Uint8Array(1) };
    seen = [...seen, whole];
    assert.deepEqual((await records.read(key)).value, whole);
    await catalog.merge([entry("a", 2, true)]);
    await assert.rejects(records.read(key), noQuorum);
  } finally {
    await database.stop();
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("change() is one operation, and refuses once its client has gone", async () => {
  const folder = await Deno.makeTempDir();
  const path = `${folder}/skyring.db`;
  const database = await openDatabase({ path, migrations: [clockMigrations] });
  const left = new AbortController();
  const reason = new SkyringError("stopped", "the client closed the connection");
  let operations = 0;
  const records = new Records({
    catalog: {} as Catalog,
    sync: {} as CatalogSync,
    database,
    clock: new HybridClock({ wall: Date.now }),
    sleptMs: () => 0,
    second: () => assert.fail("nothing was decided"),
    operate: (_key, change) => {
      operations += 1;
      if (operations === 1) return Promise.resolve({ kind: "no_quorum" }); // as after a pause
      assert(change.kind === "edit" && change.request === "mark");
      assert.ok(change.edit(undefined), "the first attempt may change the register");
      left.abort(reason);
      assert.equal(change.edit(undefined), undefined, "a later one may not");
      return Promise.resolve({ kind: "failed", value: undefined });
    },
  });
  const create = () => ({ deleted: false, body: new Uint8Array(1) });
  try {
    await assert.rejects(records.change(key, create), { code: "no_quorum" });
    assert.equal(operations, 1);
    const options = { mark: "mark", signal: left.signal };
    await assert.rejects(records.change(key, create, options), reason);
  } finally {
    await database.stop();
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("change() waits for a second catalog when one node alone has decided", async () => {
  const folder = await Deno.makeTempDir();
  const path = `${folder}/skyring.db`;
  const database = await openDatabase({ path, migrations: [clockMigrations] });
  const { value } = entry("a", 1);
  const sole = asNodeId("n");
  let isAlone = false;
  const kept: unknown[] = [];
  const records = new Records({
    sync: { announce: () => undefined } as unknown as CatalogSync,
    database,
    clock: new HybridClock({ wall: Date.now }),
    sleptMs: () => 0,
    catalog: { versionOf: () => undefined, merge: () => Promise.resolve([]) } as unknown as Catalog,
    second: (...given) => Promise.resolve(kept.push(given)),
    operate: () => {
      const outcome = { kind: "ok", value, version: value.version } as const;
      return Promise.resolve(isAlone ? { ...outcome, sole } : outcome);
    },
  });
  const create = () => ({ deleted: false, body: new Uint8Array(1) });
  try {
    await records.change(key, create);
    assert.deepEqual(kept, []);
    isAlone = true;
    await records.change(key, create);
    assert.deepEqual(kept, [[{ key, value }, sole]]);
  } finally {
    await database.stop();
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("change() of a key waits for the catalog only if one of several members has decided", () =>
  inFolder(async (folder) => {
    const migrations = [clockMigrations, catalogMigrations];
    const database = await openDatabase({ path: `${folder}/skyring.db`, migrations });
    const catalog = await Catalog.open({ database, tombstoneAgeMs: 1_000, now: Date.now });
    const { value } = entry("a", 1);
    const outcome = { kind: "ok", value, version: value.version } as const;
    let isAlone = false;
    const records = new Records({
      sync: { announce: () => undefined } as unknown as CatalogSync,
      database,
      catalog,
      clock: new HybridClock({ wall: Date.now }),
      sleptMs: () => 0,
      second: () => Promise.resolve(),
      isAlone: () => isAlone,
      operate: ({ name }) =>
        Promise.resolve(name === "among three" ? outcome : { ...outcome, sole: asNodeId("n") }),
    });
    const listed = () => catalog.namesOnly("key", { prefix: "", after: undefined, limit: 9 });
    try {
      await records.change({ kind: "key", name: "among three" }, () => value);
      assert.deepEqual(listed(), []);
      await records.change({ kind: "key", name: "alone" }, () => value);
      assert.deepEqual(listed(), ["alone", "among three"]);
      isAlone = true;
      await records.change({ kind: "key", name: "only member" }, () => value);
      assert.equal(listed().length, 2);
      await catalog.settled();
      assert.equal(listed().length, 3);
    } finally {
      await database.stop();
    }
  }));

Deno.test("change() counts the time that its node slept after the request came", async () => {
  const folder = await Deno.makeTempDir();
  const path = `${folder}/skyring.db`;
  const database = await openDatabase({ path, migrations: [clockMigrations] });
  const given: (number | undefined)[] = [];
  let sleptMs = 5_000;
  const records = new Records({
    catalog: {} as Catalog,
    sync: {} as CatalogSync,
    database,
    clock: new HybridClock({ wall: Date.now }),
    second: () => assert.fail("nothing was decided"),
    sleptMs: () => sleptMs,
    operate: (_key, _change, options) => {
      given.push(options?.deadlineMs);
      return Promise.resolve({ kind: "failed", value: undefined });
    },
  });
  const create = () => ({ deleted: false, body: new Uint8Array(1) });
  try {
    await records.change(key, create);
    await records.change(key, create, { sleptMs: 1_000 });
    sleptMs += changeDeadlineMs;
    await assert.rejects(records.change(key, create, { sleptMs: 5_000 }), {
      code: "no_quorum",
      message: /was suspended during the request/,
    });
    assert.deepEqual(given, [changeDeadlineMs, changeDeadlineMs - 4_000]);
  } finally {
    await database.stop();
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("stamps follow a clock that was set far back, but not one that is not set", () =>
  inFolder(async (folder) => {
    const path = `${folder}/skyring.db`;
    const database = await openDatabase({ path, migrations: [clockMigrations] });
    /** The stamp of the first change after a start. */
    const stampAt = async (now: number) => {
      let stamp = NaN;
      await new Records({
        catalog: {} as Catalog,
        sync: {} as CatalogSync,
        database,
        clock: new HybridClock({ wall: () => now }),
        sleptMs: () => 0,
        second: () => assert.fail("nothing was decided"),
        operate: (_key, change) => {
          if (change.kind === "edit") stamp = change.edit(undefined)?.stamp[0] ?? NaN;
          return Promise.resolve({ kind: "failed", value: undefined });
        },
      }).change(key, () => ({ deleted: false, body: new Uint8Array(1) }));
      return stamp;
    };
    const [today, nextYear] = [Date.UTC(2026, 5, 1), Date.UTC(2027, 5, 1)];
    try {
      assert.equal(await stampAt(nextYear), nextYear);
      assert.equal(await stampAt(today), today);
      assert.equal(await stampAt(today + 1), today + 1, "a restart adds no lead");
      assert.equal(await stampAt(today - 5_000), today, "a small step keeps the order");
      assert.equal(await stampAt(60_000), today, "1970 is no time to follow");
    } finally {
      await database.stop();
    }
  }));

Deno.test("an aborted change proposes nothing more, but reports what its first attempt replaced", () =>
  inFolder(async (folder) => {
    const path = `${folder}/skyring.db`;
    const database = await openDatabase({ path, migrations: [clockMigrations, catalogMigrations] });
    const catalog = await Catalog.open({ database, tombstoneAgeMs: Infinity, now: Date.now });
    const [replaced, rival, value] = [1, 2, 3].map((round) => entry("a", round).value);
    const request = new AbortController();
    const records = new Records({
      catalog,
      sync: { announce() {} },
      database,
      clock: new HybridClock({ wall: Date.now }),
      sleptMs: () => 0,
      operate(_key, { edit }) {
        assert.ok(edit(replaced) && edit(rival));
        request.abort();
        assert.equal(edit(replaced), undefined);
        return Promise.resolve({ kind: "ok", value, version: value.version });
      },
    });
    try {
      const edit = () => ({ deleted: false, body: value.body });
      assert.equal((await records.change(key, edit, { signal: request.signal })).before, replaced);
    } finally {
      await database.stop();
    }
  }));

Deno.test("changes that are decided together share a merge, and wait for no slower one", () =>
  inFolder(async (folder) => {
    const path = `${folder}/skyring.db`;
    const database = await openDatabase({ path, migrations: [clockMigrations, catalogMigrations] });
    const catalog = await Catalog.open({ database, tombstoneAgeMs: Infinity, now: Date.now });
    const [announced, slow] = [new Array<number>(), Promise.withResolvers<void>()];
    const records = new Records({
      catalog,
      sync: { announce: (entries) => announced.push(entries.length) },
      database,
      clock: new HybridClock({ wall: Date.now }),
      sleptMs: () => 0,
      async operate({ name }) {
        if (name === "slow") await slow.promise;
        const { value } = entry(name, 1);
        return { kind: name === "refused" ? "no_quorum" : "ok", value, version: value.version };
      },
    });
    const change = (name: string) => records.change({ kind: "file", name }, () => undefined);
    try {
      await change("first");
      const [late, refused] = [change("slow"), change("refused")];
      await Promise.all([
        assert.rejects(refused, { code: "no_quorum" }),
        ...Array.from({ length: 300 }, async (_, at) => {
          await change(`${at}`);
          assert.ok(catalog.get({ kind: "file", name: `${at}` }), "it is listed when it ends");
        }),
      ]);
      slow.resolve();
      await late;
      assert.deepEqual(announced, [1, 256, 44, 1]);
    } finally {
      await database.stop();
    }
  }));
