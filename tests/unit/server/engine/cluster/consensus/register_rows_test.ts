// Register rows and the roster table in a real database.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { asNodeId, asSlot } from "../../../../../../shared/base/ids.ts";
import type {
  ConsensusWrite,
  RegisterRow,
  SlotState,
} from "../../../../../../shared/cluster/consensus/consensus_port.ts";
import type { Ballot, Value } from "../../../../../../shared/cluster/consensus/value.ts";
import { foundingRoster } from "../../../../../../shared/cluster/consensus/roster_change.ts";
import type { Roster } from "../../../../../../shared/cluster/ring/roster.ts";
import { encodeValue } from "../../../../../../shared/cluster/consensus/value_codec.ts";
import { encodeRoster } from "../../../../../../shared/cluster/consensus/roster_codec.ts";
import { consensusMigrations } from "../../../../../../server/engine/cluster/consensus/consensus_tables.ts";
import { catalogMigrations } from "../../../../../../server/engine/names/catalog_table.ts";
import {
  type Database,
  openDatabase,
  type SqlValue,
} from "../../../../../../server/platform/disk/database.ts";
import {
  dropOffer,
  readOffers,
  someOffer,
} from "../../../../../../server/engine/cluster/consensus/offer_table.ts";
import { ballotBytes } from "../../../../../../server/engine/cluster/consensus/ballot_bytes.ts";
import { createRegisterTable } from "../../../../../../server/engine/cluster/consensus/register_rows.ts";
import {
  joins,
  registerStatements,
  type RegisterWrite,
} from "../../../../../../server/engine/cluster/consensus/register_statements.ts";
import { ringPlacement } from "../../../../../../server/engine/cluster/consensus/ring_placement.ts";
import {
  checkStarts,
  countStart,
  forgetConsensus,
  loadConsensus,
  rosterStatements,
  startsSeen,
} from "../../../../../../server/engine/cluster/consensus/roster_table.ts";
import { tempFolder } from "../../../../../temp_folder.ts";
import { recordOfHistory } from "../../../../../record_bytes.ts";

const slot = asSlot(5);
const ballot = (round: number): Ballot => [1, round, asNodeId("A"), 1];
const body = new Uint8Array([7]);

function value(round: number, deleted = false): Value {
  return {
    version: ballot(round),
    n: 1,
    stamp: [round * 1_000, 0],
    deleted,
    recent: [ballot(round)],
    body: deleted ? new Uint8Array(0) : body,
  };
}

function row(key: string, round: number): RegisterRow {
  return { key, promised: ballot(round), accepted: ballot(round), value: value(round) };
}

function roster(): Roster {
  return foundingRoster({
    founder: asNodeId("A"),
    foundedAt: 1,
    salt: "0".repeat(32),
    capacity: 1,
    zone: "z",
  });
}

const key = (text: string) => new TextEncoder().encode(text);

async function withDatabase(test: (database: Database) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir();
  const path = join(folder, "test.sqlite");
  const migrations = [catalogMigrations, ...consensusMigrations];
  const database = await openDatabase({ path, migrations });
  try {
    await test(database);
  } finally {
    await database.stop();
    await Deno.remove(folder, { recursive: true });
  }
}

const write = (database: Database, ...writes: readonly RegisterWrite[]) =>
  database.write(writes.flatMap((one) => registerStatements([one])));

Deno.test("createRegisterTable() shows rows and floors before they are durable", async () => {
  await withDatabase(async (database) => {
    const table = createRegisterTable(database);
    const { rows } = table;
    await write(database, { kind: "row", slot, row: row("key\0b", 1) });
    const step: readonly ConsensusWrite[] = [
      { kind: "row", slot, row: row("key\0a", 2) },
      { kind: "drop row", slot, key: "key\0b" },
      { kind: "floor", slot, floor: ballot(9) },
    ];
    table.show(step, 1);
    assert.deepEqual(rows.get(slot, "key\0a"), row("key\0a", 2));
    assert.equal(rows.get(slot, "key\0b"), undefined);
    assert.deepEqual(rows.scan(slot, { after: "", limit: 9 }), [row("key\0a", 2)]);
    assert.deepEqual(rows.floor(slot), ballot(9));
    await write(database, ...step as readonly RegisterWrite[]);
    table.settled(1);
    assert.deepEqual(rows.get(slot, "key\0a"), row("key\0a", 2));
    assert.equal(rows.get(slot, "key\0b"), undefined);
    assert.deepEqual(rows.floor(slot), ballot(9));
  });
});

