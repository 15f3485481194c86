// Operations on folders whose node crashes after any write, while people keep working.

import assert from "node:assert/strict";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { jobFolder } from "../../../../../../shared/names/own_names.ts";
import { type Caller, tokenHolder } from "../../../../../../shared/access/people/rights.ts";
import { createPool } from "../../../../../../server/engine/files/pool_service.ts";
import type { Operation } from "../../../../../../server/engine/jobs/folders/operations.ts";
import { until } from "../../../../../e2e/until.ts";
import { fixtureNode } from "../../../../../http/fixture_node.ts";
import { poolWith, type Skew } from "./job_bench.ts";
import { Crash, forEachCrashPoint } from "../../../../../crash_points.ts";

const pairs = [{ from: "top/a/", to: "top/b/" }];
const move = { kind: "move", pairs, onTaken: "refuse" } as const;

type Bench = Awaited<ReturnType<typeof poolWith>>;

const allSkews: Skew[] = [{}, { jobMs: 25_000 }, { filesMs: 25_000 }];

/** Crashes the operation after its first write, after its second, and so on until it ends. */
async function afterEachWrite(
  { names, operation, prepare, skews = allSkews }: {
    skews?: readonly Skew[];
    names: readonly string[];
    operation: Operation;
    prepare?: (bench: Bench) => Promise<unknown>;
  },
  check: (bench: Bench, at: string) => Promise<void>,
) {
  for (const [index, skew] of skews.entries()) {
    // Samples of different sizes give each skew other crash points in the gate.
    const gatePoints = skews.length === 1 ? 7 : 5 - index;
    const writes = await forEachCrashPoint(async (crash) => {
      const bench = await poolWith(names, skew);
      await prepare?.(bench);
      await bench.crash(operation, crash);
      await check(bench, `after ${crash.afterWrites} writes, with skew ${JSON.stringify(skew)}`);
    }, { gatePoints, writesMin: 1 });
    assert.ok(writes > 5, "the operation was never interrupted");
  }
}

const names = ["1", "2", "empty/", "in/3"];
const below = (folder: string) => ["1=1", "2=2", "empty/=", "in/3=in/3"].map((one) => folder + one);

Deno.test("another node finishes a move, and no file is ever without a name", () =>
  afterEachWrite({ names, operation: move, skews: [{}] }, async ({ all, takeOver, pool }, at) => {
    const during = (await all()).join(" ");
    for (const name of ["1", "2", "in/3"]) assert.ok(during.includes(`=${name}`), at);
    assert.notEqual((await takeOver())?.state, "failed", at);
    assert.deepEqual(await all(), below("b/"), at);
    assert.deepEqual((await pool.deleted({ limit: 9 })).items, [], at);
  }));

Deno.test("another node finishes the move of a folder onto its parent", () =>
  afterEachWrite({
    names: names.map((name) => `a/${name}`),
    operation: { ...move, pairs: [{ from: "top/a/a/", to: "top/a/" }] },
    skews: [{}],
  }, async ({ all, takeOver }, at) => {
    assert.notEqual((await takeOver())?.state, "failed", at);
    assert.deepEqual(await all(), ["a/1=a/1", "a/2=a/2", "a/empty/=", "a/in/3=a/in/3"], at);
  }));

Deno.test("a repeated move takes over at once, and leaves no job behind", () =>
  afterEachWrite({ names, operation: move }, async ({ all, other, records }, at) => {
    if (await records() > 0) {
      assert.deepEqual((await other.operations.run(tokenHolder, move)).stayed, [], at);
    }
    assert.deepEqual([await all(), await records()], [below("b/"), 0], at);
  }));

