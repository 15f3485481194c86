// `deno task bench --only replace [--files N]` replaces one of three nodes that store 4 kB files,
// on emulated home connections and hard disks. It needs root. Each case gets a pool of its own.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { waitFor } from "../../shared/peer/wait.ts";
import { agedRecords } from "../aged/aged_records.ts";
import { NodeChild, type Program } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { Drive } from "../lab/drive.ts";
import { hardDisk } from "../lab/drive_state.ts";
import { Lab } from "../lab/lab.ts";
import { formPool, labSecret, untilWhole } from "../lab/lab_pool.ts";
import { runVerb } from "../pool/local_verbs.ts";
import { lastRelease, presentProgram, programOf } from "../release/releases.ts";
import { writeRecords } from "./aged_folders.ts";
import { whileProgressing } from "./progress.ts";
import { quantile, type Report } from "./report.ts";

interface Homes extends AsyncDisposable {
  readonly files: number;
  readonly survivor: NodeChild;
  readonly replaced: NodeChild;
  /** Kills the node `replaced`, empties its disk, and forgets it. */
  lose(): Promise<void>;
  /** Starts it as a new node. Returns when it has received all names. */
  replace(): Promise<void>;
}

const fileBytes = 4_000;
const homeLine = { upMbit: 15, downMbit: 50, delayMs: 20 } as const;
const cases = ["alone", "reader", "release", "writer"];

/** Measures the cases named in `rows`, by default all. */
export async function replacementCosts(
  report: Report,
  { files, rows = cases }: { readonly files: number; readonly rows?: string[] | undefined },
): Promise<void> {
  assert.ok(rows.every((row) => cases.includes(row)), `Expected rows among: ${cases}`);
  const rates: Record<string, number> = {};
  for (const row of rows) {
    const program = row === "release" ? await programOf(lastRelease) : presentProgram;
    const beganAt = performance.now();
    await using homes = await openHomes(files, program);
    report.add(`preparing the pool: ${row}`, (performance.now() - beganAt) / 1_000, "s");
    if (row === "writer") {
      await measureWrites(report, homes);
      continue;
    }
    await homes.lose();
    await homes.replace();
    const read = () => homes.replaced.request("/api/files/note");
    const repaired = repairRate(homes);
    if (row === "reader") {
      report.add("failed reads during repair", (await repeatDuring(repaired, read)).failures, "");
    }
    report.add(`repair of 4 kB files: ${row}`, rates[row] = await repaired, "files/s");
    const { alone, reader, release } = rates;
    if (alone && reader && row !== "release") {
      report.add("beside a reader / alone", reader / alone, "", "target: 0.8");
    }
    if (alone && release && row !== "reader") {
      report.add("alone / last release", alone / release, "", "3 against 0.7.0");
    }
  }
}

async function measureWrites(report: Report, homes: Homes): Promise<void> {
  const write = () => put(homes.survivor, crypto.randomUUID());
  const calm = await repeatDuring(waitFor(8_000), write);
  report.add("median PUT in a calm pool", calm.medianMs, "ms");
  await homes.lose();
  const phases = { names: homes.replace, blocks: () => repairRate(homes) };
  for (const [phase, run] of Object.entries(phases)) {
    const { medianMs, failures } = await repeatDuring(run(), write);
    const note = "target: at most 3";
    report.add(`median PUT while ${phase} arrive / calm`, medianMs / calm.medianMs, "", note);
    report.add(`failed PUTs while ${phase} arrive`, failures, "");
  }
}

function put(node: NodeChild, name: string): Promise<Response> {
  return node.request(`/api/files/${name}`, { method: "PUT", body: randomBytes(fileBytes) });
}

