// What this project mends around `@libp2p/websockets`, with the platform's own WebSocket, as in a
// browser, against a real server on loopback.

import assert from "node:assert/strict";
import { once } from "node:events";
import type { Connection, Logger, MultiaddrConnection, Upgrader } from "@libp2p/interface";
import { TypedEventEmitter } from "@libp2p/interface";
import type { AbstractMultiaddrConnection } from "@libp2p/utils";
import { multiaddr } from "@multiformats/multiaddr";
import { Uint8ArrayList } from "uint8arraylist";
// @ts-types="@types/ws"
import { type WebSocket, WebSocketServer } from "ws";
import { webSocketDialer } from "../../../../shared/peer/websockets.ts";
import { listenHttp } from "../../server/platform/net/test_hosts.ts";

const silent: Logger = Object.assign(() => undefined, {
  error: () => undefined,
  trace: () => undefined,
  enabled: false,
  newScope: () => silent,
});
const components = { logger: { forComponent: () => silent }, events: new TypedEventEmitter() };

/** Dials a server; `upgrade` takes libp2p's place. @returns the server's end of the connection */
async function dialed(
  upgrade: (raw: MultiaddrConnection) => void,
  check: (remote: WebSocket) => Promise<void>,
): Promise<void> {
  const { server, port } = await listenHttp();
  const sockets = new WebSocketServer({ server });
  try {
    const checked = new Promise<void>((resolve, reject) =>
      sockets.once("connection", (remote) => check(remote).then(resolve, reject))
    );
    const upgrader = {
      upgradeOutbound: (raw: MultiaddrConnection) =>
        Promise.resolve().then(() => upgrade(raw) as unknown as Connection),
    } as unknown as Upgrader;
    await webSocketDialer()(components).dial(multiaddr(`/ip4/127.0.0.1/tcp/${port}/ws`), {
      upgrader,
      signal: AbortSignal.timeout(60_000),
    }).catch((error) => assert.equal(error.message, "no upgrade"));
    await checked;
  } finally {
    sockets.close();
    server.closeAllConnections();
    server.close();
  }
}

async function closed(remote: WebSocket): Promise<void> {
  await once(remote, "close", { signal: AbortSignal.timeout(60_000) });
}

Deno.test("a reset closes the socket, and its end is told once", async () => {
  let ends = 0;
  await dialed((raw) => {
    raw.addEventListener("close", () => ends++);
    raw.abort(new Error("dead"));
    // The library calls this when the socket of a dead connection closes later.
    (raw as AbstractMultiaddrConnection).onRemoteReset();
  }, closed);
  assert.equal(ends, 1);
});

Deno.test("a connection that cannot be upgraded is closed", () =>
  dialed(() => {
    throw new Error("no upgrade");
  }, closed));

Deno.test("the pieces of one send are one message", () =>
  dialed((raw) => {
    raw.send(new Uint8ArrayList(new Uint8Array([1, 2]), new Uint8Array([3])));
  }, async (remote) => {
    const [data] = await once(remote, "message", { signal: AbortSignal.timeout(60_000) });
    assert.deepEqual([...data], [1, 2, 3]);
    remote.close();
    await closed(remote);
  }));

Deno.test("a dial that is refused rejects with a text", async () => {
  const { server, port } = await listenHttp();
  await new Promise((resolve) => server.close(resolve));
  const dial = webSocketDialer()(components).dial(multiaddr(`/ip4/127.0.0.1/tcp/${port}/ws`), {
    upgrader: {} as Upgrader,
    signal: AbortSignal.timeout(60_000),
  });
  await assert.rejects(dial, /Could not connect to ws:\/\/127\.0\.0\.1:\d+$/);
});