for (const [side, which] of [["a", "old"], ["b", "new"]]) {
  Deno.test(`a resumed move keeps what people did under the ${which} name`, () =>
    afterEachWrite(
      { names: ["deleted", "edited", "private", "purged"], operation: move },
      async ({ all, has, pool, put, rename, takeOver }, at) => {
        const presentName = async (name: string) =>
          `${await has(`${side}/${name}`) ? side : side === "a" ? "b" : "a"}/${name}`;
        await pool.remove(`top/${await presentName("deleted")}`);
        await put(await presentName("edited"), "later");
        await rename(await presentName("private"), "mine");
        const purged = `top/${await presentName("purged")}`;
        await pool.remove(purged);
        await pool.giveUp(purged, Infinity);
        await takeOver();
        const files = (await all()).filter((line) => !line.includes("/="));
        assert.deepEqual(files, ["b/edited=later", "mine=private"], at);
      },
    ));
}

Deno.test("a resumed merge replaces only files that are older than its start", () =>
  afterEachWrite({
    names: ["1", "2", "3"],
    operation: { ...move, onTaken: "replace" },
    prepare: ({ put }) => put("b/2", "old"),
  }, async ({ all, has, put, takeOver }, at) => {
    const wasLinked = await has("b/3");
    await put("b/3", "of somebody else");
    const job = await takeOver();
    const files = (await all()).filter((line) => !line.includes("/="));
    const moved = ["b/1=1", "b/2=2", "b/3=of somebody else"];
    assert.deepEqual(files, wasLinked ? moved : ["a/3=3", ...moved], at);
    if (!wasLinked) assert.match(job?.error?.detail ?? "", /top\/b\/3/, at);
  }));

Deno.test("a resumed move keeps an earlier version that was restored under the old name", () =>
  afterEachWrite(
    { names: ["1"], operation: move, prepare: ({ put }) => put("a/1", "bad") },
    async ({ all, has, put, takeOver }, at) => {
      await put(await has("a/1") ? "a/1" : "b/1", "1");
      await takeOver();
      assert.deepEqual(await all(), ["b/1=1"], at);
    },
  ));

Deno.test("a resumed move leaves a new folder alone that has taken the old name", () =>
  afterEachWrite(
    { names, operation: move },
    async ({ all, other, put, ports, pool, takeOver }, at) => {
      const colleague = { ...tokenHolder, id: "1", name: "ada" };
      const accounts = { callerOf: () => Promise.resolve(colleague) };
      const { operations } = fixtureNode(ports, { pool, own: other.own, node: "C", accounts });
      await operations.run(colleague, move).catch(({ code }) =>
        assert.equal(code, "not_found", at)
      );
      await put("a/new", "new");
      await takeOver();
      assert.deepEqual(await all(), ["a/new=new", ...below("b/")], at);
    },
  ));

Deno.test("another node finishes a move of several files and folders that replaces its target", () =>
  afterEachWrite({
    names,
    operation: {
      kind: "move",
      pairs: [{ from: "top/x", to: "top/y" }, ...pairs],
      onTaken: "remove",
      clears: "top/b/",
    },
    prepare: ({ put }) => Promise.all([put("x"), put("b/1", "old"), put("b/9")]),
    skews: [{}],
  }, async ({ all, takeOver }, at) => {
    assert.notEqual((await takeOver())?.state, "failed", at);
    assert.deepEqual(await all(), [...below("b/"), "y=x"], at);
  }));

Deno.test("another node finishes a copy, and keeps later writes and deletions", () =>
  afterEachWrite(
    { names: ["1", "2", "3", "4"], operation: { kind: "copy", pairs, onTaken: "replace" } },
    async ({ all, pool, put, takeOver }, at) => {
      await put("b/3", "later");
      await put("b/4");
      await pool.remove("top/b/4");
      await takeOver();
      assert.deepEqual((await all()).slice(4), ["b/1=1", "b/2=2", "b/3=later"], at);
    },
  ));

Deno.test("another node finishes a deletion, and keeps and reports what was written later", () =>
  afterEachWrite(
    { names: [...names, "x"], operation: { kind: "delete", names: ["top/a/"] } },
    async ({ all, has, put, takeOver }, at) => {
      const wasThere = await has("a/x");
      await Promise.all([put("a/x", "later"), put("a/y/")]);
      const job = await takeOver();
      assert.deepEqual(await all(), ["a/x=later", "a/y/="], at);
      if (wasThere) assert.match(job?.error?.detail ?? "", /a\/x: it was written after/, at);
    },
  ));