/** Starts three requests a second until `work` ends, even if earlier ones are still running. */
async function repeatDuring(
  work: Promise<unknown>,
  request: () => Promise<Response>,
): Promise<{ readonly medianMs: number; readonly failures: number }> {
  const measure = async () => {
    const startedAt = performance.now();
    const ok = await request().then((reply) => reply.bytes().then(() => reply.ok))
      .catch(() => false);
    return { ok, ms: performance.now() - startedAt };
  };
  const running = [measure()];
  const timer = setInterval(() => running.push(measure()), 333);
  await work.finally(() => clearInterval(timer));
  const results = await Promise.all(running);
  const failures = results.filter(({ ok }) => !ok).length;
  return { medianMs: quantile(results.map(({ ms }) => ms), 0.5), failures };
}

/** Resumes the new node's repair. @returns its blocks per second, until it lacks none */
async function repairRate({ replaced: node, files }: Homes): Promise<number> {
  const [before, startedAt] = [(await node.json("/api/status")).blocks.held, performance.now()];
  await setRepair(node, "resume");
  let held = before;
  await whileProgressing("the repair", async () => {
    // The phase is updated only twice a second, and an empty queue may not be complete yet.
    const { blocks } = await node.json("/api/status");
    held = blocks.held;
    return held >= files && blocks.wanted === 0 || `${blocks.wanted} blocks wanted`;
  }, 200);
  return 1_000 * (held - before) / (performance.now() - startedAt);
}

async function setRepair(node: NodeChild, command: "pause" | "resume"): Promise<void> {
  await until(`repair to ${command}`, async () => {
    const response = await node.request(`/api/workers/repair/${command}`, { method: "POST" });
    await response.bytes();
    return response.ok;
  });
}

async function openHomes(files: number, program: Program): Promise<Homes> {
  await using cleanup = new AsyncDisposableStack();
  const lab = cleanup.use(new Lab());
  const addHome = async (name: string) => {
    const [host, drive] = [await lab.host(name), cleanup.use(await Drive.create())];
    const { options } = host.node([labSecret, "--no-mdns", `--zone=${name}`]);
    const node = new NodeChild({ ...options, folder: drive.path });
    node.program = program;
    cleanup.defer(() => node.end());
    return { host, drive, node };
  };
  const homes = [await addHome("a"), await addHome("b"), await addHome("c")] as const;
  const [{ node: survivor, host }, , { node: replaced }] = homes;
  const [nodes, joinAt] = [homes.map(({ node }) => node), `http://${host.address}:8080`];
  await formPool(nodes, joinAt);
  await (await put(survivor, "note")).bytes();
  await Promise.all(nodes.map((node) => node.stop()));
  const age = { files, deleted: 0, links: 0, renames: 0, users: 0 };
  const records = agedRecords(age, { now: Date.now(), replicas: 3, makerId: "", fileBytes });
  writeRecords(nodes.map(({ data }) => data), records);
  for (const { host } of homes) await host.shape(homeLine);
  await Promise.all(nodes.map((node) => node.start()));
  await untilWhole(nodes);
  for (const { node, drive } of homes) {
    await until("the index", async () => (await node.json("/api/index")).state === "ready");
    await drive.evict("*/segments/*");
    drive.set(hardDisk);
  }
  const replace = async (): Promise<void> => {
    await replaced.start([`--join=${joinAt}`]);
    // The blocks follow the names, so that each phase is measured by itself.
    await setRepair(replaced, "pause");
    await whileProgressing("the names", async () => {
      const { arriving, phase } = await replaced.json("/api/status");
      return arriving === 0 && phase.phase === "fetching blocks" ||
        `${arriving} slots to read; ${phase?.because}`;
    }, 1_000);
    await untilWhole(nodes);
  };
  const lose = async (): Promise<void> => {
    await replaced.kill();
    await Deno.remove(replaced.data, { recursive: true });
    const client = { url: survivor.url, token: testToken, folder: host.home };
    // A node of 0.7.0 cannot check this many files, which the command reports as a failure.
    const flags = program === presentProgram ? [] : ["--force"];
    await whileProgressing("forget", async () => {
      const { code, text } = await runVerb(["forget", "c", ...flags], client);
      return code === 0 || text;
    }, 1_000);
  };
  const owned = cleanup.move();
  return {
    files,
    survivor,
    replaced,
    lose,
    replace,
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}
