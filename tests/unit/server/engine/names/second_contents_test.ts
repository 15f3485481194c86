// In a pool of two, the catalog of the member that does not decide gets the small values of keys.

import assert from "node:assert/strict";
import { registerStatements } from "../../../../../server/engine/cluster/consensus/register_statements.ts";
import { ringPlacement } from "../../../../../server/engine/cluster/consensus/ring_placement.ts";
import { consensusMigrations } from "../../../../../server/engine/cluster/consensus/consensus_tables.ts";
import { Catalog } from "../../../../../server/engine/names/catalog.ts";
import {
  catalogMigrations,
  hasContents,
} from "../../../../../server/engine/names/catalog_table.ts";
import {
  createSecondContents,
  type SecondContents,
} from "../../../../../server/engine/names/second_contents.ts";
import { type Database, openDatabase } from "../../../../../server/platform/disk/database.ts";
import type { StepReport } from "../../../../../server/platform/work/workers.ts";
import { asCid, asLineage, asNodeId } from "../../../../../shared/base/ids.ts";
import type { ConsensusStatus } from "../../../../../shared/cluster/consensus/consensus_port.ts";
import { registerKey } from "../../../../../shared/cluster/consensus/register_key.ts";
import type { Value } from "../../../../../shared/cluster/consensus/value.ts";
import { encodeKeyRecord, keyOf } from "../../../../../shared/names/key_record.ts";
import type { Roster } from "../../../../../shared/cluster/ring/roster.ts";

const [elder, self, third] = [asNodeId("a"), asNodeId("b"), asNodeId("c")];
const root = asCid("bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku");

function rosterOf(epoch: number, ids: readonly (typeof self)[]): Roster {
  return {
    lineage: asLineage("ab".repeat(32)),
    epoch,
    council: [elder],
    lost: [],
    members: ids.map((id) => ({ id, since: 1, capacity: 2 ** 40, zone: "z" })),
  } as unknown as Roster;
}

function valueOf(round: number, text: string, isBlocks = false): Value {
  const version = [1, round, elder, 1] as const;
  const blocks = isBlocks ? { blocks: { root, replicas: 3 } } : {};
  return {
    version,
    n: 1,
    stamp: [Date.now(), 0],
    deleted: false,
    recent: [version],
    body: encodeKeyRecord({ type: "text/plain", size: text.length, ...blocks }),
    ...(isBlocks ? {} : { content: new TextEncoder().encode(text) }),
  };
}

const migrations = [catalogMigrations, ...consensusMigrations];

/** Runs `play` with a loop over a new catalog. `roster` and `read` may change meanwhile. */
async function withLoop(
  play: (loop: {
    readonly database: Database;
    readonly catalog: Catalog;
    readonly contents: SecondContents;
    readonly pool: Pool;
    /** The epochs under which everything was here. */
    readonly whole: readonly number[];
    readonly step: () => Promise<StepReport>;
  }) => Promise<void>,
): Promise<void> {
  const folder = await Deno.makeTempDir();
  const database = await openDatabase({ path: `${folder}/skyring.db`, migrations });
  const catalog = await Catalog.open({ database, tombstoneAgeMs: Infinity, now: Date.now });
  const pool: Pool = { roster: rosterOf(4, [elder, self]), read: () => assert.fail("not read") };
  const whole: number[] = [];
  const contents = createSecondContents({
    database,
    catalog,
    self,
    fresh: () => Promise.resolve(true),
    consensus: {
      roster: () => pool.roster,
      status: () => {
        const { roster } = pool;
        return { roster, member: true, settledEpoch: roster.epoch } as ConsensusStatus;
      },
      copied: (epoch) => void whole.push(epoch),
    },
    read: async ({ name }) => {
      const { value, stale = false } = await pool.read(name);
      return { value, last: value, stale, requests: [] };
    },
  });
  try {
    const { signal } = new AbortController();
    await play({
      database,
      catalog,
      contents,
      pool,
      whole,
      step: () => contents.worker.step(signal),
    });
  } finally {
    await database.stop();
    await Deno.remove(folder, { recursive: true });
  }
}

interface Pool {
  roster: Roster;
  read: (name: string) => Answer | Promise<Answer>;
}

interface Answer {
  readonly value: Value | undefined;
  readonly stale?: boolean;
}

const headOf = (name: string, { content: _, ...value }: Value) => ({ key: keyOf(name), value });

Deno.test("the second member copies what its catalog lacks, and says when nothing is missing", () =>
  withLoop(async ({ database, catalog, contents, pool, whole, step }) => {
    const registers = new Map([
      ["own", valueOf(1, "own")],
      ["missed", valueOf(1, "missed")],
      ["large", valueOf(1, "large", true)],
    ]);
    const merge = () => catalog.merge([...registers].map(([name, value]) => headOf(name, value)));
    let isAway = true;
    const read: string[] = [];
    pool.read = (name) => {
      read.push(name);
      return { value: registers.get(name), stale: isAway };
    };
    const rest = async () => {
      while ((await step()).more);
    };
    const texts = () =>
      [...registers.keys()].map((name) => {
        const { content } = catalog.get(keyOf(name))?.value ?? {};
        return content && new TextDecoder().decode(content);
      });
    const key = registerKey(keyOf("own"));
    const value = registers.get("own") ?? null;
    const version = value?.version ?? null;
    await database.write(registerStatements([{
      kind: "row",
      slot: ringPlacement.slotOf(key),
      row: { key, promised: version, accepted: version, value },
    }]));
    await merge();
    assert.equal(contents.lacking(), undefined, "it has not looked yet");
    await rest();
    assert.deepEqual([whole, texts()], [[], ["own", undefined, undefined]]);
    assert.equal(contents.lacking(), 1);
    isAway = false;
    await rest();
    await rest();
    assert.deepEqual([whole, texts()], [[4], ["own", "missed", undefined]]);
    assert.equal(contents.lacking(), 0);
    assert.deepEqual(read, ["missed", "missed"], "its own register has the other one");
    registers.set("missed", valueOf(2, "later"));
    await merge();
    await rest();
    assert.deepEqual(texts(), ["own", "later", undefined]);
    pool.roster = rosterOf(5, [elder, self, third]);
    await rest();
    assert.equal(hasContents(database), false, "three registers have them");
  }));

Deno.test("the second copy gets whole while keys change all the time", () =>
  withLoop(async ({ catalog, pool, whole, step }) => {
    let changes = 0;
    const change = async () => {
      changes += 1;
      await catalog.merge([headOf(`key ${changes}`, valueOf(1, "new"))]);
    };
    pool.read = async () => {
      await change();
      return { value: valueOf(1, "new") };
    };
    await change();
    await step();
    assert.deepEqual(whole, [4]);
    await step();
    assert.equal(changes, 3, "only the new key is read");
    assert.ok(catalog.get(keyOf("key 2"))?.value.content);
  }));
