// Clients that ask for a WebSocket and break off, over real sockets.

import assert from "node:assert/strict";
import { createHttpServer } from "../../../../../../server/api/http/server.ts";
import { rawSocket } from "../../../../../http/socket.ts";
import { until } from "../../../../../e2e/until.ts";
import { unreadLog } from "../../../../../http/test_logs.ts";
import { withHosts } from "../test_hosts.ts";

interface Port {
  readonly port: number;
  /** What the HTTP server logged. */
  readonly events: readonly string[];
  /** Sockets that are open at the server. */
  readonly open: () => Promise<number>;
}

/** Runs a test with a node's HTTP port that takes peers. */
async function withPort(run: (port: Port) => Promise<void>): Promise<void> {
  const events: string[] = [];
  const handler = async (request: Request) =>
    new Response(`${request.url}:${await request.text()}`);
  const server = createHttpServer(handler, {
    host: "127.0.0.1",
    port: 0,
    log: { ...unreadLog, debug: (event) => void events.push(event) },
  });
  const port = await server.start();
  try {
    await withHosts(async (make) => {
      const { host } = await make({
        upgrade: { server: server.node, allows: ({ origin }) => origin === undefined },
      });
      await host.start();
      const open = () =>
        new Promise<number>((resolve) => server.node.getConnections((_, count) => resolve(count)));
      await run({ port, events, open });
    });
  } finally {
    await server.stop();
  }
}

const upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n";
const key = "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n";

Deno.test("a reset after a WebSocket upgrade, refused or taken, is logged and ends nothing", () =>
  withPort(async ({ port, events, open }) => {
    const heads = [
      `GET /elsewhere HTTP/1.1\r\nHost: x\r\n${upgrade}${key}\r\n`,
      `GET / HTTP/1.1\r\nHost: x\r\nOrigin: http://evil.example\r\n${upgrade}${key}\r\n`,
      `GET / HTTP/1.1\r\nHost: x\r\n${upgrade}\r\n`,
      `GET / HTTP/1.1\r\nHost: x\r\n${upgrade}${key}\r\n`,
    ];
    for (const head of heads) {
      const client = await rawSocket(port);
      // Sent and reset in one turn, so the answer finds a closed socket.
      client.socket.write(head, () => client.socket.resetAndDestroy());
      await client.closed();
      await until("the server to have lost it", async () => await open() === 0);
    }
    assert.deepEqual([...new Set(events)], ["http_socket_error"]);
    assert.equal((await fetch(`http://127.0.0.1:${port}/`)).status, 200);
  }));

Deno.test("a client that offers HTTP/2 by an upgrade is answered as any other", () =>
  withPort(async ({ port }) => {
    const offer = "Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMA\r\n";
    const client = await rawSocket(port);
    client.write(`GET /one HTTP/1.1\r\nHost: x\r\n${offer}\r\n`);
    await client.until(/^HTTP\/1\.1 200 [^]*http:\/\/x\/one/);
    client.write(`PUT /two HTTP/1.1\r\nHost: x\r\n${offer}Content-Length: 5\r\n\r\nhello`);
    await client.until(/http:\/\/x\/two:hello/);
    client.socket.destroy();
  }));
