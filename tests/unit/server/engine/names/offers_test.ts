// Records of an ended chain reach the present one, or stay until they do.

import assert from "node:assert/strict";
import { Offers } from "../../../../../server/engine/names/offers.ts";
import { asLineage, asNodeId, asSlot } from "../../../../../shared/base/ids.ts";
import type { Change } from "../../../../../shared/cluster/consensus/consensus_port.ts";
import { judge } from "../../../../../shared/cluster/consensus/operation.ts";
import { registerKey } from "../../../../../shared/cluster/consensus/register_key.ts";
import type { RecordKey, Value } from "../../../../../shared/cluster/consensus/value.ts";
import { consensusMigrations } from "../../../../../server/engine/cluster/consensus/consensus_tables.ts";
import {
  catalogMigrations,
  putCatalogLineage,
} from "../../../../../server/engine/names/catalog_table.ts";
import { openDatabase } from "../../../../../server/platform/disk/database.ts";
import { putOffer, setAside } from "../../../../../server/engine/cluster/consensus/offer_table.ts";
import { registerStatements } from "../../../../../server/engine/cluster/consensus/register_statements.ts";

const ballot = [1, 1, asNodeId("n"), 1] as const;
const [old, present] = ["a", "b"].map((digit) => asLineage(digit.repeat(64)));
const keyOf = (name: string): RecordKey => ({ kind: "file", name });

function valueOf(stampMs: number): Value {
  const stamp = [stampMs, 0] as const;
  return {
    version: ballot,
    n: 1,
    stamp,
    deleted: false,
    recent: [ballot],
    body: new Uint8Array(1),
  };
}

