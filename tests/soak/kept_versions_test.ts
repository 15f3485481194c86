// Kept versions in real nodes that keep no trash and collect unused blocks at once: none loses a
// block through the collector, the loss of a node, a backup and its restore, a rescue, the loss of
// the database, or the join of two pools.

import assert from "node:assert/strict";
import { join } from "node:path";
import {
  CreateBucketCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  PutObjectCommand,
} from "../packages/aws_s3.ts";
import { send, skyring } from "../e2e/disaster_steps.ts";
import { freePort } from "../e2e/free_port.ts";
import { NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { sdkClient } from "../e2e/s3_sdk.ts";
import { until } from "../e2e/until.ts";

const flags = ["--keep=0s", "--keep-versions=0s"];
const place = { Bucket: "safe", Key: "a" };
const texts = [
  "",
  "large ".repeat(100_000),
  ...Array.from({ length: 24 }, (_, at) => `text ${at}`),
];

async function clientOf(node: NodeChild) {
  const init = { body: '{"rights":"admin"}', headers: { "content-type": "application/json" } };
  const key = JSON.parse(await send(node, "POST /api/access", init));
  return sdkClient({ ...key, endpoint: node.url });
}

async function assertKept(node: NodeChild, ids: readonly string[], prefix = ""): Promise<void> {
  for (const [at, id] of ids.entries()) {
    // A renewed node takes new names before it has written its old ones into its new pool.
    const text = await until(`version ${at} at ${node.name}`, async () => {
      const answer = await node.request(`/api/files/safe/a?version-id=${id}`);
      const body = await answer.text();
      return answer.status !== 503 && body;
    });
    assert.ok(text === prefix + texts[at], `version ${at} at ${node.name}: ${text.slice(0, 200)}`);
  }
  const refused = await node.request(`/api/versions?name=safe/a&id=${ids[1]}&bypass=1`, {
    method: "DELETE",
  });
  assert.match(await refused.text(), /locked until/);
}

async function run(node: NodeChild, ...words: string[]): Promise<string> {
  const { code, text } = await skyring(node, ...words);
  assert.equal(code, 0, text);
  return text;
}

/** Once the collector has taken a spare block, it has judged those of the versions, too. */
async function collect(node: NodeChild): Promise<void> {
  const { cid } = JSON.parse(await send(node, "PUT /api/files/spare", { body: "spare" }));
  await send(node, "DELETE /api/files/spare?moved=1");
  await until("the collector", async () => {
    await (await node.request("/api/collect", { method: "POST" })).text();
    return (await node.json(`/api/ring/lookup?key=${cid}`)).content?.holders.length === 0;
  }, { everyMs: 5_000, withinMs: 900_000 });
}

/** Stores all texts after a prefix as locked versions, and deletes the file. @returns their ids */
async function storeLocked(node: NodeChild, prefix = ""): Promise<string[]> {
  const s3 = await clientOf(node);
  await s3.send(new CreateBucketCommand({ ...place, ObjectLockEnabledForBucket: true }));
  const lock = {
    ObjectLockMode: "COMPLIANCE",
    ObjectLockRetainUntilDate: new Date(Date.now() + 3_600_000),
  } as const;
  const ids: string[] = [];
  for (const text of texts) {
    const put = new PutObjectCommand({ ...place, Body: prefix + text, ...lock });
    ids.push((await s3.send(put)).VersionId ?? "");
  }
  await s3.send(new DeleteObjectCommand(place));
  await assert.rejects(s3.send(new GetObjectCommand(place)), { name: "NoSuchKey" });
  s3.destroy();
  return ids;
}

Deno.test("no kept version loses a block", () =>
  NodePool.with({ nodes: 3, flags }, async (pool) => {
    const [first, second] = [pool.node(0), pool.node(1)];
    const ids = await storeLocked(first);
    assert.match((await skyring(second, "invite")).text, /bucket safe has object lock/);

    await collect(first);
    await assertKept(second, ids);

    await run(second, "backup", "--files-only", "copy");
    await first.kill();
    await assertKept(second, ids);
    await run(second, "rescue", "--versions", first.data, "--to", "saved");
    const folder = join(pool.folder, "saved/.skyring/versions/safe/a");
    const saved = [...Deno.readDirSync(folder)].map(({ name }) =>
      Deno.readTextFileSync(join(folder, name))
    );
    assert.ok(saved.length === texts.length && texts.every((text) => saved.includes(text)));

    await Promise.all(pool.nodes.map((node) => node.end()));
    await NodePool.with({ nodes: 1, flags }, async (next) => {
      await run(next.node(0), "backup", "--restore", join(pool.folder, "copy"));
      await assertKept(next.node(0), ids);
      await run(next.node(0), "restore", "safe/a");
      assert.match(await run(next.node(0), "versions", "safe/a"), /deleted[^]*compliance until/);
    });
  }));

Deno.test("kept versions outlive their database, and the join of two pools", () =>
  NodePool.with({ nodes: 1, flags }, async (pool) => {
    const first = pool.node(0);
    const other = new NodeChild({
      name: "other",
      folder: Deno.makeTempDirSync({ dir: pool.folder }),
      port: freePort(),
      p2pPort: freePort(),
      flags: [
        `--group=${pool.group}`,
        "--no-mdns",
        "--capacity=1GiB",
        pool.secretFlag,
        ...flags,
      ],
    });
    const ready = (node: NodeChild) =>
      until(`${node.name} to take writes`, async () => {
        const answer = await node.request("/api/kv/probe", { method: "PUT", body: "1" });
        await answer.body?.cancel();
        return answer.ok;
      });
    try {
      const ids = await storeLocked(first);
      await first.stop();
      await Deno.remove(join(first.data, "skyring.db"));
      await first.start(["--renew"]);
      await ready(first);
      await assertKept(first, ids);

      await other.start();
      await ready(other);
      const otherIds = await storeLocked(other, "other ");
      await other.stop();
      await other.start([`--join=${first.url}`]);
      await until("the versions of both", async () => {
        const { items = [] } = await first.json("/api/versions?name=safe/a");
        return items.length === 2 * (texts.length + 1);
      });
      await collect(first);
      await assertKept(other, ids);
      await assertKept(first, otherIds, "other ");
    } finally {
      await other.end();
    }
  }));