Deno.test("isInMemory() is true only if a vote needs no query", async () => {
  await withDatabase(async (database) => {
    const [stored, absent] = ["key\0a", "key\0b"];
    const slot = ringPlacement.slotOf(stored);
    await write(database, { kind: "row", slot, row: row(stored, 1) });
    const table = createRegisterTable(database);
    const inMemory = () => [stored, absent].map(table.isInMemory);
    assert.deepEqual(inMemory(), [false, false]);
    table.rows.floor(slot);
    assert.deepEqual(inMemory(), [false, true]);
    table.rows.get(slot, stored);
    assert.deepEqual(inMemory(), [true, true]);
    table.show([{ kind: "install", slot }], 1);
    assert.deepEqual(inMemory(), [false, false]);
  });
});

Deno.test("no register counts as absent after a flip in the header of an index entry", async () => {
  await using folder = await tempFolder();
  const options = { path: join(folder.path, "test.sqlite"), migrations: consensusMigrations };
  const rows = Array.from({ length: 9 }, (_, at) => row(`key\0name ${at}`, 1))
    .map((row) => ({ kind: "row", slot: ringPlacement.slotOf(row.key), row } as const))
    .sort((one, other) => one.slot - other.slot);
  const filled = await openDatabase(options);
  await write(filled, ...rows);
  const sql = "SELECT rootpage FROM sqlite_schema WHERE name = 'sqlite_autoindex_register_row_1'";
  const { rootpage } = filled.readOne(sql);
  await filled.stop();
  const intact = Buffer.from(Deno.readFileSync(options.path));
  // A search tries the middle entry first. Its header has a size and three types.
  const header = intact.indexOf(rows[4].row.key, (rootpage - 1) * 4_096) - 6;
  for (const [at, bit] of [[0, 4], [2, 32]]) {
    Deno.writeFileSync(
      options.path,
      Uint8Array.from(intact).with(header + at, intact[header + at] ^ bit),
    );
    const database = await openDatabase(options);
    const table = createRegisterTable(database);
    const absent = rows.filter(({ slot, row }) => table.rows.get(slot, row.key) === undefined);
    await database.stop();
    assert.deepEqual(absent, []);
  }
});

Deno.test("createRegisterTable() forgets the rows of a slot when the slot is dropped", async () => {
  await withDatabase(async (database) => {
    const old: RegisterWrite = { kind: "row", slot, row: row("key\0a", 1) };
    const drop: RegisterWrite = { kind: "drop slot", slot };
    await write(database, old);
    const table = createRegisterTable(database);
    const { rows } = table;
    assert.deepEqual(rows.get(slot, "key\0a"), old.row);
    table.show([old, drop], 1);
    rows.get(slot, "key\0a");
    await write(database, old, drop);
    table.settled(1);
    assert.equal(rows.get(slot, "key\0a"), undefined);
    table.show([old], 2);
    table.show([drop], 3);
    await write(database, old, drop);
    table.settled(3);
    assert.equal(rows.get(slot, "key\0a"), undefined);
  });
});

Deno.test("occupied() names slots with stored and with pending rows, and no bare ones", async () => {
  await withDatabase(async (database) => {
    const table = createRegisterTable(database);
    const [pending, bare] = [asSlot(6), asSlot(7)];
    await write(database, { kind: "row", slot, row: row("key\0a", 1) });
    table.show([{ kind: "row", slot: pending, row: row("key\0b", 1) }], 1);
    const found = table.rows.occupied([slot, pending, bare]);
    assert.deepEqual([slot, pending, bare].map((one) => found.has(one)), [true, true, false]);
    table.show([{ kind: "end", last: roster(), late: false }], 2);
    assert.equal(table.rows.occupied([slot, pending, bare]).size, 0);
  });
});

Deno.test("createRegisterTable() pages every key once while rows come and go", async () => {
  await withDatabase(async (database) => {
    const table = createRegisterTable(database);
    const keys = Array.from({ length: 30 }, (_, n) => `key\0é${String(n).padStart(2, "0")}`);
    await write(
      database,
      ...keys.filter((_, n) => n % 2 === 0).map((key): RegisterWrite => ({
        kind: "row",
        slot,
        row: row(key, 1),
      })),
    );
    const pending = keys.flatMap((key, n): ConsensusWrite[] => {
      if (n % 2 === 1) return [{ kind: "row", slot, row: row(key, 1) }];
      return n >= 4 && n < 24 ? [{ kind: "drop row", slot, key }] : [];
    });
    table.show(pending, 1);
    const expected = keys.filter((_, n) => n % 2 === 1 || n < 4 || n >= 24);
    for (const limit of [1, 3, 7, 100]) {
      const seen: string[] = [];
      for (let after = "";;) {
        const page = table.rows.scan(slot, { after, limit });
        seen.push(...page.map(({ key }) => key));
        after = seen[seen.length - 1] ?? after;
        if (page.length < limit) break;
      }
      assert.deepEqual(seen, expected, `limit ${limit}`);
    }
  });
});

