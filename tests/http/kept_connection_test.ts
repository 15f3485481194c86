// A client sends its next request as soon as it has an answer. The server must then be ready for
// it, or have said that the connection ends.

import assert from "node:assert/strict";
import { createHttpServer } from "../../server/api/http/server.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { rawSocket } from "./socket.ts";
import { unreadLog } from "./test_logs.ts";

const options = { host: "127.0.0.1", port: 0, log: unreadLog };
const request = "GET / HTTP/1.1\r\nHost: x\r\n\r\n";

Deno.test("createListener() sends the headers of an empty stream only at its end", async () => {
  let hasEnded = false;
  const pull = async (controller: ReadableStreamDefaultController) => {
    await waitFor(100); // a slow source: early headers would arrive meanwhile
    hasEnded = true;
    controller.close();
  };
  const answer = () =>
    new Response(new ReadableStream({ pull }), { headers: { "content-length": "0" } });
  const server = createHttpServer(() => Promise.resolve(answer()), options);
  const client = await rawSocket(await server.start());
  try {
    client.write(request);
    await client.until(/\r\n\r\n/);
    assert.ok(hasEnded);
  } finally {
    client.socket.destroy();
    await server.stop();
  }
});

Deno.test("createListener() keeps no connection while the server stops", async () => {
  let stopped: Promise<void> | undefined;
  const server = createHttpServer(() => {
    stopped = server.stop();
    return Promise.resolve(new Response("last"));
  }, options);
  const client = await rawSocket(await server.start());
  client.write(request);
  assert.match(await client.closed(), /connection: close[^]*last/i);
  await stopped;
});
