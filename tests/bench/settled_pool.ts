// Nodes that hold many blocks: what they cost while nothing happens, and how fast they answer a
// list and their status while they write. The blocks lie in the data folders before the start,
// since pushing them would take an hour.

import { createHash, randomBytes } from "node:crypto";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { openBlockFiles } from "../../server/engine/blocks/store/block_files.ts";
import { blockMigrations } from "../../server/engine/blocks/store/block_index.ts";
import { openDatabase } from "../../server/platform/disk/database.ts";
import { blocksFolder } from "../../server/platform/disk/disk_space.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { linksMaxDefault } from "../../shared/base/limits.ts";
import type { BlockKind, BlockStore } from "../../shared/blocks/block_store.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { createDagBuilder } from "../../shared/blocks/dag_builder.ts";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import { connectLean, lending } from "./lean_client.ts";
import { createFleet, type Fleet } from "./node_fleet.ts";
import { quantile } from "./report.ts";
import { type Bench, each } from "./scenarios.ts";
import { inLanes } from "./transfers.ts";

const fileBlocks = 1_000;
const leafBytes = 256;
const putsAtOnce = 64;
/** After the files have got their names, nodes count copies once more, and V8 frees memory. */
const restMs = 40_000;
const idleMs = 60_000;
const settleMsMax = 120_000;
/** About 800 answers, so that their 99th percentile is more than the worst two. */
const askMs = 12_000;
const writers = 4;
const fileBytes = 4_096;
/** Pause of each writer between two files: none, and one for about 40 files a second. */
const writerPausesMs = [0, 90];

/** Adds the rows of a pool in which each node holds `blocks` blocks. */
export async function settledPool(
  bench: Bench,
  { nodes, blocks }: { readonly nodes: number; readonly blocks: number },
): Promise<void> {
  const seed = join(bench.folder, "seed");
  const roots = await seedBlocks(seed, Math.ceil(blocks / fileBlocks));
  const fleet = createFleet({ ...bench, prepare: (data) => cp(seed, data, { recursive: true }) });
  try {
    await fleet.add();
    await Promise.all(Array.from({ length: nodes - 1 }, () => fleet.add()));
    await fleet.untilReady(nodes);
    await nameFiles(fleet, roots);
    await untilSettled(fleet);
    await pause(restMs);
    const before = fleet.cpuSeconds();
    await pause(idleMs);
    const share = (fleet.cpuSeconds() - before) / (idleMs / 1_000) / nodes;
    const held = `mean of ${nodes}, ${blocks} blocks each`;
    bench.report.add("CPU of an idle node with many blocks", share * 100, "% of a core", held);
    await answersWhileWriting(bench, fleet);
  } finally {
    await fleet.stop();
  }
}

/** Makes a data folder with the blocks of some files. @returns their roots */
async function seedBlocks(folder: string, files: number): Promise<Cid[]> {
  await Deno.mkdir(folder, { recursive: true });
  const path = join(folder, "skyring.db");
  const database = await openDatabase({ path, migrations: [blockMigrations] });
  const root = blocksFolder(folder);
  const store = await openBlockFiles({ database, root, capacityBytes: 2 ** 40, now: Date.now });
  const roots: Cid[] = [];
  await inLanes({ count: files, lanes: 4 }, async () => void roots.push(await seedFile(store)));
  await store.stop();
  await database.stop();
  return roots;
}

async function seedFile(store: BlockStore): Promise<Cid> {
  const hash = (bytes: Uint8Array) => createHash("sha256").update(bytes).digest();
  const dag = createDagBuilder({ linksMax: linksMaxDefault, hash });
  const blocks: { cid: Cid; bytes: Uint8Array; kind: BlockKind }[] = [];
  const inner = (made: readonly { cid: Cid; bytes: Uint8Array }[]) =>
    blocks.push(...made.map((block) => ({ ...block, kind: "inner" as const })));
  for (let leaf = 0; leaf < fileBlocks; leaf++) {
    const bytes = new Uint8Array(randomBytes(leafBytes));
    const cid = cidOfDigest(hash(bytes), "raw");
    blocks.push({ cid, bytes, kind: "leaf" });
    inner(dag.add({ cid, size: leafBytes }));
  }
  const built = dag.finish();
  inner(built.inner);
  await inLanes({ count: blocks.length, lanes: putsAtOnce }, async (at) => {
    const block = blocks[at];
    if (block !== undefined) await store.put(block.cid, block.bytes, block.kind);
  });
  return built.root;
}

/** Names the files with a copy on every node, so that each has all blocks and fetches none. */
async function nameFiles(fleet: Fleet, roots: readonly Cid[]): Promise<void> {
  const url = fleet.nodes[0]?.url ?? "";
  await inLanes({ count: roots.length, lanes: 4 }, async (at) => {
    const query = `from=${roots[at]}&replicas=${fleet.nodes.length}`;
    const response = await fetch(`${url}/api/files/seeded/${at}?${query}`, { method: "PUT" });
    if (!response.ok) throw new Error(`Cannot name a file: ${await response.text()}`);
    await response.body?.cancel();
  });
}

async function untilSettled(fleet: Fleet): Promise<void> {
  const deadline = performance.now() + settleMsMax;
  for (const { url, name } of fleet.nodes) {
    while (!await isSettled(url)) {
      if (performance.now() > deadline) throw new Error(`Cannot measure: ${name} is still busy`);
      await pause(1_000);
    }
  }
}

async function isSettled(url: string): Promise<boolean> {
  const { phase, workers } = await (await fetch(`${url}/api/status`)).json();
  return phase.phase === "seeding" &&
    workers.every(({ state }: { state: string }) => state === "idle");
}

/** Times of lists and status from a node that takes small files meanwhile. */
async function answersWhileWriting({ report }: Bench, fleet: Fleet): Promise<void> {
  const url = (fleet.nodes[1] ?? fleet.nodes[0])?.url ?? "";
  const paths = ["/health", "/api/status", "/api/files", "/api/files?limit=1000"];
  const rounds = writerPausesMs.flatMap((pauseMs) => paths.map((path) => ({ path, pauseMs })));
  const writing = lending(() => connectLean(url));
  for (const { path, pauseMs } of rounds) {
    const client = await connectLean(url);
    const took: number[] = [];
    let refused = 0;
    let written = 0;
    const endMs = performance.now() + askMs;
    const wrote = inLanes({ count: writers, lanes: writers }, async () => {
      while (performance.now() < endMs) {
        // An overloaded machine refuses some writes, which is no reason to stop.
        const body = crypto.getRandomValues(new Uint8Array(fileBytes));
        await writing.use((one) =>
          one.ask("PUT", `/api/files/written/${crypto.randomUUID()}`, body)
        )
          .then(() => written++, () => refused++);
        await pause(pauseMs);
      }
    });
    while (performance.now() < endMs) {
      const startMs = performance.now();
      await client.ask("GET", path);
      took.push(performance.now() - startMs);
      await pause(10);
    }
    client.close();
    await wrote;
    const note = refused === 0 ? each(took) : `${each(took)}, ${refused} writes refused`;
    const rate = Math.round(written / (askMs / 1_000));
    report.add(`GET ${path}, ${rate} writes/s, p99`, quantile(took, 0.99), "ms", note);
  }
  writing.close();
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
