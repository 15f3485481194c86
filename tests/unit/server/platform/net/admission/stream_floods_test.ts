// A peer that pings the muxer and reads no reply, on an in-memory connection.

import assert from "node:assert/strict";
import { AbstractMultiaddrConnection } from "@libp2p/utils";
import { yamux } from "@libp2p/yamux";
import { multiaddr } from "@multiformats/multiaddr";
import { limitQueuedFrames } from "../../../../../../server/platform/net/admission/stream_floods.ts";

const silent = Object.assign(() => {}, { error() {}, trace() {}, newScope: () => silent });
/** Version 0, type 2 (ping), flag 1 (SYN), stream 0 and an ID. Source: the yamux specification */
const ping = [0, 2, 0, 1, 0, 0, 0, 0, 0, 0, 0, 7];
const pings = (count) => Uint8Array.from({ length: 12 * count }, (_, index) => ping[index % 12]);

class FullConnection extends AbstractMultiaddrConnection {
  sendData = (data) => ({ sentBytes: data.byteLength, canSendMore: false });
  sendReset() {}
  sendPause() {}
  sendResume() {}
  async sendClose() {}
}

Deno.test("a peer that pings without reading loses its connection, but a slow reader does not", async () => {
  const remoteAddr = multiaddr("/ip4/127.0.0.1/tcp/1");
  const connection = new FullConnection({ remoteAddr, direction: "inbound", log: silent });
  limitQueuedFrames(yamux({ enableKeepAlive: false })()).createStreamMuxer(connection);
  for (let round = 0; round < 5; round++) {
    connection.onData(pings(1_000));
    assert.equal(connection.status, "open");
    connection.safeDispatchEvent("drain");
    await Promise.resolve();
  }
  connection.onData(pings(3_000));
  assert.equal(connection.status, "aborted");
});
