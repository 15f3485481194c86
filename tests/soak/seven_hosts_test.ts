// Seven hosts with real files that the last release stored. While clients write, the pool is
// upgraded, gets five voters and the code 4+2, and loses a node. Then a disk fills up, a node
// returns from an old copy of its folder, and two nodes die at a time. Every byte must come back,
// the disks must end at 1.5 times the files, and every health report must be true.
//
//   deno task soak tests/soak/seven_hosts_test.ts -- --megabytes=3000 --from=/usr --seed=7
//
// The size is at least 300 MB, and the temporary folder needs five times as much.

import assert from "node:assert/strict";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { GiB, MiB } from "../../shared/base/limits.ts";
import { createPrng, type Prng } from "../../shared/base/prng.ts";
import { command, makeImage, takeAll, whileMounted } from "../e2e/loop_disk.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { Lab } from "../lab/lab.ts";
import { labSecret } from "../lab/lab_pool.ts";
import { lastRelease, presentProgram, programOf } from "../release/releases.ts";
import { post } from "../release/requests.ts";
import { inFolder } from "../temp_folder.ts";
import { Files, folder as topFolder } from "./erasure_files.ts";
import { HealthWatch } from "./health_watch.ts";
import { leavePool, patient, say, setVoters, untilDone } from "./pool_orders.ts";
import { assertFiles, chooseFiles, type RealFile, storeFiles } from "./real_files.ts";

const { values: given } = parseArgs({ args: Deno.args, strict: false });
const megabytes = Number(given.megabytes ?? 3_000);
const seed = Number(given.seed ?? Math.floor(Math.random() * 1e6));
const capacity = Math.max(GiB, megabytes * 1e6);
const [writers, namesOfEach] = [2, 5];
/** Beside the real files. In a top folder of their own, the writes would be a mass change. */
const writtenFolder = `${topFolder}/written`;
/** Which node has which fate. */
const fates = { leaves: 2, fills: 3, returns: 4 } as const;

interface Campaign {
  readonly pool: NodePool;
  readonly real: readonly RealFile[];
  readonly written: Files;
  readonly health: HealthWatch;
  readonly prng: Prng;
  /** The nodes that clients use, as a load balancer would know them. */
  readonly serving: Set<NodeChild>;
}

Deno.test({
  ...needing(["git", "ip", "mkfs.ext4"], `${megabytes} MB on seven hosts, seed ${seed}`),
  fn: () =>
    inFolder(async (folder) => {
      await using lab = new Lab();
      const { place } = await lab.lan(7);
      const image = join(folder, "disk.img");
      await makeImage(image, "ext4", { bytes: capacity + GiB });
      const options = {
        nodes: 7,
        folder,
        place,
        program: await programOf(lastRelease),
        flags: [labSecret, `--capacity=${capacity}`, "--keep-versions=0s"],
        flagsOf: (index: number) => [`--zone=host-${index}`],
      };
      await whileMounted(
        { image, folder: join(folder, `n${fates.fills}`) },
        () => NodePool.with(options, runCampaign),
      );
    }),
});

async function runCampaign(pool: NodePool): Promise<void> {
  const prng = createPrng(seed);
  const real = await chooseFiles(String(given.from ?? "/usr"), { bytes: megabytes * 1e6, prng });
  await storeFiles(real, pool.nodes);
  say(`${lastRelease.version} has stored ${real.length} files with ${sum(real, "size")} bytes`);
  const serving = new Set(pool.nodes);
  const written = new Files(() => [...serving]);
  await using health = new HealthWatch(() => [...serving]);
  const campaign = { pool, real, written, health, prng, serving };
  try {
    await underWrites(campaign, async () => {
      const steps = [upgrade, fiveVoters, convert, leave, fillDisk, returnFromCopy, loseTwo];
      for (const step of steps) {
        await step(campaign);
        say(`${step.name} is over: ${JSON.stringify(written.counts)}`);
      }
    });
    await assertFiles(real, [...serving]);
    await written.assertWhole(prng);
    say("every byte is back");
    await assertDisks(campaign);
    health.assertTrue();
    say(`${health.reports} health reports were true`);
  } catch (error) {
    for (const node of pool.nodes) console.log(`${node.name}:\n${node.output().slice(-4_000)}`);
    throw error;
  }
}