for (const kind of ["restore", "purge"] as const) {
  Deno.test(`another node finishes the ${kind} of the trash, without files deleted later`, () =>
    afterEachWrite({
      names: ["1", "2", "3", "4", "5"],
      operation: { kind, prefix: "top/" },
      prepare: ({ pool }) => Promise.all([1, 2, 3, 4].map((at) => pool.remove(`top/a/${at}`))),
    }, async ({ all, pool, takeOver }, at) => {
      await pool.remove("top/a/5");
      await takeOver();
      assert.equal((await all()).length, kind === "restore" ? 4 : 0, at);
      const trash = (await pool.deleted({ limit: 9 })).items.map(({ name }) => name);
      assert.deepEqual(trash, ["top/a/5"], at);
    }));
}

Deno.test("a job that is cancelled while its node is down never resumes", async () => {
  const { all, crash, other, takeOver } = await poolWith(names);
  await crash({ kind: "delete", names: ["top/a/"] }, new Crash(1));
  const [first] = (await other.own.files.entries({ prefix: jobFolder, limit: 1 })).items;
  const id = first?.kind === "file" ? first.info.name.slice(-16) : "";
  assert.equal((await other.bulkJobs.cancel(id))?.state, "cancelled");
  await takeOver();
  assert.deepEqual(await all(), below("a/"));
});

Deno.test("a selection that is too large for the record is finished, too", async () => {
  const many = Array.from({ length: 40 }, (_, at) => `${"x".repeat(500)}${at}`);
  const { all, crash, takeOver } = await poolWith(many);
  await crash({ kind: "delete", names: many.map((name) => `top/a/${name}`) }, new Crash(9));
  assert.notDeepEqual(await all(), []);
  assert.equal((await takeOver())?.state, "done");
  assert.deepEqual(await all(), []);
});

Deno.test("a deletion includes files from a node whose clock is ahead", async () => {
  const { all, ports, other, put } = await poolWith([]);
  ports.catalog.clock.observe([ports.now() + 20_000, 0]);
  for (const text of ["1", "2"]) await put("a/1", text);
  const { stayed } = await other.operations.run(tokenHolder, { kind: "delete", names: ["top/a/"] });
  assert.deepEqual([stayed, await all()], [[], []]);
});

Deno.test("a purge includes a file whose time of deletion is ahead of the later ones", async () => {
  const { ports, pool, other } = await poolWith(["1", "2"]);
  await createPool({ ...ports, now: () => ports.now() + 20_000 }).remove("top/a/1");
  await pool.remove("top/a/2");
  await other.operations.run(tokenHolder, { kind: "purge", prefix: "top/" });
  assert.deepEqual((await pool.deleted({ limit: 9 })).items, []);
});

Deno.test("a deletion and a purge include files that a wrong clock has dated", async () => {
  const { all, pool, other } = await poolWith(["1", "2"], { filesMs: 86_400_000 });
  const { stayed } = await other.operations.run(tokenHolder, { kind: "delete", names: ["top/a/"] });
  assert.deepEqual([stayed, await all()], [[], []]);
  await other.operations.run(tokenHolder, { kind: "purge", prefix: "top/" });
  assert.deepEqual((await pool.deleted({ limit: 9 })).items, []);
});

Deno.test("a purge includes trash that a node with a fast clock has just moved", async () => {
  const { pool, other, crash, put } = await poolWith(["1", "2", "3"], { jobMs: 25_000 });
  await put("c");
  for (const name of ["a/1", "a/2", "c"]) await pool.remove(`top/${name}`);
  await crash(move, new Crash(Infinity));
  await other.operations.run(tokenHolder, { kind: "purge", prefix: "top/" });
  assert.deepEqual((await pool.deleted({ limit: 9 })).items, []);
});

