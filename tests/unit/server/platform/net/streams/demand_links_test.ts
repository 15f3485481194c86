import assert from "node:assert/strict";
import {
  createDemandLinks,
  heavyBytes,
} from "../../../../../../server/platform/net/streams/demand_links.ts";
import { createTimingDriver } from "../../../../../../server/platform/net/streams/timing_driver.ts";
import { asNodeId } from "../../../../../../shared/base/ids.ts";
import type { ByteStream } from "../../../../../../shared/peer/link.ts";
import { waitFor } from "../../../../../../shared/peer/wait.ts";
import { simulatedTest } from "../../../../../sim/world/simulate.ts";

const peer = asNodeId("peer");
const [plain, secure] = [{}, {}] as [ByteStream, ByteStream];

function linksWith(openTls: () => Promise<ByteStream | undefined>) {
  let attempts = 0;
  const links = createDemandLinks({
    streams: {
      timing: createTimingDriver(() => undefined),
      reachable: () => true,
      open: () => Promise.resolve(plain),
      openTls() {
        attempts++;
        return openTls();
      },
      accept() {},
      onPeer() {},
    },
    protocol: "/test",
    tlsWaitMs: 1_000,
    attach: (_, stream) => ({ stream, open: true, close() {} }),
  });
  /** Sends requests, and returns the stream of the last one. */
  async function send(bytes: number, { times = 1, everyMs = 0 } = {}) {
    let stream;
    for (let sent = 0; sent < times; sent++) {
      await waitFor(everyMs);
      links.count(peer, bytes);
      ({ stream } = await links.get(peer));
    }
    return stream;
  }
  return { send, attempts: () => attempts };
}

simulatedTest("a link uses TLS only during heavy traffic", async () => {
  const { send, attempts } = linksWith(() => waitFor(100).then(() => secure));
  const trickle = { times: 200, everyMs: 200 };
  assert.equal(await send(4_000, trickle), plain);
  assert.equal(attempts(), 0);
  assert.equal(await send(heavyBytes), secure);
  assert.equal(await send(4_000, trickle), plain);
  assert.equal(await send(10, { times: 100 }), secure);
  assert.equal(attempts(), 1);
});

simulatedTest("a slow TLS setup runs once, while libp2p carries the requests", async () => {
  const { send, attempts } = linksWith(() => waitFor(5_000).then(() => secure));
  assert.equal(await send(heavyBytes, { times: 10 }), plain);
  assert.equal(await send(heavyBytes, { everyMs: 5_000 }), secure);
  assert.equal(attempts(), 1);
});

simulatedTest("behind a firewall, only the first request waits for TLS", async (_, world) => {
  const { send } = linksWith(() => waitFor(900).then(() => undefined));
  assert.equal(await send(heavyBytes, { times: 10 }), plain);
  assert.ok(world.now < 1_000);
});
