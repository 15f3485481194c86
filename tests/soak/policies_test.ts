// Storage policies on real nodes: every API, a nearly full pool, and a job whose node dies.

import {
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  HeadObjectCommand,
  UploadPartCommand,
} from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { bytesOf } from "../e2e/content.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { sdkClient } from "../e2e/s3_sdk.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";

const MiB = 2 ** 20;

function clientOf(node: NodeChild): SkyringClient {
  return new SkyringClient(node.url, { token: testToken });
}

async function usedIn(client: SkyringClient): Promise<number> {
  return (await client.nodes.list()).reduce((sum, { used }) => sum + used, 0);
}

async function converted(client: SkyringClient): Promise<void> {
  let jobs: readonly unknown[] = [];
  await until("the end of the conversion", async () => {
    jobs = await client.items("/api/jobs");
    return (await client.policies.list()).every(({ state }) => state === "done");
  }, { withinMs: 240_000, everyMs: 500, detail: () => JSON.stringify(jobs) });
}

async function assertContent(client: SkyringClient, name: string, wanted: Uint8Array) {
  const read = await (await client.files.get(name)).bytes();
  assert.equal(Buffer.compare(read, wanted), 0, name);
}

Deno.test("every API follows a policy, and conversions outlive their nodes", async (test) => {
  await NodePool.with({ nodes: 5 }, async (pool) => {
    const client = clientOf(pool.node(0));
    const needOf = async (name: string) => (await client.files.info(name)).need;
    await client.json("PUT", "/api/buckets/box", { json: {} });
    await client.policies.set("box", "2+2");
    // A list brings the policy to its node. Without it, the first upload there could be copies.
    for (const node of pool.nodes) assert.equal((await clientOf(node).policies.list()).length, 1);

    await test.step("S3 parts are stored once, and WebDAV gets shards too", async () => {
      const key = await client.json("POST", "/api/access", { json: {} });
      const s3 = sdkClient({
        endpoint: pool.node(1).url,
        id: String(key["id"]),
        secret: String(key["secret"]),
      });
      const object = { Bucket: "box", Key: "parts" };
      const { UploadId } = await s3.send(new CreateMultipartUploadCommand(object));
      const Parts = [];
      for (const PartNumber of [1, 2]) {
        const part = { ...object, UploadId, PartNumber, Body: bytesOf(PartNumber, 5 * MiB) };
        Parts.push({ PartNumber, ETag: (await s3.send(new UploadPartCommand(part))).ETag });
      }
      await s3.send(
        new CompleteMultipartUploadCommand({ ...object, UploadId, MultipartUpload: { Parts } }),
      );
      assert.equal((await s3.send(new HeadObjectCommand(object))).ContentLength, 10 * MiB);
      s3.destroy();
      await (await pool.node(2).request("/dav/box/drive", { method: "PUT", body: bytesOf(3, MiB) }))
        .text();
      assert.deepEqual([await needOf("box/parts"), await needOf("box/drive")], [2, 2]);
      await until("the bytes of all shards", async () => await usedIn(client) >= 22 * MiB);
      // The shard of a stand-in is trimmed soon. Parts in another form would stay for --keep.
      await until("no other bytes", async () => await usedIn(client) < 23 * MiB);
    });

    await test.step("a moved file is converted, and one that a request chose is not", async () => {
      await client.files.put("box/own", bytesOf(4, MiB), { need: 1 });
      await client.files.put("outside", bytesOf(5, MiB));
      await client.files.move("outside", "box/moved");
      await until("the moved file's shards", async () => await needOf("box/moved") === 2);
      assert.equal(await needOf("box/own"), undefined);
    });

    await test.step("a job goes on after kill -9, on its node or on another", async () => {
      for (let at = 0; at < 16; at++) await client.files.put(`many/${at}`, bytesOf(10 + at, MiB));
      const runner = pool.node(4);
      const { job } = await clientOf(runner).policies.set("many", "2+2");
      await runner.kill();
      await converted(client);
      await runner.start();
      await pool.settled({ membersOnly: true });
      await until(
        "the first job's end",
        async () => (await runner.json(`/api/jobs/${job}`)).state === "done",
      );
      assert.equal(await needOf("many/15"), 2);

      await clientOf(runner).policies.unset("many", { force: true });
      await runner.kill();
      await runner.start();
      await converted(client);
      assert.deepEqual((await client.policies.list()).map(({ folder }) => folder), ["box/"]);
      for (let at = 0; at < 16; at++) {
        assert.equal(await needOf(`many/${at}`), undefined);
        await assertContent(client, `many/${at}`, bytesOf(10 + at, MiB));
      }
    });
  });
});

Deno.test("a nearly full pool is converted in batches, and clients see no change", async () => {
  await NodePool.with({ nodes: 4, flags: ["--capacity=24MiB"] }, async (pool) => {
    const client = clientOf(pool.node(0));
    const names = Array.from({ length: 24 }, (_, at) => `films/${at}`);
    for (const [at, name] of names.entries()) {
      // Small blocks spread evenly, so that no node is entirely full.
      await client.files.put(name, bytesOf(at, MiB), { chunkSize: "256KiB" });
    }
    await until(
      "a pool that is three quarters full",
      async () => await usedIn(client) > 0.74 * 96 * MiB,
    );
    const before = await Array.fromAsync(client.files.list("films/"));
    const events: string[] = [];
    const listening = new AbortController();
    const listener = (async () => {
      for await (const { kind, data } of client.events({ signal: listening.signal })) {
        if (kind === "file" && String(data["name"]).startsWith("films/")) events.push(kind);
      }
    })().catch((error) => {
      if (!listening.signal.aborted) events.push(String(error));
    });

    // The new form is 48 MiB, and 24 MiB are free.
    const { plan, job } = await client.policies.set("", "2+2");
    assert.deepEqual([plan.stored.files, plan.stored.diskAfter], [24, 48 * MiB]);
    await converted(client);
    listening.abort();
    await listener;
    await until(
      "the job's end",
      async () => (await client.json("GET", `/api/jobs/${job}`))["state"] === "done",
    );
    assert.deepEqual(events, []);
    assert.deepEqual(
      (await Array.fromAsync(client.files.list("films/"))).map((file) => ({
        ...file,
        replicas: 0,
      })),
      before.map((file) => ({ ...file, need: 2, replicas: 0 })),
    );
    await until("twice the files' bytes", async () => await usedIn(client) < 49 * MiB);
    for (const [at, name] of names.entries()) await assertContent(client, name, bytesOf(at, MiB));
  });
});
