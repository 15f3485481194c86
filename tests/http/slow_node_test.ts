// The client library waits for a node that is working on its request, but not for a lost request.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createHttpServer } from "../../server/api/http/server.ts";
import { connect } from "../../web/client/connection.ts";
import { labelRequest } from "../../web/client/pending_probe.ts";
import { readSoon } from "../../web/client/quiet_watch.ts";
import { bodyOf } from "../../web/client/sent_body.ts";
import { unreadLog } from "./test_logs.ts";

/** Makes the client's timers of 15 seconds or more 40 times shorter. */
function shortenLongTimers(): Disposable {
  const real = globalThis.setTimeout;
  const setTimeout = (run: () => void, ms = 0, ...args: []) =>
    real(run, ms >= 15_000 ? ms / 40 : ms, ...args);
  Object.assign(globalThis, { setTimeout });
  return { [Symbol.dispose]: () => void (globalThis.setTimeout = real) };
}

Deno.test("a silent request continues for as long as the node confirms it", async () => {
  using _timers = shortenLongTimers();
  const probed = Promise.withResolvers<void>();
  let probes = 0;
  const server = createHttpServer(async (request) => {
    // Delay the upload's response until the client has asked nine times whether the upload is still
    // pending. At one probe per 15 seconds, this exceeds the client's 120-second timeout.
    if (request.method === "PUT") await Promise.all([request.text(), probed.promise]);
    else if (++probes === 9) probed.resolve();
    return new Response("{}");
  }, { host: "127.0.0.1", port: 0, log: unreadLog });
  const base = `http://127.0.0.1:${await server.start()}`;
  try {
    const { isPending } = labelRequest(base);
    const upload = connect([base], {}).askJson("PUT", "/a", { body: bodyOf("text") });
    assert.deepEqual((await upload).value, {});
    const neverSent = new ReadableStream<Uint8Array>().getReader();
    await assert.rejects(readSoon(neverSent, { signal: undefined, quietMs: 30_000, isPending }), {
      code: "timeout",
    });
  } finally {
    await server.stop();
  }
});

Deno.test("a read leaves a node that is responsive but never completes it", async () => {
  using _timers = shortenLongTimers();
  let probes = 0;
  const options = { host: "127.0.0.1", port: 0, log: unreadLog };
  const stuck = createHttpServer(
    ({ url }) =>
      url.endsWith("/health") ? Promise.resolve(Response.json(++probes)) : new Promise(() => {}),
    options,
  );
  const healthy = createHttpServer(() => Promise.resolve(Response.json({ ok: true })), options);
  const ports = [await stuck.start(), await healthy.start()];
  try {
    const connection = connect(ports.map((port) => `http://127.0.0.1:${port}`), {});
    assert.deepEqual((await connection.askJson("GET", "/a", { insists: true })).value, {
      ok: true,
    });
    assert.equal(probes, 0);
  } finally {
    await Promise.all([stuck.stop(), healthy.stop()]);
  }
});

Deno.test("a POST that a node received before it crashed is not sent to another", async () => {
  let repeats = 0;
  const options = { hostname: "127.0.0.1", port: 0, onListen: () => undefined };
  await using other = Deno.serve(options, () => Response.json({ repeats: ++repeats }));
  for (const ask of [{}, { json: { a: 1 } }]) {
    const crashing = createServer(({ method, socket }, response) => {
      if (method === "GET") return void response.end("{}");
      crashing.close();
      socket.destroy();
    });
    await once(crashing.listen(0, "127.0.0.1"), "listening");
    const ports = [(crashing.address() as AddressInfo).port, other.addr.port];
    const connection = connect(ports.map((port) => `http://127.0.0.1:${port}`), {});
    await connection.askJson("GET", "/opens-a-connection");
    await assert.rejects(connection.askJson("POST", "/a", ask), { code: "unreachable" });
  }
  assert.equal(repeats, 0);
});
