// Small bodies that a client sends in pieces, read when all of them are here.

import assert from "node:assert/strict";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import { bodyChunks } from "../../server/api/http/body_chunks.ts";
import { createHttpServer } from "../../server/api/http/server.ts";
import { rawSocket } from "./socket.ts";
import { unreadLog } from "./test_logs.ts";

Deno.test("createListener() gives a small body whole that came in pieces", async () => {
  const asked = Promise.withResolvers<void>();
  const sent = Promise.withResolvers<void>();
  const server = createHttpServer(async ({ method, body }) => {
    if (method === "GET") return new Response("here");
    asked.resolve();
    await sent.promise;
    return new Response(await new Response(body).text());
  }, { host: "127.0.0.1", port: 0, log: unreadLog });
  const port = await server.start();
  /** The server has read what was sent before. */
  const caughtUp = async () => {
    for (let turn = 0; turn < 3; turn++) await (await fetch(`http://127.0.0.1:${port}/`)).text();
  };
  try {
    const client = await rawSocket(port);
    client.write("PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\n");
    await asked.promise;
    for (const piece of ["one", "two", "six"]) {
      client.write(piece);
      await caughtUp();
    }
    sent.resolve();
    assert.match(await client.until(/\r\n0\r\n/), /onetwosix/);
    client.socket.destroy();
  } finally {
    await server.stop();
  }
});

Deno.test("bodyChunks() calls a body short when fewer bytes come than were announced", async () => {
  const sent = new Readable({ read: () => undefined });
  sent.push(new Uint8Array(3));
  sent.push(null);
  const incoming = Object.assign(sent, { complete: true, headers: { "content-length": "5" } });
  const chunks = bodyChunks(incoming as unknown as IncomingMessage, {
    onFirstRead: () => undefined,
  });
  assert.equal((await chunks.next()).value.length, 3);
  await assert.rejects(chunks.next(), { code: "short_body" });
});

Deno.test("bodyChunks() calls a body short when the client left before it was read", async () => {
  const sent = new Readable({ read: () => undefined });
  sent.push(new Uint8Array(3));
  const incoming = Object.assign(sent, { complete: false, headers: { "content-length": "5" } });
  const closed = once(sent, "close");
  sent.destroy();
  await closed;
  const chunks = bodyChunks(incoming as unknown as IncomingMessage, {
    onFirstRead: () => undefined,
    bodyWindowMs: 1,
  });
  await assert.rejects(chunks.next(), { code: "short_body" });
});
