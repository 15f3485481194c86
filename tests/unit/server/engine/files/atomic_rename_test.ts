// Renames that race with other requests, while nodes crash between any two writes.

import assert from "node:assert/strict";
import { createRenameSweep } from "../../../../../server/engine/files/abandoned_renames.ts";
import type { Pool } from "../../../../../server/engine/files/pool.ts";
import { openIfThere } from "../../../../../server/engine/files/pool_reads.ts";
import { createPool } from "../../../../../server/engine/files/pool_service.ts";
import { hasCode, SkyringError } from "../../../../../shared/base/errors.ts";
import { createPrng } from "../../../../../shared/base/prng.ts";
import { decodeEntry } from "../../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../../shared/files/file_record.ts";
import { createPoolPorts } from "./real_pool.ts";
import { createPoolRecords } from "../../../../../server/engine/upkeep/rescue/pool_records.ts";

const crash = new Error("crashed");

function createBench() {
  let time = Date.now();
  const base = createPoolPorts(() => ++time);
  const sleep: typeof base.clock.sleep = (ms, signal) =>
    signal ? base.clock.sleep(ms, signal) : Promise.resolve();
  const ports = { ...base, clock: { ...base.clock, sleep } };
  return {
    ports,
    pool: createPool(ports),
    entryOf: (name: string) => decodeEntry(ports.catalog.getAny(fileKey(name))?.value),
    /** A node that calls `before` ahead of each read and write of a record. */
    node(before: (kind: "read" | "write") => unknown) {
      const records: typeof ports.records = {
        ...ports.records,
        read: async (...args) => (await before("read"), ports.records.read(...args)),
        change: async (...args) => (await before("write"), ports.records.change(...args)),
      };
      return createPool({ ...ports, records });
    },
  };
}

function crashAfter(writes: number) {
  return (kind: string) => {
    if (writes < 0 || kind === "write" && --writes < 0) throw crash;
  };
}

async function put(pool: Pool, name: string, text: string) {
  return (await pool.push(new Blob([text]).stream(), { name })).info;
}

for (const [writes, expected] of ["a", "a", "b"].entries()) {
  Deno.test(`a file has one name after a rename has made ${writes} of its writes`, async () => {
    for (const settler of ["reader", "new sweep", "running sweep"]) {
      const { ports, pool, node, entryOf } = createBench();
      const old = await put(pool, "a", "old");
      const { id } = await put(pool, "a", "new");
      const { index } = ports.catalog;
      const running = createRenameSweep(ports);
      await index.readComplete([""], () => Promise.resolve());
      await running();
      await assert.rejects(node(crashAfter(writes)).rename({ name: "a" }, { name: "b" }), crash);
      const { items } = await pool.list({ prefix: "", limit: 9 });
      assert.deepEqual(items.map((file) => [file.name, file.id]), [[expected, id]]);
      const named = await pool.list({ prefix: "", limit: 9, names: ["a", "b"] });
      assert.deepEqual(named.items.map(({ name }) => name), [expected]);
      const { items: [first], next } = await pool.entries({ prefix: "", limit: 1 });
      assert.deepEqual([first?.kind === "file" && first.info.name, next], [expected, null]);
      if (settler !== "reader") {
        const sweep = settler === "new sweep" ? createRenameSweep(ports) : running;
        await sweep();
        index.readComplete = () => assert.fail("the index is asked only by the first sweep");
        for (let count = 0; count < 6; count++) await sweep();
        Reflect.deleteProperty(index, "readComplete");
        assert.equal(entryOf("a").mark, undefined);
      }
      assert.equal(await openIfThere(expected === "a" ? "b" : "a", pool), undefined);
      assert.deepEqual((await pool.versions(expected)).items.map(({ cid }) => cid), [old.cid]);
      assert.deepEqual((await pool.deleted({ limit: 9 })).items, []);
    }
  });
}

Deno.test("a slow rename that a write has cancelled starts again with the new content", async () => {
  const { pool, node, entryOf } = createBench();
  const { id } = await put(pool, "a", "old");
  let writes = 0;
  const slow = node((kind) => kind === "write" && ++writes === 2 && put(pool, "a", "newer"));
  const { info } = await slow.rename({ name: "a" }, { name: "b" });
  assert.deepEqual([entryOf("a").current, info.id, info.size], [undefined, id, "newer".length]);
});

Deno.test("a rename whose commit has an unknown outcome still settles its source", async () => {
  const { ports, pool, entryOf } = createBench();
  const { id } = await put(pool, "a", "text");
  let writes = 0;
  const change: typeof ports.records.change = async (...args) => {
    const written = await ports.records.change(...args);
    if (++writes === 2) throw new SkyringError("outcome_unknown", "No reply");
    return written;
  };
  const node = createPool({ ...ports, records: { ...ports.records, change } });
  await assert.rejects(node.rename({ name: "a" }, { name: "b" }), { code: "outcome_unknown" });
  assert.deepEqual([entryOf("a").current, entryOf("b").current?.fileId], [undefined, id]);
});

Deno.test("the first request of a rename moves the ID, also if it is repeated", async () => {
  const { pool, entryOf } = createBench();
  const { id, cid } = await put(pool, "A/x", "text");
  for (let count = 0; count < 2; count++) {
    const { info } = await pool.rename({ name: "A/x" }, { name: "B/x", keepsCopy: true });
    const { info: copy } = await pool.open("A/x");
    assert.deepEqual([info.id, copy.cid, copy.id === id], [id, cid, false]);
  }
  await pool.remove("A/x", { renamed: { to: undefined } });
  assert.deepEqual([entryOf("A/x").current, entryOf("A/x").expiring], [undefined, []]);
});

