import assert from "node:assert/strict";
import { multiaddrConnectionPair } from "@libp2p/utils";
import { yamux } from "@libp2p/yamux";
import { batchWindowUpdates } from "../../../../shared/peer/stream_window.ts";
import { until } from "../../../e2e/until.ts";

Deno.test("small messages share window updates, and the window never runs out", async () => {
  const muxers = multiaddrConnectionPair({ delay: 0 }).map((connection) =>
    yamux({ enableKeepAlive: false })().createStreamMuxer(connection)
  );
  try {
    const accepted = new Promise((resolve) => muxers[1].addEventListener("stream", resolve));
    const sender = await muxers[0].createStream();
    const receiver = (await accepted).detail;
    batchWindowUpdates(receiver);
    let [bytes, updates] = [0, 0];
    receiver.addEventListener("message", ({ data }) => bytes += data.byteLength);
    const sendFrame = receiver.sendFrame;
    receiver.sendFrame = (...frame) => (updates++, sendFrame(...frame));
    for (let count = 1; count <= 10; count++) {
      sender.send(new Uint8Array(1_000));
      await until("a small message", () => bytes === count * 1_000);
    }
    assert.equal(updates, 1);
    sender.send(new Uint8Array(1_000_000));
    await until("more than one window", () => bytes === 1_010_000);
  } finally {
    for (const muxer of muxers) muxer.abort(new Error("the test has ended"));
  }
});
