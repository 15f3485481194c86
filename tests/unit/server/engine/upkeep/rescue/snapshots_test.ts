// A snapshot that a restart interrupts resumes, unless the records or its file have changed.

import assert from "node:assert/strict";
import { join } from "node:path";
import { openNodeDisk } from "../../../../../../server/apps/node/base/node_disk.ts";
import { putEntry } from "../../../../../../server/engine/names/catalog_table.ts";
import {
  noFindings,
  readRecordFile,
  recordFilesIn,
} from "../../../../../../server/engine/upkeep/rescue/record_file.ts";
import {
  createSnapshots,
  takeSnapshot,
} from "../../../../../../server/engine/upkeep/rescue/snapshots.ts";
import { registerKey } from "../../../../../../shared/cluster/consensus/register_key.ts";
import { encodeValue } from "../../../../../../shared/cluster/consensus/value_codec.ts";
import { markOf } from "../../../../../../shared/names/catalog_entry.ts";
import { encodeKeyRecord, keyOf } from "../../../../../../shared/names/key_record.ts";
import { unreadLog } from "../../../../../http/test_logs.ts";
import { inFolder } from "../../../../../temp_folder.ts";
import { conditionsWith } from "../../../../../worker_conditions.ts";

/** They fill three pages of the catalog, and three of the registers. */
const names = Array.from({ length: 600 }, (_, at) => `key-${100 + at}`);
const dayMs = 86_400_000;

function statementsFor(name: string) {
  const content = new TextEncoder().encode(name);
  const body = encodeKeyRecord({ type: "text/plain", size: content.length });
  const version = [1, 1, "12D3KooWother", 1];
  const value = { version, n: 1, stamp: [1, 0], deleted: false, recent: [version], body };
  const entry = { key: keyOf(name), value };
  return [putEntry(entry, markOf(entry)), {
    sql: "INSERT INTO register_row (slot, key, value) VALUES (0, ?, ?)",
    params: [new TextEncoder().encode(registerKey(entry.key)), encodeValue({ ...value, content })],
  }];
}

/** Provides a node whose `boot()` starts it a day later, and returns the snapshots' dates. */
function withNode(use) {
  return inFolder(async (folder) => {
    let day = 0;
    const options = { folder, now: () => day * dayMs, log: unreadLog };
    const disk = await openNodeDisk({
      ...options,
      capacityBytes: 2 ** 30,
      onFailed: assert.ifError,
    });
    const task = { position: undefined, savePosition: (next) => task.position = next };
    const sum = new Uint8Array(16);
    async function boot({ stopsAfterOnePage = false, readCleared = () => 0, ...more } = {}) {
      day++;
      const { worker: { step }, takeLast } = createSnapshots({
        ...options,
        database: disk.database,
        members: () => 1,
        conditions: conditionsWith((trouble) => trouble === more.trouble),
        catalog: {
          settled: () => Promise.resolve(),
          onChange: () => undefined,
          fingerprint: () => ({ sum }),
          get cleared() {
            return readCleared();
          },
        },
      });
      task.position &&= JSON.parse(JSON.stringify(task.position));
      if (more.onlyStops) await takeLast();
      else if (!stopsAfterOnePage) await step(new AbortController().signal, false, task);
      else await assert.rejects(step(AbortSignal.abort(), false, task), { name: "AbortError" });
      return recordFilesIn(folder).map(({ at }) => at / dayMs);
    }
    try {
      await disk.database.write(names.flatMap(statementsFor));
      const source = { ...options, database: disk.database };
      await use({ boot, source, task, sum, unfinished: join(folder, "snapshots/unfinished") });
      const findings = noFindings();
      const saved = [...readRecordFile(recordFilesIn(folder)[0].path, findings)];
      assert.deepEqual(saved.map(({ key }) => key.name), [...names, ...names]);
      assert.deepEqual([findings.isWhole, task.position], [true, undefined]);
    } finally {
      await disk.stop();
    }
  });
}

Deno.test("a snapshot resumes after each page, and keeps the date on which it began", () =>
  withNode(async ({ boot, task, unfinished }) => {
    for (const records of [250, 500, 600, 850, 1_100, 1_200]) {
      assert.deepEqual(await boot({ stopsAfterOnePage: true }), []);
      assert.equal(task.position.written.records, records);
      Deno.writeTextFileSync(unfinished, "written after the checkpoint", { append: true });
    }
    assert.deepEqual(await boot(), [1]);
  }));

Deno.test("a snapshot is discarded if the catalog is emptied meanwhile", () =>
  withNode(async ({ boot }) => {
    let cleared = 0;
    assert.deepEqual(await boot({ readCleared: () => cleared++ }), []);
    assert.deepEqual(await boot(), [2]);
  }));

Deno.test("a snapshot ends at the first page after the catalog was emptied, or at its end", () =>
  withNode(async ({ boot }) => {
    // One check comes first, one before each of the six pages, and one after the last.
    for (const intactChecks of [1, 7]) {
      let checks = 0;
      assert.deepEqual(await boot({ readCleared: () => Number(++checks > intactChecks) }), []);
      assert.equal(checks, intactChecks + 1);
    }
    assert.deepEqual(await boot(), [3]);
  }));

Deno.test("a stopping node takes no snapshot of an incomplete catalog", () =>
  withNode(async ({ boot }) => {
    assert.deepEqual(await boot({ onlyStops: true, trouble: "rebuilding" }), []);
    assert.deepEqual(await boot({ onlyStops: true }), [2]);
  }));

Deno.test("a snapshot that runs out of space neither counts as taken nor displaces one", () =>
  withNode(async ({ boot, source }) => {
    await boot();
    let looks = 0;
    const freeBytes = () => looks++ === 0 ? 2 ** 40 : 0;
    assert.equal(await takeSnapshot({ ...source, freeBytes }), undefined);
    assert.equal(recordFilesIn(source.folder).length, 1);
  }));

const changes = {
  "a record has changed": ({ sum }) => sum.fill(1),
  "its file is missing": ({ unfinished }) => Deno.removeSync(unfinished),
  "its file is too short": ({ unfinished }) => Deno.truncateSync(unfinished, 5_000),
  "its file has a hole": ({ unfinished }) =>
    Deno.writeFileSync(unfinished, Deno.readFileSync(unfinished).fill(0, 4_096, 8_192)),
  "its position is invalid": ({ task }) => task.position.after = "nonsense",
};

for (const [reason, change] of Object.entries(changes)) {
  Deno.test(`an interrupted snapshot starts again if ${reason}`, () =>
    withNode(async (node) => {
      await node.boot({ stopsAfterOnePage: true });
      change(node);
      assert.deepEqual(await node.boot(), [2]);
    }));
}
