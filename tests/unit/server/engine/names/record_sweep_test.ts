// The sweep over the registers with a real database. It fills a catalog that was emptied, and
// reports this only when it has compared every register.

import assert from "node:assert/strict";
import { SkyringError } from "../../../../../shared/base/errors.ts";
import { asNodeId, asSlot } from "../../../../../shared/base/ids.ts";
import { registerKey } from "../../../../../shared/cluster/consensus/register_key.ts";
import type { RecordKey, Value } from "../../../../../shared/cluster/consensus/value.ts";
import { consensusMigrations } from "../../../../../server/engine/cluster/consensus/consensus_tables.ts";
import { catalogMigrations } from "../../../../../server/engine/names/catalog_table.ts";
import { type Database, openDatabase } from "../../../../../server/platform/disk/database.ts";
import { registerStatements } from "../../../../../server/engine/cluster/consensus/register_statements.ts";
import {
  WrittenRows,
  writtenRowsMax,
} from "../../../../../server/engine/cluster/consensus/written_rows.ts";
import { ringPlacement } from "../../../../../server/engine/cluster/consensus/ring_placement.ts";
import { Catalog } from "../../../../../server/engine/names/catalog.ts";
import { RecordSweep } from "../../../../../server/engine/names/record_sweep.ts";
import { openSweepFile, type SweepFile } from "../../../../../server/engine/names/sweep_file.ts";
import { inFolder } from "../../../../temp_folder.ts";
import type { StepReport } from "../../../../../server/platform/work/workers.ts";
import { readVotePage, voteLogMigrations } from "../../../../../server/engine/names/vote_log.ts";

const node = asNodeId("n");
const dayMs = 86_400_000;

interface Sweep {
  isDiskFull?: boolean;
  readonly database: Database;
  readonly rows: Map<string, Value>;
  /** Opens the catalog again, as a start does. */
  open(saved?: SweepFile): Promise<Catalog>;
  save(): Promise<void> | undefined;
  /** Runs one pass. Reads of `failing` names find no quorum. */
  pass(failing?: ReadonlySet<string>): Promise<void>;
  /** The epoch in which every slot has its registers. */
  settledIn: number | undefined;
  /** The rows that were written. They are not known, unless a test says so. */
  written: () => ReturnType<WrittenRows["take"]>;
  /** Keys that were read without a short cut. */
  readonly settledKeys: string[];
  quietMs(): number | undefined;
  /** Called once, after the next page was read. */
  onPage: () => unknown;
  /** What the last step reported. */
  progress: string;
  /** Lets time pass. */
  wait(ms: number): void;
}

async function withSweep(names: number, use: (sweep: Sweep) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir();
  const migrations = [catalogMigrations, ...consensusMigrations, voteLogMigrations];
  const database = await openDatabase({ path: `${folder}/skyring.db`, migrations });
  const rows = new Map<string, Value>();
  for (let at = 0; at < names; at++) rows.set(`f${at}`, valueOf(at + 1));
  const statements = rowStatements([...rows]);
  for (let at = 0; at < statements.length; at += 500) {
    await database.write(statements.slice(at, at + 500));
  }
  let step: (signal: AbortSignal) => Promise<StepReport> = () => Promise.reject();
  let catalog: Catalog | undefined;
  let running: RecordSweep | undefined;
  let failing: ReadonlySet<string> = new Set();
  let now = 0;
  const sweep: Sweep = {
    written: () => undefined,
    database,
    rows,
    settledIn: 1,
    settledKeys: [],
    onPage: () => undefined,
    progress: "",
    quietMs: () => running?.quietMs(),
    wait: (ms) => void (now += ms),
    save: () => running?.save(),
    async open(saved) {
      const opened = await Catalog.open({ database, tombstoneAgeMs: 30 * dayMs, now: Date.now });
      catalog = opened;
      running = new RecordSweep({
        database,
        isDiskFull: () => sweep.isDiskFull === true,
        catalog: opened,
        ...saved && { saved },
        now: () => now,
        settledIn: () => sweep.settledIn,
        takeWritten: async () => await sweep.written(),
        read: async (key: RecordKey, { settle }: { readonly settle: boolean }) => {
          if (settle) sweep.settledKeys.push(key.name);
          if (failing.has(key.name)) {
            throw new SkyringError("no_quorum", "Cannot decide: no quorum");
          }
          const value = rows.get(key.name);
          assert.ok(value !== undefined);
          await opened.merge([{ key, value }]);
        },
      });
      step = running.worker().step;
      return opened;
    },
    async pass(failingNow = new Set()) {
      failing = failingNow;
      now += 6_000;
      let progress = (await step(AbortSignal.timeout(60_000))).progress;
      const before = progress;
      for (let turn = 0; progress === before && turn * 200 < names; turn++) {
        await sweep.onPage();
        progress = (await step(AbortSignal.timeout(60_000))).progress;
      }
      sweep.progress = progress;
    },
  };
  try {
    await use(sweep);
    await catalog?.settled();
  } finally {
    await database.stop();
    await Deno.remove(folder, { recursive: true });
  }
}

