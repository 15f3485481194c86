// An edge node under the two permissions of its task: files go in and out, the second reader gets
// them from its memory, it is a peer of the pool, and browser tabs reach the pool through it.

import assert from "node:assert/strict";
import {
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from "../packages/aws_s3.ts";
import { getSignedUrl } from "../packages/aws_presigner.ts";
import { WebSocket } from "ws";
import { fetchWithToken, tokenHeader } from "../http/token_fetch.ts";
import { rawSocket } from "../http/socket.ts";
import { bytesOf, digestOfBody, digestOfSeed } from "./content.ts";
import { withEdge } from "./edge_child.ts";
import { checkout } from "./node_child.ts";
import { NodePool } from "./node_pool.ts";
import { until } from "./until.ts";

const size = 3_000_000;

/** What the edge node has taken from the pool by WebSocket. */
async function takenBytes(pool: NodePool): Promise<number> {
  const lists = await Promise.all(pool.nodes.map((node) => node.json("/api/tabs")));
  const rows: { taken: number }[] = lists.flatMap(({ items }) => items);
  return rows.reduce((sum, { taken }) => sum + taken, 0);
}

Deno.test("an edge node needs the network and its environment alone", async (test) => {
  const { tasks, permissions } = JSON.parse(await Deno.readTextFile(`${checkout}/deno.json`));
  assert.match(tasks.edge.command, /^deno run -qP=edge --no-prompt [^-]/);
  assert.deepEqual(permissions.edge, { net: true, env: true });
  await NodePool.with({ nodes: 2 }, (pool) =>
    withEdge(pool, async (url, pid) => {
      await until("its connections", async () => {
        const lists = await Promise.all(pool.nodes.map((node) => node.json("/api/tabs")));
        return lists.every(({ items }) => items.length === 1);
      });
      const file = `${url}/api/files/near/users.bin`;
      const put = await fetchWithToken(file, { method: "PUT", body: bytesOf(1, size) });
      assert.equal(put.status, 201, await put.text());
      const read = async (headers: Record<string, string> = {}) => {
        const response = await fetchWithToken(file, { headers });
        return { response, ...await digestOfBody(response.body) };
      };
      const first = await read();
      assert.equal(first.digest, digestOfSeed(1, size));
      assert.equal(first.response.headers.get("cache-control"), "private, no-cache, no-transform");
      const taken = await takenBytes(pool);
      assert.ok(taken >= size, `${taken} bytes came by WebSocket`);
      assert.equal((await read()).digest, first.digest);
      assert.ok(
        await takenBytes(pool) - taken < size / 10,
        "the second reader gets it from memory",
      );
      const part = await fetchWithToken(file, { headers: { range: "bytes=1000000-1000009" } });
      assert.equal(part.status, 206);
      assert.deepEqual(
        new Uint8Array(await part.arrayBuffer()),
        bytesOf(1, size).slice(1_000_000, 1_000_010),
      );
      const etag = first.response.headers.get("etag") ?? "";
      assert.equal((await read({ "if-none-match": etag })).response.status, 304);
      assert.equal((await fetchWithToken(`${url}/api/files/none`)).status, 404);
      assert.equal((await fetch(file)).status, 401);
      assert.match(
        await (await fetchWithToken(`${url}/ui/files?prefix=near/`)).text(),
        /users\.bin/,
      );
      await speaksLibp2p(url.replace("http", "ws"));
      await servesS3(url);
      await test.step("an edge node closes a connection with more than 16 pending responses", async () => {
        const client = await rawSocket(Number(new URL(url).port));
        client.write("GET /ready HTTP/1.1\r\nHost: localhost\r\n\r\n".repeat(100));
        assert.equal(await client.closed(), "");
      });
      await finishesDownload(url, pid);
    }));
});

/** A download that is running when the stop signal arrives completes. */
async function finishesDownload(url: string, pid: number): Promise<void> {
  // The file exceeds the socket buffers. The first read caches it, so the second needs no node.
  const [file, length] = [`${url}/api/files/film`, 16_000_000];
  await (await fetchWithToken(file, { method: "PUT", body: bytesOf(4, length) })).bytes();
  await (await fetchWithToken(file)).bytes();
  const response = await fetchWithToken(file);
  const signalledAt = performance.now();
  Deno.kill(pid, "SIGTERM");
  const address = { hostname: "127.0.0.1", port: Number(new URL(url).port) };
  await until(
    "the closed port",
    () => Deno.connect(address).then((open) => open.close(), () => true),
    { everyMs: 10 },
  );
  const received = await response.bytes().then((bytes) => bytes.length, () => 0);
  // An overloaded machine may use up the grace period, and only then may the download be cut off.
  assert.ok(received === length || performance.now() - signalledAt > 3_900);
}

/** The AWS SDK stores, lists and reads through the edge node. */
async function servesS3(url: string): Promise<void> {
  const asked = { method: "POST", headers: { "content-type": "application/json" }, body: "{}" };
  const { id, secret, endpoint } = await (await fetchWithToken(`${url}/api/access`, asked)).json();
  assert.equal(endpoint, url);
  const credentials = { accessKeyId: id, secretAccessKey: secret };
  const s3 = new S3Client({ endpoint, region: "here", forcePathStyle: true, credentials });
  try {
    const Bucket = "near";
    for (
      const [Key, Body] of [
        ["a b+ü.txt", bytesOf(2, 2_000)],
        ["large.txt", bytesOf(3, size)],
      ] as const
    ) {
      const { ETag } = await s3.send(
        new PutObjectCommand({ Bucket, Key, Body, ContentType: "text/plain" }),
      );
      const head = await s3.send(new HeadObjectCommand({ Bucket, Key }));
      assert.deepEqual([head.ContentLength, head.ETag], [Body.length, ETag]);
      const link = await getSignedUrl(s3, new GetObjectCommand({ Bucket, Key }));
      const got = await fetch(link, { headers: { "accept-encoding": "gzip" } });
      assert.deepEqual(
        [got.headers.get("etag"), got.headers.get("content-length")],
        [ETag, String(Body.length)],
      );
      assert.deepEqual(await got.bytes(), Body);
      const wrong = await fetch(link.replace("/near/", "/near/other"));
      assert.match(await wrong.text(), /SignatureDoesNotMatch/);
    }
    const { Contents = [] } = await s3.send(new ListObjectsV2Command({ Bucket }));
    assert.deepEqual(Contents.map(({ Key }) => Key), ["a b+ü.txt", "large.txt", "users.bin"]);
  } finally {
    s3.destroy();
  }
}

/** Greets as every libp2p peer does, and expects the same greeting from the node behind. */
async function speaksLibp2p(url: string): Promise<void> {
  const greeting = "\x13/multistream/1.0.0\n";
  const answer = Promise.withResolvers<string>();
  const socket = new WebSocket(url, { headers: tokenHeader });
  socket.on("open", () => socket.send(new TextEncoder().encode(greeting)));
  socket.on("message", (data) => answer.resolve(String(data)));
  socket.on("error", answer.reject);
  assert.equal((await answer.promise).slice(0, greeting.length), greeting);
  const closed = new Promise((resolve) => socket.on("close", resolve));
  socket.close();
  await closed;
}
