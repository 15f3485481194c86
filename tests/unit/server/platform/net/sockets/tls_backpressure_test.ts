// A TLS peer must not be able to send more than the receiver reads, plus the system's buffers.

import assert from "node:assert/strict";
import { once } from "node:events";
import { request } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import { createHttpServer } from "../../../../../../server/api/http/server.ts";
import { chunksOf } from "../../../../../../server/api/http/plain_request.ts";
import { makeCertificate } from "../../../../../../server/platform/net/tls/certificate.ts";
import { MiB } from "../../../../../../shared/base/limits.ts";

const bodyMib = 64;
const stalledMs = 300;

Deno.test("an upload over TLS waits for a handler that does not read, and then ends", async () => {
  const certificate = { pair: await makeCertificate(), covers: () => true, load() {} };
  const [host, https] = ["127.0.0.1", { certificate, publicPorts: [] }];
  const log = { debug() {}, info() {}, warn() {} };
  const mayRead = Promise.withResolvers<void>();
  let received = 0;
  const server = createHttpServer(async (incoming) => {
    for await (const chunk of chunksOf(incoming)) {
      received += chunk.length;
      await mayRead.promise;
    }
    return new Response(null, { status: 204 });
  }, { host, port: 0, log, https });
  const port = await server.start();
  try {
    const headers = { "content-length": bodyMib * MiB };
    const options = { host, port, method: "PUT", headers, rejectUnauthorized: false, agent: false };
    const sending = request(options);
    const answered = once(sending, "response");
    let stalledAtMib = bodyMib;
    for (let mib = 0; mib < bodyMib; mib++) {
      const written = new Promise((resolve) => sending.write(new Uint8Array(MiB), resolve));
      if (stalledAtMib === bodyMib && await Promise.race([written, sleep(stalledMs, "stalled")])) {
        stalledAtMib = mib;
        mayRead.resolve();
      }
      await written;
    }
    mayRead.resolve();
    sending.end();
    (await answered)[0].resume();
    assert.equal(received, bodyMib * MiB);
    assert.ok(stalledAtMib < bodyMib, "the server buffered the whole body");
    await sleep(stalledMs);
  } finally {
    await server.stop();
  }
});
