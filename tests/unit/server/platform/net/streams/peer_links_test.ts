// Links over routes that come and go.

import assert from "node:assert/strict";
import { asNodeId } from "../../../../../../shared/base/ids.ts";
import type { ByteStream } from "../../../../../../shared/peer/link.ts";
import { createPeerLinks } from "../../../../../../server/platform/net/streams/peer_links.ts";
import type { StreamPort } from "../../../../../../server/platform/net/stream_port.ts";
import { createTimingDriver } from "../../../../../../server/platform/net/streams/timing_driver.ts";

const peer = asNodeId("peer");

Deno.test("peek() uses the old link until the one over a better connection is open", async () => {
  let route = { name: "websocket" };
  let opens = 0;
  let opened = Promise.withResolvers<void>();
  const streams = {
    timing: createTimingDriver(() => undefined),
    reachable: () => true,
    route: () => route,
    open: async () => {
      opens += 1;
      const { name } = route;
      await opened.promise;
      return { name } as unknown as ByteStream;
    },
    accept: () => undefined,
    onPeer: () => undefined,
  } satisfies StreamPort;
  const retired: unknown[] = [];
  const links = createPeerLinks({
    streams,
    protocol: "/test",
    attach: (_, stream) => ({
      stream,
      open: true,
      close: () => undefined,
      retire: () => retired.push(stream),
    }),
  });
  const nameOf = () => (links.peek(peer)?.stream as unknown as { name: string })?.name;
  opened.resolve();
  await links.get(peer);
  assert.equal(nameOf(), "websocket");
  opened = Promise.withResolvers();
  route = { name: "tcp" };
  assert.equal(nameOf(), "websocket");
  opened.resolve();
  for (let turns = 0; turns < 10 && nameOf() !== "tcp"; turns++) await Promise.resolve();
  assert.equal(nameOf(), "tcp");
  assert.equal(retired.length, 0, "its last notices may still be on their way");

  opened = Promise.withResolvers();
  route = { name: "broken" };
  opened.reject(new Error("it has just closed"));
  for (let turns = 0; turns < 10; turns++) {
    assert.equal(nameOf(), "tcp", "the old link goes on");
    await Promise.resolve();
  }
  assert.equal(opens, 3, "a connection that fails is tried once");
  links.stop();
  await Promise.resolve();
  assert.deepEqual(retired, [{ name: "websocket" }]);
});