Deno.test("install keeps the greater staged ballot", async () => {
  await withDatabase(async (database) => {
    const { rows } = createRegisterTable(database);
    const staged = (key: string, round: number) => ({
      key,
      accepted: ballot(round),
      value: value(round),
    });
    await write(
      database,
      { kind: "row", slot, row: row("old", 50) },
      { kind: "floor", slot, floor: ballot(60) },
      {
        kind: "stage",
        slot,
        rows: [staged("x", 2), staged("y", 300), staged("z", 7)],
      },
      { kind: "stage", slot, rows: [staged("x", 3), staged("y", 4)] },
      { kind: "stage", slot, rows: [staged("z", 5)] },
      { kind: "install", slot },
    );
    const found = rows.scan(slot, { after: "", limit: 9 });
    assert.deepEqual(found, [row("x", 3), row("y", 300), row("z", 7)]);
    assert.equal(rows.floor(slot), null);
    await write(database, { kind: "install", slot });
    assert.equal(rows.empty(), true);
  });
});

Deno.test("rows of former deciders complete staged copies of the same version alone", async () => {
  await withDatabase(async (database) => {
    const { rows } = createRegisterTable(database);
    const copy = (key: string, round: number) => ({
      key,
      accepted: ballot(round),
      value: value(round),
    });
    const whole = (key: string, round: number) => ({
      key,
      accepted: ballot(900),
      value: { ...value(round), content: body },
    });
    await write(
      database,
      { kind: "stage", slot, rows: [copy("same", 2), copy("later", 3)] },
      {
        kind: "stage",
        slot,
        completes: true,
        rows: [whole("same", 2), whole("later", 2), whole("deleted long ago", 1)],
      },
      { kind: "install", slot },
    );
    const found = rows.scan(slot, { after: "", limit: 9 });
    const same = { ...row("same", 2), value: { ...value(2), content: body } };
    assert.deepEqual(found, [row("later", 3), same]);
  });
});

Deno.test("registerStatements() drops a run of slots in one go, and no other", async () => {
  await withDatabase(async (database) => {
    const slots = [1, 2, 3].map(asSlot);
    for (const one of slots) {
      await write(database, { kind: "row", slot: one, row: row(`k${one}`, 1) });
    }
    const drops = slots.slice(0, 2).map((one): RegisterWrite => ({ kind: "drop slot", slot: one }));
    const drop = { kind: "drop slot", slot } as const;
    assert.equal(joins(drop, { kind: "install", slot }), false);
    await database.write(registerStatements(drops));
    const { rows } = createRegisterTable(database);
    assert.deepEqual([...rows.occupied(slots)], [3]);
  });
});

Deno.test("removable() pages through empty rows and old tombstones, and no others", async () => {
  await withDatabase(async (database) => {
    const { rows } = createRegisterTable(database);
    const { body } = recordOfHistory([{ kind: "marker", writtenAt: 1 }]);
    const tomb = (key: string, round: number) => ({
      ...row(key, round),
      value: value(round, true),
    });
    await write(
      database,
      { kind: "row", slot, row: row("live", 1) },
      { kind: "row", slot, row: tomb("old", 1) },
      { kind: "row", slot, row: tomb("equally old", 1) },
      { kind: "row", slot, row: tomb("young", 9) },
      { kind: "row", slot, row: row("promise", 1), isPromise: true },
      { kind: "row", slot, row: { ...row("absent", 1), value: null } },
      { kind: "row", slot, row: { ...row("versions", 1), value: { ...value(1, true), body } } },
    );
    const all = rows.removable({ beforeMs: 5_000, after: undefined, limit: 9 });
    assert.deepEqual(all.map(({ key }) => key), ["promise", "absent", "old", "equally old"]);
    for (const [index, { position }] of all.entries()) {
      const page = rows.removable({ beforeMs: 5_000, after: position, limit: 2 });
      assert.deepEqual(page, all.slice(index + 1, index + 3));
    }
  });
});

Deno.test("loadConsensus() finds what was written, and nothing after it was forgotten", async () => {
  await withDatabase(async (database) => {
    const founding = roster();
    const slots = (state: SlotState, ...numbers: number[]) =>
      rosterStatements({ kind: "slots", state, slots: numbers.map(asSlot) });
    const state = { promised: [1, asNodeId("A"), 1] as const, accepted: null };
    await database.write([
      ...rosterStatements({ kind: "node", leaving: true }),
      ...rosterStatements({ kind: "roster", roster: founding }),
      ...rosterStatements({ kind: "council", state }),
      ...slots({ kind: "answering", sole: true }, 1, 2, 3),
      ...slots({ kind: "held", through: 7 }, 2),
      ...slots({ kind: "none" }, 3),
    ]);
    assert.deepEqual(loadConsensus(database), {
      leaving: true,
      council: state,
      rosters: [founding],
      ended: [],
      slots: [
        { slot: asSlot(1), state: { kind: "answering", sole: true } },
        { slot: asSlot(2), state: { kind: "held", through: 7 } },
      ],
    });
    await forgetConsensus(database);
    assert.deepEqual(loadConsensus(database).rosters, []);
  });
});

