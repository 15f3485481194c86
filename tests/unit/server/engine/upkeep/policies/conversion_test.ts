import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { isShardId, storedIdOf } from "../../../../../../shared/blocks/shard_id.ts";
import { bucketRecords } from "../../../../../../shared/files/buckets/bucket_settings.ts";
import { formOfFile } from "../../../../../../server/engine/files/file_info.ts";
import { decodeEntry } from "../../../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../../../shared/files/file_record.ts";
import { isConversion } from "../../../../../../shared/upkeep/policies/conversion.ts";
import { formText } from "../../../../../../shared/upkeep/policies/form.ts";
import { policiesMax } from "../../../../../../shared/upkeep/policies/policy.ts";
import { contentsOf } from "../../../../../../shared/upkeep/replication/contents.ts";
import type { JobRunner } from "../../../../../../server/engine/upkeep/admin/jobs.ts";
import { transferFile } from "../../../../../../server/engine/jobs/bulk/file_transfer.ts";
import { createPool } from "../../../../../../server/engine/files/pool_service.ts";
import { changeOnePage } from "../../../../../../server/engine/jobs/bulk/trash_pages.ts";
import { Batches } from "../../../../../../server/engine/upkeep/policies/batches.ts";
import { registerConversions } from "../../../../../../server/engine/upkeep/policies/conversion_job.ts";
import { ConversionLoop } from "../../../../../../server/engine/upkeep/policies/conversion_loop.ts";
import { createConversionWorker } from "../../../../../../server/engine/upkeep/policies/conversion_worker.ts";
import { guardedStep } from "../../../../../../server/platform/work/workers.ts";
import { conditionsWith } from "../../../../../worker_conditions.ts";
import { convertName } from "../../../../../../server/engine/upkeep/policies/conversion_work.ts";
import { Converter } from "../../../../../../server/engine/upkeep/policies/converter.ts";
import { takeOverConversions } from "../../../../../../server/engine/upkeep/policies/policy_service.ts";
import { bytesOf } from "../../../../../e2e/content.ts";
import { MiB, type PolicyPool, withPolicyPool } from "./policy_pool.ts";
import type { JobReport } from "../../../../../../shared/upkeep/admin/job.ts";

const { signal } = new AbortController();

async function formsOf({ pool }: PolicyPool, names: string): Promise<string> {
  const files = await Promise.all(names.split(" ").map((name) => pool.stat(name)));
  return files.map((file) => formText(formOfFile(file))).join(" ");
}

async function runDry(loop: ConversionLoop): Promise<void> {
  while ((await loop.step(signal)).more);
}

function setManner({ nodes }: PolicyPool, count: number, manner: "dead" | "well"): void {
  for (const node of nodes.slice(-count)) node.manner = manner;
}

