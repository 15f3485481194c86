// Which connections keep their places when the HTTP port has too many.

import assert from "node:assert/strict";
import type { FetchHandler } from "../../server/api/http/adapter.ts";
import { createHttpServer } from "../../server/api/http/server.ts";
import { until } from "../e2e/until.ts";
import { rawSocket } from "./socket.ts";
import { testTls } from "./test_certificate.ts";
import { unreadLog } from "./test_logs.ts";

const log = unreadLog;

Deno.test("createHttpServer() has room for others when one opens connections without end", async () => {
  const handler: FetchHandler = (request, { trust }) => {
    if (request.url.endsWith("/token")) trust?.();
    return Promise.resolve(new Response("ok", { headers: { "content-length": "2" } }));
  };
  const connectionsMax = 20;
  const limits = { connectionsMax };
  const server = createHttpServer(handler, { host: "127.0.0.1", port: 0, limits, log });
  const port = await server.start();
  try {
    const known = await rawSocket(port, "127.0.0.3");
    known.write("GET /token HTTP/1.1\r\nHost: x\r\n\r\n");
    await known.until(/ok$/);
    const greedy = await Promise.all(
      Array.from({ length: 5 * connectionsMax }, () => rawSocket(port, "127.0.0.2")),
    );
    const open = () => greedy.filter(({ socket }) => !socket.closed).length;
    await until("the greedy client to have lost most", () => open() === connectionsMax - 1);
    const other = await rawSocket(port, "127.0.0.4");
    other.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    await other.until(/ok$/);
    known.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    await known.until(/ok[^]*ok$/);
    assert.equal(open(), connectionsMax - 2);
    for (const { socket } of [known, other, ...greedy]) socket.destroy();
  } finally {
    await server.stop();
  }
});

Deno.test("a client that begins no TLS where it is spoken loses its connection", async () => {
  const server = createHttpServer(() => Promise.resolve(new Response("ok")), {
    host: "127.0.0.1",
    port: 0,
    tls: testTls,
    limits: { headersMs: 100 },
    log,
  });
  const port = await server.start();
  try {
    const silent = await rawSocket(port);
    await silent.closed();
  } finally {
    await server.stop();
  }
});

Deno.test("a TLS connection serves requests that follow streamed answers at once", async () => {
  const server = createHttpServer(() => {
    const body = ReadableStream.from(async function* () {
      yield new Uint8Array(2);
      // The client has all bytes, and its next request comes while this answer ends.
      await new Promise((resolve) => setTimeout(resolve));
    }());
    return Promise.resolve(new Response(body, { headers: { "content-length": "2" } }));
  }, { host: "127.0.0.1", port: 0, tls: testTls, log });
  const url = `https://127.0.0.1:${await server.start()}/`;
  using client = Deno.createHttpClient({ caCerts: [testTls.cert] });
  try {
    for (let count = 0; count < 50; count++) {
      const answer = await fetch(url, { client, signal: AbortSignal.timeout(60_000) });
      assert.equal((await answer.bytes()).length, 2);
    }
  } finally {
    await server.stop();
  }
});
