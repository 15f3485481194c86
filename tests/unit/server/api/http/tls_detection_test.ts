// A port that accepts both HTTP and TLS passes every byte to the HTTP parser, in order.

import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { connect, createServer as createTcpServer } from "node:net";
import { buffer, text } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { acceptTls } from "../../../../../server/api/http/tls_detection.ts";
import { makeCertificate } from "../../../../../server/platform/net/tls/certificate.ts";
import { KiB, MiB } from "../../../../../shared/base/limits.ts";

const host = "127.0.0.1";
const hashOf = (bytes) => createHash("sha256").update(bytes).digest("hex");

/** Splits the first packet of a client. The rest arrives while the server reads its start. */
function splittingRelay(server) {
  return createTcpServer((client) =>
    client.once("data", (bytes) => {
      client.pause();
      const upstream = connect({ host, port: server.address().port, noDelay: true });
      for (const socket of [client, upstream]) socket.on("error", () => client.destroy());
      upstream.on("close", () => client.destroySoon());
      server.once("connection", (socket) =>
        socket.prependOnceListener("data", () => {
          upstream.write(bytes.subarray(10));
          client.pipe(upstream).pipe(client);
        }));
      upstream.write(bytes.subarray(0, 10));
    })
  );
}

for (const [protocol, open] of [["HTTP", connect], ["TLS", connectTls]]) {
  Deno.test(`a shared port keeps the first packets of ${protocol} in order`, async () => {
    const pair = await makeCertificate();
    await using server = createServer(async (request, response) => {
      response.end(hashOf(await buffer(request)));
    });
    acceptTls(server, { pairFor: () => pair, timeoutMs: 60_000 });
    await using relay = splittingRelay(server);
    for (const each of [server, relay]) await once(each.listen(0, host), "listening");
    for (const size of [1, KiB, 4 * MiB]) {
      const body = randomBytes(size);
      const head = `PUT / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: ${size}`;
      const socket = open({ host, port: relay.address().port, rejectUnauthorized: false });
      socket.write(`${head}\r\n\r\n`);
      socket.write(body);
      assert.match(await text(socket), new RegExp(`^HTTP/1.1 200 .*${hashOf(body)}$`, "s"));
    }
  });
}
