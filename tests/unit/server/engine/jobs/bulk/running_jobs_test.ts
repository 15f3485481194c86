// What people do while a job is running: they write, cancel it, or repeat their request.

import assert from "node:assert/strict";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { tokenHolder } from "../../../../../../shared/access/people/rights.ts";
import type { Pool } from "../../../../../../server/engine/files/pool.ts";
import { createPool } from "../../../../../../server/engine/files/pool_service.ts";
import type { Operation } from "../../../../../../server/engine/jobs/folders/operations.ts";
import { until } from "../../../../../e2e/until.ts";
import { fixtureNode } from "../../../../../http/fixture_node.ts";
import { poolWith } from "./job_bench.ts";
import { fileKey } from "../../../../../../shared/files/file_record.ts";
import { Crash } from "../../../../../crash_points.ts";
import { waitFor } from "../../../../../../shared/peer/wait.ts";
import { simulatedTest } from "../../../../../sim/world/simulate.ts";

type Bench = Awaited<ReturnType<typeof poolWith>>;

const pairs = [{ from: "top/a/", to: "top/b/" }];
const move = { kind: "move", pairs, onTaken: "refuse" } as const;
const six = ["1", "2", "3", "4", "5", "6"];

/** Runs an operation, and `act` just before it frees one name. @returns the names that failed */
async function runWith(
  { pool, ports }: Bench,
  operation: Operation,
  { before, act }: { before: string; act: () => Promise<unknown> },
) {
  let acted: Promise<unknown> | undefined;
  const remove: Pool["remove"] = async (name, options) => {
    if (name === `top/${before}`) await (acted ??= act());
    return await pool.remove(name, options);
  };
  const rename: Pool["rename"] = async (source, options) => {
    if (source.name === `top/${before}`) await (acted ??= act());
    return await pool.rename(source, options);
  };
  const { operations } = fixtureNode(ports, { pool: { ...pool, remove, rename } });
  return (await operations.run(tokenHolder, operation)).stayed.map(({ name }) => name);
}

/** Node A, which loses its quorum when it first calls `method`, until `line.isCut` is reset. */
function nodeThatIsCut({ ports: all }: Bench, method: "remove" | "giveUp") {
  const line = { isCut: false, wasCut: false };
  const noQuorum = new SkyringError("no_quorum", "Too few nodes", { retriable: true });
  const unlessCut = <Call extends (...args: never[]) => unknown>(call: Call) =>
    ((...args) => line.isCut ? Promise.reject(noQuorum) : call(...args)) as Call;
  const { read, change } = all.records;
  const records = { ...all.records, read: unlessCut(read), change: unlessCut(change) };
  const ports = { ...all, records, clock: { ...all.clock, sleep: () => all.clock.sleep(5) } };
  const pool = createPool(ports);
  const cutting = (...args: never[]) => {
    if (!line.wasCut) line.isCut = line.wasCut = true;
    return (pool[method] as (...args: never[]) => unknown)(...args);
  };
  const parts = { pool: { ...pool, [method]: cutting }, node: "A", pageSize: 99 };
  return { ...fixtureNode(ports, parts), line };
}

Deno.test("a move includes what is written under old names that it has freed", async () => {
  const bench = await poolWith(six);
  const act = () => Promise.all([bench.put("a/1", "edited"), bench.put("a/0", "new")]);
  assert.deepEqual(await runWith(bench, move, { before: "a/5", act }), []);
  assert.match(
    (await bench.all()).join(),
    /^b\/0=new,b\/1=1,b\/1 \(conflict [\d-]+\)=edited,b\/2=/,
  );
});

Deno.test("a moved file stays when another one takes its old name and leaves again", async () => {
  const bench = await poolWith(six);
  const act = () => bench.put("a/1", "other").then(() => bench.rename("a/1", "elsewhere"));
  assert.deepEqual(await runWith(bench, move, { before: "a/5", act }), []);
  assert.deepEqual(await bench.all(), [...six.map((one) => `b/${one}=${one}`), "elsewhere=other"]);
});

Deno.test("a copy stops if a file is written while it clears its target", async () => {
  const bench = await poolWith(["1"]);
  for (const name of ["5", "6", "7", "8"]) await bench.put(`b/${name}`);
  const copy = { kind: "copy", pairs, onTaken: "remove", clears: "top/b/" } as const;
  const act = () => bench.put("b/1", "later");
  assert.deepEqual(await runWith(bench, copy, { before: "b/8", act }), ["top/b/1"]);
  assert.deepEqual(await bench.all(), ["a/1=1", "b/1=later"]);
});

Deno.test("a deletion keeps a file that is uploaded again with the same content", async () => {
  const bench = await poolWith(["1", "2"]);
  const act = () => bench.pool.push(new Blob(["x"]).stream(), { name: "top/a/9", mtime: 1e12 });
  await act();
  const deletion = { kind: "delete", names: ["top/a/"] } as const;
  assert.deepEqual(await runWith(bench, deletion, { before: "a/1", act }), ["top/a/9"]);
  assert.deepEqual(await bench.all(), ["a/9=x"]);
});

Deno.test("a deletion reports each file once that is added or edited meanwhile", async () => {
  const bench = await poolWith(six);
  const act = () => Promise.all([bench.put("a/0", "new"), bench.put("a/6", "edited")]);
  const deletion = { kind: "delete", names: ["top/a/"] } as const;
  assert.deepEqual(await runWith(bench, deletion, { before: "a/3", act }), ["top/a/6", "top/a/0"]);
  assert.deepEqual(await bench.all(), ["a/0=new", "a/6=edited"]);
});

