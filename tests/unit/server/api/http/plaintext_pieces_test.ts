// The plaintext of an HTTPS body is freed, and neither the body nor what follows it is damaged.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { connect } from "node:tls";
import { bodyChunks } from "../../../../../server/api/http/body_chunks.ts";
import { makeCertificate } from "../../../../../server/platform/net/tls/certificate.ts";
import { KiB, MiB } from "../../../../../shared/base/limits.ts";

Deno.test("an HTTPS body's plaintext is freed, but not that of a later upgrade", async () => {
  const [body, later] = [randomBytes(2 * MiB), randomBytes(256 * KiB)];
  const plaintext: ArrayBuffer[] = [];
  const chunks: Uint8Array[] = [];
  const reading = Promise.withResolvers<void>();
  const upgraded = Promise.withResolvers<Uint8Array[]>();
  const server = createServer(await makeCertificate(), async (incoming, outgoing) => {
    incoming.socket.on("data", ({ buffer }: Uint8Array<ArrayBuffer>) => plaintext.push(buffer));
    const options = { onFirstRead: () => void setTimeout(reading.resolve) };
    for await (const chunk of bodyChunks(incoming, options)) chunks.push(chunk);
    outgoing.end();
  }).on("upgrade", (_, socket) => {
    const pieces: Uint8Array[] = [];
    let bytes = 0;
    socket.prependListener("data", ({ length }: Uint8Array) => bytes += length);
    socket.on("data", (piece: Uint8Array) => {
      pieces.push(piece);
      if (bytes === later.length) upgraded.resolve(pieces);
    });
    socket.on("error", upgraded.reject).resume().write("HTTP/1.1 101 Switching Protocols\r\n\r\n");
    void upgraded.promise.finally(() => socket.destroy());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const client = connect({ host: "127.0.0.1", port, rejectUnauthorized: false });
  const closed = new Promise((resolve) => client.on("error", () => {}).on("close", resolve));
  try {
    await once(client, "secureConnect");
    client.write(`PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n`);
    await reading.promise;
    client.write(body);
    await once(client, "data");
    assert.ok(body.equals(Buffer.concat(chunks)));
    const keptBytes = plaintext.reduce((sum, { byteLength }) => sum + byteLength, 0);
    assert.equal(keptBytes, plaintext.at(-1)?.byteLength, "only the last piece is kept");

    client.write("GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: test\r\n\r\n");
    await once(client, "data");
    client.write(later);
    assert.ok(later.equals(Buffer.concat(await upgraded.promise)));
  } finally {
    client.destroy();
    await closed;
    await once(server.close(), "close");
  }
});
