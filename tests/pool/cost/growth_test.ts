// At ten times the files, an action may cost at most twice as much. Unlike tests/aged/, this counts
// the background work that the action causes, and the files are new, as after an import.

import assert from "node:assert/strict";
import { CopyCounter } from "../../../server/engine/upkeep/replication/copy_counter.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { SkyringClient } from "../../../web/client/skyring_client.ts";
import { agedName, agedRecords } from "../../aged/aged_records.ts";
import { RowCounter } from "../../aged/row_counter.ts";
import { writeRecords } from "../../bench/aged_folders.ts";
import { testToken } from "../../http/token_fetch.ts";
import { simulate } from "../../sim/world/simulate.ts";
import { LocalPool } from "../local_pool.ts";
import { CallCounter } from "./call_counts.ts";

/** Enough files that the saves below are not a mass change. */
const smallPoolFiles = 600;
/** The time for the work after a start, and for the work that an action leaves. */
const [startMs, deferredMs] = [70_000, 12_000];

/** The actions run in this order, so the watch for mass changes has seen the saves. */
const actions: Record<string, (files: SkyringClient["files"]) => Promise<unknown>> = {
  "save 110 files": (files) =>
    Promise.all(Array.from({ length: 110 }, (_, at) => files.put(agedName(at), "edited"))),
  "create a file": (files) => files.put("office/new.txt", "new"),
  "delete a file": (files) => files.delete("office/small/0.txt"),
  "rename a file": (files) => files.move("office/new.txt", "office/small/renamed.txt"),
  "rename a small folder": (files) => files.move("office/small/", "office/closed/"),
};

Deno.test("an action and its background work cost at most double at ten times the files", async () => {
  // The count of copies reads a row for each slot in use. That stops growing at 16,384 rows, which
  // these pools are too small to show.
  using cleanup = new DisposableStack();
  cleanup.adopt(CopyCounter.prototype.worker, (worker) => CopyCounter.prototype.worker = worker);
  CopyCounter.prototype.worker = () => undefined;
  using calls = new CallCounter();
  const small = await measureActions(smallPoolFiles, calls);
  const large = await measureActions(10 * smallPoolFiles, calls);
  const grown = [...large].flatMap(([label, { total, largest }]) => {
    const before = small.get(label)?.total ?? 0;
    assert.ok(before > 0, `${label}: nothing was counted`);
    return total > 2 * before ? [`${label}: from ${before} to ${total}, mostly ${largest}`] : [];
  });
  assert.deepEqual(grown, []);
});

function measureActions(files: number, calls: CallCounter) {
  return simulate(1, async (world) => {
    using rows = new RowCounter();
    const node = (await LocalPool.start({ nodes: 1 })).node(0);
    const client = new SkyringClient(node.url, { token: testToken });
    await client.files.put("office/first.txt", "first");
    await node.stop();
    const [age, now] = [{ files, deleted: 0, links: 0, renames: 0, users: 0 }, Date.now()];
    const records = agedRecords(age, { now, replicas: 1, makerId: "" });
    writeRecords([node.folder], records.map((record) => ({ ...record, changedAt: now })));
    await node.start();
    await waitFor(startMs);
    const take = async () => ({
      calls: summarize(Object.entries(await world.hold(calls.take()))),
      rows: summarize([...rows.take()]),
    });
    await take();
    const costs = new Map<string, ReturnType<typeof summarize>>();
    for (const [name, action] of Object.entries(actions)) {
      await action(client.files);
      await waitFor(deferredMs);
      for (const [unit, cost] of Object.entries(await take())) costs.set(`${name}, ${unit}`, cost);
    }
    return costs;
  });
}

function summarize(counts: [source: string, count: number][]) {
  const [[largest = ""] = []] = counts.sort(([, one], [, other]) => other - one);
  return { total: counts.reduce((sum, [, count]) => sum + count, 0), largest };
}