const keyOf = (name: string): RecordKey => ({ kind: "file", name });

function rowStatements(rows: readonly (readonly [string, Value])[]) {
  return registerStatements(rows.map(([name, value]) => ({
    kind: "row",
    slot: asSlot(0),
    row: { key: registerKey(keyOf(name)), promised: null, accepted: value.version, value },
  })));
}

function valueOf(round: number): Value {
  const version = [1, round, node, 1] as const;
  const stamp = [Date.now() - dayMs, 0] as const;
  return { version, n: 1, stamp, deleted: false, recent: [version], body: new Uint8Array(8) };
}

Deno.test("RecordSweep fills an emptied catalog in one pass, however many rows it lacks", () =>
  withSweep(10_500, async (sweep) => {
    const catalog = await sweep.open();
    await catalog.clear();
    assert.ok(catalog.rebuilding);
    await sweep.pass();
    assert.equal(catalog.count("file"), 10_500);
    assert.ok(catalog.rebuilding, "a pass that found files missing is not the last");
    await sweep.pass();
    assert.ok(!catalog.rebuilding);
  }));

Deno.test("RecordSweep skips a key without a quorum, and rebuilds until it has it", () =>
  withSweep(3, async (sweep) => {
    let catalog = await sweep.open();
    await catalog.clear();
    await sweep.pass(new Set(["f0"]));
    assert.equal(catalog.count("file"), 2);
    catalog = await sweep.open();
    await sweep.pass(new Set(["f0"]));
    assert.ok(catalog.rebuilding, "also over a restart");
    await sweep.pass();
    await sweep.pass();
    assert.equal(catalog.count("file"), 3);
    assert.ok(!catalog.rebuilding);
  }));

Deno.test("RecordSweep rebuilds while records of another lineage are offered", () =>
  withSweep(1, async (sweep) => {
    const catalog = await sweep.open();
    await catalog.clear();
    sweep.settledIn = undefined;
    for (let turn = 0; turn < 3; turn++) await sweep.pass();
    assert.ok(catalog.rebuilding);
    sweep.settledIn = 2;
    await sweep.pass();
    assert.ok(!catalog.rebuilding);
  }));

Deno.test("RecordSweep calls a pass quiet only when the catalog has all rows of the pass", () =>
  withSweep(3, async (sweep) => {
    const catalog = await sweep.open();
    assert.equal(sweep.quietMs(), undefined);
    await sweep.pass(new Set(["f1"]));
    await sweep.pass(new Set(["f1"]));
    assert.equal(sweep.quietMs(), undefined, "a write of unknown outcome waits for its quorum");
    await sweep.pass();
    await sweep.pass();
    assert.equal(sweep.quietMs(), undefined, "two passes, further apart than an operation lasts");
    await sweep.pass();
    assert.equal(sweep.quietMs(), 12_000, "of the first one: what came later may be missing");
    sweep.wait(7_000);
    assert.equal(sweep.quietMs(), 19_000);
    await catalog.clear();
    await sweep.pass(new Set(["f1"]));
    assert.equal(sweep.quietMs(), 25_000, "only quiet ones count");
  }));

Deno.test("RecordSweep calls no pass quiet in which registers were taken over", () =>
  withSweep(250, async (sweep) => {
    await sweep.open();
    for (let turn = 0; turn < 3; turn++) await sweep.pass();
    assert.equal(sweep.quietMs(), 12_000);
    sweep.onPage = () => void (sweep.settledIn = 2);
    sweep.wait(6_000);
    await sweep.pass();
    assert.equal(sweep.quietMs(), 24_000, "not this one");
    await sweep.pass();
    assert.equal(sweep.quietMs(), 18_000);
  }));

Deno.test("RecordSweep settles a value that lost and is only in this node's row", () =>
  withSweep(3, async (sweep) => {
    const catalog = await sweep.open();
    await sweep.pass();
    assert.deepEqual(sweep.settledKeys, []);
    // Others decided an earlier version. This row still has a value that lost.
    const kept = valueOf(1);
    await sweep.database.write(registerStatements([{
      kind: "row",
      slot: asSlot(0),
      row: {
        key: registerKey(keyOf("f0")),
        promised: null,
        accepted: [1, 99, node, 1] as const,
        value: valueOf(99),
      },
    }]));
    sweep.rows.set("f0", kept);
    await sweep.pass();
    assert.deepEqual(sweep.settledKeys, ["f0"]);
    assert.equal(catalog.get(keyOf("f0"))?.value.version[1], 1);
  }));

