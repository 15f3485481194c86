// Builds and starts a real pool with up to millions of files. The pool is formed normally and then
// stopped, and its blocks, registers and catalog are written straight into each data folder. That
// is a valid state only for one or three nodes, where every node stores and votes on everything.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { memoryVariable } from "../../server/apps/launch/machine_memory.ts";
import { nodeMigrations } from "../../server/apps/node/node_disk.ts";
import { openBlockFiles } from "../../server/engine/blocks/store/block_files.ts";
import { registerStatements } from "../../server/engine/consensus/register_rows.ts";
import { ringPlacement } from "../../server/engine/consensus/ring_placement.ts";
import { putEntry, readAfter } from "../../server/engine/names/catalog_table.ts";
import { openDatabase, type Statement } from "../../server/platform/disk/database.ts";
import { blocksFolder } from "../../server/platform/disk/disk_space.ts";
import { databaseFile } from "../../server/platform/disk/renewal.ts";
import { registerKey } from "../../shared/consensus/register_key.ts";
import type { Ballot } from "../../shared/consensus/value.ts";
import { fileKey } from "../../shared/files/file_record.ts";
import { markOf } from "../../shared/names/catalog_entry.ts";
import { addAccounts, type Age, type AgedRecord, agedRecords } from "../aged/aged_records.ts";
import { type Ask, asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { createFleet, type Fleet } from "./node_fleet.ts";

export interface AgedPool {
  readonly folder: string;
  readonly files: number;
  readonly nodes: number;
  /** The limit for each node, and a cgroup directory in which the benchmark may create groups. */
  readonly memory: { readonly bytes: number; readonly cgroup: string } | undefined;
  /** Flags for `deno run`. */
  readonly flags: readonly string[];
}

const group = "aged";
const batchRecords = 500;
const restMs = 3_000;
/** A node that uses less of a core than this has finished building its indexes. */
const restingShare = 0.06;

/** Sends requests to the first node, with the admin token. */
export function adminOf({ nodes }: Fleet): Ask {
  return asking(nodes[0]?.url ?? "", { authorization: `Bearer ${testToken}` });
}

/** Builds the pool, unless its folder already has it. */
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
  await writeRecords(folders, agedRecords(age, { now: Date.now(), replicas: nodes, makerId }));
  await Deno.writeTextFile(marker, "");
}

/** Starts the nodes, and waits until their background work has ended. */
export async function startAgedPool(
  { folder, nodes, memory, flags }: AgedPool,
): Promise<Fleet & AsyncDisposable> {
  await using cleanup = new AsyncDisposableStack();
  const cgroups = cleanup.use(new DisposableStack());
  const limit = memory && {
    env: { [memoryVariable]: String(memory.bytes) },
    onSpawn: (pid: number) => cgroups.defer(limitMemory(pid, memory)),
  };
  const fleet = createFleet({ folder, flags, group, ...limit });
  cleanup.defer(fleet.stop);
  for (let count = 0; count < nodes; count++) await fleet.add();
  await fleet.untilReady(nodes);
  for (let quiet = 0; quiet < 2;) {
    const before = fleet.cpuSeconds();
    await pause(restMs);
    const share = (fleet.cpuSeconds() - before) / nodes / (restMs / 1_000);
    quiet = share < restingShare ? quiet + 1 : 0;
  }
  const running = cleanup.move();
  return { ...fleet, [Symbol.asyncDispose]: () => running.disposeAsync() };
}

/** @returns anna's id */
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

async function writeRecords(
  folders: readonly string[],
  records: Iterator<AgedRecord>,
): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const nodes = [];
  // The additions include the triggers of the vote log, which the next start would have to read.
  const migrations = nodeMigrations.map(({ name, steps }) => ({ name, steps }));
  for (const folder of folders) {
    const database = await openDatabase({ path: join(folder, databaseFile), migrations });
    cleanup.defer(() => database.stop());
    const root = blocksFolder(folder);
    const store = await openBlockFiles({ database, root, capacityBytes: 2 ** 40, now: Date.now });
    cleanup.defer(() => store.stop());
    nodes.push({ database, store });
  }
  // Every record takes a ballot that this pool has really used.
  const version = nodes[0] &&
    readAfter(nodes[0].database, { after: null, limit: 1 })[0]?.value.version;
  assert.ok(version);
  for (let written = batchRecords;; written += batchRecords) {
    const batch: AgedRecord[] = Array.from({ length: batchRecords }, () => records.next().value)
      .filter(Boolean);
    if (batch.length === 0) return;
    const statements = batch.flatMap((record) => statementsOf(record, version));
    const blocks = batch.filter(({ content }) => content.length > 0);
    await Promise.all(nodes.flatMap(({ database, store }) => [
      database.write(statements, { synced: false }),
      ...blocks.map(({ cid, content }) => store.put(cid, content, "leaf")),
    ]));
    if (written % 100_000 === 0) console.log(`  ${written} records`);
  }
}

function statementsOf(
  { name, deleted, body, changedAt }: AgedRecord,
  version: Ballot,
): Statement[] {
  const value = { deleted, body, version, n: 1, recent: [version], stamp: [changedAt, 0] as const };
  const entry = { key: fileKey(name), value };
  const row = { key: registerKey(entry.key), promised: version, accepted: version, value };
  const slot = ringPlacement.slotOf(row.key);
  return [putEntry(entry, markOf(entry)), ...registerStatements([{ kind: "row", slot, row }])];
}

/** Moves a process into a new cgroup, v1 or v2. @returns a function that removes the cgroup */
function limitMemory(pid: number, { bytes, cgroup }: NonNullable<AgedPool["memory"]>): () => void {
  const path = join(cgroup, `skyring-bench-${pid}`);
  Deno.mkdirSync(path);
  const file = existsSync(join(path, "memory.max")) ? "memory.max" : "memory.limit_in_bytes";
  // An ordinary directory has neither file, and must not pass for a limit.
  Deno.writeTextFileSync(join(path, file), String(bytes), { create: false });
  Deno.writeTextFileSync(join(path, "cgroup.procs"), String(pid), { create: false });
  return () => Deno.removeSync(path);
}