Deno.test("listings show the new ID of a rename's copy as soon as the rename commits", async () => {
  const { pool, node } = createBench();
  const { id } = await put(pool, "a", "text");
  await assert.rejects(
    node(crashAfter(2)).rename({ name: "a" }, { name: "b", keepsCopy: true }),
    crash,
  );
  const query = { prefix: "", limit: 9 };
  const lists = [
    (await pool.list(query)).items,
    (await pool.find(["a", "b"])).items,
    (await pool.entries(query)).items.flatMap((item) => item.kind === "file" ? item.info : []),
  ];
  const { info: copy } = await pool.open("a");
  assert.notEqual(copy.id, id);
  for (const files of lists) assert.deepEqual(files.map((file) => file.id), [copy.id, id]);
});

Deno.test("a reused request key neither blocks a name nor deletes a later file", async () => {
  const { pool, entryOf } = createBench();
  for (const text of ["first", "second"]) {
    const { cid } = await put(pool, "a", text);
    await pool.rename({ name: "a" }, { name: "b", request: "key" });
    assert.deepEqual([entryOf("a").current, entryOf("b").current?.cid], [undefined, cid]);
  }
  for (const isRepeated of [false, true]) {
    await put(pool, "c", "second");
    await pool.remove("c", { renamed: { to: "b" }, request: "other key" });
    assert.deepEqual(
      [entryOf("c").current !== undefined, entryOf("c").mark],
      [isRepeated, undefined],
    );
  }
});

Deno.test("a failure to settle a rename does not reveal its other name", async () => {
  const { pool, node } = createBench();
  for (const name of ["Private/", "Private/x"]) await put(pool, name, "");
  await assert.rejects(node(crashAfter(2)).rename({ name: "Private/x" }, { name: "b" }), crash);
  const details = { data: { name: "Private/x" }, retriable: true };
  const cutOff = node((kind) => {
    if (kind === "read") throw new SkyringError("no_quorum", "Private/x", details);
  });
  const expected = { code: "no_quorum", data: { name: "b" }, message: /^(?!.*Private)/ };
  await assert.rejects(put(cutOff, "b", "new"), expected);
});

Deno.test("a restore drops the mark of a rename that was running during the backup", async () => {
  const [old, fresh] = [createBench(), createBench()];
  const { cid } = await put(old.pool, "a", "text");
  await assert.rejects(old.node(crashAfter(1)).rename({ name: "a" }, { name: "b" }), crash);
  await put(fresh.pool, "blocks", "text");
  const operate = async (key, { edit }) => ({
    kind: "ok",
    ...await fresh.ports.records.change(key, (_, last) => edit(last)),
  });
  const records = { ...fresh.ports.records, decided: () => undefined };
  await createPoolRecords({ ...fresh.ports, records, offers: { operate } })
    .restore([old.ports.catalog.get(fileKey("a"))], { dryRun: false });
  assert.ok(old.entryOf("a").mark);
  assert.deepEqual([fresh.entryOf("a").current?.cid, fresh.entryOf("a").mark], [cid, undefined]);
});

Deno.test("concurrent renames that crash lose no content, and give no ID two names", async () => {
  const { pool, node, entryOf } = createBench();
  for (let seed = 0; seed < 300; seed++) {
    const prng = createPrng(seed);
    const names = ["A", "B", "C"].map((folder) => `${folder}${seed}/x`);
    // Otherwise, writing the markers of these buckets would use up the writes before a crash.
    for (const name of names) await put(pool, name.slice(0, -1), "");
    const stored = [await put(pool, names[0], "a"), await put(pool, names[2], "c")];
    const request = (used: Pool, index: number): Promise<unknown> => {
      const at = prng.int(3);
      const [name, to] = [names[at], names[(at + 1 + prng.int(2)) % 3]];
      return [
        () => used.rename({ name }, { name: to }),
        () => used.rename({ name }, { name: to, condition: { kind: "absent" } }),
        () =>
          used.rename({ name }, { name: to, keepsCopy: true })
            .then(() => used.remove(name, { renamed: { to } })),
        async () => stored.push(await put(used, name, `text ${index}`)),
        () => used.remove(name),
      ][prng.int(index < 2 ? 3 : 5)]();
    };
    // Each request stops before every read or write, and the seed picks the one that continues.
    const waiting: (() => void)[] = [];
    let running = 4;
    const errors = Array.from({ length: running }, (_, index) => {
      const mayCrash = crashAfter(prng.int(2) === 0 ? 1 + prng.int(3) : Infinity);
      const turn = () => new Promise<void>((resume) => waiting.push(resume));
      const used = node((kind) => turn().then(() => mayCrash(kind)));
      return turn().then(() => request(used, index)).then(() => undefined, (error) => error)
        .finally(() => running--);
    });
    while (running > 0) {
      await new Promise((resume) => setImmediate(resume));
      if (waiting.length > 0) waiting.splice(prng.int(2) ? -1 : prng.int(waiting.length), 1)[0]();
    }
    for (const error of await Promise.all(errors)) {
      if (error !== crash && !hasCode(error, "not_found", "precondition_failed")) {
        assert.ifError(error);
      }
    }
    const opened = await Promise.all(names.map((name) => openIfThere(name, pool)));
    const ids = opened.flatMap((file) => file?.info.id ?? []);
    assert.equal(new Set(ids).size, ids.length, `seed ${seed}: an ID has two names`);
    const kept = names.map(entryOf).flatMap(({ current, expiring }) => [current, ...expiring]);
    for (const { cid } of stored) {
      assert.ok(kept.some((file) => file?.cid === cid), `seed ${seed}: content is lost`);
    }
  }
});
