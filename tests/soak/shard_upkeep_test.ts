// Files in the code 4+2 on real nodes: deaths, a join, leaves, rot, and every way back.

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
  ["large", bytesOf(1, 9 * MiB + 777)],
  ["medium", bytesOf(2, MiB + 1)],
  ["small", bytesOf(3, 900)],
]);
const earlier = bytesOf(4, 2 * MiB);
const fileBytes = [...files.values(), earlier].reduce((sum, { length }) => sum + length, 0);
const flags = ["--grace=1h"];

async function fill(node: NodeChild): Promise<void> {
  for (const [name, body] of [["large", earlier] as const, ...files]) {
    await send(node, `PUT ${filePath(name)}?need=4&replicas=3`, { body });
  }
}

async function assertFiles(node: NodeChild): Promise<void> {
  for (const [name, bytes] of files) {
    const read = await until(`${node.name} to serve ${name}`, async () => {
      const answer = await node.request(filePath(name));
      const body = new Uint8Array(await answer.arrayBuffer());
      return answer.ok && body;
    }, { everyMs: 500 });
    assertSameBytes(read, bytes, name);
  }
}

/** Runs a verb, and shows what a user would read. */
async function verb(node: NodeChild, line: string, code?: number): Promise<string> {
  const ran = await skyring(node, ...line.split(" "));
  console.log(`$ skyring ${line}\n${ran.text}`);
  if (code !== undefined) assert.equal(ran.code, code, ran.text);
  return ran.text;
}

/** Waits until so many members lack nothing, and hold so many times the bytes of the files. */
async function untilSettled(
  node: NodeChild,
  { members, times }: { readonly members: number; readonly times: number },
): Promise<void> {
  let last = "";
  await until(`${members} members to hold ${times} times the files`, async () => {
    const items: { used: number; phase: { phase: string } }[] =
      (await node.json("/api/nodes")).items;
    const held = items.reduce((sum, { used }) => sum + used, 0) / fileBytes;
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

Deno.test("a coded pool mends rot, grows, shrinks, and outlives two dead nodes", () =>
  NodePool.with({ nodes: 6, flags }, async (pool) => {
    const first = pool.node(0);
    await fill(first);
    await untilSettled(first, { members: 6, times: 1.5 });
    rot(pool.node(1).data, { nth: 0, seals: true });
    rot(pool.node(2).data, { nth: 1, seals: true });
    assert.match(await verb(first, "heal --read"), /2 damaged; nothing is lost/);
    rot(pool.node(3).data, { nth: 2, seals: false });
    await verb(first, "heal --read");
    assert.match(await verb(first, "heal --read"), /0 damaged; nothing is lost/);

    assert.match(await verb(first, "leave --dry-run n5", 0), /shards then +5 of 6/);
    assert.match(await verb(first, "leave n5", 4), /4\+2 need 6 nodes, and 5 would be left/);
    await pool.add().start();
    await pool.formed();
    await verb(first, "resize n1 1GiB", 0);
    await verb(first, "leave n5", 0);
    assert.equal(await pool.node(5).ended(), 0);
    await untilSettled(first, { members: 6, times: 1.5 });

    for (const at of [3, 4]) await pool.node(at).kill();
    await seenDead(first, 2);
    await assertFiles(first);
    await verb(first, "health");
    assert.match(await verb(first, "leave --force n2", 4), /unreadable.*Start the offline nodes/);
    for (const name of ["n3", "n4"]) await verb(first, `forget --force ${name}`, 0);
    await untilSettled(first, { members: 4, times: 1 });
    await verb(first, "health");
    assert.match(
      await verb(first, "leave --force n2", 4),
      /they need 4 nodes, and 3 would be left/,
    );
    for (const node of [pool.add(), pool.add()]) await node.start();
    await untilSettled(first, { members: 6, times: 1.5 });
    await verb(first, "leave --force n2", 0);
    await pool.node(1).kill();
    await assertFiles(pool.node(8));
  }));

Deno.test("coded files come back from four folders, from a backup, and without any database", () =>
  NodePool.with({ nodes: 6, flags }, async (pool) => {
    const first = pool.node(0);
    const at = (path: string) => join(pool.folder, path);
    const assertSaved = (folder: string) => {
      for (const [name, bytes] of files) {
        assertSameBytes(Deno.readFileSync(at(`${folder}/${name}`)), bytes);
      }
    };
    await fill(first);
    await untilSettled(first, { members: 6, times: 1.5 });
    await verb(first, "backup saved", 0);
    assert.match(await verb(first, "backup saved", 0), /0 new blocks/);
    for (const node of pool.nodes) await node.kill();

    await verb(first, "rescue saved --to from-backup", 0);
    assertSaved("from-backup");
    await verb(first, "rescue n2 n3 n4 n5 --to from-four --versions", 0);
    assertSaved("from-four");
    assert.match(await verb(first, "rescue --list n0 n1 n2", 4), /missing .* large/);
    await copyFolder(at("n1"), at("wrong"));
    for (const nth of [0, 1, 2]) rot(at("wrong"), { nth, seals: nth > 0 });
    assert.match(
      await verb(first, "rescue wrong n2 n3 n4 n5 --to from-five --versions", 0),
      /3 damaged/,
    );
    assertSaved("from-five");

    // Each node gets a new identity, and with it another point.
    for (const node of pool.nodes) {
      removeDatabase(node);
      await node.start(["--renew", "--new-pool"]);
    }
    await untilSettled(first, { members: 6, times: 1.5 });
    for (const index of [4, 5]) await pool.node(index).kill();
    await assertFiles(pool.node(1));
    for (const node of pool.nodes) if (node.running) await node.kill();

    for (const [nodes, times] of [[1, 1], [6, 1.5]] as const) {
      await NodePool.with({ nodes, flags }, async (next) => {
        const text = await verb(next.node(0), `backup --restore ${at("saved")}`, 0);
        assert.equal(text.includes("stored as copies"), nodes === 1);
        await assertFiles(next.node(0));
        await untilSettled(next.node(0), { members: nodes, times });
      });
    }
  }));