Deno.test("the checks before a job retry a temporary error, and then advise a retry", async () => {
  const { ports, pool, all } = await poolWith(["1"]);
  let staleLists = Infinity;
  const entries: Pool["entries"] = async (query) => ({
    ...await pool.entries(query),
    ...staleLists-- > 0 && { stale: true },
  });
  const { operations } = fixtureNode(ports, { pool: { ...pool, entries } });
  const refusal = { code: "no_quorum", retriable: true, message: /not started; try again/ };
  await assert.rejects(operations.run(tokenHolder, move), refusal);
  staleLists = 1;
  await operations.run(tokenHolder, move);
  assert.deepEqual(await all(), ["b/1=1"]);
});

for (
  const [kind, note] of [
    ["copy", /copied at least 4 of 6 files/],
    ["move", /stopped .* after moving at least 4 of 6 files.*same mv command again/],
  ] as const
) {
  Deno.test(`a ${kind} that is cancelled within a page reports what it has done`, async () => {
    const { ports: all, has } = await poolWith(six);
    const gate = Promise.withResolvers<void>();
    const change: typeof all.records.change = async (key, ...rest) => {
      if (/^top\/b\/[56]$/.test(key.name)) {
        await gate.promise;
        throw new SkyringError("stopped", "aborted");
      }
      return await all.records.change(key, ...rest);
    };
    const ports = { ...all, records: { ...all.records, change } };
    const { operations, bulkJobs, jobs } = fixtureNode(ports, {
      pool: createPool(ports),
      pageSize: 99,
    });
    const { id } = await operations.start(tokenHolder, { ...move, kind });
    await until("four files", () => has("b/4"), { everyMs: 1 });
    const followed = assert.rejects(operations.follow(tokenHolder, { id }), note);
    const job = await bulkJobs.cancel(id, () => {
      const cancelled = jobs.cancel(id);
      gate.resolve();
      return cancelled;
    });
    assert.match(job?.note ?? "", note);
    assert.deepEqual(job?.blocks, { done: 4, total: 6 });
    await followed;
  });
}

Deno.test("a move is made again after its files went back, or after a cancellation", async () => {
  const { ports, pool, rename, all } = await poolWith(["1"]);
  let gate = Promise.withResolvers<void>();
  const held: Pool["rename"] = (...args) => gate.promise.then(() => pool.rename(...args));
  const { operations, bulkJobs } = fixtureNode(ports, { pool: { ...pool, rename: held } });
  const one = { ...move, pairs: [{ from: "top/a/1", to: "top/b/1" }] };
  await operations.run(tokenHolder, one, { waitMs: 0 });
  gate.resolve();
  await until("the move", async () => (await all()).join() === "b/1=1", { everyMs: 1 });
  await ports.clock.sleep(50);
  await rename("b/1", "a/1");
  await operations.run(tokenHolder, one);
  assert.deepEqual(await all(), ["b/1=1"]);

  gate = Promise.withResolvers<void>();
  const back = { ...move, pairs: [{ from: "top/b/", to: "top/c/" }] };
  const { job } = await operations.run(tokenHolder, back, { waitMs: 0 });
  assert.equal((await bulkJobs.cancel(job.id))?.state, "cancelled");
  gate.resolve();
  await assert.rejects(operations.follow(tokenHolder, job), /cancelled/);
  await operations.run(tokenHolder, back);
  assert.deepEqual(await all(), ["c/1=1"]);
});

Deno.test("a job that waited for a quorum purges nothing after it was cancelled", async () => {
  const bench = await poolWith(six);
  for (const name of six) await bench.pool.remove(`top/a/${name}`);
  const { operations, bulkJobs, jobs, line } = nodeThatIsCut(bench, "giveUp");
  const { id } = await operations.start(tokenHolder, { kind: "purge", prefix: "top/" });
  await until("the wait", () => jobs.get(id)?.state === "waiting", { everyMs: 1 });
  await assert.rejects(bulkJobs.cancel(id), { code: "no_quorum" });
  assert.equal((await bench.other.bulkJobs.cancel(id))?.state, "cancelled");
  line.isCut = false;
  await until("the end of the job", () => jobs.unfinished().length === 0, { everyMs: 1 });
  assert.equal((await bench.pool.deleted({ limit: 9 })).items.length, 6);
});

Deno.test("a resumed move clears the old names of renames that committed before the crash", async () => {
  for (let writes = 0, hasCrashed = true; hasCrashed; writes++) {
    const { ports, crash, takeOver, has } = await poolWith(["1"]);
    const point = new Crash(writes);
    await crash(move, point);
    hasCrashed = point.hasHappened;
    await takeOver();
    const isLive = ports.catalog.get(fileKey("top/a/1")) !== undefined;
    assert.notEqual(isLive, await has("b/1"), `after ${writes} writes`);
  }
});

simulatedTest("a request waits for a retry of a slow write that a pause has ended", async () => {
  const bench = await poolWith(six);
  const { pool, ports } = bench;
  let failures = 0;
  const rename: Pool["rename"] = async (source, options) => {
    if (source.name !== "top/a/3" || failures++ > 0) return await pool.rename(source, options);
    await waitFor(8_000);
    throw new SkyringError("outcome_unknown", "This node was paused", { retriable: true });
  };
  const { operations } = fixtureNode(ports, { pool: { ...pool, rename } });
  assert.deepEqual((await operations.run(tokenHolder, move)).stayed, []);
  assert.deepEqual(await bench.all(), six.map((name) => `b/${name}=${name}`));
});