async function underWrites({ written }: Campaign, work: () => Promise<void>): Promise<void> {
  const stop = new AbortController();
  const clients = Array.from({ length: writers }, (_, client) => {
    const names = Array.from(
      { length: namesOfEach },
      (_, at) => `${writtenFolder}/${client}/${at}`,
    );
    return written.work(names, { prng: createPrng(seed + client), stop: stop.signal });
  });
  const ends = await Promise.allSettled([work().finally(() => stop.abort()), ...clients]);
  for (const end of ends) if (end.status === "rejected") throw end.reason;
}

/** One node after the other. While one is stopped, its folder is copied for `returnFromCopy()`. */
async function upgrade({ pool, health, serving }: Campaign): Promise<void> {
  const mayTell = ["node_stopped", "version_differs", "copies_missing"] as const;
  await health.during({ nodes: pool.nodes, mayTell }, async () => {
    for (const [index, node] of pool.nodes.entries()) {
      serving.delete(node);
      assert.equal(await node.stop(), 0);
      if (index === fates.returns) await command("cp", ["-a", node.data, `${node.data}.old`]);
      node.program = presentProgram;
      await node.start();
      await pool.settled({ membersOnly: true });
      serving.add(node);
    }
  });
}

function fiveVoters({ pool, health }: Campaign): Promise<void> {
  return health.during({ nodes: [], mayTell: [] }, () => setVoters(pool.nodes, 5));
}

/** The copies must go without a further order. Files that clients replace meanwhile may stay. */
async function convert(campaign: Campaign): Promise<void> {
  const { pool, health, written } = campaign;
  const sentBefore = written.counts.sentBytes;
  await health.during({ nodes: [], mayTell: [] }, async () => {
    say(await untilDone(pool.node(0), "PUT /api/policies", { need: 4, replicas: 3 }));
    let seen = "";
    await until("the end of the copies", async () => {
      const { used, due } = await measure(campaign);
      const most = due * 1.01 + 2 * (written.counts.sentBytes - sentBefore);
      seen = `${used} bytes are used, and ${Math.round(most)} may be`;
      return used <= most;
    }, { withinMs: 300_000, everyMs: 2_000, detail: () => seen });
    say(seen);
  });
}

function leave({ pool, health, serving }: Campaign): Promise<void> {
  const node = pool.node(fates.leaves);
  serving.delete(node);
  return health.during({ nodes: [node], mayTell: [] }, () => leavePool(node));
}

/** Another program takes all of a disk, and also the reserve that the node then frees. */
function fillDisk(campaign: Campaign): Promise<void> {
  const { pool, health, real } = campaign;
  const node = pool.node(fates.fills);
  const other = join(node.data, "other");
  const mayTell = ["disk_full", "space_low", "metadata_low", "copies_missing"] as const;
  return health.during({ nodes: [node], mayTell }, async () => {
    await takeAll(other);
    await health.whileTold("disk_full", async () => {
      await takeAll(other);
      await assertWrites(campaign, [node]);
      await assertFiles(real.filter((_, at) => at % 10 === 0), [node]);
    });
    await Deno.remove(other);
  });
}

