// Builds and starts a real pool with up to millions of files. The pool is formed normally and then
// stopped, and its files are written straight into the data folders (aged_folders.ts).

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as pause } from "node:timers/promises";
import { memoryVariable } from "../../server/apps/launch/machine_memory.ts";
import { indexFileName } from "../../server/engine/names/index/file_index.ts";
import { addAccounts, type Age, agedRecords } from "../aged/aged_records.ts";
import { type Ask, asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { writeRecords } from "./aged_folders.ts";
import { createFleet, type Fleet } from "./node_fleet.ts";

export interface AgedPool {
  readonly folder: string;
  readonly files: number;
  readonly nodes: number;
  /** The memory limit per node. The kernel enforces it if `cgroup` names a parent cgroup. */
  readonly memory: { readonly bytes: number; readonly cgroup: string | undefined } | undefined;
  /** Flags for `deno run`. */
  readonly flags: readonly string[];
}

const group = "aged";
const [pollMs, reportMs] = [1_000, 30_000];

/** Sends requests to the first node, with the admin token. */
export function adminOf({ nodes }: Fleet): Ask {
  return asking(nodes[0]?.url ?? "", { authorization: `Bearer ${testToken}` });
}

/** Builds the pool, unless an earlier run has left a complete one in `pool.folder`. */
export async function buildAgedPool(pool: AgedPool): Promise<void> {
  const { folder, files, nodes } = pool;
  assert.ok(nodes === 1 || nodes === 3, "an aged pool has 1 or 3 nodes");
  const marker = join(folder, "complete");
  if (existsSync(marker)) return;
  if (existsSync(join(folder, group))) await Deno.remove(join(folder, group), { recursive: true });
  const scaled = (count: number) => Math.ceil(count * Math.sqrt(files / 10_000));
  const age = {
    files,
    deleted: scaled(1_000),
    links: scaled(100),
    renames: scaled(100),
    users: scaled(5),
  };
  const makerId = await formPool(pool, { age, shares: Math.min(80, scaled(3)) });
  const folders = Array.from({ length: nodes }, (_, at) => join(folder, group, `node-${at + 1}`));
  writeRecords(folders, agedRecords(age, { now: Date.now(), replicas: nodes, makerId }));
  await Deno.writeTextFile(marker, "");
}

/** Drops the rollups from a stopped pool's indexes, which then look as 0.8.0 leaves them. */
export function dropRollups({ folder, nodes }: AgedPool): void {
  for (let node = 1; node <= nodes; node++) {
    using index = new DatabaseSync(join(folder, group, `node-${node}`, indexFileName));
    for (const table of ["space", "forms", "activity", "rollup_state"]) {
      index.exec(`DROP TABLE ${table}`);
    }
  }
}

/** Starts the nodes, and by default waits until their background work has ended. */
export async function startAgedPool(
  { folder, nodes, memory, flags }: AgedPool,
  { settles = true } = {},
): Promise<Fleet & AsyncDisposable> {
  await using cleanup = new AsyncDisposableStack();
  const cgroups = cleanup.use(new DisposableStack());
  const limit = memory && {
    env: { [memoryVariable]: String(memory.bytes) },
    onSpawn(pid: number) {
      if (memory.cgroup) cgroups.defer(limitMemory(pid, memory.bytes, memory.cgroup));
    },
  };
  const fleet = createFleet({ folder, flags, group, ...limit });
  cleanup.defer(fleet.stop);
  for (let count = 0; count < nodes; count++) await fleet.add();
  await fleet.untilReady(nodes);
  if (settles) await untilSettled(fleet, join(folder, group));
  const running = cleanup.move();
  return { ...fleet, [Symbol.asyncDispose]: () => running.disposeAsync() };
}

/** Waits until all nodes finish indexing and background tasks. Logs the pending work meanwhile. */
async function untilSettled(fleet: Fleet, folder: string): Promise<void> {
  for (let [quiet, reportedAt] = [0, Date.now()]; quiet < 3; await pause(pollMs)) {
    const tasks: string[] = [];
    for (const { name, url } of fleet.nodes) {
      const admin = asking(url, { authorization: `Bearer ${testToken}` });
      const { json: index } = await admin("GET /api/index");
      assert.notEqual(index.state, "failed", index.problem);
      if (index.state !== "ready") tasks.push(`${name} index: ${index.state}`);
      // The database check after an unclean stop is not a worker, so the status omits it.
      const { due } = JSON.parse(await Deno.readTextFile(join(folder, name, "last-run.json")));
      if (due !== "none") tasks.push(`${name} database check`);
      for (const worker of (await admin("GET /api/status")).json.workers) {
        // The "record sweep" worker reports that it is idle between steps. Treat the worker as busy
        // until it has completed one full pass.
        const isSweeping = worker.name === "record sweep" && /^0 passes/.test(worker.progress);
        if (worker.state === "running" || isSweeping) {
          tasks.push(`${name} ${worker.name}: ${worker.progress}`);
        }
      }
    }
    quiet = tasks.length === 0 ? quiet + 1 : 0;
    if (Date.now() - reportedAt < reportMs) continue;
    reportedAt = Date.now();
    console.log(`  ${fleet.cpuSeconds().toFixed(0)} CPU s; waiting for ${tasks.join("; ")}`);
  }
}

/** Forms the pool, and creates its accounts and shares. @returns the ID of the user anna */
async function formPool(
  pool: AgedPool,
  { age, shares }: { age: Age; shares: number },
): Promise<string> {
  await using fleet = await startAgedPool(pool);
  const makerId = await addAccounts(adminOf(fleet), age);
  const grants = Array.from(
    { length: shares },
    (_, at) => ({ folder: `user${at}/shared`, access: "read" }),
  );
  const { status, text } = await adminOf(fleet)("PATCH /api/users/anna", { body: { grants } });
  assert.equal(status, 200, text);
  return makerId;
}

/** Moves a process into a new cgroup, v1 or v2. @returns a function that removes the cgroup */
function limitMemory(pid: number, bytes: number, cgroup: string): () => void {
  const path = join(cgroup, `skyring-bench-${pid}`);
  Deno.mkdirSync(path);
  const file = existsSync(join(path, "memory.max")) ? "memory.max" : "memory.limit_in_bytes";
  // `create: false` makes this fail outside a cgroup, instead of silently setting no limit.
  Deno.writeTextFileSync(join(path, file), String(bytes), { create: false });
  Deno.writeTextFileSync(join(path, "cgroup.procs"), String(pid), { create: false });
  return () => Deno.removeSync(path);
}
