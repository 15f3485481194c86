// WebSocket upgrades through a gateway, with hostile clients.

import assert from "node:assert/strict";
import { createServer } from "node:http";
import { connect, type Socket } from "node:net";
import { NodeSet } from "../../../../../server/apps/gateway/node_set.ts";
import { joinUpgrades } from "../../../../../server/apps/gateway/upgrades.ts";
import { until } from "../../../../e2e/until.ts";
import { testToken } from "../../../../http/token_fetch.ts";
import { unreadLog } from "../../../../http/test_logs.ts";
import { type FakeNode, startFake } from "./fake_node.ts";

interface Client {
  readonly socket: Socket;
  said(): string;
}

/** Runs `use` with a door that has four places, and a way to ask for an upgrade from an address. */
async function withDoor(
  use: (upgrade: (from: string, more?: string) => Client, node: FakeNode) => Promise<void>,
): Promise<void> {
  const node = await startFake();
  const nodes = new NodeSet({
    self: "gateway",
    given: [node.base],
    trustGiven: true,
    token: testToken,
    log: unreadLog,
    waits: { pollMs: 60_000, timeoutMs: 60_000 },
  });
  await nodes.poll();
  const server = createServer();
  const leave = joinUpgrades(server, {
    nodes,
    isOwnHost: () => true,
    connectionsMax: 4,
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  assert.ok(address !== null && typeof address === "object");
  const clients: Socket[] = [];
  try {
    await use((localAddress, more = "") => {
      const socket = connect({ host: "127.0.0.1", port: address.port, localAddress });
      clients.push(socket);
      let text = "";
      socket.on("data", (bytes) => text += bytes.toString());
      socket.on("error", () => socket.destroy());
      socket.write("GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\n");
      socket.write(`Upgrade: websocket\r\n\r\n${more}`);
      return { socket, said: () => text };
    }, node);
  } finally {
    for (const socket of clients) socket.destroy();
    leave();
    server.close();
    await nodes.stop();
    await node.stop();
  }
}

Deno.test("one client that upgrades without end leaves room for others at a gateway", () =>
  withDoor(async (upgrade, node) => {
    node.http.node.on("upgrade", (_, socket) => {
      socket.on("error", () => socket.destroy());
      socket.on("end", () => socket.destroy());
      socket.resume();
      socket.write("HTTP/1.1 101 Switching Protocols\r\n\r\n");
    });
    const greedy = Array.from({ length: 6 }, () => upgrade("127.0.0.1"));
    const left = () => greedy.filter(({ socket }) => !socket.destroyed);
    await until("four of them to be taken", () => {
      return left().length === 4 && left().every(({ said }) => / 101 /.test(said()));
    });
    const other = upgrade("127.0.0.2");
    await until("another client to be taken", () => / 101 /.test(other.said()));
    await until("one of the many to go", () => left().length === 3);
    assert.ok(!other.socket.destroyed);
  }));

Deno.test("no request reaches a node behind an upgrade that it did not take", () =>
  withDoor(async (upgrade, node) => {
    // The node has just started and accepts no upgrades yet.
    const client = upgrade("127.0.0.1", "GET /health HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n");
    await until("a refusal", () => client.socket.destroyed);
    assert.match(client.said(), /^HTTP\/1\.1 503 /);
    assert.ok(!node.asked.some(({ path }) => path === "/health"), "it was not judged here");
  }));
