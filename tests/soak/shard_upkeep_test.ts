// Coded files on real nodes: deaths, a join, leaves, rot, and every way back. The code is 4+2. On a
// small machine, SOAK_CODE=2+1 takes half as many nodes.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import {
  leafBytesOfShard,
  pointOfShard,
  sealShard,
} from "../../server/engine/blocks/shards/shard_format.ts";
import { scanRecords } from "../../server/engine/blocks/store/segment_format.ts";
import { MiB } from "../../shared/base/limits.ts";
import { isShardId } from "../../shared/blocks/shard_id.ts";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { copyFolder, removeDatabase, send, skyring } from "../e2e/disaster_steps.ts";
import { filePath, type NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";

const files = new Map([
  ["large", bytesOf(1, 4 * MiB + 777)],
  ["medium", bytesOf(2, MiB + 1)],
  ["small", bytesOf(3, 900)],
]);
const earlier = bytesOf(4, 2 * MiB);
const fileBytes = [...files.values(), earlier].reduce((sum, { length }) => sum + length, 0);
const code = Deno.env.get("SOAK_CODE") ?? "4+2";
const [need = 0, spare = 0] = code.split("+").map(Number);
const width = need + spare;
const whole = { members: width, times: width / need };
const flags = ["--grace=1h"];

async function fill(node: NodeChild): Promise<void> {
  for (const [name, body] of [["large", earlier] as const, ...files]) {
    await send(node, `PUT ${filePath(name)}?need=${need}&replicas=${spare + 1}`, { body });
  }
}

async function assertFiles(node: NodeChild): Promise<void> {
  for (const [name, bytes] of files) {
    const read = await until(`${node.name} to serve ${name}`, async () => {
      const answer = await node.request(`${filePath(name)}?stale=1`);
      const body = new Uint8Array(await answer.arrayBuffer());
      return answer.ok && body;
    }, { everyMs: 500 });
    assertSameBytes(read, bytes, name);
  }
}

/** Runs a verb, and shows what a user would read. */
async function verb(node: NodeChild, line: string, exit?: number): Promise<string> {
  const ran = await skyring(node, ...line.split(" "));
  console.log(`$ skyring ${line}\n${ran.text}`);
  if (exit !== undefined) assert.equal(ran.code, exit, ran.text);
  return ran.text;
}

/** Waits until so many members lack nothing, and hold so many times the bytes of the files. */
async function untilSettled(
  node: NodeChild,
  { members, times }: { readonly members: number; readonly times: number },
): Promise<void> {
  let [last, looks] = ["", 0];
  await until(`${members} members to hold ${times} times the files`, async () => {
    const items: { used: number; phase: { phase: string } }[] =
      (await node.json("/api/nodes")).items;
    const held = items.reduce((sum, { used }) => sum + used, 0) / fileBytes;
    // On a slow machine, an upload may begin as copies. They go when the collector may take them.
    if (held > 1.01 * times && ++looks % 20 === 0) {
      await (await node.request("/api/collect", { method: "POST" })).body?.cancel();
    }
    last = `${held} times; ${JSON.stringify(items.map(({ phase }) => phase))}`;
    return items.length === members && Math.abs(held / times - 1) < 0.01 &&
      items.every(({ phase }) => phase.phase === "seeding");
  }, { everyMs: 500, detail: () => last });
}

/** Changes the nth shard in a data folder. With `seals`, its CRC is right afterwards. */
function rot(folder: string, { nth, seals }: { readonly nth: number; readonly seals: boolean }) {
  const segments = join(folder, "blocks/segments");
  const found = [...Deno.readDirSync(segments)].flatMap(({ name }) => {
    using file = Deno.openSync(join(segments, name));
    return [...scanRecords(file, 0)].map((record) => ({ ...record, path: join(segments, name) }));
  }).filter(({ cid }) => isShardId(cid)).sort((one, other) => one.cid < other.cid ? -1 : 1)[nth];
  assert.ok(found !== undefined);
  const { cid: id, path, end, bytes } = found;
  const shard = Buffer.from(Deno.readFileSync(path).subarray(end - bytes, end));
  shard[10] = 255 - (shard[10] ?? 0);
  if (seals) {
    sealShard(shard, { id, point: pointOfShard(shard), leafBytes: leafBytesOfShard(shard) });
  }
  using file = Deno.openSync(path, { write: true });
  file.seekSync(end - bytes, Deno.SeekMode.Start);
  assert.equal(file.writeSync(shard), bytes);
}

async function seenDead(by: NodeChild, count: number): Promise<void> {
  await until(`${count} nodes to be seen dead`, async () => {
    const { items } = await by.json("/api/nodes");
    return items.filter(({ state }: { state: string }) => state === "dead").length === count;
  }, { everyMs: 300 });
}

Deno.test("a coded pool mends rot, grows, shrinks, and outlives m dead nodes", () =>
  NodePool.with({ nodes: width, flags }, async (pool) => {
    const [first, last] = [pool.node(0), pool.node(width - 1)];
    await fill(first);
    await untilSettled(first, whole);
    rot(pool.node(1).data, { nth: 0, seals: true });
    rot(pool.node(2).data, { nth: 1, seals: true });
    rot(first.data, { nth: 2, seals: false });
    assert.match(await verb(first, "heal --read"), /[23] damaged; nothing is lost/);
    assert.match(await verb(first, "heal --read"), /0 damaged; nothing is lost/);

    assert.match(await verb(first, `leave --dry-run ${last.name}`, 0), /shards afterwards/);
    const narrow = `${code} need ${width} nodes, and ${width - 1} would be left`;
    assert.ok((await verb(first, `leave ${last.name}`, 4)).includes(narrow));
    const joined = pool.add();
    await joined.start();
    await pool.settled({ membersOnly: true });
    await verb(first, "resize n1 1GiB", 0);
    await verb(first, `leave ${last.name}`, 0);
    assert.equal(await last.ended(), 0);
    await untilSettled(first, whole);

    const dead = pool.nodes.slice(1, 1 + spare);
    for (const node of dead) await node.kill();
    await seenDead(first, spare);
    await assertFiles(first);
    await verb(first, "health");
    const forced = `leave --force ${joined.name}`;
    assert.match(await verb(first, forced, 4), /unreadable.*Start the offline nodes/);
    for (const { name } of dead) await verb(first, `forget --force ${name}`, 0);
    await untilSettled(first, { members: need, times: 1 });
    await verb(first, "health");
    assert.ok((await verb(first, forced, 4)).includes(`they need ${need} nodes`));
    const added = dead.map(() => pool.add());
    for (const node of added) await node.start();
    await untilSettled(first, whole);
    await verb(first, forced, 0);
    for (const node of added.slice(1)) await node.kill();
    await assertFiles(first);
  }));

Deno.test("coded files come back from k folders, from a backup, and without any database", () =>
  NodePool.with({ nodes: width, flags }, async (pool) => {
    const first = pool.node(0);
    const at = (path: string) => join(pool.folder, path);
    const rescue = async (folders: readonly string[]) => {
      const to = `from-${folders[0]}`;
      const text = await verb(first, `rescue ${folders.join(" ")} --to ${to} --versions`, 0);
      for (const [name, bytes] of files) {
        assertSameBytes(Deno.readFileSync(at(`${to}/${name}`)), bytes);
      }
      return text;
    };
    await fill(first);
    await untilSettled(first, whole);
    await verb(first, "backup --files-only saved", 0);
    // A node writes a snapshot of its names when it stops.
    for (const node of pool.nodes) await node.stop();

    await rescue(["saved"]);
    const enough = pool.nodes.slice(spare).map(({ name }) => name);
    await rescue(enough);
    const few = enough.slice(1).join(" ");
    assert.match(await verb(first, `rescue --list ${few}`, 4), /missing .* large/);
    await copyFolder(first.data, at("wrong"));
    for (const nth of [0, 1, 2]) rot(at("wrong"), { nth, seals: nth > 0 });
    assert.match(await rescue(["wrong", ...enough]), /3 damaged/);

    // Each node gets a new identity, and with it another point.
    for (const node of pool.nodes) {
      removeDatabase(node);
      await node.start(["--renew", "--new-pool"]);
    }
    await until("every name to be back", async () => {
      const { items = [] } = await (await first.request("/api/files")).json();
      return items.length === files.size;
    }, { everyMs: 500 });
    assert.doesNotMatch(await verb(first, "heal"), /worker_stopped/);
    await untilSettled(first, whole);
    for (const node of pool.nodes.slice(need)) await node.kill();
    await assertFiles(first);
    for (const node of pool.nodes) if (node.running) await node.kill();

    for (const settled of [{ members: 1, times: 1 }, whole]) {
      await NodePool.with({ nodes: settled.members, flags }, async (next) => {
        const text = await verb(next.node(0), `backup --restore ${at("saved")}`, 0);
        assert.equal(text.includes("stored as copies"), settled !== whole);
        await assertFiles(next.node(0));
        await untilSettled(next.node(0), settled);
      });
    }
  }));