/** Runs the first passes. @returns a function that writes a row as the node does */
async function afterWholePass(sweep: Sweep) {
  const written = new WrittenRows();
  sweep.written = () => written.take();
  await sweep.pass();
  await sweep.pass();
  return async (name: string, value: Value, { isNoted = true } = {}) => {
    const row = { key: registerKey(keyOf(name)), promised: null, accepted: value.version, value };
    if (isNoted) written.note([{ kind: "row", slot: asSlot(0), row }]);
    sweep.rows.set(name, value);
    await sweep.database.write(rowStatements([[name, value]]));
  };
}

const roundOf = (catalog: Catalog, name: string) => catalog.get(keyOf(name))?.value.version[1];

Deno.test("RecordSweep judges only written rows after a whole pass, and its passes count", () =>
  withSweep(3, async (sweep) => {
    const catalog = await sweep.open();
    const write = await afterWholePass(sweep);
    await write("f0", valueOf(98), { isNoted: false });
    await write("f1", valueOf(99));
    for (let turn = 0; turn < 3; turn++) await sweep.pass();
    assert.deepEqual([roundOf(catalog, "f0"), roundOf(catalog, "f1")], [1, 99]);
    assert.equal(sweep.quietMs(), 12_000);
    sweep.written = () => undefined;
    await sweep.pass();
    assert.equal(roundOf(catalog, "f0"), 98);
  }));

Deno.test("RecordSweep judges a written row in each pass, until the catalog has it", () =>
  withSweep(3, async (sweep) => {
    const catalog = await sweep.open();
    const write = await afterWholePass(sweep);
    await sweep.pass();
    await write("new", valueOf(99));
    for (let turn = 0; turn < 4; turn++) await sweep.pass(new Set(["new"]));
    assert.equal(sweep.quietMs(), 36_000, "no pass was quiet meanwhile");
    await sweep.pass();
    assert.equal(roundOf(catalog, "new"), 99);
  }));

Deno.test("RecordSweep finds all of more written rows than it leaves to the next pass", () =>
  withSweep(1_000, async (sweep) => {
    const catalog = await sweep.open();
    const write = await afterWholePass(sweep);
    const names = Array.from({ length: 2_300 }, (_, at) => `new${at}`);
    await Promise.all(names.map((name) => write(name, valueOf(7))));
    await sweep.pass(new Set(names));
    for (let turn = 0; turn < 5; turn++) await sweep.pass();
    assert.equal(catalog.count("file"), 3_300);
  }));

Deno.test("RecordSweep reads all rows again for an emptied catalog, or after an abort", () =>
  withSweep(3, async (sweep) => {
    const catalog = await sweep.open();
    const write = await afterWholePass(sweep);
    await catalog.clear();
    await sweep.pass();
    assert.equal(catalog.count("file"), 3);
    await sweep.pass();
    await write("new", valueOf(99));
    const { written } = sweep;
    sweep.written = () => {
      written();
      throw new Error("aborted");
    };
    await assert.rejects(sweep.pass(), /aborted/);
    sweep.written = written;
    await sweep.pass();
    assert.equal(roundOf(catalog, "new"), 99);
  }));

Deno.test("RecordSweep calls no pass quiet that began before a handover ended", () =>
  withSweep(3, async (sweep) => {
    await sweep.open();
    sweep.settledIn = undefined;
    await afterWholePass(sweep);
    const { written } = sweep;
    sweep.written = () => {
      sweep.settledIn = 2;
      return written();
    };
    await sweep.pass();
    sweep.wait(60_000);
    await sweep.pass();
    assert.equal(sweep.quietMs(), undefined, "the second pass is the first quiet one");
  }));

Deno.test("RecordSweep ends its passes while rows come faster than it reads", () =>
  withSweep(300, async (sweep) => {
    await sweep.open();
    sweep.onPage = async () => {
      const first = sweep.rows.size;
      for (let at = first; at < first + 300; at++) sweep.rows.set(`f${at}`, valueOf(at + 1));
      await sweep.database.write(rowStatements([...sweep.rows].slice(first)));
    };
    await sweep.pass();
    assert.equal(sweep.progress, "1 pass over this node's records");
  }));