Deno.test("Offers offers each record until its outcome is known, unless the pool has it", async () => {
  const folder = await Deno.makeTempDir();
  const migrations = [catalogMigrations, ...consensusMigrations];
  const database = await openDatabase({ path: `${folder}/test.sqlite`, migrations });
  try {
    const rows = ["fresh", "newer", "silent", "copied"].map((name) => ({
      key: registerKey(keyOf(name)),
      promised: null,
      accepted: ballot,
      value: valueOf(5),
    }));
    await database.write([
      ...rows.flatMap((row) => registerStatements([{ kind: "row", slot: asSlot(1), row }])),
      ...setAside({ late: false }),
      ...(old === undefined ? [] : [putCatalogLineage(old)]),
    ]);
    const registers = new Map<string, Value>([["newer", valueOf(9)]]);
    const asked: string[] = [];
    let answers = false;
    const operate = (key: RecordKey, change: Change) => {
      asked.push(key.name);
      if (key.name === "silent" && !answers) return Promise.resolve({ kind: "unknown" } as const);
      const found = registers.get(key.name) ?? null;
      const verdict = judge(change, found, { mine: [], least: undefined, ballot });
      assert.ok(verdict.kind === "accept");
      if (verdict.next !== null) registers.set(key.name, verdict.next);
      return Promise.resolve(verdict.outcome);
    };
    const offers = new Offers({
      database,
      operate,
      part: 0.5,
      lineage: () => present,
      now: () => 0,
      wallNow: () => 9,
      offering: () => [],
      mayOffer: () => true,
      ask: () => Promise.reject(new Error("nobody is there")),
      hasFeature: () => true,
      onSecondName: () => undefined,
      catalog: {
        getAny: (key) => key.name === "copied" ? { key, value: valueOf(5) } : undefined,
      },
    });
    const { step } = offers.worker();
    const turn = async () => {
      for (let more = true; more;) ({ more } = await step(AbortSignal.timeout(60_000)));
    };
    // The catalog still copies the old chain here, so its entries prove nothing.
    await turn();
    assert.deepEqual([...new Set(asked)].toSorted(), ["copied", "fresh", "newer", "silent"]);
    assert.equal(registers.get("fresh")?.stamp[0], 5);
    assert.equal(registers.get("newer")?.stamp[0], 9);
    assert.equal(offers.done(), false);
    answers = true;
    await turn();
    assert.equal(registers.get("silent")?.stamp[0], 5);
    assert.equal(offers.done(), true);
    if (present !== undefined) {
      await database.write([...setAside({ late: false }), putCatalogLineage(present)]);
    }
    asked.length = 0;
    await turn();
    assert.deepEqual(asked.toSorted(), ["fresh", "newer", "silent"]);
    assert.equal(offers.done(), true);
  } finally {
    await database.stop();
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("no name is missing while a member that may offer it does not answer", async () => {
  const folder = await Deno.makeTempDir();
  const migrations = [catalogMigrations, ...consensusMigrations];
  const database = await openDatabase({ path: `${folder}/test.sqlite`, migrations });
  const [empty, silent] = ["empty", "silent"].map(asNodeId);
  const { stamp, body } = valueOf(5);
  let offering = [empty, silent].flatMap((id) => id ?? []);
  let isSilent = true;
  let asked = 0;
  let found: Value | undefined;
  try {
    const offers = new Offers({
      database,
      part: 0,
      lineage: () => present,
      offering: () => offering,
      mayOffer: () => true,
      now: () => asked * 1_000,
      wallNow: () => 9,
      hasFeature: () => true,
      onSecondName: () => undefined,
      ask: (peer) => {
        asked += 1;
        if (peer === empty) return Promise.resolve(undefined);
        return isSilent
          ? Promise.reject(new Error("away"))
          : Promise.resolve({ stamp, deleted: false, body });
      },
      operate: (_, change) => {
        if (change.kind === "edit") found = valueOf(5);
        return Promise.resolve({ kind: "ok", value: found, version: undefined });
      },
      catalog: { getAny: () => undefined },
    });
    const get = () => offers.operate(keyOf("a"), { kind: "get" });
    assert.equal((await get()).kind, "no_quorum");
    offering = offering.slice(0, 1); // the silent one is dead
    assert.deepEqual(await get(), { kind: "ok", value: undefined, version: undefined });
    offering = [empty, silent].flatMap((id) => id ?? []);
    const waiting = get();
    isSilent = false; // it is asked again
    assert.deepEqual(await waiting, { kind: "ok", value: valueOf(5), version: undefined });
  } finally {
    await database.stop();
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("an offer from the future gets today's stamp, and replaces nothing", async () => {
  const folder = await Deno.makeTempDir();
  const migrations = [catalogMigrations, ...consensusMigrations];
  const database = await openDatabase({ path: `${folder}/test.sqlite`, migrations });
  const today = Date.UTC(2026, 0);
  const ahead = { ...valueOf(Date.UTC(2027, 0)), content: new Uint8Array([7]) };
  const deleted = { ...valueOf(today - 1), deleted: true };
  const registers = new Map([["deleted", deleted], ["bare", valueOf(today - 1)]]);
  const keys = ["absent", "deleted", "bare"].map((name) => ({ kind: "key", name } as const));
  try {
    await database.write(keys.map((key) => putOffer(registerKey(key), ahead)));
    const offers = new Offers({
      database,
      part: 0,
      lineage: () => present,
      offering: () => [],
      mayOffer: () => true,
      now: () => 0,
      wallNow: () => today,
      hasFeature: () => true,
      onSecondName: () => undefined,
      ask: () => Promise.reject(new Error("nobody is there")),
      operate: ({ name }, change) => {
        const attempts = { mine: [], least: undefined, ballot };
        const verdict = judge(change, registers.get(name) ?? null, attempts);
        assert.ok(verdict.kind === "accept");
        if (verdict.next !== null) registers.set(name, verdict.next);
        return Promise.resolve(verdict.outcome);
      },
      catalog: { getAny: () => undefined },
    });
    for (const key of keys) await offers.operate(key, { kind: "get" });
    assert.deepEqual(registers.get("absent")?.stamp, [today, 0]);
    assert.deepEqual(registers.get("deleted"), deleted);
    assert.deepEqual([...registers.get("bare")?.content ?? []], [7]);
  } finally {
    await database.stop();
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("a record is offered only once the pool has enabled its feature", async () => {
  const folder = await Deno.makeTempDir();
  const migrations = [catalogMigrations, ...consensusMigrations];
  const database = await openDatabase({ path: `${folder}/test.sqlite`, migrations });
  try {
    const user = ".skyring/secret/people/users/alice";
    const stored = [user, "plain"].flatMap((name) => {
      const key = registerKey(keyOf(name));
      const row = { key, promised: null, accepted: ballot, value: valueOf(5) };
      return registerStatements([{ kind: "row", slot: asSlot(1), row }]);
    });
    await database.write([...stored, ...setAside({ late: false })]);
    const [written, features] = [new Set<string>(), new Set<string>()];
    const offers = new Offers({
      database,
      operate(key, change) {
        written.add(key.name);
        const verdict = judge(change, null, { mine: [], least: undefined, ballot });
        assert.ok(verdict.kind === "accept");
        return Promise.resolve(verdict.outcome);
      },
      part: 0,
      lineage: () => present,
      now: () => 0,
      wallNow: () => 9,
      offering: () => [],
      mayOffer: () => true,
      ask: () => Promise.reject(new Error("nobody is there")),
      hasFeature: (name) => features.has(name),
      onSecondName: () => undefined,
      catalog: { getAny: () => undefined },
    });
    const { step } = offers.worker();
    const turns = async () => {
      for (let turn = 0; turn < 6; turn++) await step(AbortSignal.timeout(60_000));
    };
    await turns();
    assert.equal((await offers.operate(keyOf(user), { kind: "get" })).kind, "no_quorum");
    assert.deepEqual([[...written], offers.done()], [["plain"], false]);
    features.add("accounts");
    await turns();
    assert.deepEqual([[...written], offers.done()], [["plain", user], true]);
  } finally {
    await database.stop();
    await Deno.remove(folder, { recursive: true });
  }
});