Deno.test("a chain that ends is gone at once, and what it held is offered", async () => {
  await withDatabase(async (database) => {
    const table = createRegisterTable(database);
    const key = "file\0name";
    await write(database, { kind: "row", slot, row: row(key, 1) });
    const fields = "(kind, name, point, id, version, n, stamp_ms, stamp_counter, deleted, recent," +
      " body)";
    const sql = `INSERT INTO catalog ${fields} VALUES
      ('file', 'name', 1, x'01', x'', 1, 7000, 3, 0, x'', x'07')`;
    await database.write([{ sql, params: [] }]);
    const last = roster();
    const step: ConsensusWrite = { kind: "end", last, late: false };
    table.show([{ kind: "row", slot, row: row("file\0late", 2) }], 1);
    table.show([step], 2);
    assert.equal(table.rows.empty(), true);
    assert.equal(table.rows.get(slot, key), undefined);
    table.show([{ kind: "row", slot, row: row("file\0next", 3) }], 3);
    await database.write(rosterStatements(step));
    table.settled(2);
    assert.deepEqual(table.rows.scan(slot, { after: "", limit: 9 }), [row("file\0next", 3)]);
    assert.deepEqual(loadConsensus(database).ended, [last]);
    const offers = readOffers(database, { after: "", limit: 9 });
    const copied = { stamp: [7_000, 3], deleted: false, body };
    assert.deepEqual(offers, [{ key, values: [value(1), copied], last: 2 }]);
    assert.equal(someOffer(database, 1), key);
    await database.write([dropOffer({ key, last: 2 })]);
    assert.equal(someOffer(database, 0), undefined);
  });
});

Deno.test("an old database with two chains becomes one with the live chain, and offers", async () => {
  await using temp = await tempFolder();
  const folder = temp.path;
  const path = join(folder, "test.sqlite");
  const old = await openDatabase({
    path,
    migrations: [catalogMigrations, ...consensusMigrations.slice(0, 2)],
  });
  const insert = (table: string, ...values: SqlValue[]) => ({
    sql: `INSERT INTO ${table} VALUES (${values.map(() => "?").join()})`,
    params: values,
  });
  const encoded = (round: number) => encodeValue(value(round));
  const [first, second] = [roster(), { ...roster(), epoch: 2 }];
  await old.write([
    { sql: "UPDATE agreement_node SET boot = 4, lane = 1", params: [] },
    insert("roster", 0, 1, encodeRoster(first)),
    insert("roster", 0, 2, encodeRoster({ ...second, into: first.lineage })),
    insert("roster", 1, 2, encodeRoster(second)),
    insert("slot_state", 0, 5, 1, 0, 1),
    insert("slot_state", 1, 5, 2, 0, 1),
    insert("register_row", 0, 5, key("old"), null, ballotBytes(ballot(1)), encoded(1), null),
    insert("register_row", 1, 5, key("new"), null, ballotBytes(ballot(2)), encoded(2), null),
    insert("register_floor", 1, 5, ballotBytes(ballot(9))),
  ]);
  await old.stop();
  const migrations = [catalogMigrations, ...consensusMigrations];
  const database = await openDatabase({ path, migrations });
  const { rows } = createRegisterTable(database);
  const kept = { key: "new", promised: null, accepted: ballot(2), value: value(2) };
  assert.deepEqual(rows.scan(slot, { after: "", limit: 9 }), [kept]);
  assert.deepEqual(rows.floor(slot), ballot(9));
  assert.deepEqual(loadConsensus(database), {
    leaving: false,
    council: null,
    rosters: [second],
    slots: [{ slot, state: { kind: "answering", sole: false } }],
    ended: [{ ...second, into: first.lineage }],
  });
  assert.equal(startsSeen(database), 4);
  const offers = readOffers(database, { after: "", limit: 9 });
  assert.deepEqual(offers, [{ key: "old", values: [value(1)], last: 1 }]);
  await database.stop();
});

Deno.test("checkStarts() wants a new identity when the database saw fewer starts", async () => {
  await withDatabase(async (database) => {
    assert.equal(checkStarts(database, 0), "same");
    assert.equal(checkStarts(database, 1), "new identity");
    await countStart(database, 3);
    assert.equal(checkStarts(database, 3), "same");
    assert.equal(checkStarts(database, 2), "same");
    assert.equal(checkStarts(database, 4), "new identity");
  });
});