/** The copy is from before the upgrade, the five voters, the conversion and the leave. */
function returnFromCopy(campaign: Campaign): Promise<void> {
  const { pool, health, serving } = campaign;
  const [node, other] = [pool.node(fates.returns), pool.node(0)];
  const mayTell = ["node_down", "copies_missing", "collector_waits"] as const;
  return health.during({ nodes: [node], mayTell }, async () => {
    const { id } = await node.json("/api/status");
    serving.delete(node);
    await node.kill();
    await Deno.remove(node.data, { recursive: true });
    await Deno.rename(`${node.data}.old`, node.data);
    node.spawn();
    assert.equal(await node.ended(), 1);
    assert.match(node.output(), /was restored from a backup/);
    await node.start();
    await until("its start as a new node", async () => {
      return (await node.json("/api/status")).id !== id && (await node.json("/ready")).ok === true;
    });
    serving.add(node);
    await health.whileTold("node_down", () => assertWrites(campaign, [node]));
    await post(other, `/api/nodes/${id}/forget`, {});
    // It has brought the copies from before the conversion, and cannot know that they may go.
    say(await untilDone(other, "POST /api/collect?force=1"));
  });
}

/** Each node dies once, together with another one. Each file is read while a pair is dead. */
async function loseTwo(campaign: Campaign): Promise<void> {
  const { pool, health, serving, real, prng } = campaign;
  const nodes = prng.shuffle([...serving]);
  const rounds = nodes.length / 2;
  for (let round = 0; round < rounds; round++) {
    const pair = nodes.slice(2 * round, 2 * round + 2);
    await health.during({ nodes: pair, mayTell: ["node_down", "copies_missing"] }, async () => {
      for (const node of pair) serving.delete(node);
      await Promise.all(pair.map((node) => node.kill()));
      await health.whileTold("node_down", async () => {
        await assertWrites(campaign, [...serving]);
        await assertFiles(real.filter((_, at) => at % rounds === round), [...serving]);
      });
      say(`reads and writes work without ${pair.map(({ name }) => name).join(" and ")}`);
      await Promise.all(pair.map((node) => node.start()));
      await pool.settled({ membersOnly: true });
      for (const node of pair) serving.add(node);
    });
  }
}

/** Stores and deletes files through these nodes. Each change must succeed at its first try. */
async function assertWrites({ written }: Campaign, nodes: readonly NodeChild[]): Promise<void> {
  for (let at = 0; at < 16; at++) {
    const [node, name] = [nodes[at % nodes.length] as NodeChild, `${writtenFolder}/sure/${at}`];
    assert.ok(await written.change(node, name), `a write of ${name} at ${node.name}`);
    if (at % 2 === 0) continue;
    assert.ok(await written.change(node, name, { deletes: true }), `a deletion at ${node.name}`);
  }
}

/** Both the blocks that the nodes count, and the files on their disks that hold these blocks. */
async function assertDisks(campaign: Campaign): Promise<void> {
  const { pool, serving } = campaign;
  let seen = "";
  await until("disks at 1.5 times the files", async () => {
    await untilDone(pool.node(0), "POST /api/collect");
    const { bytes, used, due } = await measure(campaign);
    const segments = [...serving].map(({ data }) => join(data, "blocks/segments"))
      .flatMap((folder) => [...Deno.readDirSync(folder)].map(({ name }) => join(folder, name)))
      .map((path) => Deno.stat(path).catch(() => ({ size: 0 }))); // compacted meanwhile
    const onDisks = sum(await Promise.all(segments), "size");
    const times = (all: number) => `${(all / bytes).toFixed(3)} times`;
    seen = `files: ${bytes} bytes; blocks: ${times(used)}; segment files: ${times(onDisks)}`;
    // A segment is rewritten only when a third of it is unused.
    return used <= due * 1.01 && onDisks <= used * 1.5;
  }, { ...patient, everyMs: 10_000, detail: () => seen });
  say(seen);
}

/** The bytes of all files, what the nodes use, and what is due: small files have three copies. */
async function measure({ pool, real, written }: Campaign) {
  const files = [...real, ...await written.list(pool.node(0), writtenFolder)];
  const bytes = sum(files, "size");
  const due = 1.5 * (bytes + sum(files.filter(({ size }) => size < MiB), "size"));
  return { bytes, due, used: sum((await pool.node(0).json("/api/nodes")).items, "used") };
}

function sum<Key extends string>(rows: readonly Record<Key, number>[], key: Key): number {
  return rows.reduce((total, row) => total + row[key], 0);
}