Deno.test("RecordSweep needs no second whole pass after many writes during the first", () =>
  withSweep(1_000, async (sweep) => {
    const catalog = await sweep.open();
    const known = [...sweep.rows].map(([name, value]) => ({ key: keyOf(name), value }));
    for (const half of [known.slice(0, 500), known.slice(500)]) await catalog.merge(half);
    const written = new WrittenRows();
    sweep.written = () => written.take();
    const note = (name: string, value: Value | null) => {
      const row = { key: registerKey(keyOf(name)), promised: null, accepted: null, value };
      written.note([{ kind: "row", slot: asSlot(0), row }]);
    };
    sweep.rows.set("lacked", valueOf(7));
    let pages = 0;
    sweep.onPage = () => {
      if (pages++ === 0) note("lacked", valueOf(7));
      for (let at = 0; at < writtenRowsMax / 2; at++) note(`promised ${pages} ${at}`, null);
      sweep.wait(2_000);
    };
    await sweep.pass(new Set(["lacked"]));
    assert.ok(pages > 2, "more rows were written than the node remembers");
    // Only a whole pass would find this row.
    await sweep.database.write(rowStatements([["f0", valueOf(98)]]));
    sweep.rows.set("f0", valueOf(98));
    sweep.onPage = () => undefined;
    for (let turn = 0; turn < 3; turn++) await sweep.pass();
    assert.deepEqual([roundOf(catalog, "lacked"), roundOf(catalog, "f0")], [7, 1]);
  }));

Deno.test("RecordSweep goes on where the last run stopped, and only then", () =>
  inFolder((folder) =>
    withSweep(3, async (sweep) => {
      const file = (run: string, last: string) =>
        openSweepFile({ folder, run, last: { run: last, isSameBoot: false } });
      await sweep.open(await file("a 1", "a 0"));
      const write = await afterWholePass(sweep);
      await write("f0", valueOf(98), { isNoted: false });
      await write("f1", valueOf(99));
      await sweep.save();

      const second = await sweep.open(await file("a 2", "a 1"));
      await sweep.pass();
      assert.deepEqual([roundOf(second, "f0"), roundOf(second, "f1")], [1, 99], "no whole pass");

      const later = await sweep.open(await file("a 4", "a 3"));
      await sweep.pass();
      assert.equal(roundOf(later, "f0"), 98, "another run came in between");
    })
  ));

Deno.test("the sweep's file remembers a drop of tombstones until the clock is behind it", () =>
  inFolder(async (folder) => {
    const open = (run: number) =>
      openSweepFile({ folder, run: `a ${run}`, last: { run: `a ${run - 1}`, isSameBoot: false } });
    const savedTime = () => JSON.parse(Deno.readTextFileSync(`${folder}/sweep.json`)).expiredAt;
    await (await open(1)).write([], 5);
    await (await open(2)).write([], 0);
    assert.deepEqual([(await open(3)).rows, savedTime()], [[], 5]);
    await withSweep(1, async (sweep) => {
      const catalog = await sweep.open(await open(3));
      await afterWholePass(sweep);
      Object.defineProperty(catalog, "expiredAt", { value: Date.now() + dayMs });
      await sweep.save();
    });
    assert.ok(savedTime() > Date.now());
    assert.equal((await open(4)).rows, undefined);
  }));

Deno.test("the sweep trims the vote log to the registers that the catalog lacks", async () => {
  await withSweep(20, async (sweep) => {
    const logged = () =>
      readVotePage(sweep.database, { after: 0, limit: 100 }).rows.map(({ key }) => key);
    await sweep.open();
    await sweep.pass(new Set(["f3"]));
    assert.equal(logged().length, 20);
    await sweep.pass(new Set(["f3"]));
    assert.deepEqual(logged(), [registerKey(keyOf("f3"))]);
    sweep.isDiskFull = true;
    await sweep.pass();
    await sweep.pass();
    assert.equal(logged().length, 1, "the log is not trimmed on a full disk");
    sweep.isDiskFull = false;
    await sweep.pass();
    assert.deepEqual(logged(), []);
  });
});

Deno.test("RecordSweep reads an expired tombstone only if the catalog still has the file", () =>
  withSweep(0, async (sweep) => {
    const value = { ...valueOf(2), deleted: true, stamp: [Date.now() - 31 * dayMs, 0] };
    for (const name of ["forgotten", "listed"]) {
      sweep.rows.set(name, value);
      const key = registerKey(keyOf(name));
      const row = { key, promised: null, accepted: value.version, value };
      const slot = ringPlacement.slotOf(key);
      await sweep.database.write(registerStatements([{ kind: "row", slot, row }]));
    }
    const catalog = await sweep.open();
    await catalog.merge([{ key: keyOf("listed"), value: valueOf(1) }]);
    await sweep.pass();
    assert.equal(catalog.count("file"), 0);
    assert.deepEqual(sweep.settledKeys, []);
  }));
