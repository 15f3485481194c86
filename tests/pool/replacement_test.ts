// One of three homes with many small files is replaced, while users read and write.

import assert from "node:assert/strict";
import type { Problem } from "../../shared/upkeep/health/problem.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { agedRecords } from "../aged/aged_records.ts";
import { writeRecords } from "../bench/aged_folders.ts";
import { quantile } from "../bench/report.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { reactionMs, within } from "./deadlines.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

const [files, fileBytes, roundTripMs] = [1_200, 4_000, 80];

/** Uploads a small file. @returns the milliseconds that this took */
async function timePut(node: LocalNode, name: string = crypto.randomUUID()): Promise<number> {
  const startedAt = performance.now();
  await node.json(`/api/files/${name}`, { method: "PUT", body: name.padEnd(fileBytes) });
  return performance.now() - startedAt;
}

/** Repeats a request until `work` has ended. @returns the results */
async function repeatDuring<Result>(
  work: Promise<unknown>,
  request: () => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  const ended = work.then(() => true);
  do results.push(await request()); while (!await Promise.race([ended, waitFor(200)]));
  return results;
}

async function copyWarning(node: LocalNode): Promise<Problem | undefined> {
  const problems: Problem[] = (await (await node.fetch("/api/health")).json()).problems;
  return problems.find(({ code }) => code === "copies_missing");
}

simulatedTest("a replacement repairs small files in batches, beside users", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const [survivor, old] = [pool.node(0), pool.running];
  await timePut(survivor, "note");
  for (const node of old) await node.stop();
  const age = { files, deleted: 0, links: 0, renames: 0, users: 0 };
  const records = agedRecords(age, { now: Date.now(), replicas: 3, makerId: "", fileBytes });
  writeRecords(old.map(({ folder }) => folder), records);
  const fresh = pool.define();
  for (const { machine } of pool.nodes) {
    machine.disk.fsyncMs = 30;
    world.network.uplinks.set(machine, { delayMs: roundTripMs / 4, megabits: 15, isRemote: true });
  }
  await Promise.all(old.map((node) => node.start()));
  await pool.settled({ membersOnly: true });
  const medianPutMs = async (work: Promise<unknown>): Promise<number> =>
    quantile(await repeatDuring(work, () => timePut(survivor)), 0.5);
  const calmMs = await medianPutMs(waitFor(2_000));

  pool.node(2).kill();
  const client = { url: survivor.url, token: testToken, folder: pool.folder };
  await until("forget", async () => (await runVerb(["forget", "n2"], client)).code === 0);
  await fresh.start([`--join=${survivor.url}`]);
  await fresh.json("/api/workers/repair/pause", { method: "POST" });
  const namesMs = await medianPutMs(pool.settled({ membersOnly: true }));
  await until("the whole amount in health", async () => {
    return /n3 is fetching 1,2\d\d copies/.test((await copyWarning(survivor))?.action ?? "");
  });

  const counts = { fsyncs: 0, reads: 0, seeksBack: 0 };
  fresh.machine.disk.onWrite = ({ what, phase }) => {
    if (phase === "after" && /^fsync \d+$/.test(what)) counts.fsyncs++;
  };
  for (const { machine } of old) {
    let head = 0;
    machine.disk.onRead = (offset) => {
      counts.reads++;
      if (offset < head - 16 * fileBytes) counts.seeksBack++;
      head = offset;
    };
  }
  await fresh.json("/api/workers/repair/resume", { method: "POST" });
  const startedAt = performance.now();
  const repaired = until("the repair", async () => {
    return (await fresh.json("/api/status")).blocks.wanted === 0 && performance.now() - startedAt;
  }, { everyMs: 100 });
  const read = async () =>
    assert.match(await (await fresh.fetch("/api/files/note")).text(), /^note/);
  const [blocksMs] = await Promise.all([medianPutMs(repaired), repeatDuring(repaired, read)]);

  const roundTrips = await repaired / roundTripMs;
  const seen = JSON.stringify({ ...counts, roundTrips, calmMs, namesMs, blocksMs });
  // The bytes alone occupy the connection for the time of 32 round trips.
  assert.ok(roundTrips < 60, seen);
  assert.ok(counts.fsyncs > 0 && counts.fsyncs < files / 20, seen);
  assert.ok(counts.reads >= files && counts.seeksBack < files / 40, seen);
  assert.ok(Math.max(namesMs, blocksMs) < 3 * calmMs, seen);
  await within(2 * reactionMs, until("no warning", async () => !await copyWarning(survivor)));
});
