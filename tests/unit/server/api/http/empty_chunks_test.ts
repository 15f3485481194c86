// A response body may contain empty chunks, which Deno cannot write to a TLS socket.

import assert from "node:assert/strict";
import { once } from "node:events";
import { get } from "node:https";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { createHttpServer } from "../../../../../server/api/http/server.ts";
import { makeCertificate } from "../../../../../server/platform/net/tls/certificate.ts";
import { utf8Of } from "../../../../../shared/base/bytes.ts";

async function* slowly(chunks) {
  for (const chunk of chunks) yield await sleep(10, utf8Of(chunk));
}

Deno.test("a response with empty chunks arrives complete over TLS", async () => {
  const certificate = { pair: await makeCertificate(), covers: () => true, load() {} };
  const [host, https] = ["127.0.0.1", { certificate, publicPorts: [] }];
  const log = { debug() {}, info() {}, warn() {} };
  let response;
  const server = createHttpServer(() => response, { host, port: 0, log, https });
  const port = await server.start();
  try {
    for (const chunks of [[""], ["", "a", "", "b", ""]]) {
      const expected = chunks.join("");
      for (const headers of [{}, { "content-length": expected.length }]) {
        response = new Response(ReadableStream.from(slowly(chunks)), { headers });
        const request = get({ host, port, rejectUnauthorized: false, agent: false });
        assert.equal(await text((await once(request, "response"))[0]), expected);
      }
    }
  } finally {
    await server.stop();
  }
});