Deno.test("a policy converts stored files, the trash too, and back, and clients see no change", () =>
  withPolicyPool(async (test) => {
    const { pool, put, order, run, clock, ports } = test;
    await put("in/a", { seed: 2 });
    await Promise.all([put("in/a"), put("in/gone"), put("in/small", { size: 9 }), put("out")]);
    await pool.remove("in/gone");
    const seen = async () => {
      const all = [
        await pool.stat("in/a"),
        await pool.versions("in/a"),
        await pool.deleted({ limit: 9 }),
      ];
      return JSON.stringify(all, (key, value) => key === "need" ? undefined : value);
    };
    const before = await seen();
    const news: string[] = [];
    ports.catalog.onChange((changes) => {
      const real = changes.filter(({ entry, before }) => !isConversion(before?.value, entry.value));
      news.push(
        ...real.map(({ entry }) => entry.key.name).filter((name) => name.startsWith("in/")),
      );
    });
    clock.time += 5_000;
    const { plan } = await order("in", "4+2");
    // in/a and in/gone have the same content, which is stored once.
    assert.deepEqual([plan.stored.files, plan.stored.diskAfter], [3, 3 * MiB]);
    assert.equal((await run()).at(-1)?.note, "Converted 3 files");
    assert.equal(await formsOf(test, "in/a in/small out"), "4+2 3 3");
    assert.equal((await pool.versions("in/a")).items[0]?.need, 4);
    assert.deepEqual([await seen(), news], [before, []]);
    await changeOnePage(pool, { kind: "restore", prefix: "in/", limit: 9, signal });
    assert.equal(await formsOf(test, "in/gone"), "4+2");

    await assert.rejects(order("in", undefined, { force: false }), /pool's capacity decreases/);
    await order("in", undefined);
    await run();
    assert.equal(await formsOf(test, "in/a in/gone"), "3 3");
    assert.deepEqual(test.policies.known().items, []);
  }));

Deno.test("kept versions are converted inside their pages, and locked ones stay as safe", () =>
  withPolicyPool(async ({ pool, own, put, order, run, clock, ports }) => {
    const settings = { versioning: "Enabled", lock: {} } as const;
    await own.change(bucketRecords, { id: "box", edit: () => settings });
    const retention = { mode: "COMPLIANCE", until: clock.time + 1e6 } as const;
    const locked = await put("box/a", { lock: { retention } });
    const free = await put("box/a", { seed: 2 });
    for (let seed = 3; seed < 25; seed++) await put("box/a", { seed, size: 20 });
    const listed = async () =>
      JSON.stringify(
        await pool.kept.list({ prefix: "box/", limit: 99 }),
        (key, value) => key === "need" ? undefined : value,
      );
    const before = await listed();
    await order("box", "2+1");
    await run();
    assert.equal(await listed(), before);
    const formOf = async ({ versionId }: typeof free) =>
      formText(formOfFile((await pool.open("box/a", { versionId })).info));
    assert.deepEqual([await formOf(locked), await formOf(free)], ["2+2", "2+1"]);
    const entry = ports.catalog.get(fileKey("box/a"));
    assert.ok(entry && decodeEntry(entry.value).objectVersions.some(({ kind }) => kind === "page"));
    const coded = contentsOf(entry).filter(({ need }) => need !== undefined);
    assert.deepEqual(coded.map(({ size, need, replicas }) => [size, need, replicas]), [[
      2 * MiB,
      2,
      3,
    ]]);
  }));

Deno.test("a record changes only for the same content, and only when all its shards are stored", () =>
  withPolicyPool(async (test) => {
    const { put, order, ports: { converter } } = test;
    await put("a");
    await order("", "4+2");
    const [pending] = await converter.pending("a");
    assert.ok(pending);
    setManner(test, 1, "dead");
    await assert.rejects(converter.convert("a", pending, signal), { code: "too_few_copies" });
    assert.equal(await formsOf(test, "a"), "3");
    setManner(test, 1, "well");
    await put("a", { seed: 2, need: 1 });
    await converter.convert("a", pending, signal);
    assert.equal(await formsOf(test, "a"), "3");
  }));

Deno.test("a conversion renews its leases after a pause, and then gets a full deadline", () =>
  withPolicyPool(async ({ put, order, files }) => {
    await put("a");
    await order("", "4+2");
    let slept = 0;
    let nextPauseMs = 60_000;
    let leasedAt = 0;
    const since: unknown[] = [];
    const ports: typeof files = {
      ...files,
      sleptMs: () => slept,
      exchange: {
        ...files.exchange,
        have: (peer, cids, options) => {
          if (options.lease) leasedAt = slept;
          slept += nextPauseMs;
          nextPauseMs = 0;
          return files.exchange.have(peer, cids, options);
        },
      },
      records: {
        ...files.records,
        change: (key, edit, options) => {
          since.push(options?.sleptMs);
          assert.equal(leasedAt, slept);
          return files.records.change(key, edit, options);
        },
      },
    };
    const converter = new Converter(ports);
    for (const one of await converter.pending("a")) await converter.convert("a", one, signal);
    nextPauseMs = 60_000;
    await createPool(ports).setReplicas("a", 3, { need: 2 });
    assert.deepEqual(since, [60_000, 120_000]);
  }));

/** The shards on all nodes, each with its store. */
function shardsIn({ nodes }: PolicyPool) {
  return nodes.flatMap(({ store }) =>
    store.list(undefined, 100).filter(({ cid }) => isShardId(cid)).map(({ cid }) => ({
      cid,
      store,
    }))
  );
}

Deno.test("a conversion needs a writable node, and holds off the collector until it commits", () =>
  withPolicyPool(async (test) => {
    const { put, order, files, ports: { converter } } = test;
    await put("a");
    await order("", "4+2");
    const [pending] = await converter.pending("a");
    const assertWritable = () => {
      throw new SkyringError("read_only", "Cannot write: no quorum");
    };
    const readOnly = new Converter({ ...files, assertWritable });
    await assert.rejects(readOnly.convert("a", pending, signal), { code: "read_only" });
    assert.deepEqual(shardsIn(test), []);
    const seen: unknown[] = [];
    const countPush = async (work: () => Promise<void>) => {
      seen.push(shardsIn(test).length);
      await work();
      seen.push(await formsOf(test, "a"));
    };
    await new Converter({ ...files, activity: { countPush } }).convert("a", pending, signal);
    assert.deepEqual(seen, [0, "4+2"]);
  }));

Deno.test("a conversion stores its shards again if they were collected while it was paused", () =>
  withPolicyPool(async (test) => {
    const { put, order, files, pool } = test;
    await put("a");
    await order("", "4+2");
    let slept = 0;
    const sleptMs = () => {
      if (slept > 0 || shardsIn(test).length === 0) return slept;
      for (const { store, cid } of shardsIn(test)) void store.remove(cid);
      return slept = 86_400_000;
    };
    const converter = new Converter({ ...files, sleptMs });
    for (const one of await converter.pending("a")) await converter.convert("a", one, signal);
    const { need, replicas } = await pool.stat("a");
    assert.deepEqual([slept > 0, need, replicas.least], [true, 4, 3]);
  }));

Deno.test("a file that replaces one during its conversion does not get the new form", () =>
  withPolicyPool(async (test) => {
    const { put, files } = test;
    await put("a");
    const change: typeof files.records.change = async (...args) => {
      await put("a", { seed: 2 });
      return await files.records.change(...args);
    };
    const pool = createPool({ ...files, records: { ...files.records, change } });
    await assert.rejects(pool.setReplicas("a", 3, { need: 4 }), { code: "precondition_failed" });
    assert.equal(await formsOf(test, "a"), "3");
  }));

Deno.test("a full pool can get fewer copies, but no code", () =>
  withPolicyPool(async (test) => {
    const { put, order, ports } = test;
    await put("a");
    const batches = new Batches({ ...ports, roomFor: () => 0, collect: () => Promise.resolve() });
    const convertTo = async (form: string) => {
      await order("", form);
      const work = { name: "a", signal, onDone: () => undefined };
      return [(await convertName({ ...ports, batches }, work))?.code, await formsOf(test, "a")];
    };
    assert.deepEqual(await convertTo("4+2"), ["full", "3"]);
    assert.deepEqual(await convertTo("2"), [undefined, "2"]);
  }));

Deno.test("a job waits for missing nodes, and is taken over when its own is gone", () =>
  withPolicyPool(async (test) => {
    const { put, order, run, hooks, ports, jobs } = test;
    await put("a");
    await order("", "4+2");
    await takeOverConversions(ports);
    assert.equal(jobs.size, 1);
    hooks.gone = "here";
    await takeOverConversions(ports);
    assert.equal(jobs.size, 2);
    setManner(test, 1, "dead");
    hooks.onWait = () => setManner(test, 1, "well");
    const waits = (await run()).filter(({ state }) => state === "waiting");
    assert.match(waits[0]?.note ?? "", /^0 of 1 file converted.* 6 nodes, but only 5 are online$/);
    assert.equal(await formsOf(test, "a"), "4+2");
    assert.equal((await run("0")).at(-1)?.note, "The conversion is complete");
  }));

Deno.test("a cancelled job stays so, and a job fails with the name of an unreadable file", () =>
  withPolicyPool(async (test) => {
    const { put, order, run, ports, jobs, policies, nodes } = test;
    const [{ cid }] = await Promise.all([put("lost"), put("well", { seed: 2 })]);
    const { job } = await order("", "4+2");
    assert.ok(job);
    await ports.store.set("", (policy) => ({
      ...policy,
      conversion: policy.conversion && { ...policy.conversion, job: job.id },
    }));
    jobs.set(job.id, { params: {}, snapshot: { ...job, state: "cancelled" } });
    await takeOverConversions(ports);
    assert.deepEqual([jobs.size, policies.known().items[0]?.conversion?.isStopped], [1, true]);

    for (const { store } of nodes) await store.remove(cid);
    await order("", "4+2");
    await assert.rejects(run(), /Cannot convert lost: /);
    assert.equal(await formsOf(test, "well"), "4+2");
  }));

Deno.test("a download that began before a conversion goes on when the old form is gone", () =>
  withPolicyPool(async ({ pool, put, nodes }) => {
    for (const [need, next] of [[4, 1], [1, 4], [4, 2]] as const) {
      const { cid } = await put("a", { need });
      const opened = await pool.open("a");
      await pool.setReplicas("a", 3, { need: next });
      for (const { store } of nodes) await store.remove(storedIdOf(cid, need));
      const read = await Array.fromAsync(opened.read({ start: 0, end: MiB }));
      assert.equal(Buffer.compare(Buffer.concat(read), bytesOf(1, MiB)), 0);
    }
  }));

Deno.test("the loop converts moved files and fall-backs, leaves chosen ones, and walks once", () =>
  withPolicyPool(async (test) => {
    const { pool, put, order, run, ports } = test;
    await order("in", "4+2");
    await run();
    let pages = 0;
    const { catalog } = ports;
    const loop = new ConversionLoop({
      ...ports,
      catalog: {
        getAny: (key) => catalog.getAny(key),
        onChange: (listener) => catalog.onChange(listener),
        whenCached: <Result>(reads: () => Result) => reads(),
        page: (options) => (pages++, catalog.page(options)),
      },
    });
    await runDry(loop);
    await Promise.all([put("out"), put("in/own", { replicas: 2 })]);
    const pairs = [{ from: "out", to: "in/moved" }, { from: "in/own", to: "in/chosen" }];
    for (const pair of pairs) await transferFile(pool, { ...pair, kind: "move", replaces: false });
    setManner(test, 2, "dead");
    await Promise.all([put("in/late", { seed: 2 }), put("asked", { seed: 2, need: 4 })]);
    await runDry(loop);
    const names = "in/moved in/chosen in/late asked";
    assert.equal(await formsOf(test, names), "3 2 3 3");
    setManner(test, 2, "well");
    await runDry(loop);
    assert.equal(await formsOf(test, names), "4+2 2 4+2 4+2");
    assert.equal(pages, 1);
  }));

Deno.test("the worker walks all names again after a time off duty, but not after a pause", () =>
  withPolicyPool(async ({ ports }) => {
    let [pages, trouble] = [0, ""];
    const { catalog } = ports;
    const worker = createConversionWorker({
      ...ports,
      hasErasure: () => true,
      catalog: {
        onChange: (listener) => catalog.onChange(listener),
        whenCached: <Result>(reads: () => Result) => reads(),
        page: (options) => (pages++, catalog.page(options)),
      },
    });
    const step = guardedStep(worker, conditionsWith((one) => one === trouble));
    const pagesAfter = [];
    for (trouble of ["", "paused", "", "off duty", ""]) {
      while ((await step(new AbortController().signal)).more);
      pagesAfter.push(pages);
    }
    assert.deepEqual(pagesAfter, [1, 1, 1, 1, 2]);
  }));

Deno.test("setReplicas() converts one file, and a code that the pool is too small for is refused", () =>
  withPolicyPool(async (test) => {
    const { pool, put, order } = test;
    await put("a");
    const coded = await pool.setReplicas("a", 3, { need: 4 });
    assert.deepEqual([coded.need, coded.replicas.least], [4, 3]);
    setManner(test, 2, "dead");
    const { items } = await pool.list({ prefix: "a", after: undefined, limit: 1 });
    assert.deepEqual([items[0]?.replicas.least, (await pool.stat("a")).replicas.least], [1, 1]);
    setManner(test, 2, "well");
    assert.equal((await pool.setReplicas("a", 2)).need, undefined);
    const tooWide = { code: "conflict", message: /needs 7 nodes, but the pool has 6/ };
    await assert.rejects(pool.setReplicas("a", 3, { need: 5 }), tooWide);
    await assert.rejects(put("b", { need: 5 }), tooWide);
    await assert.rejects(order("", "5+2"), tooWide);
  }));

Deno.test("Batches collects before the pool is full, and refuses what can never fit", async () => {
  const to = { need: 4, replicas: 3 };
  let [room, unused, least, time] = [10, 0, 10, 0];
  const batches = new Batches({
    roomFor: () => room,
    collect: () => Promise.resolve(void ([room, unused] = [room + unused, 0])),
    clock: { now: () => time++, sleep: () => Promise.resolve() },
  });
  const work = () => {
    [room, unused, least] = [room - 1, unused + 2, Math.min(least, room - 1)];
    return Promise.resolve();
  };
  for (let file = 0; file < 100; file++) await batches.run({ size: 1, to }, { work, signal });
  assert.ok(least >= 5, `${least}`);
  await assert.rejects(batches.run({ size: 999, to }, { work, signal }), { code: "full" });
});

Deno.test("a collection goes on for the others when its job is cancelled", async () => {
  const first = new AbortController();
  const began = Promise.withResolvers<void>();
  let done = 0;
  const batches = new Batches({
    roomFor: () => 9,
    collect: (given) => {
      if (given !== first.signal) return Promise.resolve(void done++);
      began.resolve();
      return new Promise((_, reject) => given.onabort = () => reject(given.reason));
    },
    clock: { now: () => 0, sleep: () => Promise.resolve() },
  });
  const cancelled = assert.rejects(batches.collect(first.signal), /cancelled/);
  await began.promise;
  const work = () => Promise.resolve();
  const other = batches.run({ size: 1, to: { need: 4, replicas: 3 } }, { work, signal });
  first.abort(new Error("cancelled"));
  await Promise.all([cancelled, other]);
  assert.equal(done, 1);
});

Deno.test("every policy can have a job, and those beyond sixteen wait for their turn", () =>
  withPolicyPool(async ({ ports }) => {
    const runners: JobRunner[] = [];
    const mayGo = Promise.withResolvers<undefined>();
    const { change, finish } = ports.store;
    registerConversions(
      {
        register(_, runner, { runningMax = 0 } = {}) {
          assert.ok(runningMax > policiesMax);
          runners.push(runner);
        },
      },
      { ...ports, store: { get: () => mayGo.promise, change, finish } },
    );
    const notes: (string | undefined)[] = [];
    const report = ({ note }: JobReport) => void notes.push(note);
    const run = { id: "", params: {}, mark: "", signal, report, setMark: () => Promise.resolve() };
    const runs = Array.from({ length: 17 }, () => runners[0]?.(run));
    assert.deepEqual(notes.splice(0), ["Waiting for other conversions"]);
    mayGo.resolve(undefined);
    await Promise.all(runs);
    assert.deepEqual(notes, Array(17).fill("The conversion is complete"));
  }));

Deno.test("a plan tells of an empty folder, and unsets one without force", () =>
  withPolicyPool(async ({ pool, put, order }) => {
    await put("in/a", { size: 9 });
    const [empty] = (await order("nosuch", "2+2")).plan.notes;
    assert.match(empty ?? "", /^The folder nosuch\/ has no files yet/);
    assert.deepEqual((await order("in", "2+2")).plan.notes, [
      "If two nodes are offline, some files cannot be saved. " +
      "Run `skyring voters 5` to prevent that",
    ]);
    const { plan } = await order("nosuch", undefined, { force: false });
    assert.deepEqual([plan.warnings, plan.notes], [[], []]);
    await assert.rejects(order("in", undefined, { force: false }), /pool's capacity decreases/);
    await pool.remove("in/a");
    assert.deepEqual((await order("in", undefined, { force: false })).plan.warnings, []);
  }));

Deno.test("a conversion shows its progress within a file", () =>
  withPolicyPool(async ({ put, order, run }) => {
    await put("in/a", { size: 3 * MiB });
    await order("in", "4+2");
    const done = (await run()).flatMap(({ bytes }) => bytes?.done ?? []);
    assert.ok(done.some((bytes) => bytes > 0 && bytes < 3 * MiB));
    assert.deepEqual(done, done.toSorted((one, other) => one - other));
    assert.equal(done.at(-1), 3 * MiB);
  }));
