// The HTTP server's timeouts apply to a silent client, never to time that the server itself takes.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { FetchHandler } from "../../server/api/http/adapter.ts";
import { createHttpServer, type HttpServerOptions } from "../../server/api/http/server.ts";
import { MiB } from "../../shared/base/limits.ts";
import { standingStill } from "../e2e/until.ts";
import { rawSocket } from "./socket.ts";
import { unreadLog } from "./test_logs.ts";

async function serve(handler: FetchHandler, limits: HttpServerOptions["limits"] = {}) {
  const server = createHttpServer(handler, { host: "127.0.0.1", port: 0, log: unreadLog, limits });
  return { port: await server.start(), node: server.node, [Symbol.asyncDispose]: server.stop };
}

function uploadHead(length: number, agent = "test"): string {
  return `PUT /a HTTP/1.1\r\nHost: x\r\nUser-Agent: ${agent}\r\nExpect: 100-continue\r\n` +
    `Content-Length: ${length}\r\n\r\n`;
}

function blockEventLoop(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

Deno.test("the idle timeout waits for a slow handler, then closes the idle connection", async () => {
  await using server = await serve(async (request) => {
    await sleep(500);
    const { length } = await request.text();
    await sleep(500);
    return new Response(ReadableStream.from(async function* () {
      await sleep(500);
      yield new TextEncoder().encode(`stored ${length}`);
    }()));
  }, { idleMs: 100 });
  const client = await rawSocket(server.port);
  client.write(uploadHead(MiB) + "x".repeat(MiB));
  assert.match(await client.closed(), /stored 1048576/);
});

Deno.test("headers and bodies that arrive while the server is blocked are not late", async () => {
  await using server = await serve(async (request) => {
    // Set this timer before the body's timeout starts, so that it fires first on any machine.
    setTimeout(() => {
      blockEventLoop(900);
      setTimeout(() => client.write("hello"));
    });
    return new Response(`got ${await request.text()}`);
  }, { headersMs: 1_500, bodyWindowMs: 300 });
  const client = await rawSocket(server.port);
  const head = uploadHead(5);
  client.write(head.slice(0, 10));
  await sleep(20);
  blockEventLoop(2_000);
  setTimeout(() => client.write(head.slice(10)));
  assert.match(await client.until(/HTTP/), /100 Continue/);
  await client.until(/got hello/);
  client.write(head.slice(0, 10));
  assert.match(await client.closed(), /HTTP\/1.1 40[08]/);
});

Deno.test("an unused connection closes without a 408, which a later request would read", async () => {
  await using server = await serve(() => Promise.resolve(new Response()), { headersMs: 100 });
  assert.equal(await (await rawSocket(server.port)).closed(), "");
});

Deno.test("a waiting AWS CLI upload is kept alive in bounded memory", async () => {
  const admitted = Promise.withResolvers<void>();
  const part = randomBytes(8 * MiB);
  await using server = await serve(async (request) => {
    await admitted.promise;
    return new Response(`intact: ${part.equals(new Uint8Array(await request.arrayBuffer()))}`);
  }, { keepaliveMs: 20 });
  const upload = async (body: Uint8Array, agent: string) => {
    const client = await rawSocket(server.port);
    client.write(uploadHead(body.length, agent));
    client.write(body);
    return client;
  };
  const other = await upload(part, "Go-http-client/1.1");
  const aws = await upload(part, "aws-cli/2.17.0");
  await aws.until(/(100 Continue[^]*){4}/);
  assert.equal(other.text(), "");

  let bytesRead = () => 0;
  server.node.once("connection", (socket) => bytesRead = () => socket.bytesRead);
  const large = await upload(new Uint8Array(64 * MiB), "Boto3/1.43 Botocore/1.43");
  await large.until(/100 Continue/);
  await standingStill("the large upload", () => bytesRead());
  assert.ok(bytesRead() > MiB && bytesRead() < 20 * MiB, `${bytesRead()} bytes were read`);

  admitted.resolve();
  await Promise.all([
    aws.until(/intact: true/),
    other.until(/intact: true/),
    large.until(/intact/),
  ]);
  for (const { socket } of [aws, other, large]) socket.destroy();
});

Deno.test("a large piece is written in slices, so the idle timeout sees a slow reader", async () => {
  const body = randomBytes(16 * MiB + 1);
  const headers = { "content-length": String(body.length) };
  await using server = await serve(() => Promise.resolve(new Response(body, { headers })), {
    writeBytesMax: MiB / 8,
  });
  let unsentBytes = () => 0;
  server.node.once("connection", (socket) => unsentBytes = () => socket.writableLength);
  const response = await fetch(`http://127.0.0.1:${server.port}/`);
  assert.ok(await standingStill("the download", () => unsentBytes()) <= MiB / 4);
  assert.ok(body.equals(await response.bytes()));
});
