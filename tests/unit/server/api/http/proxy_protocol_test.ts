// A server reads the PROXY header before HTTP or TLS, and only from the configured addresses.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { EventEmitter, once } from "node:events";
import { createServer } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { connect, createServer as createTcpServer } from "node:net";
import { buffer, text } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { acceptProxyProtocol } from "../../../../../server/api/http/proxy_protocol.ts";
import { acceptTls } from "../../../../../server/api/http/tls_detection.ts";
import { makeCertificate } from "../../../../../server/platform/net/tls/certificate.ts";
import { parseProxyHeader } from "../../../../../shared/access/address/proxy_header.ts";

const host = "127.0.0.1";
const binary = (hex) => Buffer.from(`0d0a0d0a000d0a515549540a${hex}`, "hex");
const version1 = Buffer.from("PROXY TCP4 203.0.113.9 10.0.0.1 5000 443\r\n");
const version2 = binary("2111000ccb0071090a000001138801bb");
const body = Buffer.alloc(300_000, "0123456");

Deno.test("parseProxyHeader() waits for a whole header, and rejects malformed ones", () => {
  const ipv6 = (address) => binary(`21210027${address}${"00".repeat(20)}040000`);
  for (
    const [header, source] of [
      [version1, "203.0.113.9"],
      [version2, "203.0.113.9"],
      [ipv6(`20010db8${"00".repeat(11)}01`), "2001:db8::1"],
      [ipv6(`${"00".repeat(10)}ffffcb007109`), "203.0.113.9"],
      [Buffer.from("PROXY UNKNOWN\r\n"), undefined],
      [binary("20000000"), undefined],
    ]
  ) {
    for (const end of header.keys()) {
      assert.equal(parseProxyHeader(header.subarray(0, end)), "incomplete");
    }
    assert.deepEqual(parseProxyHeader(Buffer.concat([header, body])), {
      bytes: header.length,
      source,
    });
  }
  const texts = ["GET /", "PROXY TCP4 a\r\n", "PROXY ".repeat(20)].map((one) => Buffer.from(one));
  for (const bad of [...texts, ...["21110000", "2111ffff", "11110000"].map(binary)]) {
    assert.equal(parseProxyHeader(bad), "invalid");
  }
});

/** Uploads through a relay that sends `header` together with the client's first bytes. */
async function upload(
  { kind = "plain", open = connect, header, proxies = [host], isPublic = true },
) {
  const pair = await makeCertificate();
  await using server = kind === "TLS" ? createHttpsServer(pair) : createServer();
  server.on("request", async (request, response) => {
    response.end(body.equals(await buffer(request)) ? request.socket.remoteAddress : "damaged");
  });
  if (kind === "shared") acceptTls(server, { pairFor: () => pair, timeoutMs: 60_000 });
  await once(server.listen(0, host), "listening");
  const { port } = server.address();
  const publicPorts = isPublic ? [port] : [];
  acceptProxyProtocol(server, { proxies, publicPorts, timeoutMs: 60_000, log: { warn() {} } });
  await using relay = createTcpServer((client) =>
    client.once("data", (bytes) => {
      const upstream = connect({ host, port });
      for (const socket of [client, upstream]) socket.on("error", () => client.destroy());
      upstream.on("close", () => client.destroySoon());
      upstream.write(Buffer.concat([Buffer.from(header), bytes]));
      client.pipe(upstream).pipe(client);
    })
  );
  await once(relay.listen(0, host), "listening");
  const socket = open({ host, port: relay.address().port, rejectUnauthorized: false });
  socket.write(
    `PUT / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: ${body.length}\r\n\r\n`,
  );
  socket.write(body);
  return (await text(socket).catch(() => "")).split("\r\n").at(-1);
}

Deno.test("requests get the visitor's address on plain, TLS and shared ports", async () => {
  for (
    const [kind, open] of [
      ["plain", connect],
      ["shared", connect],
      ["shared", connectTls],
      ["TLS", connectTls],
    ]
  ) {
    for (const header of [version1, version2]) {
      assert.equal(await upload({ kind, open, header }), "203.0.113.9", kind);
    }
  }
});

Deno.test("the PROXY header is required from listed addresses, and refused from others", async () => {
  assert.equal(await upload({ header: "" }), "");
  assert.equal(await upload({ header: version2, proxies: ["10.0.0.1"] }), "");
  assert.equal(await upload({ header: "", proxies: ["10.0.0.1"] }), host);
  assert.equal(await upload({ header: "", isPublic: false }), host);
});

Deno.test("the node's own machine needs no PROXY header on --port, at any address", () => {
  for (
    const [remoteAddress, localPort, publicPorts, expected] of [
      ["10.0.0.2", 8080, [], true],
      ["10.0.0.1", 8080, [], false],
      ["10.0.0.1", 8080, [80, 443], true],
      ["10.0.0.2", 443, [80, 443], false],
    ]
  ) {
    let isServed = false;
    const server = new EventEmitter().on("connection", () => isServed = true);
    acceptProxyProtocol(server, { proxies: ["10.0.0.0/24"], publicPorts, timeoutMs: 60_000 });
    const endpoints = { remoteAddress, localAddress: "10.0.0.2", localPort };
    const socket = Object.assign(new EventEmitter(), endpoints);
    server.emit("connection", socket);
    socket.emit("close");
    assert.equal(isServed, expected, `${remoteAddress} to ${localPort}`);
  }
});