Deno.test("a file from a node with a fast clock can replace another file", async () => {
  const { all, other, put } = await poolWith(["1"], { filesMs: 25_000 });
  await put("b");
  const pairs = [{ from: "top/a/1", to: "top/b" }];
  await other.operations.run(tokenHolder, { ...move, pairs, onTaken: "remove", clears: "top/b" });
  assert.deepEqual(await all(), ["b=1"]);
});

Deno.test("undoing a deletion leaves an earlier one whose time is ahead of the clock", async () => {
  const { ports, pool, other, all, put } = await poolWith(["2"]);
  ports.catalog.clock.observe([ports.now() + 20_000, 0]);
  await put("a/1");
  await pool.remove("top/a/1");
  const since = ports.catalog.clock.tick();
  await pool.remove("top/a/2");
  await other.operations.run(tokenHolder, { kind: "restore", prefix: "top/", since });
  assert.deepEqual((await all()).filter((line) => !line.includes("/=")), ["a/2=2"]);
});

Deno.test("a move lists at most six times as many names as its folder has", async () => {
  const { ports, pool } = await poolWith(Array.from({ length: 200 }, (_, at) => `${at}`));
  let listed = 0;
  const { catalog } = ports;
  for (const method of ["level", "page"] as const) {
    const list = catalog[method].bind(catalog) as (...args: unknown[]) => unknown[];
    const counting = (...args: unknown[]) => {
      const rows = list(...args);
      listed += rows.filter((row) => JSON.stringify(row).includes('"top/a/')).length;
      return rows;
    };
    Object.assign(catalog, { [method]: counting });
  }
  const { operations } = fixtureNode(ports, { pool, pageSize: 20 });
  assert.equal((await operations.run(tokenHolder, move)).files, 200);
  assert.ok(listed >= 400 && listed <= 1_200, String(listed));
});

Deno.test("a client that stops waiting gets the count once, from any node, and nobody else does", async () => {
  const { all, ports, pool, records } = await poolWith(names);
  const gate = Promise.withResolvers<void>();
  const rename: typeof pool.rename = (...args) => gate.promise.then(() => pool.rename(...args));
  const first = fixtureNode(ports, { pool: { ...pool, rename }, node: "A" });
  const { operations } = fixtureNode(ports, { pool, node: "C" });
  const { isDone, job: { id } } = await first.operations.run(tokenHolder, move, { waitMs: 10 });
  assert.equal(isDone, false);
  const stranger: Caller = { ...tokenHolder, id: "2", name: "eve" };
  await assert.rejects(operations.follow(stranger, { id }), /Cannot find job/);
  gate.resolve();
  await until("the move", async () => (await all()).join() === below("b/").join(), { everyMs: 1 });
  assert.equal((await operations.run(tokenHolder, move)).files, 3);
  assert.equal(await records(), 0);
  await assert.rejects(operations.run(tokenHolder, move), { code: "not_found" });
});

Deno.test("a job waits for a pool without a quorum, and then finishes", async () => {
  const { all, ports, pool } = await poolWith(names);
  let refusals = 400;
  const noQuorum = new SkyringError("no_quorum", "Too few nodes", { retriable: true });
  const remove: typeof pool.remove = (...args) =>
    refusals-- > 0 ? Promise.reject(noQuorum) : pool.remove(...args);
  const clock = { ...ports.clock, sleep: () => Promise.resolve() };
  const { operations } = fixtureNode({ ...ports, clock }, { pool: { ...pool, remove } });
  assert.equal((await operations.run(tokenHolder, move)).files, 3);
  assert.deepEqual(await all(), below("b/"));
});

Deno.test("the title of a move of several files names their new folder", async () => {
  const { ports, pool, records } = await poolWith(["a/x", "a/y"]);
  const { operations } = fixtureNode(ports, { pool });
  const pairs = ["x", "y"].map((name) => ({ from: `a/${name}`, to: `b/${name}` }));
  const { what } = await operations.start(tokenHolder, { ...move, pairs });
  await until("the move", async () => await records() === 0, { everyMs: 1 });
  assert.equal(what, "move a/x and 1 more to b/");
});
